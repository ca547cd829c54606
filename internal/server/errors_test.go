package server_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// manifestWithTenErrors has ten errors, each at a different path.
const manifestWithTenErrors = `
namespace: bad
colour: blue
types:
  Upper:
    apiVersions: {2025-01-01: {}}
  one:
    capabilities: [ManualResourceProvisoning]
    defaultApiVersion: 2024-01-01
    apiVersions:
      yesterday: {}
      2025-01-01:
        schema:
          type: object
          properties:
            a: {type: strng}
            b: {type: array}
            c: {$ref: 'https://example.org/c.json'}
            status: {type: string}
          required: [d]
`

// Each case checks the status, code and message of a 4xx response, and that it does not echo the submitted
// values.
func TestInvalidRequestsGetSpecificErrors(t *testing.T) {
	t.Parallel()
	running, release := make(chan struct{}, 1), make(chan struct{})
	d := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		running <- struct{}{}
		select {
		case <-release:
		case <-ctx.Done():
		}
		return recipe.Result{Definition: run.Definition}, ctx.Err()
	}}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", inert("there"), props(map[string]any{"size": "S", "password": "stored-needle"})), 201))
	stale := a.want(a.send("GET", inert("there"), nil), 200).header.Get("ETag")
	a.succeed(a.want(a.send("PUT", inert("there"), props(map[string]any{"size": "L", "password": "stored-needle"})), 201))
	busy := a.want(a.send("PUT", provisioned("busy"), withEnv(map[string]any{})), 201)
	<-running
	defer func() { close(release); a.await(busy) }()

	list := group + "/providers/" + inertType
	for i := range 4 {
		a.succeed(a.want(a.send("PUT", inert(fmt.Sprint("page", i)), props(map[string]any{})), 201))
	}
	first := a.want(a.send("GET", version(list+"?top=2", testVersion), nil), 200)
	link, err := url.Parse(first.body["nextLink"].(string))
	if err != nil {
		t.Fatal(err)
	}
	token := link.Query().Get("skipToken")
	raw, _ := base64.RawURLEncoding.DecodeString(token)
	raw[len(raw)-1]++
	paged := func(path, token string) string { return path + "?top=2&skipToken=" + url.QueryEscape(token) }

	for name, c := range map[string]struct {
		method, path string
		body         any
		header       []string
		status       int
		code         string
		wantText     []string
	}{
		"malformed JSON": {"PUT", inert("x"), `{"properties":{"size":"needle`, nil, 400,
			"InvalidRequestContent", []string{"not valid JSON"}},
		"not a JSON object": {"PUT", inert("x"), `["needle"]`, nil, 400, "InvalidRequestContent", []string{"JSON object"}},
		"two JSON values":   {"PUT", inert("x"), `{} {}`, nil, 400, "InvalidRequestContent", []string{"more than one"}},
		"no body":           {"PUT", inert("x"), ``, nil, 400, "InvalidRequestContent", []string{"no body"}},
		"properties of the wrong type": {"PUT", inert("x"), `{"properties":"needle"}`, nil, 400, "InvalidRequestContent",
			[]string{"properties"}},
		"wrong media type of PUT": {"PUT", inert("x"), `{}`, []string{"Content-Type", "text/plain"}, 415,
			"UnsupportedMediaType", []string{"text/plain", "application/json"}},
		"wrong media type of PATCH": {"PATCH", inert("there"), `{}`, []string{"Content-Type", "application/json-patch+json"},
			415, "UnsupportedMediaType", []string{"application/merge-patch+json"}},
		"wrong charset": {"PUT", inert("x"), `{}`, []string{"Content-Type", "application/json; charset=latin1"},
			415, "UnsupportedMediaType", []string{"UTF-8"}},
		"wrong media type of a manifest": {"PUT", version(evolvingProvider+"/manifest", ucp), `a: 1`,
			[]string{"Content-Type", "application/toml"}, 415, "UnsupportedMediaType", nil},
		"oversized body": {"PUT", inert("x"), `{"properties":{"color":"` + strings.Repeat("needle", 200_000) + `"}}`,
			nil, 413, "RequestEntityTooLarge", []string{"1048576"}},
		"unknown API version": {"PUT", version(list+"/x", "1999-01-01"), `{}`, nil, 400,
			"InvalidApiVersionParameter", []string{"1999-01-01", testVersion}},
		"no API version": {"PUT", list + "/x", `{}`, nil, 400, "InvalidApiVersionParameter", []string{testVersion}},
		"unknown type": {"PUT", version(group+"/providers/Test.Things/innert/x", testVersion),
			`{}`, nil, 400, "InvalidResourceType", []string{"Test.Things/innert", "did you mean", inertType}},
		"bad id: in an action": {"POST", version(list+"//forget", testVersion), nil, nil,
			400, "BadRequest", []string{"empty segment"}},
		"bad id: an empty segment": {"GET", version(group+"/providers//inert/x", testVersion), nil, nil,
			400, "BadRequest", []string{"empty segment"}},
		"bad id: a control character": {"GET", version(list+"/a%00b", testVersion), nil, nil, 400, "BadRequest", nil},
		"bad id: a slash in a name":   {"GET", version(list+"/a%2Fb", testVersion), nil, nil, 400, "BadRequest", nil},
		"bad id: a name too long": {"GET", version(list+"/"+strings.Repeat("n", 300), testVersion), nil,
			nil, 400, "BadRequest", []string{"300"}},
		"bad plane type":      {"PUT", version("/planes/gcp/local", ucp), `{}`, nil, 400, "InvalidPlaneType", []string{"gcp"}},
		"PUT on a collection": {"PUT", version(list, testVersion), `{}`, nil, 405, "MethodNotAllowed", nil},
		"unknown property": {"PUT", inert("x"), props(map[string]any{"colr": "needle"}), nil, 400,
			"InvalidRequestContent", []string{"colr", "color"}},
		"unknown nested property": {"PUT", inert("x"), props(map[string]any{"deep": map[string]any{"needle": "v"}}),
			nil, 400, "InvalidRequestContent", []string{"deep"}},
		"constraint on a sensitive field": {"PUT", inert("x"), props(map[string]any{"password": "needle"}), nil,
			400, "InvalidRequestContent", []string{"password", "minLength"}},
		"wrong type of a sensitive field": {"PUT", inert("x"), props(map[string]any{"keys": map[string]any{"needle-key": 7}}),
			nil, 400, "InvalidRequestContent", []string{"keys"}},
		"value not in enum": {"PUT", inert("x"), props(map[string]any{"size": "needle"}), nil, 400,
			"InvalidRequestContent", []string{"size", "enum"}},
		"stale ETag": {"PUT", inert("there"), props(map[string]any{}), []string{"If-Match", stale},
			412, "PreconditionFailed", []string{"read it again"}},
		"stale ETag of PATCH": {"PATCH", inert("there"), props(map[string]any{}), []string{"If-Match", stale},
			412, "PreconditionFailed", nil},
		"stale ETag of DELETE": {"DELETE", inert("there"), nil, []string{"If-Match", stale}, 412, "PreconditionFailed", nil},
		"If-None-Match on an existing resource": {"PUT", inert("there"), props(map[string]any{}), []string{"If-None-Match", "*"},
			412, "PreconditionFailed", []string{"already exists"}},
		"If-Match on a missing resource": {"PUT", inert("x"), props(map[string]any{}), []string{"If-Match", "*"},
			412, "PreconditionFailed", []string{"does not exist"}},
		"a write during an operation": {"PUT", provisioned("busy"), withEnv(map[string]any{}), nil, 409,
			"Conflict", []string{"The target resource is in progress state: Updating."}},
		"a patch during an operation": {"PATCH", provisioned("busy"), props(map[string]any{}), nil, 409,
			"Conflict", []string{"Updating"}},
		"a deletion during an operation": {"DELETE", provisioned("busy"), nil, nil, 409, "Conflict", []string{"Updating"}},
		"paging token tampered": {"GET", version(paged(list, base64.RawURLEncoding.EncodeToString(raw)), testVersion),
			nil, nil, 400, "BadRequest", []string{"skipToken"}},
		"paging token truncated": {"GET", version(paged(list, token[:len(token)-2]), testVersion), nil,
			nil, 400, "BadRequest", []string{"skipToken"}},
		"paging token forged": {"GET", version(paged(list, "needle"), testVersion), nil, nil, 400,
			"BadRequest", []string{"skipToken"}},
		"paging token of another list": {"GET", version(paged(group+"/resources", token), ucp), nil, nil, 400,
			"BadRequest", []string{"skipToken"}},
		"paging token for operations": {"GET", version(paged(statuses, token), ucp), nil, nil, 400, "BadRequest",
			[]string{"skipToken"}},
		"page size zero": {"GET", version(list+"?top=0", testVersion), nil, nil, 400, "BadRequest", []string{"top"}},
		"a manifest with ten errors": {"PUT", version(evolvingProvider+"/manifest", ucp), manifestWithTenErrors,
			[]string{"Content-Type", "application/yaml"}, 400, "InvalidRequestContent", nil},
		"a manifest of another namespace": {"PUT", version(evolvingProvider+"/manifest", ucp), manifestIn("Other.Things"),
			nil, 400, "InvalidRequestContent", []string{"Other.Things"}},
		"no such resource": {"GET", inert("missing"), nil, nil, 404, "NotFound", []string{"missing"}},
		"no such group": {"PUT", version("/planes/radius/local/resourceGroups/none/providers/"+inertType+"/x",
			testVersion), props(map[string]any{}), nil, 404, "NotFound", []string{"resource group"}},
		"no such environment": {"PUT", provisioned("x"),
			props(map[string]any{"environment": group + "/providers/Applications.Core/environments/none"}), nil, 404,
			"NotFound", []string{"environments/none", "radial env create"}},
		"invalid environment ID": {"PUT", provisioned("x"), props(map[string]any{"environment": "default"}),
			nil, 400, "InvalidRequestContent", []string{"properties.environment"}},
		"no environment for a recipe": {"PUT", version(group+"/providers/Applications.Datastores/redisCaches/x", ucp),
			props(map[string]any{}), nil, 400, "InvalidRequestContent", []string{"environment"}},
		"invalid connection source": {"PUT", inert("x"),
			props(map[string]any{"connections": map[string]any{"db": map[string]any{"source": "nonsense"}}}), nil, 400,
			"InvalidRequestContent", []string{"connections"}},
		"no such operation": {"GET", version(statuses+"/none", ucp), nil, nil, 404, "NotFound", []string{"none"}},
		"no such action": {"POST", version(group+"/providers/"+inertType+"/there/explode", testVersion),
			`{}`, nil, 404, "NotFound", []string{"explode"}},
		"no such route":             {"GET", "/nothing", nil, nil, 404, "NotFound", nil},
		"unsupported method":        {"PATCH", version(group, ucp), `{}`, nil, 405, "MethodNotAllowed", []string{"PATCH"}},
		"a group that is not empty": {"DELETE", version(group, ucp), nil, nil, 409, "Conflict", []string{"still contains"}},
		"cross-origin request": {"GET", inert("there"), nil, []string{"Origin", "https://evil.example"},
			403, "AuthorizationFailed", nil},
	} {
		t.Run(name, func(t *testing.T) {
			a := &api{a.Instance, t}
			got := a.send(c.method, c.path, c.body, c.header...)
			if got.status != c.status || got.code() != c.code || got.message() == "" {
				t.Fatalf("got %d, want %d %s: %s", got.status, c.status, c.code, got.raw)
			}
			for _, s := range c.wantText {
				if !strings.Contains(got.raw, s) {
					t.Errorf("response does not contain %q: %s", s, got.raw)
				}
			}
			if strings.Contains(got.raw, "needle") {
				t.Errorf("response echoes a submitted value: %s", got.raw)
			}
			if name == "a manifest with ten errors" {
				details, _ := dig(got.body, "error", "details").([]any)
				paths := map[string]bool{}
				for _, d := range details {
					path, _ := dig(d, "target").(string)
					paths[path] = true
				}
				if len(details) < 10 || len(paths) < 10 {
					t.Errorf("got %d errors at %d paths, want at least 10 of each: %s", len(details), len(paths), got.raw)
				}
			}
		})
	}
	// The rejected requests must have had no effect.
	if got := a.send("GET", inert("x"), nil); got.status != 404 {
		t.Errorf("a rejected write created %s", got.raw)
	}
	if got := a.want(a.send("GET", inert("there"), nil), 200); got.prop("size") != "L" {
		t.Errorf("a rejected write changed %s", got.raw)
	}
}

func manifestIn(namespace string) string {
	return `{"namespace":"` + namespace + `","types":{"one":{"apiVersions":{"2026-01-01":{}}}}}`
}

// outageStore fails reads and writes while down is set.
type outageStore struct {
	store.Store
	down atomic.Bool
}

func (o *outageStore) wrap(s store.Store) store.Store { o.Store = s; return o }

func (o *outageStore) err() error {
	if o.down.Load() {
		return core.Errorf(core.CodeUnavailable, "the store cannot be reached")
	}
	return nil
}

func (o *outageStore) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	if err := o.err(); err != nil {
		return core.Resource{}, nil, err
	}
	return o.Store.Get(ctx, id)
}

func (o *outageStore) List(ctx context.Context, q store.Query) (store.Page, error) {
	if err := o.err(); err != nil {
		return store.Page{}, err
	}
	return o.Store.List(ctx, q)
}

func (o *outageStore) Operation(ctx context.Context, id string) (core.Operation, error) {
	if err := o.err(); err != nil {
		return core.Operation{}, err
	}
	return o.Store.Operation(ctx, id)
}

func (o *outageStore) Lease(ctx context.Context, l store.Lease) ([]store.Leased, error) {
	if err := o.err(); err != nil {
		return nil, err
	}
	return o.Store.Lease(ctx, l)
}

func (o *outageStore) End(ctx context.Context, e store.Ending) error {
	if err := o.err(); err != nil {
		return err
	}
	return o.Store.End(ctx, e)
}

func TestServerReturns503DuringStoreOutageAndRecovers(t *testing.T) {
	t.Parallel()
	running, release := make(chan struct{}, 1), make(chan struct{})
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		running <- struct{}{}
		<-release
		return recipe.Result{Definition: run.Definition}, nil
	}}
	db := &outageStore{}
	a := start(t, Options{Wrap: db.wrap, Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", inert("a"), props(map[string]any{})), 201))
	pending := a.want(a.send("PUT", provisioned("b"), withEnv(map[string]any{})), 201)
	<-running

	db.down.Store(true)
	for name, got := range map[string]response{
		"GET": a.send("GET", inert("a"), nil), "PUT": a.send("PUT", inert("a"), props(map[string]any{})),
		"DELETE": a.send("DELETE", inert("a"), nil), "a list": a.send("GET", version(group+"/providers/"+inertType, testVersion), nil),
		"an operation": a.send("GET", pending.header.Get("Azure-AsyncOperation"), nil), "readiness": a.send("GET", "/readyz", nil),
	} {
		if got.status != 503 || got.code() != "ServiceUnavailable" || got.header.Get("Retry-After") == "" {
			t.Errorf("%s during the outage: got %d %s, want 503 with Retry-After", name, got.status, got.raw)
		}
	}
	a.want(a.send("GET", "/healthz", nil), 200) // The process itself is healthy.
	close(release)                              // The recipe finishes while its result cannot be stored.
	db.down.Store(false)
	a.want(a.send("GET", "/readyz", nil), 200)
	a.succeed(pending)
	a.succeed(a.want(a.send("PUT", inert("a"), props(map[string]any{"size": "L"})), 201))
}

// Resources that exist throughout must be listed exactly once, and no resource may be listed twice.
func TestPaginationIsStableUnderConcurrentWrites(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	const stable = 40
	for i := range stable {
		a.succeed(a.want(a.send("PUT", inert(fmt.Sprintf("m%03d-still", i)), props(map[string]any{})), 201))
	}
	stop := make(chan struct{})
	var writers sync.WaitGroup
	var writes atomic.Int64
	for w := range 3 {
		writers.Go(func() {
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				name := inert(fmt.Sprintf("m%03d-w%d", (i*7)%stable, w))
				for _, method := range []string{"PUT", "DELETE"} {
					got, err := a.try(method, name, props(map[string]any{}))
					if err != nil || got.status >= 500 {
						t.Errorf("%s failed: %v %d %s", method, err, got.status, got.raw)
						return
					}
					if link := got.header.Get("Azure-AsyncOperation"); link != "" {
						_, _ = a.try("GET", link, nil, "Prefer", "wait=10")
					}
					writes.Add(1)
				}
			}
		})
	}
	for round := 0; round < 6 || writes.Load() < 20 && round < 2000; round++ {
		seen := map[string]int{}
		for link := version(group+"/providers/"+inertType+"?top=3", testVersion); link != ""; {
			got := a.want(a.send("GET", link, nil), 200)
			for _, r := range got.body["value"].([]any) {
				seen[dig(r, "name").(string)]++
			}
			link, _ = got.body["nextLink"].(string)
		}
		found := 0
		for name, n := range seen {
			if n != 1 {
				t.Errorf("round %d: %s was listed %d times, want once", round, name, n)
			}
			if strings.HasSuffix(name, "still") {
				found++
			}
		}
		if found != stable {
			t.Errorf("round %d: got %d stable resources, want %d", round, found, stable)
		}
	}
	close(stop)
	writers.Wait()
	if writes.Load() < 20 {
		t.Errorf("got %d concurrent writes, want at least 20", writes.Load())
	}
}
