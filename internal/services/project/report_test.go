package project

import (
	"context"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// oneService is a cache that holds a single service.
type oneService struct {
	client.Reader
	service v1alpha1.AnkkaService
}

func (c oneService) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	c.service.DeepCopyInto(into.(*v1alpha1.AnkkaService))
	return nil
}

func TestAServiceIsNotReadyBeforeTheOperatorHasSeenARotation(t *testing.T) {
	for seen, want := range map[int64]string{1: "UpdateInProgress", 2: "Ready"} {
		var s v1alpha1.AnkkaService
		s.Generation, s.Spec.StorageCredentialGeneration = 2, new(int64(2))
		s.Status = v1alpha1.AnkkaServiceStatus{
			ObservedGeneration: seen, Lifecycle: v1alpha1.LifecycleReady, StorageCredential: &v1alpha1.StorageCredentialStatus{Generation: seen},
		}

		report, err := readReport(t.Context(), oneService{service: s}, objectKey{namespace: v1alpha1.Namespace("shop"), name: "reports"})
		if err != nil {
			t.Fatal(err)
		}
		if got := report.status["lifecycle"]; got != want {
			t.Errorf("with the key of generation %d: got %v, want %s", seen, got, want)
		}
	}
}
