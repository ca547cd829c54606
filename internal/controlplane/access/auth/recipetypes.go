package auth

import (
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
)

// recipeTypes are the built-in types that a Recipe may request: those that the environment's recipes provision,
// and those that only store data. The other built-in types control other resources, run code of their author's
// choice, or have their own routes with other permissions.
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

// builtinTypes returns the set of all built-in types, in lower case.
var builtinTypes = sync.OnceValue(func() map[string]bool {
	types := map[string]bool{}
	for _, m := range manifest.Builtin() {
		for name := range m.Types {
			types[strings.ToLower(m.Namespace+"/"+name)] = true
		}
	}
	return types
})

// RecipeMayRequest reports whether the permission to write Recipes is enough to request a type. Every
// registered type is allowed, because only an Owner of the plane can register one.
func RecipeMayRequest(resourceType string) bool {
	return !builtinTypes()[strings.ToLower(resourceType)] ||
		slices.ContainsFunc(recipeTypes, func(t string) bool { return strings.EqualFold(t, resourceType) })
}
