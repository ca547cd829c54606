package client_test

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var redis = core.GroupID("default").Resource("Applications.Datastores/redisCaches", "db")

func redisBody() arm.Resource {
	return arm.Resource{Location: "global", Properties: map[string]any{"environment": servertest.EnvironmentID("default")}}
}

// blockRecipes blocks recipes until the returned function is called.
func blockRecipes(p *servertest.Plane) func() {
	gate := make(chan struct{})
	p.Recipes.OnExecute(func(ctx context.Context, _ recipe.Request) (recipe.Result, error) {
		select {
		case <-gate:
		case <-ctx.Done():
		}
		return servertest.Result(), nil
	})
	return func() { close(gate) }
}

func TestOperationCanBePolledAndResumed(t *testing.T) {
	t.Parallel()
	p := servertest.Start(t)
	release := blockRecipes(p)
	c := client.New(p.URL, client.Options{})
	a, err := c.Put(t.Context(), redis, servertest.APIVersion, redisBody())
	if err != nil || a.Token == "" || client.State(a.Resource) != core.StateAccepted {
		t.Fatalf("Put = %+v, %v; want an accepted resource and a resume token", a, err)
	}
	if done, err := c.Poll(t.Context(), a.Token); done || err != nil {
		t.Fatalf("Poll of a running operation = %v, %v; want false, nil", done, err)
	}

	// A client with a different base URL can resume the operation.
	other := client.New(p.URL+"/apis/api.ucp.dev/v1alpha3", client.Options{})
	if done, err := other.Poll(t.Context(), a.Token); done || err != nil {
		t.Errorf("Poll from another client = %v, %v; want false, nil", done, err)
	}
	result := make(chan error, 1)
	polls := p.Requests("GET", "operationstatuses")
	go func() { result <- other.Wait(context.Background(), a.Token) }()
	release()
	if err := <-result; err != nil {
		t.Errorf("Wait = %v, want nil", err)
	}
	if n := p.Requests("GET", "operationstatuses") - polls; n > 2 {
		t.Errorf("Wait sent %d requests, want at most 2 with long polling", n)
	}
	if done, err := c.Poll(t.Context(), a.Token); !done || err != nil {
		t.Errorf("Poll of a finished operation = %v, %v; want true, nil", done, err)
	}

	d, err := c.Delete(t.Context(), redis, servertest.APIVersion, "")
	if err != nil || d.Token == "" || d.Missing {
		t.Fatalf("Delete = %+v, %v; want a resume token", d, err)
	}
	if err := c.Wait(t.Context(), d.Token); err != nil {
		t.Errorf("wait for the deletion: %v", err)
	}
	if d, err := c.Delete(t.Context(), redis, servertest.APIVersion, ""); err != nil || !d.Missing {
		t.Errorf("second Delete = %+v, %v; want Missing", d, err)
	}
}

func TestWaitAndPollReturnOperationError(t *testing.T) {
	t.Parallel()
	p := servertest.Start(t)
	p.Recipes.OnExecute(func(context.Context, recipe.Request) (recipe.Result, error) {
		return recipe.Result{}, core.Errorf(core.CodeRecipeDeployment, "quota exceeded")
	})
	c := client.New(p.URL, client.Options{})
	a, err := c.Put(t.Context(), redis, servertest.APIVersion, redisBody())
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Wait(t.Context(), a.Token); !core.IsCode(err, core.CodeRecipeDeployment) || !strings.Contains(err.Error(), "quota") {
		t.Errorf("Wait = %v, want the recipe's error", err)
	}
	done, err := c.Poll(t.Context(), a.Token)
	if !done || !core.IsCode(err, core.CodeRecipeDeployment) {
		t.Errorf("Poll = %v, %v; want true and the recipe's error", done, err)
	}
}

// Resume tokens are stored in a status that users may edit, so they must not be able to redirect the
// controller.
func TestResumeTokenCannotRedirectRequests(t *testing.T) {
	t.Parallel()
	var stray atomic.Int32
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { stray.Add(1) }))
	defer elsewhere.Close()
	p := servertest.Start(t)
	release := blockRecipes(p)
	defer release()
	c := client.New(p.URL, client.Options{})
	a, err := c.Put(t.Context(), redis, servertest.APIVersion, redisBody())
	if err != nil {
		t.Fatal(err)
	}
	forged := strings.ReplaceAll(a.Token, p.URL, elsewhere.URL)
	if forged == a.Token {
		t.Fatalf("the token has no URL to forge: %s", a.Token)
	}
	if done, err := c.Poll(t.Context(), forged); done || err != nil {
		t.Errorf("Poll of a token with another host = %v, %v; want false, nil", done, err)
	}
	if n := stray.Load(); n != 0 {
		t.Errorf("the host in the token received %d requests, want 0", n)
	}
	status := regexp.MustCompile(`/planes/[^"?]+/operation(Statuses|Results)/[^"?]+`)
	stream := status.ReplaceAllString(a.Token, "/watch/changes")
	if stream == a.Token {
		t.Fatalf("the token has no path to forge: %s", a.Token)
	}
	for _, broken := range []string{"", "{", `{"type":"x"}`, `{"type":"Resource","token":{}}`, stream} {
		if done, err := c.Poll(t.Context(), broken); done || !core.IsCode(err, core.CodeBadRequest) {
			t.Errorf("Poll(%q) = %v, %v; want BadRequest", broken, done, err)
		}
	}
}

func TestErrorsHaveCodesAndHints(t *testing.T) {
	t.Parallel()
	p := servertest.Start(t)
	c := client.New(p.URL, client.Options{})
	if _, _, err := c.Get(t.Context(), redis, servertest.APIVersion); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("Get of a missing resource = %v, want NotFound", err)
	}
	if _, _, err := c.Get(t.Context(), redis, "1999-01-01"); !core.IsCode(err, core.CodeInvalidAPIVersion) {
		t.Errorf("Get with an unknown version = %v, want an invalid API version error", err)
	}
	_, err := c.Put(t.Context(), redis, servertest.APIVersion,
		arm.Resource{Properties: map[string]any{"environment": servertest.EnvironmentID("default"), "port": "x"}})
	var e *core.Error
	if !errors.As(err, &e) || e.Code.Status() != 400 {
		t.Errorf("invalid Put = %v, want status 400", err)
	}

	p.Stop()
	_, _, err = c.Get(t.Context(), redis, servertest.APIVersion)
	if !core.IsCode(err, core.CodeUnavailable) || !strings.Contains(err.Error(), p.URL) || !strings.Contains(err.Error(), "is it running") {
		t.Errorf("Get from a stopped server = %v, want ServiceUnavailable with the URL and a next step", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, _, err := c.Get(ctx, redis, servertest.APIVersion); !errors.Is(err, context.Canceled) {
		t.Errorf("canceled Get = %v, want context.Canceled", err)
	}

	otherServer := httptest.NewServer(http.NotFoundHandler())
	defer otherServer.Close()
	_, _, err = client.New(otherServer.URL, client.Options{}).Get(t.Context(), redis, "v")
	if !core.IsCode(err, core.CodeNotFound) || !strings.Contains(err.Error(), "is it a Radial server") {
		t.Errorf("Get from another kind of server = %v, want NotFound with a hint", err)
	}
	offline := &http.Transport{DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
		t.Errorf("a client with an invalid base URL dialled %s", address)
		return nil, errors.New("offline")
	}}
	_, _, err = client.New("::nonsense", client.Options{Transport: offline}).Get(t.Context(), redis, "v")
	if err == nil || !strings.Contains(err.Error(), "::nonsense") {
		t.Errorf("Get with an invalid base URL = %v, want an error that quotes the URL", err)
	}
}

func TestTimeoutIsReportedAsUnavailable(t *testing.T) {
	t.Parallel()
	unblock := make(chan struct{})
	slow := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-unblock }))
	defer slow.Close()
	defer close(unblock)
	c := client.New(slow.URL, client.Options{Timeout: 20 * time.Millisecond})
	if _, _, err := c.Get(context.Background(), redis, "v"); !core.IsCode(err, core.CodeUnavailable) {
		t.Errorf("Get from an unresponsive server = %v, want ServiceUnavailable", err)
	}
}

func TestNameConflictReportsCurrentOwner(t *testing.T) {
	t.Parallel()
	p := servertest.Start(t)
	c := client.New(p.URL, client.Options{})
	put := func(uid string) error {
		b := arm.Put{Resource: redisBody(), ImplicitParents: true}
		b.Owner = &arm.Owner{Cluster: "local", Namespace: "demo", Kind: "Recipe", Name: "db", UID: uid}
		a, err := c.Put(t.Context(), redis, servertest.APIVersion, b)
		if err != nil {
			return err
		}
		return c.Wait(t.Context(), a.Token)
	}
	if err := put("one"); err != nil {
		t.Fatal(err)
	}
	err := put("two")
	if owner, ok := client.Owner(err); !core.IsCode(err, core.CodeNameConflict) || !ok || owner.UID != "one" || owner.Namespace != "demo" {
		t.Errorf("Put by a second owner = %v, owner %+v; want NameConflict with the first owner", err, owner)
	}
	if _, err := c.Delete(t.Context(), redis, servertest.APIVersion, "two"); !core.IsCode(err, core.CodeNameConflict) {
		t.Errorf("Delete by a second owner = %v, want NameConflict", err)
	}
	if _, ok := client.Owner(errors.New("x")); ok {
		t.Error("Owner found an owner in an unrelated error")
	}
}

func TestWatchDeliversChangesAndReconnects(t *testing.T) {
	t.Parallel()
	p := servertest.Start(t)
	c := client.New(p.URL, client.Options{Random: func() float64 { return 1 }})
	changes := make(chan arm.Change, 1000)
	disconnects := make(chan error, 1000)
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() {
		result <- c.Watch(ctx, func(ch arm.Change) { changes <- ch }, client.WatchOptions{OnDisconnect: func(err error) { disconnects <- err }})
	}()
	next := func(what string, matches func(arm.Change) bool) {
		t.Helper()
		limit := time.NewTimer(wait.Timeout)
		defer limit.Stop()
		for {
			select {
			case ch := <-changes:
				if matches(ch) {
					return
				}
			case <-limit.C:
				t.Fatalf("timed out waiting for the %s", what)
			}
		}
	}
	reset := func(ch arm.Change) bool { return ch.Reset }
	next("initial reset", reset)
	if _, err := c.Put(t.Context(), redis, servertest.APIVersion, redisBody()); err != nil {
		t.Fatal(err)
	}
	next("operation to succeed", func(ch arm.Change) bool {
		return strings.EqualFold(ch.ID, redis.String()) && ch.State == string(core.StateSucceeded)
	})
	p.Stop()
	if err := <-disconnects; err == nil {
		t.Error("the disconnect was reported with a nil error")
	}
	p.Start()
	next("reset after the outage", reset)
	cancel()
	if err := <-result; !errors.Is(err, context.Canceled) {
		t.Errorf("Watch = %v, want context.Canceled", err)
	}
}

func TestListFollowsNextLinks(t *testing.T) {
	t.Parallel()
	const prefix = "/apis/api.ucp.dev/v1alpha3"
	var srv *httptest.Server
	srv = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page := r.URL.Query().Get("skipToken")
		l := arm.List{Value: []arm.Resource{{Name: "a" + page}}}
		if page == "" {
			l.NextLink = srv.URL + prefix + "/planes/x?api-version=v&skipToken=2"
		}
		if !strings.HasPrefix(r.URL.Path, prefix+"/planes/x") {
			t.Errorf("got a request for %s, want the collection's path with one prefix", r.URL)
		}
		_ = json.NewEncoder(w).Encode(l)
	}))
	defer srv.Close()
	got, err := client.New(srv.URL+prefix, client.Options{}).List(t.Context(), "/planes/x", "v")
	if err != nil || len(got) != 2 || got[1].Name != "a2" {
		t.Errorf("List = %v, %v; want a and a2", got, err)
	}
}

func TestTypeResolvesNamesAndExplainsUnknownOnes(t *testing.T) {
	t.Parallel()
	p := servertest.Start(t)
	c := client.New(p.URL, client.Options{})
	for _, name := range []string{
		"Applications.Datastores/redisCaches", "applications.datastores/REDISCACHES", "Applications.Link/redisCaches",
	} {
		typ, err := c.Type(t.Context(), name)
		if err != nil || typ.APIVersion != servertest.APIVersion || typ.Inert || !typ.Declared["host"] {
			t.Errorf("Type(%s) = %+v, %v; want the Redis type with its version and properties", name, typ, err)
		}
	}
	for name, want := range map[string]string{
		"Applications.Datastores/reddisCaches": "Applications.Datastores/redisCaches",
		"Unknown.Test/things":                  "radial resource-type list",
		"nonsense":                             "Namespace/type",
	} {
		if _, err := c.Type(t.Context(), name); !core.IsCode(err, core.CodeInvalidResourceType) || !strings.Contains(err.Error(), want) {
			t.Errorf("Type(%s) = %v, want InvalidResourceType containing %q", name, err, want)
		}
	}
}

func TestTypeHasThePropertiesOfComposedSchemas(t *testing.T) {
	t.Parallel()
	c := client.New(servertest.Start(t).URL, client.Options{})
	const manifest = `{"namespace":"My.Company","types":{"vaults":{"apiVersions":{"2026-01-01":{"schema":{
		"type":"object","properties":{"size":{"type":"string"}},"allOf":[{"$ref":"#/$defs/login"}],
		"$defs":{"login":{"type":"object","required":["password"],
			"properties":{"password":{"type":"string","x-radius-sensitive":true}}}}}}}}}}`
	if _, err := c.PutManifest(t.Context(), "My.Company", json.RawMessage(manifest), false); err != nil {
		t.Fatal(err)
	}
	typ, err := c.Type(t.Context(), "My.Company/vaults")
	if err != nil || !typ.Declared["size"] || !typ.Declared["password"] || typ.Sensitive["size"] || !typ.Sensitive["password"] ||
		!slices.Equal(typ.Required, []string{"password"}) || !slices.Equal(typ.Composed, typ.Required) {
		t.Errorf("Type = %+v, %v; want size, and password as a required secret of a branch", typ, err)
	}
}

func TestUntrustedServerIsNotReportedAsStopped(t *testing.T) {
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()

	err := client.New(untrusted.URL, client.Options{}).CallJSON(t.Context(), http.MethodGet, "/version", nil, nil, nil)
	if err == nil || !strings.Contains(err.Error(), "radial-server-tls-ca") {
		t.Errorf("got %v, want an error that says where the current CA is", err)
	}
}
