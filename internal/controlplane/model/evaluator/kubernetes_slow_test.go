//go:build integration && slow

package evaluator

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

func definition(t *testing.T, plural, fields string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: read(t, fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
		metadata: {name: %[1]s.rules.test}, spec: {group: rules.test, scope: Cluster, names: {kind: Thing, plural: %[1]s}, versions: [
		{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, properties: {%[2]s}}}}]}}`, plural, fields))}
}

// One definition has a field for each valid schema. It first has no rules, so that the old values can be stored.
func TestKubernetesGivesTheSameVerdicts(t *testing.T) {
	client, ctx, dryRun := dynamic.NewForConfigOrDie(clustertest.Start(t).Config), t.Context(), []string{metav1.DryRunAll}
	definitions := client.Resource(schema.GroupVersionResource{
		Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions",
	})
	things := client.Resource(schema.GroupVersionResource{Group: "rules.test", Version: "v1", Resource: "things"})
	names, fields := slices.Sorted(maps.Keys(kubernetesCases)), `probe: {type: string, x-kubernetes-validations: [{rule: "false"}]}`
	for i, name := range names {
		field := fmt.Sprintf("f%d: {type: object, %s}", i, kubernetesCases[name].schema)
		_, err := definitions.Create(ctx, definition(t, "things", field), metav1.CreateOptions{DryRun: dryRun})
		if invalid := kubernetesCases[name].invalid != ""; invalid != (err != nil) {
			t.Errorf("%s: Radial refuses the schema: %t; Kubernetes says: %v", name, invalid, err)
		} else if !invalid {
			fields += ", " + field
		}
	}
	apply := func(fields string) {
		_, err := definitions.Apply(ctx, "things.rules.test", definition(t, "things", fields), metav1.ApplyOptions{FieldManager: "test"})
		if err != nil {
			t.Fatal(err)
		}
	}
	create := func(name, field string, dryRun []string) error {
		object := read(t, fmt.Sprintf(`{apiVersion: rules.test/v1, kind: Thing, metadata: {name: %s}, %s}`, name, field))
		_, err := things.Create(ctx, &unstructured.Unstructured{Object: object}, metav1.CreateOptions{DryRun: dryRun})
		return err
	}
	each := func(do func(name, object, field string, w write)) {
		for i, name := range names {
			for j, w := range kubernetesCases[name].writes {
				do(name, fmt.Sprintf("o%d-%d", i, j), fmt.Sprint("f", i), w)
			}
		}
	}
	apply(replace(fields, "x-kubernetes-validations:", "example:"))
	wait.Until(t, "the definition", func() bool { return create("probe", "probe: a", dryRun) == nil })
	each(func(name, object, field string, w write) {
		if w.old != "" {
			wantText(t, name+": storing "+w.old, textOf(create(object, field+": "+w.old, nil)), "")
		}
	})
	apply(fields)
	wait.Until(t, "the rules", func() bool { return create("probe", "probe: a", dryRun) != nil })
	each(func(name, object, field string, w write) {
		err := error(nil)
		if w.old == "" {
			err = create(object, field+": "+w.now, dryRun)
		} else {
			patch, _ := jsonvalue.Encode([]any{map[string]any{"op": "replace", "path": "/" + field, "value": read(t, w.now)}})
			_, err = things.Patch(ctx, object, types.JSONPatchType, patch, metav1.PatchOptions{DryRun: dryRun})
		}
		wantText(t, name+": "+w.old+" to "+w.now, textOf(err), w.refusal)
	})
}
