package validation

import (
	"context"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/resolve"
)

// compared returns the warnings for an input that replaces release shop, which has the Recipe db with some metadata and more of a spec.
func compared(t *testing.T, approval, metadata, spec string, input ...string) string {
	t.Helper()
	var deployed radapp.Recipe
	err := yaml.Unmarshal([]byte(`{metadata: {name: db, namespace: shop, `+metadata+`},
		spec: {type: Radius.Data/postgreSqlDatabases, `+spec+`},
		status: {resource: /r/db, environment: /e/production, defaults: {namespace: shop, environment: /e/production}}}`), &deployed)
	if err != nil {
		t.Fatal(err)
	}
	objects, err := Read([]byte(strings.Join(input, "\n---\n")))
	if err != nil {
		t.Fatal(err)
	}

	environment := resolve.Resource{Resource: &arm.Resource{Name: "production", Properties: map[string]any{"approval": approval}}}
	list := func(context.Context, string) ([]radapp.Recipe, error) { return []radapp.Recipe{deployed}, nil }
	c := &checker{objects: objects, Options: Options{
		Server:  &Server{found: map[string]resolve.Resource{"/e/production": environment}},
		Release: &Release{Name: "shop", Namespace: "shop", List: list},
	}}
	if err := c.compareRelease(t.Context()); err != nil {
		t.Fatal(err)
	}

	var warnings []string
	for _, w := range c.report.Warnings {
		warnings = append(warnings, w.String())
	}
	if len(warnings) > 1 || c.report.Release.Changes != len(warnings) {
		t.Errorf("got %d changes with the warnings %q, want at most one", c.report.Release.Changes, warnings)
	}
	return strings.Join(warnings, "")
}

const byHelm = "annotations: {meta.helm.sh/release-name: shop}"

func TestReleaseWarnsOfWhatLosesADatabase(t *testing.T) {
	db := func(spec string) string { return recipeWith("", spec) }
	orders := func(spec string) string { return strings.Replace(db(spec), "name: db", "name: orders", 1) }
	cache := strings.Replace(db(""), "postgreSqlDatabases", "redisCaches", 1)
	const server = "values: {host: a.example.test}"
	for name, c := range map[string]struct{ deployed, input, want string }{
		"no change":             {"parameters: {size: S}", db("parameters: {size: L}"), ""},
		"its stated defaults":   {"", db("environment: production, application: shop, recipe: default"), ""},
		"a dropped Recipe":      {"", "", "deleted with its data. In environment production, that will wait for approval"},
		"a retained one":        {"deletionPolicy: Retain", "", "retained without a Recipe. In environment production, that needs no approval"},
		"a new name":            {"", orders(""), `add "continues: db" to its spec. In environment production, that will wait`},
		"a name that continues": {"", orders("continues: db"), ""},
		"continues and moves":   {"", orders("continues: db, parameters: {database: b}"), "spec.parameters.database: differs"},
		"a finished handover":   {"continues: old", db(""), ""},
		"another database":      {"parameters: {database: a}", db(""), "spec.parameters.database: differs from the deployed Recipe db"},
		"another type":          {"", cache, "spec.type: differs"},
		"another recipe":        {"", db("recipe: large"), "spec.recipe: differs"},
		"another server":        {server, db("values: {host: b.example.test}"), "another database. In environment production, that needs no"},
		"a server's new name":   {server, orders(server), ""},
	} {
		got := compared(t, arm.ApprovalDestructive, byHelm, c.deployed, c.input)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	if got := compared(t, arm.ApprovalNone, byHelm, "", orders("")); !strings.HasSuffix(got, "that needs no approval") {
		t.Errorf("without approval: got %q", got)
	}
}

func TestReleaseHasTheRecipesThatItsToolHasMarked(t *testing.T) {
	for metadata, want := range map[string]bool{
		byHelm: true,
		`annotations: {argocd.argoproj.io/tracking-id: "shop:radapp.io/Recipe:shop/db"}`:      true,
		`annotations: {argocd.argoproj.io/tracking-id: "team_shop:radapp.io/Recipe:shop/db"}`: true,
		`annotations: {argocd.argoproj.io/tracking-id: "blog:radapp.io/Recipe:shop/db"}`:      false,
		"labels: {kustomize.toolkit.fluxcd.io/name: shop}":                                    true,
		"labels: {helm.toolkit.fluxcd.io/name: shop}":                                         true,
		"labels: {app.kubernetes.io/instance: shop}":                                          true,
		"labels: {app.kubernetes.io/instance: shop, helm.toolkit.fluxcd.io/name: blog}":       false,
		"": false,
	} {
		if got := compared(t, "", metadata, ""); (got != "") != want {
			t.Errorf("%s: got %q, want a warning: %t", metadata, got, want)
		}
	}

	got := compared(t, "", "annotations: {meta.helm.sh/release-name: store}", "", recipeWith("", ""))
	if !strings.Contains(got, `release "store" has deployed this Recipe`) {
		t.Errorf("with another release's name: got %q", got)
	}
}
