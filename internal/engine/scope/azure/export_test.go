package azure

var ServerCredential = serverCredential
