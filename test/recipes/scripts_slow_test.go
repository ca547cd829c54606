//go:build integration && slow

package recipes_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	appsv1apply "k8s.io/client-go/applyconfigurations/apps/v1"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/releasedtest"
	"github.com/radial-project/radial/recipes"
)

func TestServersOfEveryReleaseKeepTheirScripts(t *testing.T) {
	t.Parallel()
	for dir, c := range serverCases {
		changed := editTemplate(t, recipes.Recipe{Dir: dir}.Template(), func(variables, _ map[string]any) {
			variables["scripts"].(map[string]any)["start"] = "a later version"
		})

		for _, release := range releasesSince(t, "0.2.0") {
			t.Run(dir+" "+release, func(t *testing.T) {
				r := podtest.NewRecipe(t, dir, c.resourceType, "db")
				r.Template = releasedTemplate(t, release, dir)
				secrets := r.Deploy(c.properties, nil).Secrets
				before := r.Pod

				r.Template = changed
				if !cmp.Equal(secrets, r.Deploy(c.properties, nil).Secrets) {
					t.Error("the password has changed")
				}
				if diff := cmp.Diff(before, r.Pod); diff != "" {
					t.Errorf("the pods restart:\n%s", diff)
				}

				r.Deploy(c.properties, map[string]any{"updateScripts": true})
				if cmp.Equal(before, r.Pod) {
					t.Error("updateScripts has changed nothing")
				}
				if ownerOf(r) == "true" {
					t.Error("the server would lose its superuser if it started without data")
				}
			})
		}
	}
}

// The symbol of the PVC for backups was backupClaim up to 0.6.0.
func TestANewDigestDestroysAndRestartsNothingOfAReleasedServer(t *testing.T) {
	t.Parallel()
	f := newFixture(t, arm, "redis", typeOf("redis"))
	current := f.path
	in := input{Parameters: map[string]any{"backupSchedule": "0 3 29 2 *"}}
	f.path = filepath.Join(releasedtest.Recipe(t, "0.6.0", "redis"), recipes.TemplateFile)
	before := f.deployServer("redis", in)
	objects := f.objectVersions()

	f.path = current
	preview, err := f.engine.Preview(f.Context(), f.request(in))
	f.must(err)
	if len(preview.Changes) != len(f.inventory)+1 || preview.Result == nil {
		t.Errorf("got the preview %+v, want a change for each object and for the scripts, and the result", preview)
	}
	for _, c := range preview.Changes {
		if c.Address != "serverScripts" && c.Action != change.None && (c.Action != change.Update || strings.Contains(c.Detail, "restart")) {
			t.Errorf("%s: got %s %s, want at most an update without a restart", c.ID, c.Action, c.Detail)
		}
	}

	after := f.deployServer("redis", in)
	before.set.Spec.PersistentVolumeClaimRetentionPolicy = retainsClaims
	if diff := cmp.Diff(before.set.Spec, after.set.Spec); diff != "" || after.password != before.password {
		t.Errorf("the server has another password or another spec:\n%s", diff)
	}
	for name, now := range f.objectVersions() {
		if earlier := objects[name]; !strings.HasSuffix(name, "-scripts") && (earlier == nil || earlier[0] != now[0]) {
			t.Errorf("%s is a new object", name)
		}
	}
}

func TestAReleasedClusterOfCloudNativePGKeepsItsSpec(t *testing.T) {
	t.Parallel()
	for _, release := range releasesSince(t, "0.5.0") {
		t.Run(release, func(t *testing.T) {
			r := newOperatorRecipe(t)
			current := r.Template
			r.Template = releasedTemplate(t, release, "cloudnativepg")
			r.Deploy(nil, nil)
			before := r.Objects("Cluster")[0]["spec"]

			r.Template = current
			r.Deploy(nil, nil)
			if diff := cmp.Diff(before, r.Objects("Cluster")[0]["spec"]); diff != "" {
				t.Errorf("the servers restart:\n%s", diff)
			}
		})
	}
}

func TestALaterInitSQLRestartsNothingAndWarns(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"0.2.0", "0.5.0"} {
		t.Run(release, func(t *testing.T) {
			withTemplate(t, "postgresql", typeOf("postgresql"), func(f *fixture) {
				current := f.path
				f.path = filepath.Join(releasedtest.Recipe(f.T, release, "postgresql"), recipes.TemplateFile)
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

func TestAnEarlierTemplateRestartsNoConvertedServer(t *testing.T) {
	t.Parallel()
	withTemplate(t, "redis", typeOf("redis"), func(f *fixture) {
		current, released := f.path, filepath.Join(releasedtest.Recipe(f.T, "0.8.0", "redis"), recipes.TemplateFile)
		before := f.deployServer("redis", input{}).set
		sets := f.client.AppsV1().StatefulSets(f.namespace)
		mustKeepItsPods := func(after string) {
			live, err := sets.Get(f.Context(), before.Name, metav1.GetOptions{})
			f.must(err)
			if diff := cmp.Diff(before.Spec.Template, live.Spec.Template); diff != "" {
				f.Errorf("the pods restart after %s:\n%s", after, diff)
			}
			f.get("ConfigMap", before.Name+"-scripts", &corev1.ConfigMap{})
		}

		f.path = released
		f.mustRefuse(input{}, "set updateScripts")
		mustKeepItsPods("a refused run")

		// The server of 0.8.0 has no such refusal, and applies the StatefulSet without the variables.
		live, err := sets.Get(f.Context(), before.Name, metav1.GetOptions{})
		f.must(err)
		applied, err := appsv1apply.ExtractStatefulSet(live, "radial")
		f.must(err)
		server := &applied.Spec.Template.Spec.Containers[0]
		server.Env = slices.DeleteFunc(server.Env, func(v corev1apply.EnvVarApplyConfiguration) bool {
			return strings.HasSuffix(*v.Name, "_SCRIPT")
		})
		_, err = sets.Apply(f.Context(), applied, metav1.ApplyOptions{FieldManager: "radial"})
		f.must(err)
		mustKeepItsPods("an apply of 0.8.0")

		asked := f.deployServer("redis", input{Parameters: map[string]any{"updateScripts": true}}).set
		if command := asked.Spec.Template.Spec.Containers[0].Command; !strings.Contains(command[2], "# Starts Redis.") {
			f.Errorf("got the command %.80q, want the earlier script", command)
		}
		f.path = current
		f.deployServer("redis", input{})
	})
}
