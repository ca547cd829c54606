claim: true
keep: false
class: ""
# With replicas, a StatefulSet without a retention policy has the claims.
replicas: 0
image: ""
