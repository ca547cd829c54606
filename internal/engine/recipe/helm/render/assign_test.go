package render

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

func secret(name, password string) string {
	return fmt.Sprintf("\n---\napiVersion: v1\nkind: Secret\nmetadata: {name: %s}\nstringData:\n  password: %s\n", name, password)
}

func when(condition, text string) string { return "{{ if " + condition + " }}" + text + "{{ end }}" }

// passwords returns the last word of each line of each Secret's password, by the Secret's name and the rest of the line.
func passwords(t *testing.T, r wire.Response) map[string]string {
	t.Helper()
	if r.Error != "" {
		t.Fatal(r.Error)
	}
	all := map[string]string{}
	for _, m := range r.Objects {
		var o struct {
			Metadata         struct{ Name string }
			Data, StringData struct{ Password string }
		}
		if err := json.Unmarshal(m.Object, &o); err != nil {
			t.Fatal(err)
		}
		plain, _ := base64.StdEncoding.DecodeString(o.Data.Password)
		for line := range strings.Lines(o.StringData.Password + string(plain)) {
			at := strings.LastIndexByte(line, ' ') + 1
			all[strings.TrimSpace(o.Metadata.Name+" "+line[:at])] = strings.TrimSpace(line[at:])
		}
	}
	return all
}

func TestGeneratedValueStaysInItsPlace(t *testing.T) {
	const random = "{{ randAlphaNum 24 }}"
	both := func(password string) string {
		return when(".Values.on", secret("metrics", password)) + secret("admin", password)
	}
	admin := secret("admin", random)
	for name, c := range map[string]struct {
		// The second rendering has the value on, and the template after in another file if that is set.
		before, after string
	}{
		"a Secret is turned on before it": {before: both(random)},
		"a Secret is turned off":          {before: when("not .Values.on", secret("metrics", random)) + admin},
		"one Secret replaces another": {
			before: when("not .Values.on", secret("old", random)) + when(".Values.on", secret("new", random)) + admin,
		},
		"it is hashed and shortened":  {before: both("p{{ randAscii 24 | sha256sum | trunc 20 | upper }}")},
		"it is too short to be found": {before: both("p-{{ randAlphaNum 6 }}")},
		"it comes from a helper":      {before: `{{ define "p" }}{{ uuidv4 }}{{ end }}` + both(`{{ include "p" . }}`)},
		"it is a hash of a password":  {before: both(`{{ htpasswd "user" (randAlpha 12) | quote }}`)},
		"it is a certificate": {
			before: both(`{{ (genCAWithKey "ca" 9 (genPrivateKey "ecdsa")).Cert | b64enc }}`),
		},
		"it is one line of a file": {
			before: secret("users", "|"+when(".Values.on", "\n    user metrics "+random)+"\n    user admin "+random+"\n    user app "+random),
		},
		"items without a name are added": {
			before: `{{ range ternary (list (dict "db" "a") (dict "db" "b")) (list (dict "db" "b")) (not (not .Values.on)) }}` +
				secret("{{ .db }}", random) + "{{ end }}",
		},
		"its file is renamed": {admin, admin},
		"its length changes":  {admin, secret("admin", "{{ randAlpha 32 }}")},
		"it gets a variable":  {admin, "{{ $p := randAlphaNum 24 }}" + secret("admin", "{{ $p }}")},
		"it moves to data":    {admin, strings.Replace(secret("admin", "{{ randAlphaNum 24 | b64enc }}"), "stringData", "data", 1)},
		"one call becomes two": {
			"{{ $p := randAlphaNum 24 }}" + secret("a", "{{ $p }}") + secret("b", "{{ $p }}"), secret("a", random) + secret("b", random),
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"templates/a.yaml": c.before}
			first := renderFiles(t, files, `{"on": false}`, nil)
			if c.after != "" {
				files = map[string]string{"templates/b.yaml": c.after}
			}
			second := renderFiles(t, files, `{"on": true}`, first.Generated)
			before, after := passwords(t, first), passwords(t, second)
			for place, password := range after {
				for former, old := range before {
					if _, existed := before[place]; place == former && password != old || !existed && password == old {
						t.Errorf("%s has %.30s, and %s had %.30s", place, password, former, old)
					}
				}
			}
			if third := passwords(t, renderFiles(t, files, `{"on": true}`, second.Generated)); !maps.Equal(third, after) {
				t.Errorf("the same rendering has %v, want %v", third, after)
			}
		})
	}
}

func TestRenamedSecretRetainsItsPassword(t *testing.T) {
	files := map[string]string{"templates/a.yaml": secret("{{ .Values.name }}", "{{ randAlphaNum 24 }}")}
	first := renderFiles(t, files, `{"name": "a"}`, nil)
	if got, want := passwords(t, renderFiles(t, files, `{"name": "b"}`, first.Generated))["b"], passwords(t, first)["a"]; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The keys are those under which 0.3.0 has stored the values of this chart.
func TestValuesOfTheThirdReleaseAreFoundByTheirKeys(t *testing.T) {
	files := map[string]string{"templates/a.yaml": secret("a", "{{ randAlphaNum 24 }}") + secret("b", "{{ randAlphaNum 24 }}")}
	stored := map[string]wire.Generated{
		"PGpo3pAS778wBFmzdoHD": {Value: []byte(`"the-first"`)}, "bgpmdI-Kq5_hdxzVvpxc": {Value: []byte(`"the-second"`)},
	}
	if got := fmt.Sprint(passwords(t, renderFiles(t, files, "", stored))); got != "map[a:the-first b:the-second]" {
		t.Errorf("got %s, want the stored values", got)
	}
}

func TestCertificateOfTheThirdReleaseStaysInItsPlace(t *testing.T) {
	const certificate = `{{ (genCA "ca" 9).Cert | b64enc }}`
	files := map[string]string{"templates/a.yaml": when(".Values.on", secret("metrics", certificate)) + secret("admin", certificate)}
	first := renderFiles(t, files, `{"on": false}`, nil)
	for key, g := range first.Generated {
		first.Generated[key] = wire.Generated{Value: g.Value, Places: g.Places}
	}
	want := passwords(t, first)["admin"]
	if got := passwords(t, renderFiles(t, files, `{"on": true}`, first.Generated)); got["admin"] != want || got["metrics"] == want {
		t.Error("the certificate has left its Secret")
	}
}
