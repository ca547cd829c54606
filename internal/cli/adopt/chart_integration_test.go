//go:build integration

package adopt

import (
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// render returns the annotations that Helm renders for each object.
func render(t *testing.T, c Chart) map[string]map[string]string {
	dir, files := t.TempDir(), fstest.MapFS{
		"Chart.yaml":  {Data: []byte("{apiVersion: v2, name: shop, version: 1.0.0}")},
		"values.yaml": {Data: []byte("{some: {own: a}, none: {}}")},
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
	}}
	p := planFor(t, "plain", "r-block", "empty", "with", "without", "inline", "loop-1", "loop-2", "r", "helper", "crlf")
	want := render(t, c)
	for _, a := range p.Workloads {
		maps.Copy(want[a.Name], a.Annotations)
	}
	changed, problems := c.Edit(p)
	maps.Copy(c.Files, changed)
	if got := render(t, c); len(problems) > 0 || !maps.EqualFunc(got, want, maps.Equal) {
		t.Errorf("got %v with the problems %q, want %v", got, problems, want)
	}
	if changed, problems = c.Edit(p); len(changed)+len(problems) > 0 {
		t.Errorf("the second edit has the problems %q and changes:\n%s", problems, c.Diff(changed))
	}
}
