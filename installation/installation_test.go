package installation

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
)

// The CRD is written by hand, so it could drift from the Go types.
func TestCRDMatchesGoTypes(t *testing.T) {
	raw, err := fs.ReadFile(Files, "crd.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var crd struct {
		Spec struct {
			Versions []struct {
				Name            string
				Served, Storage bool
				Schema          struct{ OpenAPIV3Schema map[string]any }
				Subresources    struct{ Status *map[string]any }
			}
		}
	}
	if err := yaml.Unmarshal(raw, &crd); err != nil {
		t.Fatal(err)
	}
	if len(crd.Spec.Versions) != 2 {
		t.Fatalf("got %d versions, want 2", len(crd.Spec.Versions))
	}
	for _, v := range crd.Spec.Versions {
		if want := v.Name == radapp.GroupVersion.Version; !v.Served || v.Storage != want || v.Subresources.Status == nil {
			t.Errorf("version %s: served %v, stored %v; want it served with a status subresource, and only v1alpha3 stored",
				v.Name, v.Served, v.Storage)
		}
		if !reflect.DeepEqual(v.Schema, crd.Spec.Versions[0].Schema) {
			t.Errorf("the schema of version %s differs from the first version's", v.Name)
		}
	}
	compare(t, "", reflect.TypeFor[radapp.Recipe](), crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
}

func TestCRDsOfTemplatesMatchGoTypes(t *testing.T) {
	raw, err := fs.ReadFile(Files, "crd-templates.yaml")
	if err != nil {
		t.Fatal(err)
	}
	types := []reflect.Type{reflect.TypeFor[radapp.DeploymentTemplate](), reflect.TypeFor[radapp.DeploymentResource]()}
	for i, doc := range strings.Split(string(raw), "\n---\n") {
		var crd struct {
			Spec struct {
				Versions []struct {
					Schema struct{ OpenAPIV3Schema map[string]any }
				}
			}
		}
		if err := yaml.Unmarshal([]byte(doc), &crd); err != nil {
			t.Fatal(err)
		}
		compare(t, "", types[i], crd.Spec.Versions[0].Schema.OpenAPIV3Schema)
	}
}

// compare reports every difference between the fields of a schema and a Go type.
func compare(t *testing.T, path string, typ reflect.Type, schema map[string]any) {
	t.Helper()
	for typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	switch {
	case typ == reflect.TypeFor[metav1.ObjectMeta]() || typ == reflect.TypeFor[metav1.Time]() ||
		typ == reflect.TypeFor[runtime.RawExtension]():
		return
	case typ.Kind() == reflect.Slice:
		items, _ := schema["items"].(map[string]any)
		if schema["type"] != "array" || items == nil {
			t.Errorf("%s is %v in the schema, a list in Go", path, schema["type"])
			return
		}
		compare(t, path+"[]", typ.Elem(), items)
		return
	case typ.Kind() != reflect.Struct:
		want := map[reflect.Kind]string{
			reflect.String: "string", reflect.Int: "integer", reflect.Int64: "integer", reflect.Bool: "boolean", reflect.Map: "object",
		}[typ.Kind()]
		if schema["type"] != want {
			t.Errorf("%s is %v in the schema, %s in Go", path, schema["type"], want)
		}
		return
	}
	properties, _ := schema["properties"].(map[string]any)
	fields := map[string]reflect.Type{}
	for i := range typ.NumField() {
		name, options, _ := strings.Cut(typ.Field(i).Tag.Get("json"), ",")
		if options == "inline" || name == "" {
			continue
		}
		fields[name] = typ.Field(i).Type
	}
	if path == "" {
		fields["apiVersion"], fields["kind"] = reflect.TypeFor[string](), reflect.TypeFor[string]()
	}
	for name := range properties {
		if fields[name] == nil {
			t.Errorf("%s.%s is in the schema and not in Go", path, name)
		}
	}
	for name, f := range fields {
		p, ok := properties[name].(map[string]any)
		if !ok {
			t.Errorf("%s.%s is in Go and not in the schema", path, name)
			continue
		}
		compare(t, path+"."+name, f, p)
	}
}

func TestRolesCannotListSecrets(t *testing.T) {
	names, err := fs.Glob(Files, "*.yaml")
	if err != nil || len(names) < 4 {
		t.Fatalf("got manifests %v, %v; want at least 4", names, err)
	}
	rules := 0
	for _, name := range names {
		raw, err := fs.ReadFile(Files, name)
		if err != nil {
			t.Fatal(err)
		}
		for doc := range strings.SplitSeq(string(raw), "\n---\n") {
			var role struct {
				Kind  string
				Rules []struct{ APIGroups, Resources, Verbs []string }
			}
			if err := yaml.Unmarshal([]byte(doc), &role); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			for _, r := range role.Rules {
				rules++
				for _, list := range [][]string{r.APIGroups, r.Resources, r.Verbs} {
					for _, v := range list {
						if v == "*" {
							t.Errorf("%s: a %s has a wildcard rule", name, role.Kind)
						}
					}
				}
				for _, resource := range r.Resources {
					for _, verb := range r.Verbs {
						if resource == "secrets" && (verb == "list" || verb == "watch" || verb == "deletecollection") {
							t.Errorf("%s: grants %s on Secrets", name, verb)
						}
					}
				}
			}
		}
	}
	if rules == 0 {
		t.Error("found no RBAC rules")
	}
}

// kubectl apply -f reads the folder in the order of the names, and does not retry an object whose namespace is missing.
func TestFolderCreatesTheNamespaceBeforeItsObjects(t *testing.T) {
	names, err := filepath.Glob("*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	namespaces := map[string]metav1.ObjectMeta{}
	for _, name := range names {
		raw, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for doc := range strings.SplitSeq(string(raw), "\n---\n") {
			var o metav1.PartialObjectMetadata
			if err := yaml.Unmarshal([]byte(doc), &o); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if _, exists := namespaces[o.Namespace]; !exists && o.Namespace != "" {
				t.Errorf("%s has %s %s before its namespace", name, o.Kind, o.Name)
			}
			if o.Kind != "Namespace" {
				continue
			}
			if first, ok := namespaces[o.Name]; ok && !reflect.DeepEqual(first, o.ObjectMeta) {
				t.Errorf("%s has the namespace %+v, but its copy is %+v", name, o.ObjectMeta, first)
			}
			namespaces[o.Name] = o.ObjectMeta
		}
	}
	if len(namespaces) == 0 {
		t.Error("found no namespace")
	}
}
