package auth_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// graphFollower applies the graph stream of a root as a client would.
type graphFollower struct {
	caller  *caller
	root    string
	events  *json.Decoder
	replica graph.Replica
	// received is the whole stream so far.
	received strings.Builder
}

func (c *caller) followGraph(root string) *graphFollower {
	t := c.f.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	t.Cleanup(cancel)
	r, _ := http.NewRequestWithContext(ctx, "GET", c.f.url+arm.GraphStreamPath, nil)
	if r.Header = c.header.Clone(); root != plane {
		r.URL.RawQuery = "root=" + root
	}
	response, err := c.client.Do(r)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("cannot open the graph stream of %s: %v, %v", root, response, err)
	}
	g := &graphFollower{caller: c, root: root}
	g.events = json.NewDecoder(io.TeeReader(response.Body, &g.received))
	return g
}

// catchUp reads the stream until the replica equals the graph that getGraph returns.
func (g *graphFollower) catchUp() {
	t := g.caller.f.t
	t.Helper()
	var want arm.Graph
	if err := json.Unmarshal([]byte(g.caller.want(200, "POST", g.root+"/getGraph"+version+"&format=json", `{}`).raw), &want); err != nil {
		t.Fatal(err)
	}
	for !reflect.DeepEqual(want.Resources, g.replica.Nodes()) {
		var e arm.GraphEvent
		if err := g.events.Decode(&e); err != nil {
			t.Fatalf("the stream of %s ended with %v (-drawn +followed):\n%s", g.root, err, cmp.Diff(want.Resources, g.replica.Nodes()))
		}
		g.replica.Apply(e)
	}
}

func TestGraphStreamEqualsTheGraphThatItsCallerMayRead(t *testing.T) {
	t.Parallel()
	_, as := startWithIssuer(t)
	root, reader, random := as("root"), as("reader"), rand.New(rand.NewPCG(1, 0))
	const environment, containers = shop + env + "e", "/providers/Applications.Core/containers/"
	root.want(200, "PUT", shop, `{}`)
	root.want(200, "PUT", bank, `{}`)
	root.want(200, "PUT", environment, envBody)
	for _, group := range []string{shop, bank} {
		root.want(200, "PUT", group+apps+"a", `{"properties":{"environment":"`+environment+`"}}`)
	}
	root.assignRole(shop, "reader", "user:u-reader", "Reader")
	var followers []*graphFollower
	for _, id := range []string{shop + apps + "a", environment, plane} {
		followers = append(followers, reader.followGraph(id), root.followGraph(id))
	}
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	anyResource := func() string { return pick(shop, bank) + pick(extenders, containers) + pick("a", "b") }
	settle := func(r response) {
		if operation := r.header.Get("Azure-AsyncOperation"); operation != "" {
			root.send("GET", operation[strings.Index(operation, "/planes/"):], "", "Prefer", "wait=60")
		}
	}
	for step := range 60 {
		switch id := anyResource(); {
		case step == 30:
			if text := followers[4].received.String(); strings.Contains(text, `{"id":"`+bank+extenders+`a","name"`) {
				t.Errorf("the Reader of one group got a resource of another: %s", text)
			}
			root.assignRole(bank, "reader", "user:u-reader", "Reader")
		case step == 45:
			root.want(200, "DELETE", bank+roles+"reader", "")
		case random.IntN(5) == 0:
			settle(root.send("DELETE", id, ""))
		default:
			properties := fmt.Sprintf(`"application":%q,"environment":%q,"connections":{"id":{"source":%q},"url":{"source":"http://%s"}}`,
				id[:strings.Index(id, "/providers/")]+apps+"a", environment, anyResource(), pick("a", "b"))
			if strings.Contains(id, containers) {
				properties += `,"container":{"image":"none"},` + manual
			} else if random.IntN(2) == 0 { // Any other extender fails, because it has no recipe.
				properties += "," + manual
			}
			settle(root.send("PUT", id, `{"properties":{`+properties+`}}`))
		}
		for _, g := range followers {
			g.catchUp()
		}
	}
	for _, health := range []string{arm.HealthFailed, arm.HealthDegraded, arm.HealthUnknown, arm.HealthProvisioned} {
		if !strings.Contains(followers[4].received.String(), `"health":"`+health) {
			t.Errorf("no resource was ever %s, so the test is too weak", health)
		}
	}

	// A role elsewhere does not keep the stream of the application open.
	root.assignRole(bank, "reader", "user:u-reader", "Reader")
	root.want(200, "DELETE", shop+roles+"reader", "")
	for err := error(nil); err != io.EOF; {
		if err = followers[0].events.Decode(new(arm.GraphEvent)); err != nil && err != io.EOF {
			t.Fatalf("the stream of an application that may not be read ended with %v, want it closed by the server", err)
		}
	}
	reader.want(403, "GET", arm.GraphStreamPath+"?root="+shop+apps+"a", "")
}
