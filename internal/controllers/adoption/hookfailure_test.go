package adoption

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core/workload"
)

// releasedRecipe returns a Recipe of the release app. Its spec has a type unless the given fields replace that.
func releasedRecipe(t *testing.T, name, fields string) radapp.Recipe {
	t.Helper()
	r := radapp.Recipe{Spec: radapp.RecipeSpec{Type: "A.B/c"}}
	must(t, yaml.Unmarshal([]byte("{"+fields+"}"), &r.Spec))
	r.Namespace, r.Name = "shop", name
	r.Annotations = map[string]string{"meta.helm.sh/release-name": "app", "meta.helm.sh/release-namespace": "shop"}
	r.Labels = map[string]string{managedByLabel: "Helm"}
	r.Status.Resource = "/planes/radius/local/resourceGroups/g/providers/A.B/c/first"
	if r.Spec.Continues != "" {
		r.Status.ContinuedResource = r.Status.Resource
	}
	return r
}

// hookBefore returns a hook that connects to the Recipe orders, to which its release gives some fields. live is the only Recipe so far.
func hookBefore(t *testing.T, operation, fields string, live radapp.Recipe) (hook, recipeView) {
	t.Helper()
	key := kube.ObjectKey{Namespace: "shop", Name: "orders"}
	v := recipeView{Connection: workload.Connection{Name: "db", Recipe: key.Name}, key: key}
	change := recipeChange{desired: recipespec.Flatten(releasedRecipe(t, key.Name, fields).Spec)}
	if live.Name == key.Name {
		v.recipe, change.earlier = &live, []recipespec.Flat{recipespec.Flatten(live.Spec)}
	}

	h := hook{events: []string{"pre-" + operation}, release: "app", recipes: []radapp.Recipe{live}}
	h.revision.Number, h.revision.Labels = 2, map[string]string{"status": "pending-" + operation}
	h.changes = map[kube.ObjectKey]recipeChange{key: change}
	return h, v
}

func TestHookIsConnectedThroughThePredecessorThatHasItsDatabase(t *testing.T) {
	for name, c := range map[string]struct {
		live, fields string
		want         bool
	}{
		"a rename":                 {"", "continues: db", true},
		"a rename with a new size": {"", "continues: db, parameters: {size: L}", true},
		"a second rename":          {"continues: first", "continues: db", true},
		"the name of the resource": {"continues: first", "continues: first", true},
		"the id of the resource":   {"", "continues: /planes/radius/local/resourceGroups/g/providers/A.B/c/first", true},
		"a rollback of a rename":   {"continues: orders", "", true},
		"no continues":             {"", "", false},
		"another predecessor":      {"", "continues: other", false},
		"another database":         {"", "continues: db, parameters: {database: b}", false},
		"another recipe":           {"", "continues: db, recipe: other", false},
	} {
		h, v := hookBefore(t, "upgrade", c.fields, releasedRecipe(t, "db", c.live))
		if _, got := h.predecessorOf(v); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestFailedHookAdvisesNoHooksOnlyWhereNoDatabaseStartsEmpty(t *testing.T) {
	db, orders := releasedRecipe(t, "db", ""), releasedRecipe(t, "orders", "")
	cache, existing := releasedRecipe(t, "cache", "type: A.B/d"), releasedRecipe(t, "orders", "values: {host: a}")
	refused := func(fields string) radapp.Recipe {
		r := releasedRecipe(t, "orders", fields)
		r.Status.Conditions = []metav1.Condition{{Type: radapp.ConditionReady, Reason: radapp.ReasonInvalidSpec}}
		return r
	}

	const noHooks = "--no-hooks"
	for name, c := range map[string]struct {
		live                    radapp.Recipe
		operation, fields, want string
	}{
		"a rename":                        {db, "upgrade", "", "is empty unless it had one before; to keep the data of Recipe db"},
		"a rename with another database":  {db, "upgrade", "continues: db, parameters: {database: b}", "copy the rest"},
		"another type":                    {cache, "upgrade", "", "in a release of its own"},
		"a first installation":            {cache, "install", "", "post-install"},
		"another database":                {orders, "upgrade", "parameters: {database: b}", "is empty"},
		"another recipe":                  {orders, "upgrade", "recipe: other", "is empty"},
		"values that are removed":         {existing, "upgrade", "", "is empty"},
		"a predecessor that is given up":  {refused("continues: gone"), "upgrade", "", "starts empty"},
		"an existing server":              {db, "upgrade", "values: {host: a}", noHooks},
		"another existing server":         {existing, "upgrade", "values: {host: b}", noHooks},
		"a retained predecessor":          {cache, "upgrade", "continues: gone", noHooks},
		"a predecessor that is added":     {orders, "upgrade", "continues: gone", noHooks},
		"a correction":                    {refused("parameters: {size: X}"), "upgrade", "", noHooks},
		"a rollback":                      {db, "rollback", "", "still has the earlier data, roll back with " + noHooks},
		"continues is no longer declared": {releasedRecipe(t, "orders", "continues: db"), "upgrade", "", ""},
	} {
		h, v := hookBefore(t, c.operation, c.fields, c.live)
		got := h.obstacle(v)
		sameAdvice := strings.Contains(got, noHooks) == strings.Contains(c.want, noHooks)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") || !sameAdvice {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
