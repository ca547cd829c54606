//go:build integration

package ankka_test

import (
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/testenv/ankkatest"
)

// warningRecorder collects API server warnings, such as unknown fields, deprecated versions and Pod Security
// violations.
type warningRecorder struct {
	mu       sync.Mutex
	messages []string
}

func (w *warningRecorder) HandleWarningHeader(_ int, _, text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.messages = append(w.messages, text)
}

// The API server accepts every rendered object without warnings.
func TestRenderedManifestsAreAccepted(t *testing.T) {
	w := cluster(t)
	var warnings warningRecorder
	config := rest.CopyConfig(w.Config)
	config.WarningHandler = &warnings
	k := ankkatest.Connect(t, config)
	m, _ := renderDistinct(t, "../../components/settings, ../../components/cloud-provider")
	applied := 0
	for _, r := range m.Resources() {
		raw, err := r.AsYAML()
		if err != nil {
			t.Fatal(err)
		}
		u := &unstructured.Unstructured{}
		if err := yaml.Unmarshal(raw, &u.Object); err != nil {
			t.Fatal(err)
		}
		err = k.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(u), client.FieldOwner("installer"),
			client.ForceOwnership, client.DryRunAll)
		if err != nil {
			t.Errorf("applying %s %s: %v", r.GetKind(), r.GetName(), err)
		}
		applied++
	}
	if applied < 20 {
		t.Errorf("got %d objects, want at least 20", applied)
	}
	for _, text := range warnings.messages {
		t.Errorf("the API server warns: %s", text)
	}
}
