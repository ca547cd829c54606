package auth

import (
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/manifest"
)

// recipeTypes are the types of the control plane itself that a Recipe may ask for:
// those that the environment's recipes provision, and those that only keep data.
// The others decide over other resources, run what their author writes, or have
// routes of their own that ask for other rights.
var recipeTypes = []string{
	"Applications.Core/extenders", "Applications.Core/gateways", "Applications.Core/secretStores", "Applications.Core/volumes",
	"Applications.Dapr/configurationStores", "Applications.Dapr/pubSubBrokers", "Applications.Dapr/secretStores",
	"Applications.Dapr/stateStores",
	"Applications.Datastores/mongoDatabases", "Applications.Datastores/redisCaches", "Applications.Datastores/sqlDatabases",
	"Applications.Messaging/rabbitMQQueues",
	"Radius.AI/models", "Radius.AI/search",
	"Radius.Compute/containerImages", "Radius.Compute/persistentVolumes", "Radius.Compute/routes",
	"Radius.Data/mongoDatabases", "Radius.Data/mySqlDatabases", "Radius.Data/neo4jDatabases", "Radius.Data/postgreSqlDatabases",
	"Radius.Data/redisCaches", "Radius.Data/sqlServerDatabases",
	"Radius.Messaging/kafka", "Radius.Messaging/rabbitMQ",
	"Radius.Security/secrets",
	"Radius.Storage/objectStorage",
}

// ownTypes are all types that the control plane brings with it, in lower case.
var ownTypes = sync.OnceValue(func() map[string]bool {
	types := map[string]bool{}
	for _, m := range manifest.Builtin() {
		for name := range m.Types {
			types[strings.ToLower(m.Namespace+"/"+name)] = true
		}
	}
	return types
})

// RecipeMayAsk reports whether a Recipe may ask for a type by the right to write
// Recipes alone. Whoever governs the plane registers further types, so that a
// Recipe may ask for any of those.
func RecipeMayAsk(resourceType string) bool {
	return !ownTypes()[strings.ToLower(resourceType)] ||
		slices.ContainsFunc(recipeTypes, func(t string) bool { return strings.EqualFold(t, resourceType) })
}
