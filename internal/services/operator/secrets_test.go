package operator

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// A failed secret takes precedence over waiting ones, and an outdated secret is Waiting.
func TestSecretStatesDetermineGate(t *testing.T) {
	at := func(synced string) requestState {
		return requestState{
			Phase: v1alpha1.PhaseReady, Response: &v1alpha1.CloudResourceStatus{Outputs: map[string]string{v1alpha1.OutputEntryGeneration: synced}},
		}
	}
	waiting, failed := requestState{Phase: v1alpha1.PhaseWaiting}, requestState{Phase: v1alpha1.PhaseFailed, Detail: "the account says no"}
	for name, tc := range map[string]struct {
		states   []requestState
		phase    v1alpha1.Phase
		wantText string
	}{
		"synced":         {[]requestState{at("2")}, v1alpha1.PhaseReady, ""},
		"newer":          {[]requestState{at("3")}, v1alpha1.PhaseReady, ""},
		"behind":         {[]requestState{at("1")}, v1alpha1.PhaseWaiting, "project secret 's0'"},
		"invalid output": {[]requestState{at("two")}, v1alpha1.PhaseFailed, "entryGeneration"},
		"failed":         {[]requestState{failed}, v1alpha1.PhaseFailed, "'s0': the account says no"},
		"failed second":  {[]requestState{waiting, failed}, v1alpha1.PhaseFailed, "'s1': the account says no"},
		"waiting second": {[]requestState{at("2"), waiting}, v1alpha1.PhaseWaiting, "'s1'"},
	} {
		var in []secretState
		for i, v := range tc.states {
			in = append(in, secretState{requestState: v, Name: "s" + string(rune('0'+i)), EntryGeneration: 2})
		}
		f := summarizeService(serviceRequests{Secrets: in})
		if s := f.ProjectSecrets; s.Phase != tc.phase || !strings.Contains(s.Detail, tc.wantText) {
			t.Errorf("%s: got %+v, want %s with %q", name, s, tc.phase, tc.wantText)
		}
		want := map[v1alpha1.Phase]gateState{
			v1alpha1.PhaseReady: gateOpen, v1alpha1.PhaseWaiting: gateWaiting, v1alpha1.PhaseFailed: gateFailed,
		}[tc.phase]
		if f.Gate != want {
			t.Errorf("%s: gate = %s, want %s", name, f.Gate, want)
		}
	}
}
