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
		switch text, object := string(marshal(o.Object)), (Object{Kind: o.GetKind(), Name: o.GetName()}); object.Kind {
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

// connectionsOf lists a proposal's connections as "user>server". A Recipe stands for the workloads behind it, if it has any.
func connectionsOf(p *Proposal) (all []string) {
	for _, a := range p.Workloads {
		for _, c := range a.Connections {
			i := slices.IndexFunc(p.Recipes, func(r *Recipe) bool { return c.Object == recipeObject(r.Name) && len(r.servers) > 0 })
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

// labelsIn returns the connections in a file as "user>server", by application.
func labelsIn(t *testing.T, file string) map[string][]string {
	text, err := os.ReadFile(filepath.Join("testdata", file))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]string{}
	for name, users := range parse[map[string]map[string][]string](t, string(text)) {
		all[name] = nil
		for user, servers := range users {
			for _, server := range servers {
				all[name] = append(all[name], user+">"+server)
			}
		}
	}
	return all
}

func TestConnectionsOfPublicApplications(t *testing.T) {
	dir := os.Getenv("ADOPT_MANIFESTS")
	if dir == "" {
		t.Skip("ADOPT_MANIFESTS does not name a directory with rendered manifests; see docs/development/comparisons.md")
	}
	unused := labelsIn(t, "unused.yaml")
	var measured, right, wrong int
	for name, labels := range labelsIn(t, "connections.yaml") {
		t.Run(name, func(t *testing.T) {
			manifests, err := os.ReadFile(filepath.Join(dir, name+".yaml"))
			if err != nil {
				t.Skip(err)
			}
			measured++
			got := connectionsOf(Propose(namespaceOf(t, manifests), Options{}))
			for _, c := range labels {
				if !slices.Contains(got, c) {
					t.Errorf("the connection %s is missing", c)
				}
			}
			for _, c := range got {
				if slices.Contains(labels, c) {
					right++
				} else if wrong++; !slices.Contains(unused[name], c) {
					t.Errorf("the connection %s is not labelled", c)
				}
			}
			t.Logf("%d connections proposed, %d labelled", len(got), len(labels))
		})
	}
	t.Logf("%d applications: %d connections proposed, %d right, %d wrong", measured, right+wrong, right, wrong)
}
