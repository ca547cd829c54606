# The edges in the diagrams of six public applications, by the names of their workloads. They are model-labelled. An edge leads from a
# client to its server, also where a diagram draws the flow of messages. Browsers and apps on phones are left out.

# docs/img/architecture-diagram.png
boutique:
  loadgenerator: [frontend]
  frontend: [adservice, recommendationservice, productcatalogservice, cartservice, shippingservice, currencyservice, checkoutservice]
  checkoutservice: [productcatalogservice, cartservice, shippingservice, currencyservice, paymentservice, emailservice]
  recommendationservice: [productcatalogservice]
  cartservice: [redis-cart]

# The service diagram in content/en/docs/demo/architecture.md of open-telemetry/opentelemetry.io at 0252ed5929. Its flagd-ui is a container
# of flagd.
otel:
  accounting: [astronomy-db, kafka]
  ad: [flagd]
  cart: [valkey-cart, flagd]
  checkout: [currency, cart, kafka, payment, email, product-catalog, shipping]
  fraud-detection: [flagd, kafka]
  frontend: [ad, currency, cart, checkout, shipping, recommendation, product-catalog]
  frontend-proxy: [flagd, frontend, image-provider]
  load-generator: [frontend-proxy]
  payment: [flagd]
  recommendation: [flagd, product-catalog]
  shipping: [quote]

# docs/images/architecture.png
retail:
  ui: [orders, checkout, carts, catalog]
  orders: [orders-postgresql, orders-rabbitmq]
  checkout: [checkout-redis, orders]
  carts: [carts-dynamodb]
  catalog: [catalog-mysql]

# website/static/img/sample-app-screens/architecture.webp, without the message broker, which the base application does not deploy
workshop:
  ui: [orders, checkout, carts, catalog]
  orders: [orders-postgresql]
  checkout: [checkout-redis, orders]
  carts: [carts-dynamodb]
  catalog: [catalog-mysql]

# docs/img/architecture.png
anthos:
  loadgenerator: [frontend]
  frontend: [userservice, contacts, ledgerwriter, balancereader, transactionhistory]
  userservice: [accounts-db]
  contacts: [accounts-db]
  ledgerwriter: [ledger-db]
  balancereader: [ledger-db]
  transactionhistory: [ledger-db]

# architecture.excalidraw.png
voting:
  vote: [redis]
  worker: [redis, db]
  result: [db]
