environment: staging
database: true
connectFiles: true
# An empty role selects the one that the recipe states.
role: ""
