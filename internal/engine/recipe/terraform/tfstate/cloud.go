package tfstate

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// These limit the number and the length of the IDs that [Content.CloudResources] returns.
const maxCloudResources, maxCloudID = 1000, 1024

// cloudAttributes are the attributes of a resource that identify it in a cloud.
type cloudAttributes struct{ ID, Name, ARN, Project string }

// eachManaged calls f for every instance that a state's module manages with one of the providers.
func (c Content) eachManaged(providers []string, f func(resourceType string, a cloudAttributes)) {
	for _, r := range c.Resources {
		if provider, _, _ := strings.Cut(r.Type, "_"); r.Mode != "managed" || !slices.Contains(providers, provider) {
			continue
		}
		for _, i := range r.Instances {
			var a cloudAttributes
			_ = json.Unmarshal(i.Attributes, &a) // An attribute of another type is skipped.
			f(r.Type, a)
		}
	}
}

// AzureResources returns the IDs of the Azure resources that a state's module has created. It omits the resources that only
// change or attach something, whose ID is that of a resource that somebody else has made.
func (c Content) AzureResources() (ids []string) {
	c.eachManaged([]string{"azurerm", "azapi"}, func(resourceType string, a cloudAttributes) {
		if isAzureResource(resourceType, a) {
			ids = append(ids, a.ID)
		}
	})
	return ids
}

func isAzureResource(resourceType string, a cloudAttributes) bool {
	return (strings.HasPrefix(resourceType, "azurerm_") || resourceType == "azapi_resource") &&
		a.Name != "" && strings.HasSuffix(strings.ToLower(a.ID), "/"+strings.ToLower(a.Name))
}

// CloudResources returns IDs for what a state's module manages in Azure, AWS and Google Cloud, so that graphs can show it. Those
// of AWS have the form that Radius uses. It omits a resource if isSecret reports one of the attributes that name it.
func (c Content) CloudResources(isSecret func(string) bool) (ids []string) {
	c.eachManaged([]string{"azurerm", "azapi", "aws", "google"}, func(resourceType string, a cloudAttributes) {
		id := cloudID(resourceType, a)
		if _, err := azureid.ParsePublicID(id); err == nil && len(ids) < maxCloudResources && len(id) <= maxCloudID &&
			!isSecret(a.ID) && !isSecret(a.Name) && !isSecret(a.ARN) && !isSecret(a.Project) {
			ids = append(ids, id)
		}
	})
	return ids
}

// cloudID returns the ID of an instance, or "" if it is not a resource of its own in a cloud.
func cloudID(resourceType string, a cloudAttributes) string {
	arn := strings.SplitN(a.ARN, ":", 6) // arn:partition:service:region:account:resource
	switch {
	case isAzureResource(resourceType, a) && azureid.IsARMID(a.ID):
		return a.ID
	case strings.HasPrefix(resourceType, "aws_") && len(arn) == 6 && a.ID != "":
		return fmt.Sprintf("/planes/aws/%s/accounts/%s/regions/%s/providers/Terraform.AWS/%s/%s",
			arn[1], cmp.Or(arn[4], "global"), cmp.Or(arn[3], "global"), resourceType, url.PathEscape(a.ID))
	case strings.HasPrefix(resourceType, "google_") && a.Project != "" && a.Name != "":
		return fmt.Sprintf("/planes/gcp/gcp/projects/%s/providers/Terraform.Google/%s/%s",
			url.PathEscape(a.Project), resourceType, url.PathEscape(a.Name))
	}
	return ""
}
