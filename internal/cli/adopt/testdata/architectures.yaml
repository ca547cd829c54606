# The true edges of ten more public applications, by the names of their workloads. They are model-labelled. Half of these applications
# give many workloads the same settings. Any other edge is false, unless unjudged.yaml has it.

# The diagram of Quarkus Super Heroes
heroes:
  event-statistics: [apicurio, fights-kafka, otel-lgtm]
  grpc-locations: [locations-db, otel-lgtm]
  rest-fights: [apicurio, fights-db, fights-kafka, grpc-locations, otel-lgtm, rest-heroes, rest-villains, rest-narration]
  rest-heroes: [heroes-db, otel-lgtm]
  rest-narration: [otel-lgtm]
  rest-villains: [otel-lgtm, villains-db]
  ui-super-heroes: [rest-fights]

# The diagram of DeathStarBench's hotel reservation
hotel:
  frontend-hotel-hotelres: [search-hotel-hotelres, profile-hotel-hotelres, recommendation-hotel-hotelres, user-hotel-hotelres,
    reservation-hotel-hotelres, consul-hotel-hotelres]
  search-hotel-hotelres: [geo-hotel-hotelres, rate-hotel-hotelres]
  geo-hotel-hotelres: [mongodb-geo-hotel-hotelres]
  profile-hotel-hotelres: [mongodb-profile-hotel-hotelres, memcached-profile-1-hotel-hotelres]
  rate-hotel-hotelres: [mongodb-rate-hotel-hotelres, memcached-rate-1-hotel-hotelres]
  recommendation-hotel-hotelres: [mongodb-recommendation-hotel-hotelres]
  reservation-hotel-hotelres: [mongodb-reservation-hotel-hotelres, memcached-reserve-1-hotel-hotelres]
  user-hotel-hotelres: [mongodb-user-hotel-hotelres]

# The source of DeathStarBench's social network
social:
  compose-post-service: [home-timeline-service, media-service, post-storage-service, text-service, unique-id-service, user-service,
    user-timeline-service]
  home-timeline-service: [post-storage-service, social-graph-service, home-timeline-redis]
  post-storage-service: [post-storage-mongodb, post-storage-memcached]
  social-graph-service: [user-service, social-graph-mongodb, social-graph-redis]
  text-service: [url-shorten-service, user-mention-service]
  url-shorten-service: [url-shorten-memcached, url-shorten-mongodb]
  user-mention-service: [user-memcached, user-mongodb]
  user-service: [user-memcached, user-mongodb, social-graph-service]
  user-timeline-service: [post-storage-service, user-timeline-mongodb, user-timeline-redis]
  media-frontend: [media-mongodb]
  nginx-thrift: [compose-post-service, home-timeline-service, social-graph-service, user-service, user-timeline-service]

# QuickPizza's diagram, without Alloy
pizza:
  quickpizza-public-api: [quickpizza-catalog, quickpizza-config, quickpizza-copy, quickpizza-recommendations, quickpizza-ws]
  quickpizza-catalog: [quickpizza-db]
  quickpizza-copy: [quickpizza-db]

# PetClinic's routes and databases
petclinic:
  api-gateway: [customers-service, vets-service, visits-service]
  customers-service: [customers-db-mysql]
  vets-service: [vets-db-mysql]
  visits-service: [visits-db-mysql]

# Mastodon's settings
mastodon:
  mastodon-media-remove: [mastodon-postgresql, mastodon-redis-master]
  mastodon-sidekiq-all-queues: [mastodon-postgresql, mastodon-redis-master]
  mastodon-streaming: [mastodon-postgresql, mastodon-redis-master]
  mastodon-web: [mastodon-postgresql, mastodon-redis-master]
  mastodon-redis-replicas: [mastodon-redis-master]

# Sentry's settings, with one workload for each component
sentry:
  sentry-nginx: [sentry-relay, sentry-web]
  sentry-relay: [sentry-kafka-controller, sentry-sentry-redis-master, sentry-web]
  sentry-web: [sentry-kafka-controller, sentry-rabbitmq, sentry-sentry-postgresql, sentry-sentry-redis-master, sentry-snuba-api]
  sentry-snuba-api: [sentry-kafka-controller, sentry-sentry-redis-master, sentry-clickhouse]
  sentry-clickhouse: [sentry-zookeeper-clickhouse]

# Temporal's architecture, as the model remembers it
temporal:
  temporal-web: [temporal-frontend]
  temporal-admintools: [temporal-frontend]
  temporal-worker: [temporal-frontend, pg-postgresql]
  temporal-frontend: [pg-postgresql, temporal-history, temporal-matching]
  temporal-history: [pg-postgresql, temporal-matching]
  temporal-matching: [pg-postgresql, temporal-history]

# Loki's architecture, as the model remembers it
loki:
  loki-loki-distributed-gateway: [loki-loki-distributed-distributor, loki-loki-distributed-querier,
    loki-loki-distributed-query-frontend, loki-loki-distributed-ruler]
  loki-loki-distributed-distributor: [loki-loki-distributed-ingester]
  loki-loki-distributed-querier: [loki-loki-distributed-ingester, loki-loki-distributed-query-scheduler,
    loki-loki-distributed-index-gateway, loki-loki-distributed-memcached-chunks, loki-loki-distributed-compactor]
  loki-loki-distributed-ruler: [loki-loki-distributed-ingester, loki-loki-distributed-index-gateway]
  loki-loki-distributed-query-frontend: [loki-loki-distributed-query-scheduler, loki-loki-distributed-memcached-frontend]
  loki-loki-distributed-ingester: [loki-loki-distributed-memcached-chunks]

# Train Ticket, with one client for each database
tickets:
  ts-assurance-service: [ts-assurance-mongo]
  ts-auth-service: [ts-auth-mongo]
  ts-config-service: [ts-config-mongo]
  ts-consign-service: [ts-consign-mongo]
  ts-consign-price-service: [ts-consign-price-mongo]
  ts-contacts-service: [ts-contacts-mongo]
  ts-food-map-service: [ts-food-map-mongo]
  ts-food-service: [ts-food-mongo]
  ts-inside-payment-service: [ts-inside-payment-mongo]
  ts-order-service: [ts-order-mongo]
  ts-order-other-service: [ts-order-other-mongo]
  ts-payment-service: [ts-payment-mongo]
  ts-price-service: [ts-price-mongo]
  ts-route-service: [ts-route-mongo]
  ts-security-service: [ts-security-mongo]
  ts-station-service: [ts-station-mongo]
  ts-ticket-office-service: [ts-ticket-office-mongo]
  ts-train-service: [ts-train-mongo]
  ts-travel-service: [ts-travel-mongo]
  ts-travel2-service: [ts-travel2-mongo]
  ts-user-service: [ts-user-mongo]
  ts-voucher-service: [ts-voucher-mysql]
