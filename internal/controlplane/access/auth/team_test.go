package auth_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestPrefixCountsOnlyForItsNamespacesInItsEnvironment(t *testing.T) {
	t.Parallel()
	f, root, east, west := startWithControllers(t)
	root.want(200, "PUT", bank, `{}`)
	root.want(200, "PUT", bank+env+"e", envBody)
	give := func(status int, group, name, prefix string) {
		t.Helper()
		root.want(status, "PUT", group+teams+name,
			fmt.Sprintf(`{"properties":{"environmentId":%q,"namespacePrefix":%q,"members":["user:u-%s"]}}`, group+env+"e", prefix, name))
	}
	give(200, shop, "ann", "east/pr-")
	give(400, shop, "bob", "east/pr-1")
	give(400, shop, "bob", "east/p")
	give(400, shop, "bob", "")
	give(200, bank, "bob", "east/pr-") // This environment has the same name, and so derives the same groups.

	for _, c := range []struct {
		controller                      *caller
		cluster, namespace, application string
		want                            int
	}{
		{east, "east", "pr-1", "pr-1", 200},
		{east, "east", "prod", "prod", 403},
		{west, "west", "pr-1", "pr-1", 403},
		{east, "east", "other", "pr-2", 403},
		{east, "east", "pr-3", "other", 200},
	} {
		at := groupOf(c.cluster, c.application) + extenders + "db"
		body := strings.Replace(recipeBody(c.cluster, c.application, "1", manual), `"namespace":"`+c.application, `"namespace":"`+c.namespace, 1)
		c.controller.awaitOperation(c.controller.want(201, "PUT", at, body))
		f.as("ann").want(c.want, "GET", at, "")
		f.as("ann").want(403, "POST", at+"/listSecrets", `{}`)
		f.as("bob").want(403, "GET", at, "")
	}

	f.as("ann").want(403, "GET", shop, "", "may read resource group shop")
	f.as("ann").want(403, "PUT", plane+roles+"x", `{}`, "may manage the whole installation: ask an administrator")
	root.want(200, "DELETE", shop+teams+"ann", "")
	f.as("ann").want(403, "GET", groupOf("east", "pr-1")+extenders+"db", "")
}
