//go:build integration

package conformance

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// testProvider is an in-process provider that runs with the shipped RBAC permissions.
type testProvider struct {
	options provider.Options
	account *scripted.Account
	audit   *Audit
	logs    proctest.Buffer
	cancel  context.CancelFunc
	done    chan error
	// onRestart is called between stopping the provider and starting it again.
	onRestart func()
}

func (r *testProvider) start(parent context.Context) {
	ctx, cancel := context.WithCancel(parent)
	r.cancel, r.done = cancel, make(chan error, 1)
	go func() { r.done <- provider.Run(ctx, r.options) }()
}

func (r *testProvider) stop() error {
	r.cancel()
	return <-r.done
}

// output returns the provider's logs and metrics.
func (r *testProvider) output() string {
	var b strings.Builder
	b.WriteString(r.logs.String())
	families, err := ctrlmetrics.Registry.Gather()
	if err != nil {
		b.WriteString(err.Error())
	}
	for _, f := range families {
		_, _ = expfmt.MetricFamilyToText(&b, f)
	}
	return b.String()
}

var worlds atomic.Int64

// newWorld starts a scripted provider and returns a World for it. A non-empty lie names the fault to inject.
func newWorld(t *testing.T, lie string, change ...func(*provider.Options)) *World {
	t.Helper()
	w, _ := startProvider(t, lie, change...)
	return w
}

// startProvider is like newWorld but also returns the provider.
func startProvider(t *testing.T, lie string, change ...func(*provider.Options)) (*World, *testProvider) {
	t.Helper()
	in := ankkatest.Start(t)
	// A unique name keeps the provider from handling other tests' requests.
	name := fmt.Sprintf("scripted-%d", worlds.Add(1))
	account, err := scripted.NewAccount("")
	if err != nil {
		t.Fatal(err)
	}
	r := &testProvider{account: account, audit: &Audit{}}
	config := in.ConfigFor(t, ankkatest.Provider)
	config.Wrap(r.audit.Wrap)
	r.options = provider.Options{
		Cloud: scripted.Cloud{Account: account}, Config: config,
		Settings: provider.Settings{
			Provider: name, Account: "acme-test", Location: "Nowhere-1", KMSKey: "keys/wrap", RotationGrace: 2 * time.Second,
			Installation: "under-test",
		},
		Log:     slog.New(slog.NewJSONHandler(&r.logs, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Recheck: 2 * time.Second, SyncInterval: 200 * time.Millisecond, RetryMin: 20 * time.Millisecond, RetryMax: 200 * time.Millisecond,
	}
	for _, f := range change {
		f(&r.options)
	}
	if lie != "" {
		if err := scripted.Lie(&r.options, lie); err != nil {
			t.Fatal(err)
		}
	}
	r.start(context.Background())
	t.Cleanup(func() {
		if err := r.stop(); err != nil {
			t.Errorf("the provider exited with an error: %v", err)
		}
	})
	return &World{Client: in.Admin, Settings: r.options.Settings, NamePrefix: "acme", Limit: 60 * time.Second, Keep: true,
		Scripted: &Scripted{Account: account, Audit: r.audit, Output: r.output, Restart: func(context.Context) error {
			if err := r.stop(); err != nil {
				return err
			}
			if r.onRestart != nil {
				r.onRestart()
			}
			r.start(context.Background())
			return nil
		}}}, r
}

func TestScriptedProviderConforms(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "")
	results := Run(t.Context(), w, Scenarios())
	text, err := Report(w, results)
	t.Log("\n" + text)
	if err != nil {
		t.Error(err)
	}
	for _, r := range results {
		t.Run(r.Name, func(t *testing.T) {
			if r.Verdict != Passed || len(r.Skips) > 0 {
				t.Errorf("%s: %q, skipped %q", r.Verdict, r.Failures, r.Skips)
			}
		})
	}
}

// A provider only reads requests, updates their status, and creates or patches Secrets.
func TestProviderMakesOnlyPermittedCalls(t *testing.T) {
	t.Parallel()
	var leaks atomic.Int64
	w := newWorld(t, "", func(o *provider.Options) {
		o.Config.Wrap(func(next http.RoundTripper) http.RoundTripper {
			return roundTripper(func(r *http.Request) (*http.Response, error) {
				res, err := next.RoundTrip(r)
				if err != nil || !strings.Contains(r.URL.Path, "/secrets") {
					return res, err
				}
				body, err := io.ReadAll(res.Body)
				_ = res.Body.Close()
				res.Body = io.NopCloser(bytes.NewReader(body))
				var o struct {
					Kind string         `json:"kind"`
					Data map[string]any `json:"data"`
				}
				if json.Unmarshal(body, &o) != nil || o.Kind != "PartialObjectMetadata" && o.Kind != "Status" || len(o.Data) > 0 {
					leaks.Add(1)
				}
				return res, err
			})
		})
	})
	for _, r := range Run(t.Context(), w, credentialScenarios()[:3]) {
		if r.Verdict != Passed {
			t.Errorf("%s: %s", r.Name, strings.Join(r.Failures, "; "))
		}
	}
	seen := map[string]int{}
	for _, c := range w.Scripted.Audit.Calls("") {
		what := c.Method + " other: " + c.Path
		parts := strings.Split(strings.Trim(c.Path, "/"), "/")
		switch {
		case c.Path == "/apis/"+v1alpha1.GroupVersion.String()+"/cloudresources":
			what = c.Method + " cloudresources"
		case len(parts) > 5 && parts[5] == "cloudresources":
			what = c.Method + " cloudresource" + strings.Join(append([]string{""}, parts[7:]...), "/")
		case len(parts) > 4 && parts[4] == "secrets":
			what = c.Method + " secret"
		}
		seen[what]++
	}
	for _, want := range []string{"GET cloudresources", "GET cloudresource", "PUT cloudresource/status", "POST secret", "PATCH secret"} {
		if seen[want] == 0 {
			t.Errorf("%s is never sent", want)
		}
		delete(seen, want)
	}
	for what, n := range seen {
		t.Errorf("got %d unexpected calls: %s", n, what)
	}
	if n := leaks.Load(); n > 0 {
		t.Errorf("%d responses to Secret writes contain more than metadata", n)
	}
}

// Without access to the scripted account, the suite passes and lists the steps that it skipped.
func TestExternalRunReportsSkippedSteps(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "")
	s := w.Settings
	vars := map[string]string{
		"ANKKA_CLOUD_PROVIDER": s.Provider, "ANKKA_CLOUD_ACCOUNT": s.Account, "ANKKA_CLOUD_LOCATION": s.Location, "ANKKA_CLOUD_KMS_KEY": s.KMSKey,
	}
	outside, err := externalWorld(ankkatest.Start(t).Kubeconfig, func(n string) (string, bool) { v, ok := vars[n]; return v, ok })
	if err != nil {
		t.Fatal(err)
	}
	outside.Limit = w.Limit
	results := Run(t.Context(), outside, Scenarios())
	text, err := Report(outside, results)
	t.Log("\n" + text)
	if err != nil {
		t.Error(err)
	}
	for _, r := range results {
		switch {
		case r.NeedsScript && r.Verdict != Skipped:
			t.Errorf("%s is %s without a script, want skipped", r.Name, r.Verdict)
		case !r.NeedsScript && r.Verdict != Passed:
			t.Errorf("%s is %s, want passed", r.Name, r.Verdict)
		}
	}
	if !strings.Contains(text, "step skipped: how many credentials were issued") ||
		!strings.Contains(text, "step skipped: needs a scripted account") {
		t.Error("the report does not say what was skipped")
	}
}

// A provider that restarts on a node whose clock is off by an hour still revokes the previous credential on
// time.
func TestGracePeriodIgnoresClockSkew(t *testing.T) {
	t.Parallel()
	for name, off := range map[string]time.Duration{"ahead": time.Hour, "behind": -time.Hour} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var skew atomic.Int64
			w, r := startProvider(t, "", func(o *provider.Options) {
				o.Now = func() time.Time { return time.Now().Add(time.Duration(skew.Load())) }
			})
			r.onRestart = func() { skew.Store(int64(off)) }
			for _, s := range credentialScenarios() {
				if s.Name != "a provider that restarts still ends the credential before" {
					continue
				}
				if r := w.runScenario(t.Context(), s); r.Verdict != Passed {
					t.Errorf("%s: %q", r.Verdict, r.Failures)
				}
			}
		})
	}
}

// A Secret that exceeds either the 1 MiB Secret limit or the API server's request limit fails the request.
func TestOversizedSecretFailsRequest(t *testing.T) {
	t.Parallel()
	w := newWorld(t, "")
	x := &T{World: w, ctx: t.Context()}
	x.do(func(x *T) {
		p := x.project()
		for name, size := range map[string]int{"larger": 2 << 20, "far-larger": 8 << 20} {
			id := v1alpha1.ProjectSecretID(p, name, "KEY")
			w.Scripted.Account.SetSecret(id, bytes.Repeat([]byte("k"), size))
			params, err := v1alpha1.SecretSyncAsk{
				SecretName: v1alpha1.SyncedSecretName(name), Entries: map[string]string{"KEY": id}, EntryGeneration: 1,
			}.Parameters()
			x.must(err)
			x.expectFailed(x.request(x.projectSubject(p), kSync, params), "the cluster refuses to write Secret "+v1alpha1.SyncedSecretName(name))
		}
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}
