package adoption

import (
	"strings"
	"testing"

	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
)

func TestRecipeLacksAChangeOnlyWhileHelmIsGoingToWriteIt(t *testing.T) {
	spec := func(parameters string) recipespec.Flat {
		manifest := "---\nkind: ConfigMap\n---\n{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, " +
			"spec: {type: A.B/c, parameters: " + parameters + "}}"
		return recipesIn(helmstorage.Record{Namespace: "shop", Manifest: manifest})[kube.ObjectKey{Namespace: "shop", Name: "db"}]
	}
	for name, c := range map[string]struct {
		// earlier has the parameters of the preceding revisions, from the newest, separated by |.
		earlier, desired, live string
		serverSide, want       bool
	}{
		"unchanged":                           {"{a: 1}", "{a: 1}", "{a: 1}", true, false},
		"a changed field":                     {"{a: 1}", "{a: 2}", "{a: 1}", false, true},
		"a changed field that is written":     {"{a: 1}", "{a: 2}", "{a: 2}", false, false},
		"a new field":                         {"{}", "{a: {b: [1]}}", "null", false, true},
		"a removed field":                     {"{a: 1}", "{}", "{a: 1}", true, true},
		"a removed field that leaves null":    {"{a: {b: 1}}", "{a: {}}", "{a: null}", true, false},
		"a field of someone else":             {"{a: 1}", "{a: 2}", "{a: 2, b: 3}", true, false},
		"a value that a webhook has changed":  {"{a: 1}", "{a: 100}", "{a: 10}", true, false},
		"after a failed revision":             {"{a: 2}|{a: 1}", "{a: 3}", "{a: 2}", false, true},
		"a server-side return after failure":  {"{a: 2}|{a: 1}", "{a: 1}", "{a: 2}", true, true},
		"a return that Helm 3 does not write": {"{a: 2}|{a: 1}", "{a: 1}", "{a: 2}", false, false},
	} {
		change := recipeChange{desired: spec(c.desired), serverSide: c.serverSide}
		for parameters := range strings.SplitSeq(c.earlier, "|") {
			change.earlier = append(change.earlier, spec(parameters))
		}
		if got := change.missingFrom(spec(c.live)); got != c.want {
			t.Errorf("%s: missingFrom = %t, want %t", name, got, c.want)
		}
	}
}
