package adoption

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/helmstorage"
)

var sharedDB = kube.ObjectKey{Namespace: "shop", Name: "db"}

func recipeManifest(spec string) string {
	return "{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {type: A.B/c, " + spec + "}}\n"
}

func recipeFields(spec string) recipespec.Flat {
	return recipesIn(helmstorage.Record{Namespace: "shop", Manifest: recipeManifest(spec)})[sharedDB]
}

func TestRolloutWaitsOnlyForTheChangeOfItsOwnRevision(t *testing.T) {
	pod := func(image string) string { return "containers: [{name: web, image: " + image + "}]" }
	for name, c := range map[string]struct {
		// revisions has the size and the image of each revision, from the oldest. The size S was delivered.
		revisions, liveImage string
		want                 bool
	}{
		"both in one revision":                        {"S:a XL:b", "b", true},
		"an unchanged retry":                          {"S:a XL:b XL:b", "b", true},
		"another wrong size":                          {"S:a XL:b XXL:b", "b", true},
		"a later image":                               {"S:a XL:a XL:b", "b", false},
		"a later image after a held one":              {"S:a XL:b XL:c", "c", false},
		"a later image that Helm has not written yet": {"S:a XL:b XL:c", "b", true},
		"a rollback":                                  {"S:a XL:b S:a", "a", false},
		"a rollback that Helm has not written yet":    {"S:a XL:b S:a", "b", true},
		"a return that Helm 3 does not write":         {"S:a XL:b S:b", "b", false},
		"an earlier image":                            {"S:a S:b XL:b", "b", false},
		"a workload that never changed":               {"S:a XL:a", "a", false},
		"a pruned history":                            {"XL:b XL:b", "b", true},
	} {
		records := func(yield func(helmstorage.Record, error) bool) {
			for _, revision := range slices.Backward(strings.Fields(c.revisions)) {
				size, image, _ := strings.Cut(revision, ":")
				manifest := recipeManifest("parameters: {size: "+size+"}") + "---\n" + deploymentKind.manifest("", pod(image))
				if !yield(helmstorage.Record{Namespace: "shop", Manifest: manifest}, nil) {
					return
				}
			}
		}

		live := observe(deploymentKind.parse(t, "shop", "", pod(c.liveImage)))
		got, err := changedTogether(records, live, sharedDB, digestOf(recipeFields("parameters: {size: S}"), "shop"))
		if got != c.want || err != nil {
			t.Errorf("%s: changedTogether = %t, %v, want %t", name, got, err, c.want)
		}
	}
}

func TestWritesAreOneApplyOnlyByOneToolAtOneTime(t *testing.T) {
	write := func(manager string, second int64) []metav1.ManagedFieldsEntry {
		return []metav1.ManagedFieldsEntry{{Manager: manager, Time: ptr.To(metav1.Unix(second, 0))}}
	}
	for name, c := range map[string]struct {
		template []metav1.ManagedFieldsEntry
		want     bool
	}{
		"just after the Recipe": {write("flux", 101), true},
		"before the Recipe":     {write("flux", 90), true},
		"a later commit":        {write("flux", 110), false},
		"a restart":             {append(write("flux", 100), write("kubectl-rollout", 101)...), false},
		"an unknown writer":     {nil, true},
	} {
		if got := appliedTogether(c.template, write("flux", 100)); got != c.want {
			t.Errorf("%s: appliedTogether = %t, want %t", name, got, c.want)
		}
	}
}

func TestDigestTellsAChangeFromAnotherDatabase(t *testing.T) {
	for _, c := range []struct {
		before, after            string
		sameInputs, sameDatabase bool
	}{
		{"", "deletionPolicy: Retain, secretName: db, allowedNamespaces: [a]", true, true},
		{"", "environment: default, application: shop, recipe: default, parameters: {}", true, true},
		{"parameters: {size: S}", "parameters: {size: M}", false, true},
		{"parameters: {users: [{name: a}, {name: b}]}", "parameters: {users: [{name: b}, {name: a}]}", false, true},
		{"values: {host: a}", "values: {host: a, tls: true, userName: b}", false, true},
		{"values: {host: a}, valuesFrom: {secretName: a}", "values: {host: a}, valuesFrom: {secretName: b}", false, true},
		{"values: {host: a, note: b}", "values: {host: a}", false, true},
		{"values: {bucketName: a}", "values: {bucketName: b}", false, false},
		{"valuesFrom: {secretName: a}", "valuesFrom: {secretName: b}", false, false},
		{"values: {host: a}", "values: {host: b}", false, false},
		{"values: {poolerHost: a}", "values: {poolerHost: b}", false, false},
		{"", "values: {host: a}", false, false},
		{"", "parameters: {database: other}", false, false},
		{"", "environment: production", false, false},
		{"", "recipe: managed", false, false},
	} {
		before, after := digestOf(recipeFields(c.before), "shop"), digestOf(recipeFields(c.after), "shop")
		if (before.Inputs == after.Inputs) != c.sameInputs || before.sameDatabase(after) != c.sameDatabase {
			t.Errorf("got %+v and %+v for %+v", before, after, c)
		}
	}
}
