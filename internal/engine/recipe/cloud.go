package recipe

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// ContextAzure is the Azure scope that the environment names.
type ContextAzure struct {
	ResourceGroup ContextRef          `json:"resourceGroup"`
	Subscription  ContextSubscription `json:"subscription"`
	// ResourceNameHash identifies the resource in this scope, for names that must be globally unique. It equals the
	// value in Radius, so that a recipe finds the same cloud resources in both.
	ResourceNameHash string `json:"resourceNameHash"`
}

// ContextSubscription names an Azure subscription.
type ContextSubscription struct {
	ID             string `json:"id"`
	SubscriptionID string `json:"subscriptionId"`
}

// ContextAWS is the AWS account and region that the environment names.
type ContextAWS struct {
	Account string `json:"account"`
	Region  string `json:"region"`
}

// cloudContext returns the cloud scopes in an environment's providers, or nil for those that it does not name.
func cloudContext(environment core.Resource, resource core.ID) (azure *ContextAzure, aws *ContextAWS) {
	named := cloudauth.ProvidersOf(environment)
	if named.Subscription != "" {
		scope := "/subscriptions/" + named.Subscription
		azure = &ContextAzure{Subscription: ContextSubscription{ID: scope, SubscriptionID: named.Subscription}}
		if named.ResourceGroup != "" {
			scope += "/resourceGroups/" + named.ResourceGroup
			azure.ResourceGroup = ContextRef{ID: scope, Name: named.ResourceGroup}
		}
		sum := sha256.Sum256([]byte(strings.ToLower(scope + "\x00" + resource.String())))
		azure.ResourceNameHash = hex.EncodeToString(sum[:8])
	}
	if named.Account != "" {
		aws = &ContextAWS{Account: named.Account, Region: named.Region}
	}
	return azure, aws
}

// AzureScope returns the ID of the resource group or the subscription in Azure that an environment names, or "".
func AzureScope(environment core.Resource) string {
	azure, _ := cloudContext(environment, core.ID{})
	if azure == nil {
		return ""
	}
	return cmp.Or(azure.ResourceGroup.ID, azure.Subscription.ID)
}
