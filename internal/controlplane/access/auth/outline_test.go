package auth_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

// topology returns the snapshot of a caller's topology stream, by the names of the nodes.
func (c *caller) topology() map[string]arm.TopologyNode {
	c.f.t.Helper()
	c.want(200, "GET", arm.HealthPath, "") // The stream does not wait for earlier writes, but this does.
	r, _ := http.NewRequestWithContext(c.f.t.Context(), "GET", c.f.url+arm.TopologyPath, nil)
	r.Header = c.header.Clone()
	response, err := c.client.Do(r)
	if err != nil {
		c.f.t.Fatal(err)
	}
	defer response.Body.Close()

	var e arm.TopologyEvent
	if err := json.NewDecoder(response.Body).Decode(&e); err != nil {
		c.f.t.Fatal(err)
	}
	nodes := map[string]arm.TopologyNode{}
	for _, n := range e.Nodes {
		nodes[n.Name] = n
	}
	return nodes
}

// outlinesInGraph returns the names of the outlines in the graph of the installation, and of the resources that api uses.
func (c *caller) outlinesInGraph(query string) (outlines, usedByAPI string) {
	c.f.t.Helper()
	var g struct{ Resources []arm.GraphResource }
	if err := json.Unmarshal([]byte(c.want(200, "POST", plane+"/getGraph"+version+query, `{}`).raw), &g); err != nil {
		c.f.t.Fatal(err)
	}

	var names, used []string
	for _, n := range g.Resources {
		if n.Outline {
			names = append(names, n.Name)
		}
		for _, e := range n.Connections {
			if e.Direction != "Outbound" {
				continue
			}
			if n.Name == "api" {
				used = append(used, e.ID[strings.LastIndex(e.ID, "/")+1:])
			}
			if n.Outline && e.Name+n.HealthReason+n.ProvisioningState != "" {
				c.f.t.Errorf("got more than an outline: %+v", n)
			}
		}
	}
	slices.Sort(names)
	slices.Sort(used)
	return strings.Join(names, " "), strings.Join(used, " ")
}

// clientsOf describes the answer about a resource's clients as "NAME/TEAM: CLIENT/TEAM<THROUGH …".
func (c *caller) clientsOf(id string) (text string) {
	c.f.t.Helper()
	var list arm.ClientList
	if err := json.Unmarshal([]byte(c.want(200, "GET", arm.ClientsPath+version+"&id="+id, "").raw), &list); err != nil {
		c.f.t.Fatal(err)
	}
	for _, r := range list.Value {
		text = r.Name + "/" + r.Team + ":"
		for _, client := range r.Clients {
			text += " " + client.Name + "/" + client.Team
			if client.Through != "" {
				text += "<" + client.Through[strings.LastIndex(client.Through, "/")+1:]
			}
		}
	}
	return text
}

// startWithSharedDatabases returns a company in which front uses api, and api uses the databases of two other teams. Team ledger
// allows all namespaces, and team search only that of api. Each member has the name of its team, and the user oncall is a GraphReader.
func startWithSharedDatabases(t *testing.T) (c company, ledgerDB, api object) {
	t.Helper()
	c = startCompany(t)
	for _, name := range []string{"orders", "ledger", "search", "other"} {
		c.addTeam(name, name)
	}
	c.root.assignRole(plane, "oncall", "user:u-oncall", "GraphReader")
	recipe := func(namespace, name, allowed string, uses ...object) object {
		t.Helper()
		var connections []string
		for _, o := range uses {
			connections = append(connections, fmt.Sprintf(`"secret-%s":{"source":%q}`, o.name, o.id()))
		}
		return c.apply(object{
			namespace: "east/" + namespace, environment: production, application: namespace + "app", name: name,
			more:       fmt.Sprintf(`,"tags":{"radapp.io/allowed-namespaces":%q}`, allowed),
			properties: `,"connections":{` + strings.Join(connections, ",") + `}`,
		})
	}
	ledgerDB = recipe("ledger", "books", "*")
	recipe("ledger", "unused", "*")
	api = recipe("orders", "api", "", ledgerDB, recipe("search", "index", "orders"))
	recipe("orders", "front", "", api)
	return c, ledgerDB, api
}

func TestOutlinesAreShownOnlyToBothEndsAndToGraphReaders(t *testing.T) {
	t.Parallel()
	c, ledgerDB, api := startWithSharedDatabases(t)

	for user, want := range map[string]struct{ outlines, edgesOfAPI, clients string }{
		"orders": {"books index", "books index", "books/ledger: api/orders front/orders<api"},
		"ledger": {"api", "books", "books/ledger: api/orders"},
		"search": {"api", "index", ""},
		"other":  {},
		"oncall": {
			"api books default e front index ledgerapp ordersapp s searchapp unused", "books index",
			"books/ledger: api/orders front/orders<api",
		},
	} {
		nodes := c.as(user).topology()
		var outlines, edges []string
		for name, n := range nodes {
			if !n.Outline {
				continue
			}
			outlines = append(outlines, name)
			raw, _ := json.Marshal(n)
			hidden := n.Reason + n.OverallReason + n.Detail + n.Resource + n.Revision
			if hidden != "" || strings.Contains(string(raw), "secret-") {
				t.Errorf("%s sees more than an outline: %s", user, raw)
			}
			c.as(user).want(403, "GET", n.ID, "")
		}
		for _, e := range nodes["api"].Edges {
			edges = append(edges, e.To[strings.LastIndex(e.To, "/")+1:])
		}

		if got := strings.Join(slices.Sorted(slices.Values(outlines)), " "); got != want.outlines {
			t.Errorf("%s sees the outlines %q, want %q", user, got, want.outlines)
		}
		if got := strings.Join(slices.Sorted(slices.Values(edges)), " "); got != want.edgesOfAPI {
			t.Errorf("%s sees edges from api to %q, want %q", user, got, want.edgesOfAPI)
		}
		if got, _ := c.as(user).outlinesInGraph(""); got != "" {
			t.Errorf("%s got the outlines %q in a graph without asking for them", user, got)
		}
		if got, edges := c.as(user).outlinesInGraph("&found=true"); got != want.outlines || edges != want.edgesOfAPI {
			t.Errorf("the graph of %s has the outlines %q and edges from api to %q, want %q and %q",
				user, got, edges, want.outlines, want.edgesOfAPI)
		}
		if got := c.as(user).clientsOf(ledgerDB.id()); got != want.clients {
			t.Errorf("%s got the clients %q, want %q", user, got, want.clients)
		}
	}

	if got, want := c.root.clientsOf(ledgerDB.applicationID()), "ledgerapp/ledger: api/orders front/orders<api"; got != want {
		t.Errorf("the application has the clients %q, want %q", got, want)
	}
	hidden := c.as("other").want(200, "GET", arm.ClientsPath+version+"&name=books", "")
	if absent := c.as("other").want(200, "GET", arm.ClientsPath+version+"&name=none", ""); hidden.raw != absent.raw {
		t.Errorf("a hidden resource got %s, but one that does not exist got %s", hidden.raw, absent.raw)
	}

	ledgerDB.more = `,"tags":{"radapp.io/allowed-namespaces":"other"}`
	c.apply(ledgerDB)
	if _, seen := c.as("orders").topology()[ledgerDB.name]; seen {
		t.Error("the client still sees the database after its owner has withdrawn the consent")
	}
	if _, seen := c.as("ledger").topology()[api.name]; seen {
		t.Error("the owner still sees the client after it has withdrawn the consent")
	}
}

func TestOnlyAnOwnerOfTheInstallationAssignsGraphReader(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.root.assignRole(shop, "eve", "user:u-eve", "Owner")
	const body = `{"properties":{"principal":{"kind":%q,"name":"eve"},"role":"GraphReader"%s}}`

	c.as("eve").want(400, "PUT", shop+roles+"x", fmt.Sprintf(body, "user", ""), "only an Owner of the installation")
	c.as("eve").want(403, "PUT", plane+roles+"x", fmt.Sprintf(body, "user", ""))
	c.root.want(400, "PUT", plane+roles+"x", fmt.Sprintf(body, "user", `,"scope":"`+shop+`"`), "without a group or properties.scope")
	c.root.want(400, "PUT", plane+roles+"x", fmt.Sprintf(body, "namespace", ""), "a namespace can only be")
}

func TestTeamThatIsNotApprovedLabelsNothing(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	db := c.apply(object{namespace: "east/orders", environment: fallback, application: "orders", name: "db"})
	c.root.want(200, "PUT", bank, `{}`)
	c.root.assignRole(bank, "eve", "user:u-eve", "Owner")
	c.as("eve").want(200, "PUT", bank+env+"mine", strings.Replace(envBody, `"compute"`, `"defaultGroup":"bank","compute"`, 1))
	c.as("eve").want(200, "PUT", bank+teams+"thief", fmt.Sprintf(
		`{"properties":{"environmentId":%q,"namespace":"east/orders","ownEnvironment":true,"members":["user:u-eve"]}}`, bank+env+"mine"))

	if got := c.root.clientsOf(db.id()); got != "db/:" {
		t.Errorf("got %q, want no team", got)
	}
	c.addTeam("orders", "ann")
	if got := c.root.clientsOf(db.id()); got != "db/orders:" {
		t.Errorf("got %q, want the team that an Owner of the installation has created", got)
	}
}

func TestClientsOfAnAdoptedDatabaseIncludeThoseOfItsWorkload(t *testing.T) {
	t.Parallel()
	c := startCompany(t)
	c.addTeam("orders", "ann")
	const usesServer = `,"connections":{"db":{"source":"http://server"}}`
	db := c.apply(object{namespace: "east/orders", environment: production, application: "blog", name: "db", properties: usesServer})
	c.apply(object{namespace: "east/orders", environment: production, application: "blog", name: "sibling", properties: usesServer})
	for name, connections := range map[string]string{"server": "", "web": usesServer} {
		east := c.controllers["east"]
		id := groupIn("east", production, "blog") + "/providers/Applications.Core/containers/" + name
		east.awaitOperation(east.want(201, "PUT", id, fmt.Sprintf(
			`{"owner":{"cluster":"east","namespace":"orders","kind":"Deployment","name":%[1]q,"uid":%[1]q},"properties":{"environment":%q,`+
				`"application":%q,"resourceProvisioning":"manual","container":{"image":"web"}%s}}`,
			name, production, db.applicationID(), connections)))
	}

	if got, want := c.as("ann").clientsOf(db.id()), "db/orders: web/orders"; got != want {
		t.Errorf("got the clients %q, want %q", got, want)
	}
}
