//go:build integration

package adopt

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// render returns the annotations that Helm renders for each object.
func render(t *testing.T, c Chart, values string) map[string]map[string]string {
	dir, files := t.TempDir(), fstest.MapFS{
		"Chart.yaml":  {Data: []byte("{apiVersion: v2, name: shop, version: 1.0.0}")},
		"values.yaml": {Data: []byte(values)},
	}
	for path, text := range c.Files {
		files[path] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), proctest.Program(t, "helm"), "template", "r", dir).CombinedOutput()
	if err != nil {
		t.Fatalf("helm: %s\n%v", out, c.Files)
	}
	all := map[string]map[string]string{}
	for _, text := range strings.Split(string(out), "---\n")[1:] {
		if _, err := yaml.YAMLToJSONStrict([]byte(text)); err != nil {
			t.Errorf("%v in:\n%s", err, text)
		}
		o := parse[metav1.PartialObjectMetadata](t, text)
		all[o.Name] = map[string]string{}
		maps.Copy(all[o.Name], o.Annotations)
	}
	return all
}

func TestEditedChartRendersOnlyTheAddedAnnotations(t *testing.T) {
	c := Chart{Files: map[string]string{
		"templates/all.yaml": templates, "templates/crlf.yaml": strings.ReplaceAll(template("crlf", ""), "\n", "\r\n"),
		"templates/_helpers.tpl": helpers,
	}}
	names := []string{"plain", "r-block", "empty", "with", "without", "inline", "loop-1", "loop-2", "r", "helper", "crlf"}
	for _, name := range slices.Sorted(maps.Keys(safeMetadata)) {
		c.Files["templates/"+name+".yaml"], names = template("safe-"+name, safeMetadata[name]), append(names, "safe-"+name)
	}
	p := planFor(t, names...)
	changed, problems := c.Edit(p)
	edited := Chart{Files: maps.Clone(c.Files)}
	maps.Copy(edited.Files, changed)
	for _, values := range []string{"{some: {own: a}, none: {}}", "{some: {}, none: {a: b, c: d}}", "{some: {}, none: {}}"} {
		want := render(t, c, values)
		for _, a := range p.Workloads {
			maps.Copy(want[a.Name], a.Annotations)
		}
		if got := render(t, edited, values); len(problems) > 0 || !maps.EqualFunc(got, want, maps.Equal) {
			t.Errorf("%s: got %v with the problems %q, want %v", values, got, problems, want)
		}
	}
	if changed, problems = edited.Edit(p); len(changed)+len(problems) > 0 {
		t.Errorf("the second edit has the problems %q and changes:\n%s", problems, edited.Diff(changed))
	}
}
