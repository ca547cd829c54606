package server_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

func TestPagesOfLargeResourcesEndEarly(t *testing.T) {
	t.Parallel()
	a := start(t, Options{NoWorkers: true})
	const resources = 7
	for i := range resources {
		a.want(a.send("PUT", inert(fmt.Sprint("r", i)), props(map[string]any{"color": strings.Repeat("x", 750_000)})), 201)
	}
	names := ""
	for link := group + "/providers/" + inertType + "?TOP=100&Other=1&Api-Version=" + testVersion; link != ""; {
		page := a.want(a.send("GET", link, nil), 200)
		if len(page.raw) > 3<<20 || strings.Count(strings.ToLower(link), "api-version") != 1 {
			t.Fatalf("page %s has %d bytes, want at most 3 MiB and one api-version in the link", link, len(page.raw))
		}
		for _, r := range page.body["value"].([]any) {
			names += dig(r, "name").(string)
		}
		link, _ = page.body["nextLink"].(string)
	}
	if names != "r0r1r2r3r4r5r6" {
		t.Errorf("listed %s, want r0 to r6", names)
	}
}

func TestListSelectsByName(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{})})
	for _, name := range []string{"db", "my-db", "db2", "Büro"} {
		a.succeed(a.send("PUT", provisioned(name), withEnv(map[string]any{})))
	}
	path := version("/planes/radius/local/providers/"+provisionedType, testVersion) + "&name="
	for name, want := range map[string]int{"DB": 1, "b%C3%9Cro": 1, "d_": 0, "%FF": 0, "": 4} {
		if got := a.want(a.send("GET", path+name, nil), 200).body["value"].([]any); len(got) != want {
			t.Errorf("name %q: got %d resources, want %d", name, len(got), want)
		}
	}
	a.want(a.send("GET", path+"%00", nil), 400)
}

func TestListShowsTheSameBytesAsGet(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{Definition: run.Definition, Outputs: []core.Output{output("two"), output("one")},
			Values: map[string]any{"port": 8443, "token": "hidden-token"}, Secrets: map[string]any{"uri": "hidden-uri"}}, nil
	}})})
	body := withEnv(map[string]any{"size": "<ü>", "password": "hidden-password"})
	body["tags"] = map[string]string{"team": "shop"}
	a.succeed(a.send("PUT", provisioned("db"), body))
	one := strings.TrimSpace(a.want(a.send("GET", provisioned("db"), nil), 200).raw)
	list := a.want(a.send("GET", version(group+"/providers/"+provisionedType, testVersion), nil), 200).raw
	if list != `{"value":[`+one+"]}\n" || strings.Contains(list, "hidden") || !strings.Contains(list, "outputResources") {
		t.Errorf("the list is\n%s\nwant only this resource, with its outputs and without its secrets:\n%s", list, one)
	}
}

// countedLists is a store that counts the reads of inert resources. Reads from number failAt onward fail, unless it is 0.
type countedLists struct {
	store.Store
	reads, failAt atomic.Int32
}

func (s *countedLists) List(ctx context.Context, q store.Query) (store.Page, error) {
	if q.Type == inertType {
		if n, failAt := s.reads.Add(1), s.failAt.Load(); failAt > 0 && n >= failAt {
			return store.Page{}, core.Errorf(core.CodeUnavailable, "the disk is gone")
		}
	}
	return s.Store.List(ctx, q)
}

// startWithLargePage stores resources that fill one page, and of which each fills a batch.
func startWithLargePage(t *testing.T, o Options) (a *api, lists *countedLists, path string) {
	lists = &countedLists{}
	o.NoWorkers, o.Wrap = true, func(s store.Store) store.Store { lists.Store = s; return lists }
	a = start(t, o)
	for i := range 8 {
		a.want(a.send("PUT", inert(fmt.Sprint("r", i)), props(map[string]any{"color": strings.Repeat("x", 200_000)})), 201)
	}
	return a, lists, version(group+"/providers/"+inertType, testVersion)
}

// vanishedClient is a response to which nothing can be written.
type vanishedClient struct{ http.ResponseWriter }

func (vanishedClient) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

func TestListReadsAtMostOneBatchAheadOfItsClient(t *testing.T) {
	t.Parallel()
	a, lists, path := startWithLargePage(t, Options{})
	defer func() {
		if v := recover(); v != http.ErrAbortHandler || lists.reads.Load() != 2 {
			t.Errorf("recovered %v after %d reads, want ErrAbortHandler after 2", v, lists.reads.Load())
		}
	}()
	a.Server.ServeHTTP(vanishedClient{httptest.NewRecorder()}, httptest.NewRequest("GET", a.URL+path, nil))
}

// logLines sends each record of a log to a channel, unless it is full.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	select {
	case l <- string(line):
	default:
	}
	return len(line), nil
}

func TestErrorAfterTheFirstByteAbortsTheListAndIsLogged(t *testing.T) {
	t.Parallel()
	log := make(logLines, 100)
	a, lists, path := startWithLargePage(t, Options{Log: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelError}))})
	lists.failAt.Store(3)
	if got, err := a.try("GET", path, nil); err == nil {
		t.Errorf("got a complete response with status %d, want an aborted one", got.status)
	}
	if len(log) != 1 || !strings.Contains(<-log, "the disk is gone") {
		t.Error("want one error in the log, with the cause")
	}
	a.want(a.send("GET", path, nil), 503)
}
