//go:build integration && slow

package conformance

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/provider/scripted"
)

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
			w.Limit = 15 * time.Second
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
