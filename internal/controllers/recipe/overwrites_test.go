package recipe

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

// countedReads is a cluster whose Secrets never change.
type countedReads struct {
	kube.Reader
	reads atomic.Int64
}

func (c *countedReads) Get(context.Context, kube.ObjectKey, kube.Object, ...kube.GetOption) error {
	c.reads.Add(1)
	return nil
}

func TestSecretIsReadOftenOnlyIfOthersWriteIt(t *testing.T) {
	for name, c := range map[string]struct {
		manager    string
		overwrites int
		often      bool
	}{
		"no other writer":      {manager: fieldManager},
		"another manager":      {manager: "helm", often: true},
		"an earlier overwrite": {manager: fieldManager, overwrites: 1, often: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, cluster := &pass{r: &reconciler{Options: Options{Now: time.Now}}, recipe: &radapp.Recipe{}}, &countedReads{}
				p.r.secrets.StableReads = pairing.OneReadEvery(time.Minute)
				s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "db", ManagedFields: []metav1.ManagedFieldsEntry{{Manager: c.manager}}}}
				p.monitorSecret(s, "", &secretHistory{overwrites: c.overwrites})
				if err := p.r.secrets.Source(cluster).Start(t.Context(), nil); err != nil {
					t.Fatal(err)
				}

				time.Sleep(time.Minute)
				if reads := cluster.reads.Load(); (reads > 2) != c.often {
					t.Errorf("the Secret was read %d times in a minute", reads)
				}
			})
		})
	}
}
