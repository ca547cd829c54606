package diagnose

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// layers returns a plane in which each of width resources uses all of the next layer, and the last layer uses last.
func layers(depth, width int, last string) plane {
	p, uses := plane{}, []string{last}
	for layer := range depth {
		var names []string
		for i := range width {
			names = append(names, fmt.Sprint("r", layer, "-", i))
			p[names[i]] = stored{state: core.StateSucceeded, uses: uses}
		}
		uses = names
	}
	p["top"] = stored{state: core.StateSucceeded, uses: uses}
	return p
}

func TestExplanationExaminesEachIDOnce(t *testing.T) {
	for last, ready := range map[string]bool{"missing": false, "top": true} { // There are a million paths to the last.
		e, err := Explain(t.Context(), sourcesOf(workloadtest.Objects(t), layers(10, 4, last)), extender("top"))
		if err != nil || e.Ready != ready || len(e.Skipped) > 0 {
			t.Errorf("%s: ready is %t and %q is skipped (%v), want %t and a complete answer", last, e.Ready, e.Skipped, err, ready)
		}
	}
}

func TestExplanationOfCyclesEnds(t *testing.T) {
	p := layers(1, 12, "top")
	for name := range p {
		p[name] = p["top"]
	}
	if e, err := Explain(t.Context(), sourcesOf(workloadtest.Objects(t), p), extender("top")); err != nil || len(e.Skipped) == 0 {
		t.Errorf("skipped %q (%v), want an answer that is marked as partial", e.Skipped, err)
	}
}

func TestExplanationHasFewGoroutinesAndEndsWithItsCallerOrBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var reads atomic.Int32
		s, before := sourcesOf(workloadtest.Objects(t), layers(1, 400, "top")), runtime.NumGoroutine()
		s.MayRead = func(context.Context, core.ID) (bool, error) {
			if reads.Add(1); runtime.NumGoroutine() > before+4*maxGoroutines {
				t.Errorf("%d goroutines run", runtime.NumGoroutine()-before)
			}
			time.Sleep(time.Second)
			return true, nil
		}
		ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
		defer cancel()
		if _, err := Explain(ctx, s, extender("top")); err == nil || reads.Load() > 1+maxGoroutines+1 {
			t.Errorf("after the caller has left: %d reads and the error %v", reads.Load(), err)
		}
		workBudget := budget.Part(t.Context(), budget.Limits{Bytes: 1 << 20})
		if e, err := Explain(workBudget, s, extender("top")); err != nil || len(e.Skipped) == 0 {
			t.Errorf("with a small budget: skipped %q (%v), want an answer that is marked as partial", e.Skipped, err)
		}
	})
}

func FuzzAnswersOfClusters(f *testing.F) {
	for _, seed := range []string{
		`{"apiVersion":"v1","kind":"Pod","spec":{"volumes":[{"persistentVolumeClaim":{"claimName":"c"}}]},"status":{"containerStatuses":["x"]}}`,
		`{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a","annotations":{"radapp.io/connection-a":"b"}},` +
			`"spec":{"replicas":1,"selector":{"matchLabels":{"a":"b"}}},"status":{"conditions":[{"type":"Available","status":"False"}]}}`,
		`{"apiVersion":"radapp.io/v1alpha3","kind":"Recipe","status":{"conditions":[{"type":"Ready","status":"False"}]}}`,
		`{"apiVersion":"batch/v1","kind":"CronJob","status":{"active":[1]}}`, `{"apiVersion":"batch/v1","kind":"Job","status":{"failed":1}}`,
		`{"apiVersion":"v1","kind":"Service","spec":{"type":"LoadBalancer"}}`, `{"apiVersion":"v1","kind":"PersistentVolumeClaim"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, answer []byte) {
		var o unstructured.Unstructured
		if o.UnmarshalJSON(answer) == nil {
			_, _ = Explain(t.Context(), sourcesOf(repeater{&o}, plane{}), objectID("apps", "Deployment", "a"))
		}
	})
}

// repeater is a cluster that answers every request with one object.
type repeater struct{ o *unstructured.Unstructured }

func (r repeater) Inspect(context.Context, schema.GroupKind, string, string) (*unstructured.Unstructured, error) {
	return r.o.DeepCopy(), nil
}

func (r repeater) InspectAll(context.Context, schema.GroupKind, string, metav1.ListOptions) ([]unstructured.Unstructured, error) {
	return []unstructured.Unstructured{*r.o.DeepCopy()}, nil
}
