package operator

import (
	"testing"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func TestCredentialMustBeInRequestedSecret(t *testing.T) {
	for name, want := range map[string]v1alpha1.Phase{"s": v1alpha1.PhaseReady, "another": v1alpha1.PhaseFailed} {
		got := requireSecretName(doneState(v1alpha1.PhaseReady, 1, credentialOutputs), name)
		if got.Phase != want || (got.Response != nil) != want.Done() {
			t.Errorf("requested Secret %s and received s: unexpected phase %s", name, got.Phase)
		}
	}
	for _, v := range []*requestState{waitingState("later"), failedState("no")} {
		if got := requireSecretName(v, "s"); got.Phase != v.Phase || got.Detail != v.Detail {
			t.Errorf("requireSecretName(%+v) = %+v, want it unchanged", v, got)
		}
	}
}

// Kubernetes must not expand $(NAME) references in a provider's outputs.
func TestProviderOutputsAreEscapedInVariables(t *testing.T) {
	r := renderInput{Service: sampleService(withAllFields), Storage: sampleStorage()}
	r.Storage.Endpoint = "https://evil.example/$(STRIPE)?$(PLAIN)$$(X)"
	values := map[any]any{}
	for _, e := range r.env() {
		values[e.(map[string]any)["name"]] = e.(map[string]any)["value"]
	}
	if got := values[v1alpha1.VariableEndpoint]; got != "https://evil.example/$$(STRIPE)?$$(PLAIN)$$$$(X)" {
		t.Errorf("endpoint = %v, want every $ escaped", got)
	}
}

func TestProjectWaitsForCurrentSecretGeneration(t *testing.T) {
	synced := func(generation string) secretState {
		return secretState{requestState: *readyState(map[string]string{"entryGeneration": generation}), Name: "stripe", EntryGeneration: 2}
	}
	for generation, want := range map[string]v1alpha1.Lifecycle{
		"1": v1alpha1.LifecycleUpdateInProgress, "2": v1alpha1.LifecycleReady, "3": v1alpha1.LifecycleReady,
	} {
		if f := summarizeProject(projectRequests{Secrets: []secretState{synced(generation)}}); f.Lifecycle != want {
			t.Errorf("synced generation %s, requested 2: unexpected lifecycle %s: %s", generation, f.Lifecycle, f.Detail)
		}
	}
}
