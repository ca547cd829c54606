# A service with a bucket of its own, which also reads an entry of its project's secret stripe.
name: reports
service:
  image: registry.example/reports:1.4
  env:
    - {name: STRIPE_KEY, secretKeyRef: {name: stripe, key: API_KEY}}
  provisionObjectStorage: true
