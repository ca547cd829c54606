//go:build integration && slow

package recipes_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/recipes"
)

func releasedTemplate(t testing.TB, release, dir string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(releasedRecipe(t, release, dir), recipes.TemplateFile))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestServersOfEveryReleaseKeepTheirScripts(t *testing.T) {
	t.Parallel()
	for dir, c := range serverCases {
		changed := editTemplate(t, recipes.Recipe{Dir: dir}.Template(), func(variables, _ map[string]any) {
			variables["scripts"].(map[string]any)["start"] = "a later version"
		})

		for _, release := range []string{secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease} {
			t.Run(dir+" "+release, func(t *testing.T) {
				r := podtest.NewRecipe(t, dir, c.resourceType, "db")
				r.Template = releasedTemplate(t, release, dir)
				r.Deploy(c.properties, nil)
				before := r.Pod

				r.Template = changed
				r.Deploy(c.properties, nil)
				if diff := cmp.Diff(before, r.Pod); diff != "" {
					t.Errorf("the pods restart:\n%s", diff)
				}

				r.Deploy(c.properties, map[string]any{"updateScripts": true})
				if cmp.Equal(before, r.Pod) {
					t.Error("updateScripts has changed nothing")
				}
			})
		}
	}
}

func TestAReleasedClusterOfCloudNativePGKeepsItsSpec(t *testing.T) {
	t.Parallel()
	r := newOperatorRecipe(t)
	current := r.Template
	r.Template = releasedTemplate(t, fifthRelease, "cloudnativepg")
	r.Deploy(nil, nil)
	before := r.Objects("Cluster")[0]["spec"]

	r.Template = current
	r.Deploy(nil, nil)
	if diff := cmp.Diff(before, r.Objects("Cluster")[0]["spec"]); diff != "" {
		t.Errorf("the servers restart:\n%s", diff)
	}
}

func TestALaterInitSQLRestartsNothingAndWarns(t *testing.T) {
	t.Parallel()
	for _, release := range []string{secondRelease, fifthRelease} {
		t.Run(release, func(t *testing.T) {
			inBothLanguages(t, "postgresql", typeOf("postgresql"), func(f *fixture) {
				current := f.path
				f.path = releasedRecipe(f.T, release, "postgresql")
				if f.language == arm {
					f.path = filepath.Join(f.path, recipes.TemplateFile)
				}
				before := f.deployServer("postgresql", input{})

				f.path = current
				after := f.deployServer("postgresql", input{Properties: map[string]any{"initSql": "CREATE EXTENSION dblink"}})
				if diff := cmp.Diff(before.set.Spec.Template, after.set.Spec.Template); diff != "" {
					f.Errorf("the pods restart:\n%s", diff)
				}
				if !strings.Contains(after.RecipeWarning, "initSql has not run") {
					f.Errorf("got the warning %q, want one about initSql", after.RecipeWarning)
				}
				if got := f.deployServer("postgresql", input{}).RecipeWarning; got != "" {
					f.Errorf("got the warning %q after the change was undone, want none", got)
				}
			})
		})
	}
}
