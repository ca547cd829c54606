# The connections that the manifests of public applications contain, but that their code does not use. They are model-labelled, and
# count as wrong if they are proposed. Only the source code of Bank of Anthos was read.

# ledgerwriter gets all addresses of the ConfigMap service-api-config, and reads only BALANCES_API_ADDR.
anthos: {ledgerwriter: [contacts, transactionhistory, userservice]}
