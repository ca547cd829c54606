package operator

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// recordingClient records the last Apply call.
type recordingClient struct {
	client.Client
	body   string
	forced bool
}

func (n *recordingClient) Apply(_ context.Context, o runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	raw, err := json.Marshal(o)
	var with client.ApplyOptions
	with.ApplyOptions(opts)
	n.body, n.forced = string(raw), with.Force != nil && *with.Force
	return err
}

// The UID protects an object that has replaced the cached one. Not forcing protects an object that is created
// concurrently.
func TestApplySetsUIDAndForcesOnlyExistingObjects(t *testing.T) {
	existing := &corev1.ServiceAccount{}
	existing.UID = "cached-uid"
	for name, exists := range map[string]bool{"new": false, "exists": true} {
		n, current := &recordingClient{}, (*corev1.ServiceAccount)(nil)
		if exists {
			current = existing.DeepCopy()
		}
		_, err := apply(t.Context(), &applier{client: n}, types.NamespacedName{Name: name},
			renderInput{Service: sampleService(nil)}.serviceAccount(nil),
			current, true)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(n.body, `"uid":"cached-uid"`); got != exists || n.forced != exists {
			t.Errorf("%s: has UID = %v, forced = %v; want both only for an existing object: %s", name, got, n.forced, n.body)
		}
	}
}
