note: none
# The registration turns the storage on.
storage: {enabled: false, tier: standard}
settings: {MODE: test}
