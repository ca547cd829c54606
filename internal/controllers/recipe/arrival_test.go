package recipe

import (
	"reflect"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
)

func TestArrivalSaysWhichRecipesStayAndGo(t *testing.T) {
	of := func(release, name string, edits ...func(*radapp.Recipe)) radapp.Recipe {
		r := radapp.Recipe{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Annotations: map[string]string{
			helmstorage.AnnotationRelease: release, "meta.helm.sh/release-namespace": "shop",
		}}}
		for _, edit := range edits {
			edit(&r)
		}
		return r
	}
	terminating := func(r *radapp.Recipe) { r.DeletionTimestamp = new(metav1.Now()) }
	hook := func(r *radapp.Recipe) { r.Annotations = map[string]string{annotationHelmHook: "pre-upgrade"} }
	continuesOld := func(r *radapp.Recipe) { r.Spec.Continues = "old" }
	restoresOld := func(r *radapp.Recipe) { r.Annotations[radapp.AnnotationRestoredFrom] = "old" }
	recovers := func(r *radapp.Recipe) {
		r.Spec.Parameters = &runtime.RawExtension{Raw: []byte(`{"restoreFrom":"folder"}`)}
	}
	waits := func(r *radapp.Recipe) {
		r.Status.Conditions = []metav1.Condition{{Type: radapp.ConditionStalled, Reason: radapp.ReasonWaitingForApproval}}
	}

	type recipes = []radapp.Recipe
	added, old := of("shop", "new"), of("shop", "old")
	for name, c := range map[string]struct {
		recipe                  radapp.Recipe
		live, declared, earlier recipes
		want                    arm.Arrival
	}{
		"added":            {added, recipes{old}, recipes{old, added}, nil, arm.Arrival{Declared: []string{"old"}}},
		"renamed":          {added, recipes{old}, recipes{added}, nil, arm.Arrival{Dropped: []string{"old"}}},
		"unknown revision": {added, recipes{old}, nil, nil, arm.Arrival{Declared: []string{"old"}}},
		"another release":  {added, recipes{of("billing", "old")}, recipes{added}, nil, arm.Arrival{Declared: []string{"old"}}},
		"being deleted":    {added, recipes{of("", "old", terminating)}, nil, nil, arm.Arrival{Dropped: []string{"old"}}},
		"not created yet":  {added, nil, recipes{old, added}, nil, arm.Arrival{Declared: []string{"old"}}},
		"a renamed hook":   {added, recipes{of("", "old", hook)}, recipes{added}, recipes{old}, arm.Arrival{Dropped: []string{"old"}}},
		"a foreign hook":   {added, recipes{of("", "old", hook)}, recipes{added}, nil, arm.Arrival{Declared: []string{"old"}}},
		"rolled back":      {of("shop", "new", waits), recipes{old}, recipes{old}, nil, arm.Arrival{Dropped: []string{"old"}}},
		"both kept":        {of("shop", "new", waits), recipes{old}, recipes{old, added}, nil, arm.Arrival{Declared: []string{"old"}}},
		"a hook that is rolled back": {
			of("", "new", hook, waits), recipes{of("", "old", hook)}, recipes{old}, recipes{added}, arm.Arrival{Dropped: []string{"old"}},
		},
		"continued by a third": {
			added, recipes{old}, recipes{added, of("shop", "heir", continuesOld)}, nil,
			arm.Arrival{Dropped: []string{"old"}, Declared: []string{"heir", "old"}},
		},
		"restored":                  {of("", "new", restoresOld), recipes{old}, nil, nil, arm.Arrival{Declared: []string{"old"}, Restores: true}},
		"restored long ago":         {of("", "new", restoresOld), nil, nil, nil, arm.Arrival{}},
		"recovered from an archive": {of("", "new", recovers), nil, nil, nil, arm.Arrival{Restores: true}},
	} {
		newest := revision{release: helmstorage.ReleaseOf(&added), recipes: c.declared, earlier: c.earlier}
		if got := arrivalOf(&c.recipe, append(c.live, c.recipe), newest); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
