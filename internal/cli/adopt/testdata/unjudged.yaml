# Patterns of the edges that count as neither true nor false, because the sources of architectures.yaml leave them out.
hotel:
  '*': ['consul-*', 'jaeger-*']
social:
  '*-service': [jaeger]
  nginx-thrift: [jaeger]
  media-frontend: [jaeger]
pizza:
  quickpizza-recommendations: [quickpizza-catalog, quickpizza-copy]
petclinic:
  '*': [wavefront-proxy]
sentry:
  '*': ['*']
temporal:
  '*': [temporal-frontend]
loki:
  '*': ['*']
