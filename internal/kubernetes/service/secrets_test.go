package service

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// A project secret that cannot be synced is Failed and said to be, whatever the
// others wait for; one that is behind is waited for.
func TestFoldSecrets(t *testing.T) {
	at := func(kept string) verdict {
		return verdict{
			Phase: v1alpha1.PhaseReady, Answer: &v1alpha1.CloudResourceStatus{Outputs: map[string]string{v1alpha1.OutputEntryGeneration: kept}},
		}
	}
	waiting, failed := verdict{Phase: v1alpha1.PhaseWaiting}, verdict{Phase: v1alpha1.PhaseFailed, Detail: "the account says no"}
	for name, tc := range map[string]struct {
		verdicts []verdict
		phase    v1alpha1.Phase
		says     string
	}{
		"Kept":          {[]verdict{at("2")}, v1alpha1.PhaseReady, ""},
		"Newer":         {[]verdict{at("3")}, v1alpha1.PhaseReady, ""},
		"Behind":        {[]verdict{at("1")}, v1alpha1.PhaseWaiting, "project secret 's0'"},
		"NoAnswer":      {[]verdict{at("two")}, v1alpha1.PhaseFailed, "entryGeneration"},
		"Failed":        {[]verdict{failed}, v1alpha1.PhaseFailed, "'s0': the account says no"},
		"FailedSecond":  {[]verdict{waiting, failed}, v1alpha1.PhaseFailed, "'s1': the account says no"},
		"WaitingSecond": {[]verdict{at("2"), waiting}, v1alpha1.PhaseWaiting, "'s1'"},
	} {
		var in []secretAnswer
		for i, v := range tc.verdicts {
			in = append(in, secretAnswer{verdict: v, Name: "s" + string(rune('0'+i)), EntryGeneration: 2})
		}
		f := foldService(serviceAnswers{Secrets: in})
		if s := f.ProjectSecrets; s.Phase != tc.phase || !strings.Contains(s.Detail, tc.says) {
			t.Errorf("%s: %+v; want %s with %q", name, s, tc.phase, tc.says)
		}
		want := map[v1alpha1.Phase]gateState{
			v1alpha1.PhaseReady: gateOpen, v1alpha1.PhaseWaiting: gateWaiting, v1alpha1.PhaseFailed: gateFailed,
		}[tc.phase]
		if f.Gate != want {
			t.Errorf("%s: the gate is %s, not %s", name, f.Gate, want)
		}
	}
}
