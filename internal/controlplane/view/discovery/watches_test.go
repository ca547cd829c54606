package discovery

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/controlplane/view/entrypoint"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

func TestClusterWithoutTheGatewayAPIIsAskedAgainTwiceAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var asked atomic.Int32
		f := New(Options{Connect: func(context.Context, string, schema.GroupKind) (dynamic.NamespaceableResourceInterface, error) {
			asked.Add(1)
			return nil, listwatch.ErrNotServed
		}})
		go f.runWatch(t.Context(), &kindWatch{in: core.Namespace{Cluster: "member"}, kind: entrypoint.HTTPRoute})

		time.Sleep(70 * time.Second)
		if n := asked.Load(); n != 3 {
			t.Errorf("the cluster was asked %d times in 70 seconds, want 3", n)
		}
		f.progress.mu.Lock()
		defer f.progress.mu.Unlock()
		if passes := f.progress.requested - 1; passes != 1 {
			t.Errorf("the same answers requested %d passes, want 1", passes)
		}
	})
}
