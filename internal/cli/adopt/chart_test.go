package adopt

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
)

func template(name, metadata string) string {
	return "---\napiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: " + name + "\n" + metadata + "spec:\n  template: {}\n"
}

// planFor puts each workload into an application of its own.
func planFor(t testing.TB, names ...string) *Plan {
	var ns Namespace
	for _, name := range names {
		w := deployment(t, name, "image: a")
		w.Annotations[radapp.AnnotationApplication] = "{{" + name
		ns.Workloads = append(ns.Workloads, w)
	}
	return Propose(ns, Options{})
}

var templates = template("plain # comment", "") +
	template(`"{{ .Release.Name }}-block"`, "  annotations: # comment\n      own: a\n") +
	template("empty", "  annotations: {}\n") +
	template("with", "  {{- with .Values.some }}\n  annotations:\n    {{- toYaml . | nindent 4 }}\n  {{- end }}\n") +
	template("without", "{{- with .Values.none }}\n  annotations:\n{{ toYaml . | indent 4 }}\n{{- end }}\n") +
	template("inline", "  {{- if .Values.some }}\n  {{- $a := .Values.some }}\n  annotations: {{- toYaml $a | nindent 4 }}\n  {{- end }}\n") +
	"{{- range list 1 2 3 }}\n" + template("loop-{{ . }}", "") + "{{- end }}\n" +
	template("{{ .Release.Name | quote }}", "") + template(`{{ template "name" . }}`, "") + `{{ define "name" }}helper{{ end }}`

func TestTemplatesThatCannotBeEditedSafelyAreReported(t *testing.T) {
	for _, text := range []string{
		template("other", ""),
		template("web", "  annotations: {a: b}\n"),
		template("web", "  annotations:\n    {{- toYaml .Values.none | nindent 4 }}\n"),
		template("web", "  {{- include \"metadata\" . | nindent 2 }}\n"),
		template("web", "  {{- if .Values.a }}\n  labels: {}\n  annotations:\n    a: b\n  {{- end }}\n"),
	} {
		changed, problems := Chart{Files: map[string]string{"templates/a.yaml": text}}.Edit(planFor(t, "web"))
		if len(changed) > 0 || len(problems) != 1 || !strings.Contains(problems[0], "radapp.io/enabled") {
			t.Errorf("got %q and %q, want only the annotations to add by hand to:\n%s", changed, problems, text)
		}
	}
}

func TestDependencyIsFoundByItsAliasAndName(t *testing.T) {
	c := Chart{Name: "shop", Metadata: map[string]string{
		"Chart.yaml":                         "dependencies: [{name: service, alias: web}, {name: service, alias: api}]",
		"charts/dir/Chart.yaml":              "name: service",
		"charts/dir/requirements.yaml":       "dependencies: [{name: redis, alias: cache}]",
		"charts/dir/charts/redis/Chart.yaml": "name: redis",
	}, Files: map[string]string{
		"charts/dir/templates/a.yaml": template("{{ .Chart.Name }}", ""), "charts/dir/charts/redis/templates/a.yaml": template("cache", ""),
	}, Sources: map[Object]string{
		{"Deployment", "web"}: "shop/charts/web/templates/a.yaml", {"Deployment", "api"}: "shop/charts/api/templates/a.yaml",
		{"Deployment", "cache"}: "shop/charts/web/charts/cache/templates/a.yaml", {"Deployment", "packed"}: "shop/charts/b/templates/a.yaml",
	}}
	changed, problems := c.Edit(planFor(t, "web", "api", "cache", "packed"))
	conditions := strings.Count(c.Diff(changed), "{{- if eq")
	if len(changed) != 2 || conditions != 2 || len(problems) != 1 || !strings.Contains(problems[0], "packed") {
		t.Errorf("got the problems %q, want one about packed, and conditions for the aliases in:\n%s", problems, c.Diff(changed))
	}
}

func checkEditLosesNoLine(t *testing.T, text string) {
	changed, _ := Chart{Files: map[string]string{"a": text}}.Edit(planFor(t, "web"))
	rest, edited := changed["a"]
	for line := range strings.Lines(text) {
		if edited && !strings.Contains(line, "annotations") {
			if _, rest, edited = strings.Cut(rest, line); !edited {
				t.Fatalf("the edit lost %q from:\n%s", line, text)
			}
		}
	}
}

func TestEditLosesNoLine(t *testing.T) {
	random, lines := rand.New(rand.NewPCG(1, 2)), strings.SplitAfter(templates, "\n")
	for range 1000 {
		metadata := ""
		for range random.IntN(6) {
			metadata += lines[random.IntN(len(lines))]
		}
		checkEditLosesNoLine(t, template("web", metadata))
	}
}

func FuzzEditChart(f *testing.F) {
	f.Add(templates)
	f.Fuzz(checkEditLosesNoLine)
}
