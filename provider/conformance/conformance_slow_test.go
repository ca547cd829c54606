//go:build integration && slow

package conformance

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// defaultIntervals is for tests that wait for no recheck or retry. Repeating many or large requests all the time saturates a slow machine.
func defaultIntervals(o *provider.Options) {
	o.Recheck, o.SyncInterval = 0, 0
	o.RetryMin, o.RetryMax = 0, 0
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
	w := newWorld(t, "", defaultIntervals)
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

// Each scripted fault fails a given check of a given scenario.
func TestSuiteDetectsInjectedFaults(t *testing.T) {
	t.Parallel()
	for lie, caught := range map[string]struct{ scenario, failure string }{
		scripted.LieStaleCopy:         {"a credential is offered once, however often it is asked for", "credentials were issued for one request"},
		scripted.LieReadsSecret:       {"a credential is offered once, however often it is asked for", "which it is not permitted to"},
		scripted.LiePhaseBehind:       {"an identity is answered", "written while the generation is"},
		scripted.LieEndsEarly:         {"a raised generation rotates the credential", "before its grace period expired"},
		scripted.LieNeverEnds:         {"a Secret that is there is left as it is", "the unused credential is revoked"},
		scripted.LieAdoptsBucket:      {"a bucket held by someone else is Failed and left alone", "another owner's bucket is granted"},
		scripted.LieOverwritesSecret:  {"a Secret that is there is left as it is", "the existing Secret was overwritten"},
		scripted.LieSecretInDetail:    {"a credential is offered once, however often it is asked for", "has a secret value in its status"},
		scripted.LieIgnoresMove:       {"what was made in another account or location is not served", "is Ready, not Failed"},
		scripted.LieTakesAnyParameter: {"parameters are a closed set", "is Ready, not Failed"},
		scripted.LieAlwaysRecovered:   {"a service's bucket is answered under its name", "a new bucket is Recovered"},
		scripted.LieLongDetail:        {"the cloud's refusals are told, and tried again", "too long or contains unprintable"},
		scripted.LieReissues:          {"a raised generation rotates the credential", "still contains the previous credential"},
	} {
		t.Run(lie, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, lie)
			// The scenarios of these lies wait until the limit. It must still cover their earlier steps under the race detector.
			if lie == scripted.LieNeverEnds || lie == scripted.LieOverwritesSecret {
				w.Limit = 30 * time.Second
			}
			var one []Scenario
			for _, s := range Scenarios() {
				if s.Name == caught.scenario {
					one = append(one, s)
				}
			}
			results := Run(t.Context(), w, one)
			if len(results) != 1 {
				t.Fatalf("there is no scenario %q", caught.scenario)
			}
			named := slices.ContainsFunc(results[0].Failures, func(f string) bool { return strings.Contains(f, caught.failure) })
			if r := results[0]; r.Verdict != Failed || !named {
				t.Errorf("%s is %s with %q, want the failure %q", r.Name, r.Verdict, r.Failures, caught.failure)
			} else {
				t.Logf("detected by %q: %q", r.Name, r.Failures)
			}
		})
	}
	if n := len(scripted.Lies()); n < 6 {
		t.Errorf("got %d faults, want at least 6", n)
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
			restart := Scenario{Name: t.Name(), run: checkRestart, Kinds: storageKinds, NeedsScript: true}
			if result := w.runScenario(t.Context(), restart); result.Verdict != Passed {
				t.Errorf("%s: %q", result.Verdict, result.Failures)
			}
			if skew.Load() == 0 {
				t.Error("the scenario has not restarted the provider, so its clock was never off")
			}
		})
	}
}

// A Secret that exceeds either the 1 MiB Secret limit or the API server's request limit fails the request.
// The test is not parallel: with the race detector, each attempt computes for seconds to redact the values, and cannot be interrupted.
func TestOversizedSecretFailsRequest(t *testing.T) {
	w := newWorld(t, "", defaultIntervals)
	x := &T{World: w, ctx: t.Context()}
	x.do(func(x *T) {
		p := x.project()
		for name, size := range map[string]int{"larger": 1<<20 + 1, "far-larger": 3 << 20} {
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
