package adoption

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/event"
)

func TestOnlyTheControllersOwnSpecWriteStartsNoReconcile(t *testing.T) {
	version := func(generation int64, id string) *appsv1.Deployment {
		d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Generation: generation, ResourceVersion: id, Finalizers: []string{Finalizer}}}
		d.Spec.Template.Name = id
		return d
	}
	for name, c := range map[string]struct {
		err      error
		from, to int64
		want     bool
	}{
		"the write itself":                  {nil, 2, 3, false},
		"a later edit":                      {nil, 3, 4, true},
		"an event that spans several edits": {nil, 1, 3, true},
		"an edit that made the write fail":  {errStale, 2, 3, true},
	} {
		r, d := &Reconciler{}, version(2, "read")
		p := &pass{r: r, session: r.session(d), current: observe(d)}
		_ = p.writeSpec(func() error {
			p.current = observe(version(3, "written"))
			return c.err
		})
		if got := r.workloadPredicate().Update(event.UpdateEvent{ObjectOld: version(c.from, "a"), ObjectNew: version(c.to, "b")}); got != c.want {
			t.Errorf("%s: reconciled = %t, want %t", name, got, c.want)
		}
	}
}
