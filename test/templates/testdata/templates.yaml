# These are the public templates, by their sources. They were chosen for the variety of their types and children.
#
#   variable    names the checkout.
#   path        is the Bicep file in it, where * stands for the template's name.
#   parameters  has the values that the test cannot make up.
#   existing    lists the resources that the template expects in its resource group.

azd-samples:
  variable: AZD_SAMPLES_CHECKOUT
  path: '*/infra/main.bicep'
  templates:
    todo-csharp-sql: {}
    todo-nodejs-mongo-swa-func: {}
    todo-python-mongo-aca: {}

azd:
  variable: AZURE_DEV_CHECKOUT
  path: cli/azd/test/functional/testdata/samples/*/infra/main.bicep
  templates:
    azdremotestate: {}
    containerappjob: {}
    containercustomdockerapp: {}
    containerfuncapp: {}
    funcapp: {}
    webapp-slots: {}

verified-modules:
  variable: BICEP_MODULES_CHECKOUT
  path: avm/res/*/main.test.bicep
  templates:
    app-configuration/configuration-store/tests/e2e/max: {}
    app/container-app/tests/e2e/max: {}
    cache/redis/tests/e2e/kv-secrets: {}
    container-registry/registry/tests/e2e/scope: {}
    db-for-postgre-sql/flexible-server/tests/e2e/public: {}
    document-db/database-account/tests/e2e/sqldb: {}
    event-grid/topic/tests/e2e/max: {}
    event-hub/namespace/tests/e2e/max: {}
    key-vault/vault/tests/e2e/max: {}
    managed-identity/user-assigned-identity/tests/e2e/max: {}
    network/dns-zone/tests/e2e/max: {}
    network/load-balancer/tests/e2e/max: {}
    network/network-security-group/tests/e2e/max: {}
    network/private-dns-zone/tests/e2e/max: {}
    network/private-endpoint/tests/e2e/max: {}
    network/route-table/tests/e2e/max: {}
    network/virtual-network/tests/e2e/max: {}
    network/virtual-network/tests/e2e/vnetPeering: {}
    service-bus/namespace/tests/e2e/max: {}
    sql/server/tests/e2e/max: {}
    storage/storage-account/tests/e2e/max: {}
    web/site/tests/e2e/webApp.max: {}
    web/static-site/tests/e2e/max: {}

bicep:
  variable: BICEP_CHECKOUT
  path: src/Bicep.Core.Samples/Files/user_submitted/*/main.bicep
  templates:
    101/api-management-modular: {}
    101/data-factory-v2-blob-to-blob-copy: {}
    101/function-app-create: {}
    101/function-http-trigger: {}
    101/function-premium-vnet-integration: {}
    101/key-vault-create: {}
    101/private-dns-zone: {}
    101/private-endpoint-webapp: {}
    101/webapp-managed-mysql: {}
    101/webapp-privateendpoint-vnet-injection: {}
    201/cloud-shell-vnet:
      existing: [Microsoft.Network/virtualNetworks/sample]
      parameters: {azureContainerInstanceOID: 12121212-3434-5656-7878-909090909090}
    201/event-hub-and-consumer-group: {}
    201/private-aks-cluster: {}
    201/sql: {}
    201/vwan-shared-services: {}
    201/web-app-loganalytics: {}
    201/web-app-sql-database: {}
    301/automation-account-import-runbooks-and-modules: {}
    301/log-analytics-with-datasources-solutions:
      parameters: {sku: PerGB2018, retentionInDays: 30}
    301/modules-vwan-to-vnet-s2s-with-fw: {}
    301/web-app-managed-identity-sql-db: {}
