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
func planFor(t testing.TB, names ...string) *Proposal {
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

const helpers = `{{- define "meta" }}
  labels: {tier: web}
  {{- with .Values.some }}
  annotations: {{ toJson . }}
  {{- end }}
{{- end }}
{{- define "indirect" }}{{ include "meta" . }}{{ end }}
{{- define "endless" }}{{ include "endless" . }}{{ end }}
{{- define "labels" }}
    tier: {{ .Values.tier | default "web" }}
{{- end }}
{{- define "unguarded" }}{{ toYaml .Values.some }}{{ end }}
{{- define "guarded" -}}
fixed: a
{{- with .Values.some }}
{{ toYaml . }}
{{- end }}
{{- end }}
{{- define "render" }}{{ tpl (toYaml .value) .context }}{{ end }}`

// safeMetadata can be edited for every value, by the name of its workload.
var safeMetadata = map[string]string{
	"own-indent": "  labels:\n    {{- template \"labels\" . }}\n",
	"labels":     "  labels: {{- include \"unguarded\" . | nindent 4 }}\n  namespace: {{ .Release.Namespace }}\n",
	"trimmed":    "  labels:\n    {{ include \"guarded\" . | indent 4 | trim }}\n",
	"comment":    "  {{- /* Two\nlines. */}}\n  # Only a comment.\n",
	"helper":     "  annotations:\n    {{- include \"guarded\" . | nindent 4 }}\n",
	"range":      "  annotations:\n  {{- range $k, $v := .Values.some }}\n      {{ $k }}: {{ $v | quote }}\n  {{- end }}\n",
	"printed":    "  annotations:\n  {{- range $k, $v := .Values.some }}\n  {{- printf \"%s: %s\" $k $v | nindent 4 }}\n  {{- end }}\n",
	"text":       "  annotations:\n    text: |\n      {{- toYaml .Values.some | nindent 6 }}\n    json: '{{ toJson .Values.some }}'\n",
	"and":        "  {{- if and true (not (empty .Values.some)) }}\n  annotations: {{- toYaml .Values.some | nindent 4 }}\n  {{- end }}\n",
	"alternative": "  annotations:\n  {{- if .Values.none }}\n    a: b\n  {{- else if .Values.some }}\n" +
		"{{ toYaml .Values.some | indent 4 }}\n{{- end }}\n",
	"merged": "  {{- if or .Values.some .Values.none }}\n  {{- $all := merge (dict) .Values.some .Values.none }}\n" +
		"  annotations: {{- include \"render\" (dict \"value\" $all \"context\" $) | nindent 4 }}\n  {{- end }}\n",
}

func TestTemplatesThatCannotBeEditedSafelyAreReported(t *testing.T) {
	const some, end = "  {{- with .Values.some }}\n", "  {{- end }}\n"
	texts := map[string]string{
		"another workload":     template("other", ""),
		"two metadata":         "{{ if .Values.a }}\n" + template("web", "{{ else }}\nmetadata:\n  name: web\n{{ end }}\n")[len("---\n"):],
		"one of two is bad":    template("web", "") + template("web", "  annotations: {a: b}\n"),
		"a name that goes on":  template("web", "  {{- if .Values.a }}-a{{ end }}\n"),
		"a name with a helper": template(`web{{ include "meta" . }}`, ""),
	}
	for name, metadata := range map[string]string{
		"one line":                  "  annotations: {a: b}\n",
		"a flow mapping":            "  annotations:\n    {a: b}\n",
		"an empty map":              "  annotations:\n    {{- toYaml .Values.none | nindent 4 }}\n",
		"another condition":         "  {{- if .Values.a }}\n  annotations: {{- toYaml .Values.none | nindent 4 }}\n" + end,
		"either condition":          "  {{- if or .Values.a .Values.b }}\n  annotations: {{- toYaml .Values.a | nindent 4 }}\n" + end,
		"the other branch":          "  annotations:\n  {{- if .Values.a }}\n  {{- else }}{{ toYaml .Values.a | nindent 4 }}\n" + end,
		"an empty map of a helper":  "  annotations:\n    {{- include \"unguarded\" . | nindent 4 }}\n",
		"entries of another chart":  "  annotations:\n    {{- include \"packaged\" . | nindent 4 }}\n",
		"JSON":                      some + "  annotations:\n    {{- toJson . | nindent 4 }}\n" + end,
		"a deeper first line":       some + "  annotations:\n  {{ toYaml . | indent 4 }}\n" + end,
		"another chart after a key": "  labels: {{- include \"packaged\" . }}\n",
		"two indentations":          "  annotations:\n  {{- if .Values.a }}\n    a: b\n  {{- else }}\n      c: d\n" + end,
		"an indented helper":        "  {{- include \"metadata\" . | nindent 2 }}\n",
		"a helper":                  "  {{- include \"meta\" . }}\n",
		"a helper of a helper":      "{{ template \"indirect\" . }}\n",
		"an endless helper":         "{{ template \"endless\" . }}\n",
		"a helper below labels":     "  labels:\n    {{- include \"packaged\" . }}\n",
		"a helper after a key":      "  labels: {{- include \"meta\" . }}\n",
		"a helper after entries":    "  annotations:\n    a: b\n  {{- include \"meta\" . }}\n",
		"a computed helper":         "  {{- include (print .Chart.Name \".meta\") . }}\n",
		"a value":                   "  {{ tpl .Values.metadata . }}\n",
		"a computed indentation":    "  {{- toYaml .Values.metadata | nindent .Values.n }}\n",
		"an inner indentation":      "  {{- printf \"%s%s\" .Values.a (nindent 4 .Values.b) }}\n",
		"an action of two lines":    "  {{- toYaml .Values.metadata\n    | nindent 2 }}\n",
		"computed keys":             "  {{- range $k, $v := .Values.metadata }}\n  {{ $k }}: {{ toJson $v }}\n" + end,
		"a merge key":               "  <<: {{ toJson .Values.metadata }}\n",
		"a key beside a condition":  "{{ with .Values.some }}  annotations: {{ toJson . }}{{ end }}\n",
		"a key in each branch":      some + "  annotations:\n    a: b\n  {{- else }}\n  annotations:\n    c: d\n" + end,
		"other fields":              "  {{- if .Values.a }}\n  labels: {}\n  annotations:\n    a: b\n" + end,
		"labels in another branch":  "  labels:\n" + some + "  annotations:\n    a: b\n  {{- else }}\n    c: d\n" + end,
		"a trimmed line break":      "  {{- $a := 1 -}}\n" + some + "  annotations:\n    a: b\n" + end,
		"a trimmed indentation":     "  {{ if .Values.a -}}\n  annotations:\n    a: b\n" + end,
		"an entry for other values": "  annotations:\n" + some + "    radapp.io/enabled: 'true'\n" + end,
	} {
		texts[name] = template("web", metadata)
	}
	for name, text := range texts {
		changed, problems := Chart{Files: map[string]string{"templates/a.yaml": text, "templates/_a.tpl": helpers}}.Edit(planFor(t, "web"))
		if len(changed) > 0 || len(problems) != 1 || !strings.Contains(problems[0], "radapp.io/enabled") {
			t.Errorf("%s: got %q and %q, want only the annotations to add by hand", name, changed, problems)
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
		{Kind: "Deployment", Name: "web"}:    "shop/charts/web/templates/a.yaml",
		{Kind: "Deployment", Name: "api"}:    "shop/charts/api/templates/a.yaml",
		{Kind: "Deployment", Name: "cache"}:  "shop/charts/web/charts/cache/templates/a.yaml",
		{Kind: "Deployment", Name: "packed"}: "shop/charts/b/templates/a.yaml",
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
