package adopt

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/radial-project/radial/internal/core/workload"
)

// namespaceOf reads rendered manifests as if they were in a cluster.
func namespaceOf(t *testing.T, manifests []byte) Namespace {
	ns := Namespace{Name: "demo", Data: map[Object]map[string]string{}}
	for decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(manifests), 4096); ; {
		var o unstructured.Unstructured
		if err := decoder.Decode(&o.Object); errors.Is(err, io.EOF) {
			return ns
		} else if err != nil {
			t.Fatal(err)
		}
		switch text, object := string(marshal(o.Object)), (Object{o.GetKind(), o.GetName()}); object.Kind {
		case kindService:
			ns.Services = append(ns.Services, parse[corev1.Service](t, text))
		case kindConfigMap:
			ns.Data[object] = parse[corev1.ConfigMap](t, text).Data
		case kindSecret:
			secret := parse[corev1.Secret](t, text)
			ns.Data[object] = map[string]string{}
			for key, value := range secret.Data {
				ns.Data[object][key] = string(value)
			}
			for key, value := range secret.StringData {
				ns.Data[object][key] = value
			}
		default:
			if workload.Of(&o) != nil {
				ns.Name = cmp.Or(o.GetNamespace(), ns.Name)
				o.SetNamespace(ns.Name)
				ns.Workloads = append(ns.Workloads, WorkloadOf(workload.Of(&o)))
			}
		}
	}
}

// connectionsOf lists a plan's connections as "user>server". A Recipe stands for the workloads behind it, if it has any.
func connectionsOf(p *Plan) (all []string) {
	for _, a := range p.Workloads {
		for _, c := range a.Connections {
			i := slices.IndexFunc(p.Recipes, func(r *Recipe) bool { return c.Object == Object{kindRecipe, r.Name} && len(r.servers) > 0 })
			if i < 0 {
				all = append(all, a.Name+">"+c.Name)
				continue
			}
			for _, server := range p.Recipes[i].servers {
				all = append(all, a.Name+">"+strings.TrimPrefix(server, workload.UsesWorkload))
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

func TestConnectionsOfPublicApplications(t *testing.T) {
	dir := os.Getenv("ADOPT_MANIFESTS")
	if dir == "" {
		t.Skip("ADOPT_MANIFESTS does not name a directory with rendered manifests; see docs/development/comparisons.md")
	}
	labels, err := os.ReadFile("testdata/connections.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for name, users := range parse[map[string]map[string][]string](t, string(labels)) {
		t.Run(name, func(t *testing.T) {
			manifests, err := os.ReadFile(filepath.Join(dir, name+".yaml"))
			if err != nil {
				t.Skip(err)
			}
			got, labelled := connectionsOf(Propose(namespaceOf(t, manifests), Options{})), 0
			wrong := slices.Clone(got)
			for user, servers := range users {
				for _, server := range servers {
					if labelled++; !slices.Contains(got, user+">"+server) {
						t.Errorf("the connection of %s to %s is missing", user, server)
					}
					wrong = slices.DeleteFunc(wrong, func(c string) bool { return c == user+">"+server })
				}
			}
			if t.Logf("%d connections proposed, %d labelled", len(got), labelled); len(wrong) > 0 {
				t.Errorf("these connections are not labelled: %q", wrong)
			}
		})
	}
}
