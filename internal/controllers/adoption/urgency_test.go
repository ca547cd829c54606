package adoption

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

// countedSecrets is a cluster in which every Secret has the version 1.
type countedSecrets struct {
	client.Reader
	reads atomic.Int64
}

func (c *countedSecrets) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	c.reads.Add(1)
	o.SetResourceVersion("1")
	return nil
}

func TestSecretsOfUnavailableWorkloadsDoNotWaitForTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const workloads, unavailable = 2000, 5
		r, cluster := &Reconciler{kind: deploymentKind}, &countedSecrets{}
		queue := workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())
		defer queue.ShutDown()
		for i := range workloads {
			d := &appsv1.Deployment{
				ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("web-", i), Annotations: map[string]string{radapp.AnnotationEnabled: "true"}},
				Spec:       appsv1.DeploymentSpec{Replicas: new(int32(1))},
				Status:     appsv1.DeploymentStatus{ObservedGeneration: 1, Replicas: 1, UpdatedReplicas: 1},
			}
			r.secretUrgency().Create(t.Context(), event.CreateEvent{Object: d}, queue)
			version := "outdated"
			if i >= unavailable {
				version, d.Status.AvailableReplicas = "1", 1
				r.secretUrgency().Update(t.Context(), event.UpdateEvent{ObjectNew: d}, queue)
			}
			r.secrets.Track(client.ObjectKeyFromObject(d), d.Name, version)
		}
		if err := r.secrets.Source(cluster).Start(t.Context(), queue); err != nil {
			t.Fatal(err)
		}
		for range unavailable {
			queue.Get()
		}
		if reads := cluster.reads.Load(); reads > 50 {
			t.Errorf("finding %d outdated Secrets took %d reads", unavailable, reads)
		}
	})
}

func TestSecretOfAWorkloadWithoutReplicasIsReadRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, cluster := &Reconciler{kind: deploymentKind}, &countedSecrets{}
		r.secrets.StableReads = pairing.OneReadEvery(time.Minute)
		d := &appsv1.Deployment{
			ObjectMeta: metav1.ObjectMeta{Name: "web", Generation: 2, Annotations: map[string]string{radapp.AnnotationEnabled: "true"}},
			Spec:       appsv1.DeploymentSpec{Replicas: new(int32(0))},
		}
		r.secretUrgency().Create(t.Context(), event.CreateEvent{Object: d}, nil)
		r.secrets.TrackStable(client.ObjectKeyFromObject(d), d.Name, "1", time.Hour)
		if err := r.secrets.Source(cluster).Start(t.Context(), nil); err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Minute)
		if reads := cluster.reads.Load(); reads > 2 {
			t.Errorf("the Secret was read %d times in a minute", reads)
		}
	})
}
