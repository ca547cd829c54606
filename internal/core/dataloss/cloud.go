package dataloss

import (
	"slices"
	"strings"
)

// declaredTypes are the types of Azure and of Terraform's providers that only say who may do what, in lower case.
var declaredTypes = []string{
	"microsoft.authorization/roleassignments", "microsoft.authorization/roledefinitions", "microsoft.authorization/locks",
	"microsoft.managedidentity/userassignedidentities/federatedidentitycredentials",
	"microsoft.documentdb/databaseaccounts/sqlroleassignments",
	"azurerm_role_assignment", "azurerm_role_definition", "azurerm_management_lock", "azurerm_federated_identity_credential",
	"azurerm_cosmosdb_sql_role_assignment", "azurerm_key_vault_access_policy",
	"aws_iam_role_policy", "aws_iam_role_policy_attachment", "aws_s3_bucket_policy",
}

// OfCloudResource returns the content of a resource outside Kubernetes. Its type is one of Azure or of a Terraform provider.
func OfCloudResource(resourceType string) Content {
	name := strings.ToLower(resourceType)
	if slices.Contains(declaredTypes, name) || strings.HasPrefix(name, "google_") && strings.HasSuffix(name, "_iam_member") {
		return Declared
	}
	return Opaque
}
