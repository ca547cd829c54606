package render

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"text/template"
	"time"

	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

const metadata = "apiVersion: v2\nname: app\nversion: 1.0.0\n"

var started = time.Date(2030, time.January, 1, 0, 0, 0, 0, time.UTC)

func pack(t *testing.T, files map[string]string) []byte {
	t.Helper()
	folder := fstest.MapFS{"Chart.yaml": {Data: []byte(metadata)}}
	for name, text := range files {
		folder[name] = &fstest.MapFile{Data: []byte(text)}
	}
	archive, err := source.Pack(folder)
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

func renderFiles(t *testing.T, files map[string]string, values string, generated map[string]wire.Generated) wire.Response {
	t.Helper()
	return Answer(wire.Request{Chart: pack(t, files), Values: []byte(values), Release: &wire.Release{
		Name: "r", Namespace: "n", Revision: 1, Install: true, Time: started, Generated: generated, Seed: fmt.Append(nil, rand.Int()),
	}}, func(wire.Lookup) (map[string]any, error) { return map[string]any{}, nil })
}

func TestValuesThatTheSchemaMarksAreReportedAsSecrets(t *testing.T) {
	files := map[string]string{
		"values.schema.json": `{"$defs": {"hidden": {"writeOnly": true}}, "properties": {"pin": {"format": "password"},
			"users": {"items": {"properties": {"code": {"$ref": "#/$defs/hidden"}}}},
			"sites": {"additionalProperties": {"anyOf": [{"writeOnly": true}]}}}}`,
		"charts/db/Chart.yaml":         "apiVersion: v2\nname: db\nversion: 1.0.0\n",
		"charts/db/values.schema.json": `{"properties": {"seed": {"writeOnly": true}}}`,
	}
	const values = `{"pin": "a", "users": [{"name": "x", "code": "b"}], "sites": {"x": "c"}, "db": {"seed": "d", "size": "x"}, "host": "x"}`
	for _, template := range []string{"", `{{ fail .Values.pin }}`} {
		files["templates/a.yaml"] = template
		r := renderFiles(t, files, values, nil)
		var marked []string
		r.Secrets.Visit("", decoded(t, values), func(_ secrecy.Level, _ string, v any) { marked = append(marked, fmt.Sprint(v)) })
		slices.Sort(marked)
		if got := fmt.Sprint(marked); got != "[a b c d]" || (r.Error == "") != (template == "") {
			t.Errorf("got %s and the error %q for %q, want the four marked values", got, r.Error, template)
		}
	}
}

func decoded(t *testing.T, text string) (v map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func TestGivenValuesAreClassifiedWithTheChartsDeclarations(t *testing.T) {
	archive := pack(t, map[string]string{
		"values.yaml": `{environment: {MODE: dev}, resources: {}, tolerations: [], env: [], args: [], config: {}, motd: hi,
			auth: {username: app, password: "", admin: changeme}, primary: {flavour: a, configuration: "", resources: {}}, pin: a}`,
		"values.schema.json":    `{"$defs": {"s": {"writeOnly": true}}, "properties": {"motd": {"$ref": "#/$defs/s"}}}`,
		"charts/db/Chart.yaml":  "apiVersion: v2\nname: db\nversion: 1.0.0\n",
		"charts/db/values.yaml": "flavour: a",
	})
	for given, want := range map[string]string{
		`{"environment":{"COLOUR":"red","MASTER_KEY":"x"}}`:                     `{"environment":{"COLOUR":"red","MASTER_KEY":"[secret]"}}`,
		`{"environment":{"COLOUR":"red","URL":"postgres://app:x@db"}}`:          `{"environment":{"COLOUR":"red","URL":"[secret]"}}`,
		`{"resources":{"limits":{"cpu":2,"memory":"4Gi"}}}`:                     "",
		`{"tolerations":[{"effect":"NoSchedule","key":"gpu","value":"large"}]}`: "",
		`{"env":[{"name":"LOG_LEVEL","value":"debug"}]}`:                        "",
		`{"db":{"flavour":"b","resources":{"requests":{"cpu":"1"}}}}`:           "",
		`{"env":[{"name":"DB_PASSWORD","value":"x"}]}`:                          "null",
		`{"args":["--auth","x"]}`:                                               "null",
		`{"resources":[{"kind":"Secret","stringData":{"a":"x"}}]}`:              "null",
		`{"motd":"x"}`: "null",
		`{"config":{"alice":"x","logLevel":"debug"}}`:           `{"config":{"alice":"[secret]","logLevel":"debug"}}`,
		`{"config":{"port":1,"tokens":{"x":"alice"}}}`:          `{"config":{"port":1,"tokens":"[secret]"}}`,
		`{"auth":{"admin":"x","password":"x","username":"me"}}`: `{"auth":{"admin":"[secret]","password":"[secret]","username":"me"}}`,
		`{"primary":{"configuration":"x","flavour":"b"}}`:       `{"primary":{"configuration":"[secret]","flavour":"b"}}`,
	} {
		r := Answer(wire.Request{Chart: archive, Shape: []byte(given)}, nil)
		values := decoded(t, given)
		got, _ := json.Marshal(secrecy.Guess{Declared: r.Secrets, Named: secrecy.Secret}.Fields(values).Show(values))
		if want = cmp.Or(want, given); string(got) != want || r.Error != "" {
			t.Errorf("%s is shown as %s with the error %q, want %s", given, got, r.Error, want)
		}
	}
}

// dataOf returns the data of all objects.
func dataOf(t *testing.T, r wire.Response) map[string]string {
	t.Helper()
	if r.Error != "" {
		t.Fatal(r.Error)
	}
	all := map[string]string{}
	for _, m := range r.Objects {
		var o struct{ Data map[string]string }
		if err := json.Unmarshal(m.Object, &o); err != nil {
			t.Fatal(err)
		}
		maps.Copy(all, o.Data)
	}
	return all
}

const configMap = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n"

func TestGeneratedValuesSurviveARunAndAChangeOfTheChart(t *testing.T) {
	const body = `  first: {{ randAlphaNum 16 | quote }}
  second: {{ include "password" . | quote }}
  {{- $ca := genCAWithKey "ca" 30 (genPrivateKey "ecdsa") }}
  cert: {{ (genSignedCertWithKey "a" nil (list "a") 30 $ca (genPrivateKey "ecdsa")).Cert | quote }}
  others: {{ list uuidv4 (randInt 0 1000000) (randBytes 9) (shuffle "abcdefghijkl") (now | unixEpoch) | toJson | quote }}
  order: {{ keys (dict "a" 1 "b" 2 "c" 3 "d" 4 "e" 5) | join "" }}
`
	files := map[string]string{
		"templates/_helpers.tpl": `{{ define "password" }}{{ randAlphaNum 16 }}{{ end }}`, "templates/a.yaml": configMap + body,
		"templates/b.yaml": configMap + `  sum: {{ include (print .Template.BasePath "/a.yaml") . | sha256sum | quote }}`,
	}
	first := renderFiles(t, files, "", nil)
	want := dataOf(t, first)
	if other := dataOf(t, renderFiles(t, files, "", nil)); other["first"] == want["first"] || want["first"] == want["second"] {
		t.Errorf("got the passwords %q, %q and, in another release, %q; want three", want["first"], want["second"], other["first"])
	}
	if got := dataOf(t, renderFiles(t, files, "", first.Generated)); !maps.Equal(got, want) {
		t.Errorf("the second run has %v, want %v", got, want)
	}
	files["templates/a.yaml"] = configMap + "  added: {{ randAlphaNum 16 | quote }}\n" + body
	got := dataOf(t, renderFiles(t, files, "", first.Generated))
	if got["first"] != want["first"] || got["second"] != want["second"] || got["cert"] != want["cert"] || got["added"] == want["first"] {
		t.Errorf("after a password was added the chart has %v, want a new one beside %v", got, want)
	}
	renewed := 0
	for _, g := range first.Generated {
		if g.Renew.Equal(started.AddDate(0, 0, 20)) {
			renewed++
		}
	}
	if renewed != 2 {
		t.Errorf("%d values are renewed after 20 days, want the two certificates", renewed)
	}
}

func TestGeneratedValueStaysWithItsItemOfALoop(t *testing.T) {
	const (
		names, moreNames     = `["ann", "bob"]`, `["abe", "bob", "ann"]`
		objects, moreObjects = `[{"name": "ann"}, {"name": "bob"}]`, `[{"name": "abe"}, {"name": "ann", "role": "a"}, {"name": "bob"}]`
		keys, moreKeys       = `{"ann": "a", "bob": null}`, `{"abe": "a", "ann": "b", "bob": null}`
		helpers              = `{{ define "password" }}{{ randAlphaNum 16 }}{{ end }}
{{- define "users" }}{{ range . }}
  {{ . }}: p{{ randAlphaNum 16 }}{{ end }}{{ end }}`
		after = "\n  last: p{{ with randAlphaNum 16 }}{{ . }}{{ end }}"
	)
	for name, c := range map[string]struct{ body, before, after string }{
		"names":      {"{{ range .Values.u }}\n  {{ . }}: p{{ randAlphaNum 16 }}{{ end }}", names, moreNames},
		"objects":    {"{{ range $i, $u := .Values.u }}\n  {{ $u.name }}: p{{ include `password` . }}{{ end }}", objects, moreObjects},
		"keys":       {"{{ range $k, $v := .Values.u }}{{ with 1 }}\n  {{ $k }}: p{{ template `password` }}{{ end }}{{ end }}", keys, moreKeys},
		"a variable": {"{{ range $u := .Values.u }}{{ $p := randAlphaNum 16 }}\n  {{ $u }}: p{{ $p }}{{ end }}", names, moreNames},
		"a helper":   {"{{ include `users` .Values.u }}", names, moreNames},
	} {
		files := map[string]string{"templates/_helpers.tpl": helpers, "templates/a.yaml": configMap + c.body + after}
		first := renderFiles(t, files, `{"u": `+c.before+`}`, nil)
		want, got := dataOf(t, first), dataOf(t, renderFiles(t, files, `{"u": `+c.after+`}`, first.Generated))
		added := got["abe"]
		if delete(got, "abe"); !maps.Equal(got, want) || slices.Contains(slices.Collect(maps.Values(want)), added) {
			t.Errorf("%s: got %v and %q for the new user, want %v and a new password", name, got, added, want)
		}
	}
}

func TestTextAtTheEndOfAnObjectHasTheLineBreaksOfHelm(t *testing.T) {
	for text, want := range map[string]string{"|+\n    x\n": "x\n\n", "|\n    x": "x\n", "|-\n    x\n": "x"} {
		if got := dataOf(t, renderFiles(t, map[string]string{"templates/a.yaml": configMap + "  a: " + text}, "", nil))["a"]; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// checkMarks fails if the marks change what a template prints.
func checkMarks(t *testing.T, text string) {
	functions := newGenerator(wire.Release{}).functions()
	functions["include"] = func(...any) string { return "x" }
	run := func(text string) (string, error) {
		parsed, err := template.New("t").Funcs(functions).Parse(text)
		if err != nil {
			return "", err
		}
		var out strings.Builder
		err = parsed.Execute(&out, nil)
		return out.String(), err
	}
	if want, err := run(text); err == nil {
		if got, err := run(marked("t", text)); got != want || err != nil {
			t.Errorf("%q prints %q, %v with its marks, want %q", text, got, err, want)
		}
	}
}

func TestMarksChangeNoText(t *testing.T) {
	pieces := []string{
		"a: ", " ", "\n", "{", "}", "-", `{{ include "{{" }}`, `{{- include 1 -}}`, "{{-\ninclude 1}}", "{{`a: {{ include }}`}}",
		"{{-3|include}}", `{{/* {{ include */}}`, `{{- $a := include 1 }}`, `{{ if 1 -}}`, `{{ else if include 1 }}`, `{{- end }}`,
		`{{ with 1 }}`, `{{(include 1)}}`, `{{ define "d" }}`, `{{ range $i, $v := 2 }}`, `{{- range 2 -}}`, `{{ "randAlpha" }}`,
		`{{- else with include 1 }}`, `{{ block "b" 1 }}`, `{{ end }}`, `{{ template "d" }}`,
	}
	numbers := rand.New(rand.NewPCG(1, 2))
	for range 5000 {
		text := ""
		for range 1 + numbers.IntN(6) {
			text += pieces[numbers.IntN(len(pieces))]
		}
		checkMarks(t, text)
	}
}

func FuzzMarked(f *testing.F) {
	f.Add("a: {{- include 1 -}} b{{ if 1 }}{{ $a := include 2 }}{{ end }}")
	f.Fuzz(func(t *testing.T, text string) {
		if marked("t", text); !strings.Contains(text, "range") && !strings.Contains(text, "rand") && !strings.Contains(text, "gen") &&
			!strings.Contains(text, "uuid") && !strings.Contains(text, "shuffle") && !strings.Contains(text, "template") {
			checkMarks(t, text)
		}
	})
}

func TestSubchartsFollowConditionsAliasesAndGlobals(t *testing.T) {
	r := renderFiles(t, map[string]string{
		"Chart.yaml": metadata + `dependencies:
- {name: db, version: 1.0.0, alias: one}
- {name: db, version: 1.0.0, alias: two}
- {name: db, version: 1.0.0, alias: three, condition: three.enabled}`,
		"charts/db/Chart.yaml":       "apiVersion: v2\nname: db\nversion: 1.0.0",
		"charts/db/templates/a.yaml": configMap + `  {{ .Chart.Name }}: {{ .Values.global.a }}-{{ .Values.size }}-{{ randAlpha 9 }}`,
	}, `{"global": {"a": "g"}, "one": {"size": 10000000}, "three": {"enabled": false}}`, nil)
	got := dataOf(t, r)
	if len(got) != 2 || !strings.HasPrefix(got["one"], "g-10000000-") || strings.HasSuffix(got["one"], got["two"][3:]) {
		t.Errorf("got %v, want one and two with the global, a whole number and passwords of their own", got)
	}
}

func TestHooksAreOrderedAndTestsLeftOut(t *testing.T) {
	text := ""
	for _, hook := range []string{"b pre-install 1", "a pre-install 1", "c post-install,test -5", "d test 0", "e pre-rollback 0"} {
		f := strings.Fields(hook)
		text += fmt.Sprintf("---\n{kind: Pod, metadata: {name: %s, annotations: {helm.sh/hook: %q, helm.sh/hook-weight: %q}}}\n",
			f[0], f[1], f[2])
	}
	var got []string
	for _, h := range renderFiles(t, map[string]string{"templates/a.yaml": text}, "", nil).Hooks {
		var o struct{ Metadata struct{ Name string } }
		_ = json.Unmarshal(h.Object, &o)
		got = append(got, o.Metadata.Name+" "+strings.Join(h.Events, ","))
	}
	if want := []string{"c post-install", "a pre-install", "b pre-install"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestInvalidChartsAndValuesAreNamed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a schema was fetched") }))
	defer server.Close()
	const schema = `{"properties": {"a": {"properties": {"token": {"pattern": "^x"}}}}}`
	for want, files := range map[string]map[string]string{
		"lacks the dependencies db":                   {"Chart.yaml": metadata + "dependencies: [{name: db, version: 1.0.0}]"},
		"library chart":                               {"Chart.yaml": metadata + "type: library"},
		"requires Kubernetes <1.0":                    {"Chart.yaml": metadata + `kubeVersion: "<1.0"`},
		"radapp.io/outputs":                           {"Chart.yaml": metadata + `annotations: {radapp.io/outputs: "[a]"}`},
		"a.token: it does not match the pattern ^x":   {"values.schema.json": schema},
		"missing property 'b'":                        {"values.schema.json": `{"required": ["b"]}`},
		"a $ref to another document is not supported": {"values.schema.json": `{"$ref": "` + server.URL + `/a.json"}`},
		"copy its definitions into the schema":        {"values.schema.json": `{"$ref": "other.json"}`},
		"templates/a.yaml:2): b is needed":            {"templates/a.yaml": "\na: {{ required \"b is needed\" .Values.b }}"},
		"invalid YAML":                                {"templates/a.yaml": "a: b: c"},
		`function "env" not defined`:                  {"templates/a.yaml": `{{ env "HOME" }}`},
	} {
		got := renderFiles(t, files, `{"a": {"token": "canary"}}`, nil).Error
		if !strings.Contains(got, want) || strings.Contains(got, "canary") {
			t.Errorf("got %q, want %q without the value", got, want)
		}
	}
}

func TestRegistrationIsCheckedWithoutWhatResourcesSet(t *testing.T) {
	chart := pack(t, map[string]string{
		"values.yaml":        "size: 1\nauth: {user: a, password: b}\nimage: {tag: c}\nhost: ''",
		"values.schema.json": `{"required": ["owner"], "properties": {"size": {"maximum": 3}, "host": {"minLength": 1}}}`,
		"templates/a.yaml":   "{{ .Values.nameOverride }}",
	})
	r := Answer(wire.Request{Chart: chart, Values: []byte(`{"size": 2}`)}, nil)
	p := r.Parameters
	if r.Error != "" || r.Open || p["size"].Secure || p["image"].Secure || !p["auth"].Secure || string(p["auth"].Default) != "null" ||
		p["owner"].Default != nil || p["nameOverride"].Default == nil {
		t.Errorf("got %+v, want public size and image, secure auth, required owner and optional nameOverride", r)
	}
	refused := wire.Request{Chart: chart, Values: []byte(`{"size": 4}`)}
	if got := Answer(refused, nil).Error; !strings.HasSuffix(got, ": size: the maximum is 3") {
		t.Errorf("got %q, want only the size refused", got)
	}
}
