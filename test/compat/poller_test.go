package compat

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// resource is the model of a generated client.
type resource struct {
	ID         string         `json:"id"`
	Properties map[string]any `json:"properties"`
}

// sdk mimics a generated Azure SDK client: a pipeline with the default policies, and pollers for long-running
// operations.
type sdk struct {
	t        *testing.T
	pipeline runtime.Pipeline
	base     string
	mu       sync.Mutex
	sent     []time.Time // when each GET of a poll was sent
}

func newSDK(t *testing.T, p *servertest.Plane) *sdk {
	c := &sdk{t: t, base: p.URL}
	watch := observer(func(r *policy.Request) {
		if r.Raw().Method == http.MethodGet {
			c.mu.Lock()
			c.sent = append(c.sent, time.Now())
			c.mu.Unlock()
		}
	})
	c.pipeline = runtime.NewPipeline("compat", "v1.0.0", runtime.PipelineOptions{PerRetry: []policy.Policy{watch}},
		&policy.ClientOptions{Transport: p.Client()})
	return c
}

type observer func(*policy.Request)

func (o observer) Do(r *policy.Request) (*http.Response, error) {
	o(r)
	return r.Next()
}

func (c *sdk) polls() []time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append([]time.Time(nil), c.sent...)
}

// begin sends a request and returns its poller, like the Begin methods of a generated client. The headers
// listed in without are removed from the response.
func (c *sdk) begin(
	ctx context.Context, method, target string, body any, options *runtime.NewPollerOptions[resource], without ...string,
) *runtime.Poller[resource] {
	c.t.Helper()
	req, err := runtime.NewRequest(ctx, method, c.base+target)
	if err != nil {
		c.t.Fatal(err)
	}
	if body != nil {
		if err := runtime.MarshalAsJSON(req, body); err != nil {
			c.t.Fatal(err)
		}
	}
	res, err := c.pipeline.Do(req)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, h := range without {
		res.Header.Del(h)
	}
	if !runtime.HasStatusCode(res, 200, 201, 202, 204) {
		c.t.Fatalf("%s %s: %v", method, target, runtime.NewResponseError(res))
	}
	poller, err := runtime.NewPoller(res, c.pipeline, options)
	if err != nil {
		c.t.Fatal(err)
	}
	return poller
}

const cacheID = "/planes/radius/local/resourceGroups/default/providers/Applications.Datastores/redisCaches/cache"

func cacheBody() map[string]any {
	return map[string]any{"location": "global", "properties": map[string]any{"environment": servertest.EnvironmentID("default")}}
}

// blockRecipes blocks recipes until unblock is called. The channel receives the resource ID of each recipe that
// starts.
func blockRecipes(p *servertest.Plane, result error) (started chan string, unblock func()) {
	started, gate := make(chan string, 16), make(chan struct{})
	var once sync.Once
	wait := func(ctx context.Context, r recipe.Request) error {
		started <- r.Resource.ID.String()
		select {
		case <-gate:
			return result
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	p.Recipes.OnExecute(func(ctx context.Context, r recipe.Request) (recipe.Result, error) {
		return servertest.Result(), wait(ctx, r)
	})
	p.Recipes.OnDelete(wait)
	return started, func() { once.Do(func() { close(gate) }) }
}

func TestSDKPollerWaitsForOperations(t *testing.T) {
	clustertest.Long(t)
	for name, start := range map[string]func(testing.TB) *servertest.Plane{"HTTP": servertest.Start, "TLS": servertest.StartTLS} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			p := start(t)
			c := newSDK(t, p)
			if name == "TLS" && !strings.HasPrefix(p.URL, "https://") {
				t.Fatalf("URL = %s, want HTTPS", p.URL)
			}

			t.Run("create waits for completion and returns the resource", func(t *testing.T) {
				started, unblock := blockRecipes(p, nil)
				defer unblock()
				poller := c.begin(ctx, "PUT", cacheID+ucpVersion, cacheBody(), nil)
				<-started
				if _, err := poller.Poll(ctx); err != nil || poller.Done() {
					t.Fatalf("polling a running operation: done = %v, %v, want false", poller.Done(), err)
				}
				if _, err := poller.Result(ctx); err == nil {
					t.Error("a running operation has a result")
				}
				unblock()
				got, err := poller.PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: time.Second})
				if err != nil || !strings.EqualFold(got.ID, cacheID) || got.Properties["host"] != "redis.example" ||
					got.Properties["provisioningState"] != "Succeeded" {
					t.Fatalf("got %v, %v, want the provisioned cache", got, err)
				}
			})
			t.Run("update succeeds", func(t *testing.T) {
				p.Recipes.OnExecute(nil)
				got, err := c.begin(ctx, "PUT", cacheID+ucpVersion, cacheBody(), nil).PollUntilDone(ctx,
					&runtime.PollUntilDoneOptions{Frequency: time.Second})
				if err != nil || got.Properties["provisioningState"] != "Succeeded" {
					t.Fatalf("got %v, %v, want Succeeded", got, err)
				}
			})
			t.Run("PATCH returns the resource", func(t *testing.T) {
				got, err := c.begin(ctx, "PATCH", cacheID+ucpVersion, map[string]any{"tags": map[string]string{"a": "b"}}, nil).
					PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: time.Second})
				if err != nil || !strings.EqualFold(got.ID, cacheID) {
					t.Fatalf("got %v, %v, want the cache", got, err)
				}
			})
			t.Run("a failed operation is an error with the code", func(t *testing.T) {
				started, unblock := blockRecipes(p, errors.New("recipe failed"))
				unblock()
				id := cacheID + "-failing"
				_, err := c.begin(ctx, "PUT", id+ucpVersion, cacheBody(), nil).PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: time.Second})
				<-started
				var response *azcore.ResponseError
				if !errors.As(err, &response) || response.ErrorCode == "" {
					t.Fatalf("got %v, want a ResponseError with a code", err)
				}
			})
			t.Run("DELETE completes with either polling header and for a missing resource", func(t *testing.T) {
				p.Recipes.OnExecute(nil)
				p.Recipes.OnDelete(nil)
				for _, without := range [][]string{{"Location"}, {"Azure-AsyncOperation"}} {
					_, err := c.begin(ctx, "PUT", cacheID+ucpVersion, cacheBody(), nil).PollUntilDone(ctx,
						&runtime.PollUntilDoneOptions{Frequency: time.Second})
					if err != nil {
						t.Fatal(err)
					}
					if _, err := c.begin(ctx, "DELETE", cacheID+ucpVersion, nil, nil, without...).PollUntilDone(ctx,
						&runtime.PollUntilDoneOptions{Frequency: time.Second}); err != nil {
						t.Fatalf("without %v: %v", without, err)
					}
				}
				poller := c.begin(ctx, "DELETE", cacheID+ucpVersion, nil, nil)
				if _, err := poller.PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: time.Second}); err != nil {
					t.Fatalf("DELETE of a missing resource: %v", err)
				}
			})
			t.Run("a synchronous type is done at once", func(t *testing.T) {
				body := map[string]any{"location": "global", "properties": map[string]any{"environment": servertest.EnvironmentID("default")}}
				poller := c.begin(ctx, "PUT",
					"/planes/radius/local/resourceGroups/default/providers/Applications.Core/applications/shop"+ucpVersion, body, nil)
				if !poller.Done() {
					t.Fatal("the poller is not done after the first response")
				}
				if got, err := poller.Result(ctx); err != nil || got.Properties["provisioningState"] != "Succeeded" {
					t.Fatalf("got %v, %v, want Succeeded", got, err)
				}
			})
		})
	}
}

// A poller with a 30-second interval must poll again after the one second given in Retry-After.
func TestSDKPollerHonorsRetryAfter(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 25*time.Second)
	defer cancel()
	p := servertest.Start(t)
	c := newSDK(t, p)
	started, unblock := blockRecipes(p, nil)
	defer unblock()
	poller := c.begin(ctx, "PUT", cacheID+ucpVersion, cacheBody(), nil)
	<-started
	done := make(chan error, 1)
	go func() {
		_, err := poller.PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: 30 * time.Second})
		done <- err
	}()
	for len(c.polls()) < 2 { // a first poll, and one after Retry-After
		select {
		case err := <-done:
			t.Fatalf("the poller returned before the operation completed: %v", err)
		case <-ctx.Done():
			t.Fatalf("got %d polls in 25 s, want at least 2 with Retry-After: 1", len(c.polls()))
		case <-time.After(20 * time.Millisecond):
		}
	}
	polls := c.polls()
	if gap := polls[1].Sub(polls[0]); gap < 900*time.Millisecond || gap > 10*time.Second {
		t.Errorf("polls are %s apart, want about 1 s", gap)
	}
	unblock()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

func TestSDKPollerResumesAfterServerRestart(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	p := servertest.Start(t)
	started, unblock := blockRecipes(p, nil)
	first := newSDK(t, p).begin(ctx, "PUT", cacheID+ucpVersion, cacheBody(), nil)
	<-started
	token, err := first.ResumeToken()
	if err != nil {
		t.Fatal(err)
	}
	var inToken any
	if err := json.Unmarshal([]byte(token), &inToken); err != nil || strings.Contains(token, "hunter2") {
		t.Fatalf("token = %s, %v, want JSON without secrets", token, err)
	}
	p.Stop()
	p.Recipes.OnExecute(nil)
	p.Start()
	unblock()
	second := newSDK(t, p)
	poller, err := runtime.NewPollerFromResumeToken[resource](token, second.pipeline, nil)
	if err != nil {
		t.Fatal(err)
	}
	got, err := poller.PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: time.Second})
	if err != nil || !strings.EqualFold(got.ID, cacheID) || got.Properties["provisioningState"] != "Succeeded" {
		t.Fatalf("got %v, %v, want the provisioned cache", got, err)
	}
	if _, err := poller.ResumeToken(); err == nil {
		t.Error("a completed poller returned a resume token")
	}
	gone := strings.Replace(token, "operationStatuses/", "operationStatuses/0", 1)
	if lost, err := runtime.NewPollerFromResumeToken[resource](gone, second.pipeline, nil); err == nil {
		_, err = lost.PollUntilDone(ctx, &runtime.PollUntilDoneOptions{Frequency: time.Second})
		var response *azcore.ResponseError
		if !errors.As(err, &response) || response.StatusCode != http.StatusNotFound {
			t.Errorf("unknown operation: got %v, want 404", err)
		}
	}
}
