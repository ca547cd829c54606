package auth_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

const (
	teams      = "/providers/" + arm.TeamType + "/"
	production = shop + env + "e"
	staging    = shop + env + "s"
	fallback   = plane + "/resourceGroups/default" + env + "default"
	operations = plane + "/providers/System.Resources/locations/global/operationstatuses"
)

// company is a control plane with three environments that every namespace may use.
type company struct {
	*testServer
	root        *caller
	controllers map[string]*caller
}

func startCompany(t *testing.T) company {
	t.Helper()
	f, root, east, west := startWithControllers(t)
	root.want(200, "PUT", plane+"/resourceGroups/default", `{}`)
	root.want(200, "PUT", staging, envBody)
	root.want(200, "PUT", fallback, envBody)
	return company{f, root, map[string]*caller{"east": east, "west": west}}
}

func groupIn(cluster, environment, application string) string {
	return core.GroupID(core.ImplicitGroup(cluster, core.MustParseID(environment).Name(), application)).String()
}

// addTeam gives a namespace of the cluster east in production to a team with one member.
func (c company) addTeam(namespace, member string) {
	c.t.Helper()
	group := groupIn("east", production, namespace)
	c.root.want(200, "PUT", group, `{}`)
	c.root.want(200, "PUT", group+teams+namespace,
		fmt.Sprintf(`{"properties":{"environmentId":%q,"namespace":"east/%s","members":["user:u-%s"]}}`, production, namespace, member))
}

// object is a Recipe in CLUSTER/NAMESPACE. more holds further fields of its body, and properties further properties.
type object struct{ namespace, environment, application, name, more, properties string }

func (o object) cluster() string { return strings.Split(o.namespace, "/")[0] }

func (o object) applicationID() string {
	if strings.HasPrefix(o.application, "/") {
		return o.application
	}
	return groupIn(o.cluster(), o.environment, o.application) + apps + o.application
}

func (o object) id() string {
	return core.MustParseID(o.applicationID()).Scope().String() + extenders + o.name
}

func (c company) apply(o object) object {
	c.t.Helper()
	cluster, namespace, _ := strings.Cut(o.namespace, "/")
	body := fmt.Sprintf(`{"implicitParents":true,"owner":{"cluster":%q,"namespace":%q,"kind":"Recipe","name":%q,"uid":%q}%s,`+
		`"properties":{"environment":%q,"application":%q,%s%s}}`,
		cluster, namespace, o.name, o.namespace+o.name, o.more, o.environment, o.applicationID(), manual, o.properties)
	answer := c.controllers[cluster].send("PUT", o.id(), body)
	if answer.status != 200 {
		c.check(answer, 201, "PUT "+o.id())
	}
	c.controllers[cluster].awaitOperation(answer)
	return o
}

func (c company) delete(o object) {
	c.t.Helper()
	controller := c.controllers[o.cluster()]
	answer := controller.send("DELETE", o.id(), "", "Radial-Owner-Uid", o.namespace+o.name)
	c.check(answer, 202, "the deletion")
	controller.awaitOperation(answer)
}

func TestTeamReachesWhatItsNamespaceHasAskedFor(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	apply := func(namespace, environment, application, name string) object {
		t.Helper()
		return c.apply(object{namespace: namespace, environment: environment, application: application, name: name})
	}
	early, squatter := apply("east/orders", production, "early", "db"), apply("east/orders", production, "ledger", "squatter")
	c.addTeam("orders", "ann")
	c.addTeam("ledger", "bob")
	blog, books := apply("east/orders", production, "blog", "db"), apply("east/ledger", production, "books", "db")
	c.root.assignRole(groupIn("east", production, "blog"), "join", "namespace:east/ledger", "Contributor")
	c.root.assignRole(shop, "share", "namespace:east/orders", "Contributor")
	guest, inDefault := apply("east/ledger", production, "blog", "guest"), apply("east/orders", fallback, "old", "db")
	inStaging, inWest := apply("east/orders", staging, "blog", "db"), apply("west/orders", production, "blog", "db")
	byID := apply("east/orders", production, shop+apps+"shared", "db")
	unowned := groupIn("east", production, "blog") + extenders + "unowned"
	c.root.awaitOperation(c.root.want(201, "PUT", unowned,
		fmt.Sprintf(`{"properties":{"environment":%q,"application":%q,%s}}`, production, blog.applicationID(), manual)))
	child := groupIn("east", production, "blog") + extenders + "child"
	c.root.awaitOperation(c.root.want(201, "PUT", child,
		fmt.Sprintf(`{"tags":{"radapp.io/resource-id":%q},"properties":{"environment":%q,%s}}`, blog.id(), production, manual)))

	// Eve is an Owner of a group, and writes a team that names the namespace of another.
	c.root.want(200, "PUT", bank, `{}`)
	c.root.assignRole(bank, "eve", "user:u-eve", "Owner")
	c.as("eve").want(200, "PUT", bank+env+"mine", strings.Replace(envBody, `"compute"`, `"defaultGroup":"bank","compute"`, 1))
	c.as("eve").want(200, "PUT", bank+teams+"thief",
		fmt.Sprintf(`{"properties":{"environmentId":%q,"namespace":"east/orders","ownEnvironment":true,"members":["user:u-eve"]}}`,
			bank+env+"mine"))

	for name, tc := range map[string]struct{ id, readers string }{
		"an application that the chart names":             {blog.applicationID(), "ann"},
		"its member":                                      {blog.id(), "ann"},
		"what the member's recipe has created":            {child, "ann"},
		"an application that is older than the team":      {early.applicationID(), "ann"},
		"an application that the chart names by its id":   {byID.applicationID(), "ann"},
		"the other team's application":                    {books.applicationID(), "bob"},
		"the other team's member":                         {books.id(), "bob"},
		"a member that another namespace has added":       {guest.id(), "bob"},
		"a member that was added through the API":         {unowned, ""},
		"an application with the name of another team":    {squatter.applicationID(), "bob"},
		"its own member in the group of another team":     {squatter.id(), "ann bob"},
		"an application in the default environment":       {inDefault.applicationID(), "ann"},
		"a member in the default environment":             {inDefault.id(), "ann"},
		"an application in another environment":           {inStaging.applicationID(), ""},
		"a member in another environment":                 {inStaging.id(), ""},
		"an application of a namesake in another cluster": {inWest.applicationID(), ""},
		"a member of a namesake in another cluster":       {inWest.id(), ""},
	} {
		for _, user := range []string{"ann", "bob", "eve"} {
			reads, member := strings.Contains(tc.readers, user), c.as(user)
			if got := member.send("GET", tc.id, ""); (got.status == 200) != reads || (!reads && got.status != 403) {
				t.Errorf("%s: %s got %d, want it readable: %t", name, user, got.status, reads)
			}
			if listed := strings.Contains(member.want(200, "GET", plane+"/resources", "").raw, `"id":"`+tc.id+`"`); listed != reads {
				t.Errorf("%s: it is in the list of %s: %t, want %t", name, user, listed, reads)
			}
		}
	}

	ann := c.as("ann")
	ann.want(403, "POST", blog.id()+"/listSecrets", `{}`)
	ann.want(403, "DELETE", blog.id(), "")
	ann.want(403, "PATCH", blog.applicationID(), `{"tags":{}}`)
	ann.want(403, "GET", groupIn("east", production, "blog"), "")
	ann.want(403, "GET", fallback, "")
	c.root.want(200, "DELETE", groupIn("east", production, "orders")+teams+"orders", "")
	ann.want(403, "GET", blog.id(), "")
}

func TestNamingAnApplicationRevealsNothingOfItsEarlierTeam(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.addTeam("orders", "ann")
	c.addTeam("ledger", "bob")
	first := c.apply(object{namespace: "east/ledger", environment: production, application: "books", name: "db"})
	c.delete(c.apply(object{namespace: "east/ledger", environment: staging, application: "books", name: "db"}))
	c.delete(first)
	second := c.apply(object{namespace: "east/orders", environment: production, application: "books", name: "db"})

	c.as("ann").want(200, "GET", second.id(), "")
	c.as("bob").want(403, "GET", second.id(), "")
	c.as("bob").want(403, "GET", second.applicationID(), "")
	for user, want := range map[string]int{"ann": 1, "bob": 2} {
		if got, _ := c.as(user).want(200, "GET", operations, "").body["value"].([]any); len(got) != want {
			t.Errorf("%s got the operations %v, want only the %d of the own namespace in production", user, got, want)
		}
	}
}
