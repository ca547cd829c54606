# The connections that the manifests of public applications contain, by application and workload. They are model-labelled.
# internal/cli/adopt/README.md has the method and says how each application is rendered.
# Those that the source code shows to be unused are in unused.yaml instead.

# The rules were written with these applications in view.
boutique:
  frontend: [productcatalogservice, currencyservice, cartservice, recommendationservice, shippingservice, checkoutservice, adservice]
  cartservice: [redis-cart]
  loadgenerator: [frontend]
  recommendationservice: [productcatalogservice]
  checkoutservice: [productcatalogservice, shippingservice, paymentservice, emailservice, currencyservice, cartservice]
otel:
  accounting: [otel-collector-agent, kafka, astronomy-db]
  ad: [otel-collector-agent, flagd]
  agent: [otel-collector-agent, mcp, frontend]
  cart: [otel-collector-agent, valkey-cart, flagd]
  chatbot: [otel-collector-agent, agent]
  checkout: [otel-collector-agent, cart, currency, email, payment, product-catalog, shipping, kafka, flagd]
  currency: [otel-collector-agent]
  email: [otel-collector-agent, flagd]
  flagd: [otel-collector-agent]
  fraud-detection: [otel-collector-agent, kafka, flagd]
  frontend: [otel-collector-agent, ad, cart, checkout, currency, product-catalog, recommendation, shipping, flagd]
  frontend-proxy: [otel-collector-agent, flagd, frontend, grafana, image-provider, jaeger, chatbot, opamp-server, telemetry-docs]
  image-provider: [otel-collector-agent]
  kafka: [otel-collector-agent]
  load-generator: [otel-collector-agent, frontend-proxy, flagd]
  mcp: [otel-collector-agent, frontend]
  payment: [otel-collector-agent, flagd]
  product-catalog: [otel-collector-agent, flagd, astronomy-db]
  quote: [otel-collector-agent]
  recommendation: [otel-collector-agent, product-catalog, flagd]
  shipping: [otel-collector-agent, quote, flagd]
  telemetry-docs: [otel-collector-agent]
  otel-collector-agent: [opensearch, jaeger, prometheus, opamp-server, kafka, ad]
  jaeger: [prometheus, otel-collector-agent]
retail:
  carts: [carts-dynamodb]
  catalog: [catalog-mysql]
  checkout: [checkout-redis]
  orders: [orders-rabbitmq, orders-postgresql]
  ui: [catalog, carts, checkout, orders]
bookinfo: {ratings-v2: [mongodb-v1], ratings-v2-mysql: [mysqldb-v1]}
voting: {}
sockshop: {user: [user-db]}
robotshop: {}
wordpress: {r-wordpress: [r-mariadb, r-memcached]}
discourse: {r-discourse: [r-redis-master, r-postgresql]}
keycloak: {r-keycloak: [r-postgresql]}
thanos: {r-thanos-query-frontend: [r-thanos-query], r-thanos-query: [r-thanos-storegateway, r-thanos-receive]}
grafana-loki:
  r-grafana-loki-compactor: [r-memcachedchunks, r-memcachedfrontend, r-grafana-loki-querier, r-grafana-loki-query-frontend]
  r-grafana-loki-distributor: &loki
    [r-memcachedchunks, r-memcachedfrontend, r-grafana-loki-querier, r-grafana-loki-query-frontend, r-grafana-loki-compactor]
  r-grafana-loki-ingester: *loki
  r-grafana-loki-gateway: [r-grafana-loki-distributor, r-grafana-loki-querier, r-grafana-loki-query-frontend]
  r-grafana-loki-query-frontend: [r-memcachedchunks, r-memcachedfrontend, r-grafana-loki-querier, r-grafana-loki-compactor]
  r-grafana-loki-querier: [r-memcachedchunks, r-memcachedfrontend, r-grafana-loki-query-frontend, r-grafana-loki-compactor]
harbor:
  r-harbor-core: [r-harbor-database, r-harbor-jobservice, r-harbor-registry, r-harbor-trivy, r-harbor-redis, r-harbor-portal]
  r-harbor-jobservice: [r-harbor-core, r-harbor-registry, r-harbor-redis]
  r-harbor-registry: [r-harbor-redis]
  r-harbor-trivy: [r-harbor-redis]

# These applications were first read after the rules had been written.
anthos:
  balancereader: [ledger-db]
  contacts: [accounts-db]
  frontend: [ledgerwriter, balancereader, transactionhistory, contacts, userservice]
  ledgerwriter: [balancereader, ledger-db]
  loadgenerator: [frontend]
  transactionhistory: [ledger-db]
  userservice: [accounts-db]
aksstore:
  order-service: [rabbitmq]
  makeline-service: [rabbitmq, documentdb]
  virtual-customer: [order-service]
  virtual-worker: [makeline-service]
emojivoto: {vote-bot: [web], web: [emoji, voting]}
podinfo: {frontend: [backend]}
teastore:
  teastore-persistence: [teastore-registry, teastore-db]
  teastore-auth: [teastore-registry]
  teastore-image: [teastore-registry]
  teastore-recommender: [teastore-registry]
  teastore-webui: [teastore-registry]
mastodon:
  r-apache: [r-mastodon-web, r-mastodon-streaming, r-minio]
  r-mastodon-sidekiq: [r-postgresql, r-elasticsearch-coordinating, r-redis-master, r-minio, r-mastodon-web]
  r-mastodon-streaming: [r-postgresql, r-elasticsearch-coordinating, r-redis-master, r-minio, r-mastodon-web]
  r-mastodon-web: [r-postgresql, r-elasticsearch-coordinating, r-redis-master, r-minio]
  r-elasticsearch-coordinating: [r-elasticsearch-master, r-elasticsearch-data, r-elasticsearch-ingest]
  r-elasticsearch-data: [r-elasticsearch-master, r-elasticsearch-coordinating, r-elasticsearch-ingest]
  r-elasticsearch-ingest: [r-elasticsearch-master, r-elasticsearch-coordinating, r-elasticsearch-data]
  r-elasticsearch-master: [r-elasticsearch-coordinating, r-elasticsearch-data, r-elasticsearch-ingest]
superset:
  r-superset-web: [r-postgresql, r-redis-master]
  r-superset-worker: [r-postgresql, r-redis-master]
  r-superset-init: [r-postgresql, r-redis-master]
gitea: {r-gitea: [r-postgresql]}
ghost: {r-ghost: [r-mysql]}
airflow:
  r-airflow-dag-processor: &airflow [r-redis-master, r-postgresql, r-airflow-web]
  r-airflow-scheduler: *airflow
  r-airflow-triggerer: *airflow
  r-airflow-worker: *airflow
  r-airflow-web: [r-redis-master, r-postgresql]
appsmith:
  r-appsmith-backend: [r-mongodb, r-redis-master, r-appsmith-rts]
  r-appsmith: [r-appsmith-backend, r-appsmith-rts]
  r-appsmith-rts: [r-mongodb, r-appsmith-backend]
grafana-tempo:
  r-grafana-tempo-compactor: &tempo [r-memcached, r-grafana-tempo-query-frontend]
  r-grafana-tempo-distributor: *tempo
  r-grafana-tempo-querier: *tempo
  r-grafana-tempo-ingester: *tempo
  r-grafana-tempo-metrics-generator: *tempo
  r-grafana-tempo-query-frontend: [r-memcached, r-grafana-tempo-compactor, r-grafana-tempo-distributor, r-grafana-tempo-querier,
    r-grafana-tempo-ingester, r-grafana-tempo-metrics-generator]
  r-grafana-tempo-vulture: [r-memcached, r-grafana-tempo-compactor, r-grafana-tempo-distributor, r-grafana-tempo-querier,
    r-grafana-tempo-ingester, r-grafana-tempo-metrics-generator, r-grafana-tempo-query-frontend]
argo-cd:
  r-argo-cd-app-controller: [r-argo-cd-repo-server, r-redis-master]
  r-argo-cd-repo-server: [r-redis-master]
  r-argo-cd-server: [r-argo-cd-repo-server, r-redis-master]
jaeger: {r-jaeger-collector: [r-cassandra], r-jaeger-query: [r-cassandra]}
schema-registry: {r-schema-registry: [r-kafka-controller]}
seaweedfs: {r-seaweedfs-filer: [r-mariadb, r-seaweedfs-master], r-seaweedfs-volume: [r-seaweedfs-master]}
mlflow: {r-mlflow-run: [r-mlflow-tracking], r-mlflow-tracking: [r-minio, r-postgresql]}
