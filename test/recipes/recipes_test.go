package recipes_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/recipes"
)

// bundled returns the path of a file or a folder below recipes/.
func bundled(elements ...string) string {
	return filepath.Join("..", "..", "recipes", filepath.Join(elements...))
}

func TestRecipesNeedNoParameters(t *testing.T) {
	seen := map[string]bool{}
	for _, r := range recipes.Local() {
		key := r.Type + "/" + r.Name
		if seen[key] {
			t.Errorf("%s is listed twice", key)
		}
		seen[key] = true
		tpl, err := template.Parse(r.Template())
		if err != nil {
			t.Fatalf("cannot parse %s: %v", r.Dir, err)
		}
		for _, p := range tpl.Parameters() {
			if p.Name != "context" && p.Required {
				t.Errorf("%s: the parameter %q has no default", r.Dir, p.Name)
			}
			if !strings.Contains(string(p.Definition), `"description"`) {
				t.Errorf("%s: the parameter %q has no description", r.Dir, p.Name)
			}
		}
	}
}

func TestServerScriptsAreValidAsContainerCommands(t *testing.T) {
	expanded := regexp.MustCompile(`\$\$|\$\([A-Z_]+\)`)
	for _, r := range append(recipes.Local(), recipes.Optional()...) {
		if !r.Storage {
			continue
		}
		scripts, _ := fs.Glob(recipes.Files(), r.Dir+"/*.sh") // The pattern is valid.
		for _, name := range append(scripts, "job.sh", "shared/compress.sh") {
			if out, err := exec.Command("bash", "-n", bundled(name)).CombinedOutput(); err != nil {
				t.Errorf("%s: %v: %s", name, err, out)
			}
			if script, _ := os.ReadFile(bundled(name)); expanded.Match(script) {
				t.Errorf("%s contains %s, which Kubernetes would replace", name, expanded.Find(script))
			}
		}
	}
}
