package auth_test

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	vault    = plane + "/resourceGroups/vault"
	statuses = plane + "/providers/System.Resources/locations/global/operationStatuses"
	// failing names a recipe that does not exist, so that the operation has an error.
	failing = `"recipe":{"name":"private-recipe"}`
)

// finish sends a request, waits for its operation and returns the name of that.
func (c *caller) finish(method, target, body string, header ...string) string {
	c.f.t.Helper()
	a := c.send(method, target, body, header...)
	if a.status >= 300 {
		c.f.t.Fatalf("%s %s: %d %s", method, target, a.status, a.raw)
	}
	c.awaitOperation(a)
	at, _, _ := strings.Cut(a.header.Get("Azure-AsyncOperation"), "?")
	return path.Base(at)
}

func (c *caller) open(target string) io.Reader {
	t := c.f.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
	t.Cleanup(cancel)
	r, _ := http.NewRequestWithContext(ctx, "GET", c.f.url+target, nil)
	r.Header = c.header.Clone()
	response, err := c.client.Do(r)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("cannot open %s: %v, %v", target, response, err)
	}
	return response.Body
}

// readUntil returns a stream up to the line that has a word.
func readUntil(t *testing.T, stream io.Reader, word string) (seen string) {
	t.Helper()
	lines := bufio.NewScanner(stream)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		if seen += lines.Text() + "\n"; strings.Contains(lines.Text(), word) {
			return seen
		}
	}
	t.Fatalf("the stream ended with %v before %q:\n%s", lines.Err(), word, seen)
	return ""
}

// fill returns the paths of a route's pattern for all values of its variables.
func fill(t *testing.T, pattern string, values map[string][]string) []string {
	paths := []string{""}
	for segment := range strings.SplitSeq(pattern, "/") {
		choices := []string{segment}
		if name, isVariable := strings.CutPrefix(segment, "{"); isVariable {
			if choices = values[strings.TrimSuffix(name, "}")]; choices == nil {
				t.Fatalf("the test has no value for %s in the route %s", segment, pattern)
			}
		}
		var longer []string
		for _, p := range paths {
			for _, choice := range choices {
				longer = append(longer, p+"/"+choice)
			}
		}
		paths = longer
	}
	return paths
}

// The victims are the cluster east-2 and the first tenant of the group vault. All their names contain "private".
func TestNoReadRouteOrStreamShowsAnotherTenantsDeletedResource(t *testing.T) {
	t.Parallel()
	f, root, east, _ := startWithControllers(t)
	root.assignRole(plane, "east-2", "user:u-east-2", "Controller", "cluster", "east-2")
	root.want(200, "PUT", bank, `{}`)
	root.assignRole(bank, "neighbour", "user:u-neighbour", "Owner")
	other := f.as("east-2")
	otherNamespace := f.as("east-2")
	otherNamespace.header.Set(ownerNamespace, "east-2/other")
	strangers := map[string]*caller{"the cluster east": east, "another namespace": otherNamespace, "the Owner of bank": f.as("neighbour")}
	streams := map[string]io.Reader{}
	for _, route := range f.server.Routes() {
		for name, c := range strangers {
			if pattern, ok := strings.CutPrefix(route, "GET watch/"); ok {
				streams[name+" on /watch/"+pattern] = c.open("/watch/" + pattern)
			}
		}
	}

	owned, unowned := groupOf("east-2", "team")+extenders+"private-db", vault+extenders+"private-db"
	root.want(200, "PUT", vault, `{}`)
	operations := []string{
		other.finish("PUT", owned, recipeBody("east-2", "team", "u", failing)),
		other.finish("DELETE", owned, "", "Radial-Owner-Uid", "u"),
		root.finish("PUT", unowned, `{"properties":{"environment":"`+shop+env+`e",`+failing+`}}`),
		root.finish("DELETE", unowned, ""),
	}
	root.finish("PUT", vault+env+"private-environment", strings.Replace(envBody, `"*"`, `"east-2/team"`, 1))
	root.finish("DELETE", vault+env+"private-environment", "")
	root.finish("DELETE", vault, "")
	for _, op := range operations[:2] {
		other.want(200, "GET", statuses+"/"+op, "")
	}
	if all := root.want(200, "GET", statuses, "").raw; strings.Count(all, `"Failed"`) != 2 {
		t.Fatalf("root does not see the two errors that the others must not see: %s", all)
	}

	// Another tenant gets the name of the group.
	root.want(200, "PUT", vault, `{}`)
	root.assignRole(vault, "successor", "user:u-successor", "Owner")
	strangers["the next Owner of vault"] = f.as("successor")
	for name, c := range strangers {
		streams[name+" on a resumed stream"] = c.open("/watch/changes?since=2")
	}
	for _, group := range []string{bank, vault} {
		root.want(200, "PUT", group+env+"last", envBody)
	}
	for name, stream := range streams {
		if seen := readUntil(t, stream, "environments/last"); strings.Contains(seen, "private") {
			t.Errorf("%s sees:\n%s", name, seen)
		}
	}

	values := map[string][]string{
		"planeType": {"radius"}, "plane": {"local"}, "group": {"vault", path.Base(groupOf("east-2", "team"))},
		"namespace": {"Applications.Core"}, "location": {"global"}, "operation": operations, "key": operations, "cluster": {"east-2"},
		"rest...": {"Applications.Core/extenders", "Applications.Core/extenders/private-db", "Applications.Core/environments"},
	}
	for _, name := range strings.Fields("name type version hash organization project service step file... path...") {
		values[name] = []string{"x"}
	}
	var requests []string
	for _, route := range f.server.Routes() {
		if pattern, ok := strings.CutPrefix(route, "GET "); ok && !strings.HasPrefix(pattern, "watch/") {
			for _, p := range fill(t, pattern, values) {
				requests = append(requests, "GET "+p+version)
			}
		}
	}
	requests = append(requests, "POST "+plane+"/getGraph"+version)
	for _, id := range []string{owned, unowned} {
		requests = append(requests, "GET "+statuses+version+"&resource="+id, "POST "+id+"/getGraph"+version,
			"GET "+plane+"/providers/System.Resources/explanation"+version+"&id="+id)
		for _, route := range []string{"health?id=", "drift?id=", "objects?id=", "objectyaml?resource=", "podlog?resource="} {
			requests = append(requests, "GET "+plane+"/providers/System.Resources/"+route+id)
		}
	}
	for _, op := range operations {
		requests = append(requests, "POST "+statuses+"/"+op+"/cancel"+version, "POST "+statuses+"/"+op+"/retry"+version)
	}
	for _, request := range requests {
		method, target, _ := strings.Cut(request, " ")
		for name, c := range strangers {
			seen := c.send(method, target, "").raw
			if strings.Contains(target, "private-db") { // An error may repeat the name that the caller gave.
				seen = strings.ReplaceAll(seen, "private-db", "")
			}
			leaks := strings.Contains(seen, "private")
			for _, op := range operations {
				leaks = leaks || strings.Contains(seen, op)
			}
			if leaks {
				t.Errorf("%s as %s: %.400s", request, name, seen)
			}
		}
	}
}

func TestOperationsOfAReusedIDStayWithTheirOwner(t *testing.T) {
	t.Parallel()
	f, root, _, _ := startWithControllers(t)
	id, callers, operations := shop+extenders+"db", map[string]*caller{}, map[string]string{}
	for _, namespace := range []string{"first", "second"} {
		root.assignRole(shop, "grant", "namespace:east/"+namespace, "Contributor")
		c := f.as("east")
		c.header.Set(ownerNamespace, "east/"+namespace)
		body := strings.Replace(recipeBody("east", namespace, namespace, manual), groupOf("east", namespace), shop, 1)
		callers[namespace], operations[namespace] = c, c.finish("PUT", id, body)
		if namespace == "first" {
			c.finish("DELETE", id, "", "Radial-Owner-Uid", namespace)
		}
	}
	root.finish("DELETE", shop+roles+"grant", "")
	for reader, c := range callers {
		for owner, op := range operations {
			if status := c.send("GET", statuses+"/"+op, "").status; (status == 200) != (reader == owner) {
				t.Errorf("namespace %s gets %d for the operation of namespace %s", reader, status, owner)
			}
		}
	}
}

func TestEveryStreamEndsWithItsTokenOrItsLastRole(t *testing.T) {
	t.Parallel()
	i := newIssuer(t, "")
	f := start(t, nil, auth.AuthenticatorOptions{
		Issuers: []*auth.Issuer{newAuthIssuer(t, auth.IssuerOptions{URL: i.url, Audience: "radial-cli", CA: i.ca(), Prefix: "u-"})},
	}, auth.Principal{Kind: auth.KindUser, Name: "u-root"})
	as := func(name string, lifetime time.Duration) *caller {
		return f.bearer(i.token(t, i.key, map[string]any{"sub": name, "exp": time.Now().Add(lifetime).Unix()}))
	}
	root := as("root", time.Hour)
	root.want(200, "PUT", shop, `{}`)
	for _, name := range []string{"expiring", "dismissed", "staying"} {
		root.assignRole(shop, name, "user:u-"+name, "Reader")
	}
	ending, staying := map[string]io.Reader{}, map[string]io.Reader{}
	for _, route := range f.server.Routes() {
		if pattern, ok := strings.CutPrefix(route, "GET watch/"); ok {
			ending["an expired token on "+pattern] = as("expiring", 8*time.Second).open("/watch/" + pattern)
			ending["a lost role on "+pattern] = as("dismissed", time.Hour).open("/watch/" + pattern)
			staying[pattern] = as("staying", time.Hour).open("/watch/" + pattern)
		}
	}
	if len(staying) < 3 {
		t.Fatalf("found only the streams %v", staying)
	}
	root.finish("DELETE", shop+roles+"dismissed", "")
	for name, stream := range ending {
		if _, err := io.Copy(io.Discard, stream); err != nil {
			t.Errorf("the server did not end the stream with %s: %v", name, err)
		}
	}
	root.want(200, "PUT", shop+env+"last", envBody)
	for _, stream := range staying {
		readUntil(t, stream, "environments/last")
	}
}
