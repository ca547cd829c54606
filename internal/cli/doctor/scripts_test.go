package doctor

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/testenv/podtest"
)

func renderServer(t *testing.T, dir string, parameters map[string]any) *appsv1.StatefulSet {
	t.Helper()
	resourceType := "Radius.Data/" + product.Named(dir).Types[0]
	r := podtest.NewRecipe(t, dir, resourceType, "orders")
	r.Deploy(nil, parameters)
	var set appsv1.StatefulSet
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(r.Objects("StatefulSet")[0], &set); err != nil {
		t.Fatal(err)
	}
	set.Annotations[radapp.AnnotationOwner] = core.GroupID("g").Resource(resourceType, "orders").String()
	return &set
}

// outdate leaves only the comment of a server's start script, and removes its probe.
func outdate(set *appsv1.StatefulSet, p product.Product) {
	server := &set.Spec.Template.Spec.Containers[0]
	server.Command, server.ReadinessProbe = []string{"bash", "-c", p.StartComment}, nil
}

func TestOnlyServersWithOutdatedScriptsAreNamed(t *testing.T) {
	for _, p := range product.All {
		if len(p.ScriptFixes) == 0 {
			continue
		}
		t.Run(p.Name, func(t *testing.T) {
			set := renderServer(t, p.Name, map[string]any{"replicas": 3})
			if got := describeOutdatedScripts(set); got != "" || bundledScripts(set, p) == "" {
				t.Errorf("got %q for the current scripts, want them recognized and no note", got)
			}

			outdate(set, p)
			pod := &set.Spec.Template.Spec
			pod.Containers = append([]corev1.Container{{Name: "proxy"}}, pod.Containers...)
			got := describeOutdatedScripts(set)
			for _, fix := range p.ScriptFixes {
				if !strings.Contains(got, fix.Fault) || !strings.Contains(got, "orders with StatefulSet") || strings.Contains(got, "no volume") {
					t.Errorf("got %q, want the resource and %q, and no loss", got, fix.Fault)
				}
			}

			pod.Containers[1].Command = []string{"start-of-the-team"}
			if got := describeOutdatedScripts(set); got != "" {
				t.Errorf("got %q for a script of the user, want no note", got)
			}
		})
	}
}

func TestTheNoteOnScriptsDependsOnVolumesAndReplicas(t *testing.T) {
	for _, c := range []struct{ dir, storage, want string }{
		{"redis", "", "loses all its data, because it has no volume"},
		{"rabbitmq", "1Gi", "open files: give it"},
		{"mysql", "1Gi", ""},
	} {
		set := renderServer(t, c.dir, map[string]any{"storage": c.storage})
		outdate(set, product.Named(c.dir))
		if got := describeOutdatedScripts(set); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("a single %s with the storage %q: got %q, want %q", c.dir, c.storage, got, c.want)
		}
	}
}
