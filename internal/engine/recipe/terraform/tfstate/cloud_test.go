package tfstate

import (
	"slices"
	"strings"
	"testing"
)

func TestAzureResourcesAreOnlyThoseThatTheModuleCreated(t *testing.T) {
	got := parsed(t, `{"resources":[
		{"mode":"managed","type":"random_integer","instances":[{"attributes":{"id":1}}]},
		{"mode":"managed","type":"azurerm_storage_account","instances":[{"attributes":{"id":"/s/made","name":"made"}}]},
		{"mode":"managed","type":"azapi_resource","instances":[{"attributes":{"id":"/s/generic","name":"generic"}}]},
		{"mode":"data","type":"azurerm_storage_account","instances":[{"attributes":{"id":"/s/read","name":"read"}}]},
		{"mode":"managed","type":"azapi_update_resource","instances":[{"attributes":{"id":"/s/changed","name":"changed"}}]},
		{"mode":"managed","type":"azurerm_storage_account_network_rules","instances":[{"attributes":{"id":"/s/attached"}}]}]}`).AzureResources()
	if want := []string{"/s/made", "/s/generic"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCloudResourcesAreListedWithoutSecrets(t *testing.T) {
	const state = `{"resources": [
		{"mode": "managed", "type": "aws_s3_bucket", "instances": [{"attributes": {"id": "files", "arn": "arn:aws:s3:::files"}}]},
		{"mode": "managed", "type": "aws_s3_bucket_policy", "instances": [{"attributes": {"id": "files"}}]},
		{"mode": "data", "type": "aws_vpc", "instances": [{"attributes": {"id": "vpc-1", "arn": "arn:aws:ec2:eu-west-1:12:vpc/vpc-1"}}]},
		{"mode": "managed", "type": "aws_ssm_parameter", "instances": [
			{"attributes": {"id": "/shop/url", "arn": "arn:aws:ssm:eu-west-1:12:parameter/shop/url"}},
			{"attributes": {"id": "/shop/hunter2", "arn": "arn:aws:ssm:eu-west-1:12:parameter/shop/hunter2"}}]},
		{"mode": "managed", "type": "google_storage_bucket", "instances": [{"attributes": {"name": "logs", "project": "acme"}}]},
		{"mode": "managed", "type": "azurerm_resource_group", "instances": [
			{"attributes": {"name": "shop", "id": "/subscriptions/1/resourceGroups/shop"}}]},
		{"mode": "managed", "type": "random_pet", "instances": [{"attributes": {"id": "cat"}}]}]}`
	want := []string{
		"/planes/aws/aws/accounts/global/regions/global/providers/Terraform.AWS/aws_s3_bucket/files",
		"/planes/aws/aws/accounts/12/regions/eu-west-1/providers/Terraform.AWS/aws_ssm_parameter/%2Fshop%2Furl",
		"/planes/gcp/gcp/projects/acme/providers/Terraform.Google/google_storage_bucket/logs",
		"/subscriptions/1/resourceGroups/shop",
	}
	if got := parsed(t, state).CloudResources(func(s string) bool { return strings.Contains(s, "hunter2") }); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
