// Package architecture tests that the source tree follows docs/development/architecture.md and CONTRIBUTING.md.
package architecture

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/radial-project/radial/"

var repository = os.DirFS("../..")

// A part lists the folders whose packages may import each other.
type part []string

// layers lists the parts from the lowest layer to the highest.
var layers = [][]part{
	{{"."}, {"api"}, {"extensionsdk"}, {"installation"}, {"internal/testenv/wait"}, {"recipes", "internal/product"}},
	{{"internal/core", "internal/runtime", "internal/text"}},
	{{"internal/platform"}, {"internal/services/cloud", "internal/services/descriptor", "internal/services/rotation"}, {"internal/store"}},
	{{"internal/client"}, {"internal/engine"}, {"provider"}},
	{
		{"internal/controlplane", "internal/server", "internal/services/project"},
		{"internal/controllers"}, {"internal/services/operator"}, {"providers"},
	},
	{{"internal/cli"}, {"internal/testenv"}},
	{{"cmd"}, {"devcluster"}, {"examples"}, {"test"}, {"tools"}},
}

// goFiles returns the path of every Go file outside testdata, node_modules, build output and hidden folders.
func goFiles(t *testing.T) (files []string) {
	t.Helper()
	err := fs.WalkDir(repository, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (name == "bin" || name == "dist"):
			return fs.SkipDir
		case d.IsDir() && name != "." && (d.Name() == "testdata" || d.Name() == "node_modules" || strings.HasPrefix(d.Name(), ".")):
			return fs.SkipDir
		case strings.HasSuffix(name, ".go"):
			files = append(files, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	content, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

// imports returns the imports of each package, without those of its tests. Radial's packages are named by folder.
func imports(t *testing.T) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for _, name := range goFiles(t) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, readFile(t, name), parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		imported := all[path.Dir(name)]
		for _, spec := range file.Imports {
			imported = append(imported, strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module))
		}
		slices.Sort(imported)
		all[path.Dir(name)] = slices.Compact(imported)
	}
	return all
}

// within reports whether a package is in one of the folders or below it.
func within(pkg string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(folder string) bool { return strings.HasPrefix(pkg+"/", folder+"/") })
}

// layerOf returns the layer of a package and the first folder of its part, or -1 if it is in none.
func layerOf(pkg string) (int, string) {
	for layer, parts := range layers {
		for _, folders := range parts {
			if within(pkg, folders...) {
				return layer, folders[0]
			}
		}
	}
	return -1, ""
}

func TestPackagesImportOnlyTheirPartAndLowerLayers(t *testing.T) {
	for pkg, imported := range imports(t) {
		layer, folder := layerOf(pkg)
		if layer < 0 {
			t.Errorf("%s is in no layer: move it into one of %v", pkg, layers)
			continue
		}
		for _, other := range imported {
			if otherLayer, otherFolder := layerOf(other); otherLayer >= layer && otherFolder != folder {
				t.Errorf("%s imports %s, which is not in a lower layer", pkg, other)
			}
		}
	}
}

func TestOnlyOnePackageChoosesAStoreImplementation(t *testing.T) {
	for pkg, imported := range imports(t) {
		for _, other := range imported {
			if within(other, "internal/store/sqlite", "internal/store/postgres") &&
				!within(pkg, "internal/store/address", "internal/testenv", "test") {
				t.Errorf("%s imports %s: use the interface of internal/store", pkg, other)
			}
		}
	}
}

func TestIsolatedPackagesHaveNoForbiddenDependency(t *testing.T) {
	all := imports(t)
	for name, rule := range map[string]struct{ packages, forbidden, except []string }{
		"pure packages do no I/O": {
			packages: []string{
				"internal/core", "internal/core/schema", "internal/core/schema/outline", "internal/core/connection", "internal/runtime/redact",
				"internal/text/document", "internal/core/workload", "internal/engine/template", "internal/cli/adopt",
				"internal/controlplane/view/graph",
			},
			forbidden: []string{"os", "net", "database/sql"},
			except:    []string{"net/url", "net/netip"},
		},
		"helpers for tests without a cluster do not link the Kubernetes client": {
			packages: []string{
				"internal/testenv/tier", "internal/testenv/wait", "internal/testenv/proctest", "internal/testenv/pgtest",
				"internal/testenv/ocitest", "internal/testenv/tofutest",
			},
			forbidden: []string{"k8s.io", "sigs.k8s.io"},
		},
		"only the server contains the evaluator of rules": {
			packages:  []string{"cmd/radial", "cmd/radial-controller"},
			forbidden: []string{"internal/controlplane/model/evaluator", "cel.dev/cel-go", "k8s.io/apiserver/pkg/cel"},
		},
		"only radial-helm links Helm": {
			packages:  []string{"cmd/radial", "cmd/radial-server", "cmd/radial-controller"},
			forbidden: []string{"helm.sh", "internal/engine/recipe/helm/render"},
		},
		"workers do not depend on the kinds of work": {
			packages:  []string{"internal/controlplane/request/worker"},
			forbidden: []string{"internal/controlplane", "internal/engine", "internal/services"},
			except:    []string{"internal/controlplane/request/tenant"},
		},
		"stacks reach clusters only through the deployment engine": {
			packages:  []string{"internal/engine/stack"},
			forbidden: []string{"k8s.io", "sigs.k8s.io/controller-runtime", "internal/engine/scope", "internal/store"},
			except:    []string{"api/radapp", "internal/core/dataloss"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			reached := slices.Clone(rule.packages)
			for i := 0; i < len(reached); i++ {
				imported, exists := all[reached[i]]
				if !exists && i < len(rule.packages) {
					t.Errorf("%s does not exist: update this rule", reached[i])
				}
				for _, other := range imported {
					switch {
					case within(other, rule.except...) || slices.Contains(reached, other):
					case within(other, rule.forbidden...):
						t.Errorf("%s imports %s", reached[i], other)
					default:
						reached = append(reached, other)
					}
				}
			}
		})
	}
}
