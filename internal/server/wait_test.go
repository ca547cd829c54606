package server_test

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestLongPollWaitsForOperation(t *testing.T) {
	t.Parallel()
	t.Run("returns when the operation finishes", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			running, release := make(chan struct{}), make(chan struct{})
			d := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
				close(running)
				<-release
				return recipe.Result{Definition: run.Definition}, nil
			}}
			a := start(t, Options{Recipes: engine(d), FakeClock: true})
			started := a.want(a.send("PUT", provisioned("a"), props(map[string]any{"environment": envID})), 201)
			wait.Receive(t, "the recipe", running)
			now := a.want(a.send("GET", started.header.Get("Azure-AsyncOperation"), nil), 200)
			if now.body["status"] != "Updating" || now.header.Get("Retry-After") != "1" || now.body["endTime"] != nil {
				t.Errorf("without Prefer: got %s, want Updating with Retry-After", now.raw)
			}
			result := make(chan response, 1)
			go func() {
				got, err := a.try("GET", started.header.Get("Azure-AsyncOperation"), nil, "Prefer", "respond-async, wait=30")
				if err != nil {
					t.Error(err)
				}
				result <- got
			}()
			synctest.Wait()
			if len(result) > 0 {
				t.Fatalf("the long poll returned early: %s", (<-result).raw)
			}
			close(release)
			synctest.Wait()
			if len(result) == 0 {
				t.Error("the long poll did not return after the operation finished")
			}
			got := <-result
			if got.body["status"] != "Succeeded" || got.header.Get("Preference-Applied") != "wait=30" || got.body["endTime"] == nil {
				t.Errorf("got %v %s, want Succeeded with Preference-Applied", got.header, got.raw)
			}
			if got := a.want(a.send("GET", provisioned("a"), nil), 200); got.prop("provisioningState") != "Succeeded" {
				t.Errorf("the long poll returned before the resource was updated: %s", got.raw)
			}
		})
	})
	t.Run("returns when the wait times out", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			a := start(t, Options{NoWorkers: true, FakeClock: true})
			started := a.want(a.send("PUT", inert("a"), props(map[string]any{})), 201)
			begun := time.Now()
			got := a.want(a.send("GET", started.header.Get("Azure-AsyncOperation"), nil, "Prefer", "wait=1"), 200)
			if took := time.Since(begun); took != time.Second || got.body["status"] != "Accepted" {
				t.Errorf("returned after %s with %s, want Accepted after 1s", took, got.raw)
			}
		})
	})
	t.Run("returns on shutdown", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			a := start(t, Options{NoWorkers: true, FakeClock: true})
			started := a.want(a.send("PUT", inert("a"), props(map[string]any{})), 201)
			result := make(chan response, 1)
			go func() {
				got, _ := a.try("GET", started.header.Get("Azure-AsyncOperation"), nil, "Prefer", "wait=60")
				result <- got
			}()
			synctest.Wait()
			a.Server.Stop()
			synctest.Wait()
			if len(result) == 0 {
				t.Error("the long poll did not return on shutdown")
			}
			if got := <-result; got.status != 200 || got.body["status"] != "Accepted" {
				t.Errorf("got %d %s, want 200 Accepted", got.status, got.raw)
			}
		})
	})
	t.Run("an unknown operation is not found", func(t *testing.T) {
		a := start(t, Options{})
		path := "/planes/radius/local/providers/Test.Things/locations/global/operationStatuses/7b0d8bb2-0000-0000-0000-000000000000"
		if got := a.want(a.send("GET", path, nil, "Prefer", "wait=5"), 404); got.code() != "NotFound" {
			t.Errorf("got %s, want NotFound", got.raw)
		}
	})
}

// openStream reads the change stream line by line.
func openStream(t *testing.T, url string) (<-chan wire.Change, context.CancelFunc) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	r, err := http.NewRequestWithContext(ctx, "GET", url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	if resp.StatusCode != 200 || resp.Header.Get("Content-Type") != "application/x-ndjson" || resp.Header.Get("X-Accel-Buffering") != "no" {
		t.Fatalf("got %d %v, want 200 with application/x-ndjson and no buffering", resp.StatusCode, resp.Header)
	}
	lines := make(chan wire.Change, 100)
	go func() {
		defer close(lines)
		defer resp.Body.Close()
		for sc := bufio.NewScanner(resp.Body); sc.Scan(); {
			var c wire.Change
			if json.Unmarshal(sc.Bytes(), &c) != nil {
				return
			}
			lines <- c
		}
	}()
	return lines, cancel
}

func nextChange(t *testing.T, lines <-chan wire.Change, what string, match func(wire.Change) bool) wire.Change {
	t.Helper()
	timeout := time.After(wait.Timeout)
	for {
		select {
		case c, ok := <-lines:
			if !ok {
				t.Fatalf("the stream ended before %s", what)
			}
			if match(c) {
				return c
			}
		case <-timeout:
			t.Fatalf("timed out waiting for %s", what)
		}
	}
}

func TestWatchStreamsChangesAndResumes(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	lines, cancel := openStream(t, a.URL+"/apis/api.ucp.dev/v1alpha3/watch/changes")
	if first := nextChange(t, lines, "the first line", func(wire.Change) bool { return true }); !first.Reset {
		t.Fatalf("first change = %+v, want a reset", first)
	}
	a.succeed(a.want(a.send("PUT", inert("a"), props(map[string]any{"password": "needle-in-the-stream"})), 201))
	id := group + "/providers/Test.Things/inert/a"
	accepted := nextChange(t, lines, "the change of the write", func(c wire.Change) bool { return c.ID == id })
	if accepted.State != "Accepted" || accepted.Operation == "" {
		t.Errorf("change = %+v, want Accepted with an operation", accepted)
	}
	ended := nextChange(t, lines, "the end of the operation", func(c wire.Change) bool {
		return c.Operation == accepted.Operation && c.State == "Succeeded"
	})
	if ended.Seq <= accepted.Seq {
		t.Errorf("seq went from %d to %d, want it to increase", accepted.Seq, ended.Seq)
	}
	cancel()
	a.succeed(a.want(a.send("DELETE", inert("a"), nil), 202))

	// A resumed stream reports only later changes.
	resumed, _ := openStream(t, version(a.URL+"/watch/changes?since="+mustJSON(ended.Seq), ucp))
	first := nextChange(t, resumed, "the first line", func(wire.Change) bool { return true })
	if first.Reset || first.Seq != ended.Seq {
		t.Errorf("resumed stream started with %+v, want the requested seq and no reset", first)
	}
	nextChange(t, resumed, "the deletion", func(c wire.Change) bool {
		if c.Operation == accepted.Operation {
			t.Errorf("change was sent twice: %+v", c)
		}
		return c.ID == id && c.Deleted
	})
	if got := a.want(a.send("GET", "/watch/changes?since=yesterday", nil), 400); got.code() != "BadRequest" {
		t.Errorf("invalid since: got %s, want BadRequest", got.raw)
	}
}

func TestDeveloperModeRejectsForeignHostsAndOrigins(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	host := strings.TrimPrefix(a.URL, "http://")
	_, port, _ := strings.Cut(host, ":")
	for name, c := range map[string]struct {
		header []string
		status int
	}{
		"listen address":               {nil, 200},
		"localhost":                    {[]string{"Host", "localhost:" + port}, 200},
		"IPv6 loopback":                {[]string{"Host", "[::1]:" + port}, 200},
		"DNS rebinding":                {[]string{"Host", "evil.example:" + port}, 403},
		"host with a localhost prefix": {[]string{"Host", "localhost.evil.example"}, 403},
		"non-loopback host":            {[]string{"Host", "10.0.0.1"}, 403},
		"same origin":                  {[]string{"Origin", a.URL}, 200},
		"origin on another site":       {[]string{"Origin", "https://evil.example"}, 403},
		"origin on another port":       {[]string{"Origin", "http://127.0.0.1:1"}, 403},
		"null origin":                  {[]string{"Origin", "null"}, 403},
		"cross-site fetch":             {[]string{"Sec-Fetch-Site", "cross-site"}, 403},
		"user-initiated navigation":    {[]string{"Sec-Fetch-Site", "none"}, 200},
	} {
		t.Run(name, func(t *testing.T) {
			a := &api{a.Instance, t}
			got := a.want(a.send("GET", version(group, ucp), nil, c.header...), c.status)
			if c.status == 403 && got.code() != "AuthorizationFailed" {
				t.Errorf("got %s, want AuthorizationFailed", got.raw)
			}
			// A rejected write has no effect.
			if c.status == 403 {
				a.want(a.send("PUT", inert("evil"), props(map[string]any{}), c.header...), 403)
				a.want(a.send("GET", inert("evil"), nil), 404)
			}
		})
	}
}

func TestClosedStoreFailsReadinessButNotLiveness(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	a.want(a.send("GET", "/healthz", nil), 200)
	a.want(a.send("GET", "/readyz", nil), 200)
	if got := a.want(a.send("GET", "/version", nil), 200); got.body["version"] != core.Version {
		t.Errorf("got %s, want the server's version", got.raw)
	}
	if err := a.Store.Close(); err != nil {
		t.Fatal(err)
	}
	a.want(a.send("GET", "/healthz", nil), 200)
	if got := a.want(a.send("GET", "/readyz", nil), 503); got.code() != "ServiceUnavailable" {
		t.Errorf("readyz with a closed store: got %s, want ServiceUnavailable", got.raw)
	}
	if got := a.want(a.send("GET", inert("a"), nil), 503); got.code() != "ServiceUnavailable" {
		t.Errorf("GET with a closed store: got %s, want ServiceUnavailable", got.raw)
	}
}

func TestPaginationReturnsEveryResource(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	names := []string{"a", "A_b", "a%26b", "b", "c", "d-e", "zz"}
	for _, n := range names {
		a.succeed(a.want(a.send("PUT", inert(n), props(map[string]any{})), 201))
	}
	seen := map[string]int{}
	for link := version(group+"/providers/"+inertType+"?top=2", testVersion); link != ""; {
		got := a.want(a.send("GET", link, nil), 200)
		for _, r := range got.body["value"].([]any) {
			seen[dig(r, "name").(string)]++
		}
		link, _ = got.body["nextLink"].(string)
	}
	if len(seen) != len(names) || seen["a&b"] != 1 {
		t.Errorf("listed %v, want every resource", seen)
	}
	for _, top := range []string{"0", "-1", "many", "100000"} {
		a.want(a.send("GET", version(group+"/providers/"+inertType+"?top="+top, testVersion), nil), 400)
	}
	if got := a.want(a.send("GET", version(group+"/resources", ucp), nil), 200); len(got.body["value"].([]any)) != len(names)+1 {
		t.Errorf("group contents = %s, want every resource and the environment", got.raw)
	}
	if got := a.want(a.send("DELETE", version(group, ucp), nil), 409); !strings.Contains(got.message(), "/inert/") {
		t.Errorf("deleting a non-empty group: got %s, want its resources named", got.raw)
	}
}

func TestServerSentEventsResumeFromLastEventID(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	events := func(last string) *bufio.Scanner {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), wait.Timeout)
		t.Cleanup(cancel)
		r, err := http.NewRequestWithContext(ctx, "GET", a.URL+"/watch/changes", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Accept", "text/event-stream")
		r.Header.Set("Last-Event-ID", last)
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { resp.Body.Close() })
		if resp.StatusCode != 200 || resp.Header.Get("Content-Type") != "text/event-stream" {
			t.Fatalf("got %d %v, want 200 with text/event-stream", resp.StatusCode, resp.Header)
		}
		return bufio.NewScanner(resp.Body)
	}
	// event reads one complete event.
	event := func(sc *bufio.Scanner) (id string, c wire.Change) {
		t.Helper()
		for sc.Scan() {
			line := sc.Text()
			switch {
			case line == "":
				return id, c
			case strings.HasPrefix(line, "id: "):
				id = line[4:]
			case strings.HasPrefix(line, "data: "):
				if err := json.Unmarshal([]byte(line[6:]), &c); err != nil {
					t.Fatal(err)
				}
			default:
				t.Fatalf("unexpected line %q in the event stream", line)
			}
		}
		t.Fatal("the stream ended")
		return "", c
	}
	first := events("")
	id, c := event(first)
	if !c.Reset {
		t.Fatalf("first change = %+v, want a reset", c)
	}
	a.succeed(a.want(a.send("PUT", inert("a"), props(map[string]any{})), 201))
	for c.State != "Succeeded" || !strings.HasSuffix(c.ID, "/a") {
		id, c = event(first)
		if id != strconv.FormatInt(c.Seq, 10) {
			t.Errorf("event ID = %s, want %d", id, c.Seq)
		}
	}
	a.succeed(a.want(a.send("PUT", inert("b"), props(map[string]any{})), 201))
	resumed := events(id)
	for range 2 {
		if _, c = event(resumed); c.Reset {
			t.Fatal("the resumed stream was reset")
		}
	}
	if !strings.HasSuffix(c.ID, "/b") {
		t.Errorf("resumed stream sent %+v, want the change to b", c)
	}
}
