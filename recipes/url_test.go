package recipes

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/template"
)

// storedPassword resolves every reference to a Secret that contains the password.
type storedPassword string

func (p storedPassword) Reference(*template.Resource) (map[string]any, error) {
	return map[string]any{"data": map[string]any{"password": base64.StdEncoding.EncodeToString([]byte(p))}}, nil
}

func TestURLsEncodeUserPasswordAndDatabase(t *testing.T) {
	const user, password, database = "me@shop", `p@ss:/?#[]%41 +&=,'"\ü€`, "shöp?#1"
	context := map[string]any{
		"resource": map[string]any{"id": "/db", "name": "db", "properties": map[string]any{"username": user, "database": database}},
		"runtime":  map[string]any{"kubernetes": map[string]any{"namespace": "ns"}},
	}
	wants := map[string]struct{ secrets, user, path string }{
		"redis":      {"url", "default", "/0"},
		"postgresql": {"url connectionString", user, "/" + database},
		"mongodb":    {"connectionString", user, "/" + database},
		"rabbitmq":   {"uri", user, "//"},
	}
	for _, r := range Local() {
		if !r.Storage {
			continue
		}
		want, ok := wants[r.Dir]
		tpl, err := template.Parse(r.Template())
		if err != nil || !ok {
			t.Fatalf("%s is invalid or has no expectation: %v", r.Dir, err)
		}
		parameters := map[string]any{"context": context, "generated": "unused"}
		for _, p := range tpl.Parameters() {
			if p.Name == "username" {
				parameters[p.Name] = user
			}
		}
		plan, err := tpl.Plan(template.Options{Parameters: parameters})
		if err != nil {
			t.Fatal(err)
		}
		outputs, err := plan.Outputs(storedPassword(password))
		if err != nil {
			t.Fatal(err)
		}
		for name := range strings.FieldsSeq(want.secrets) {
			text := outputs[0].Value.(map[string]any)["secrets"].(map[string]any)[name].(string)
			u, err := url.Parse(text)
			if err != nil {
				t.Fatal(err)
			}
			// Some clients split at the first @ or read + as a space, unlike net/url.
			ambiguous := strings.Count(text, "@") != 1 || strings.Contains(text, "+")
			if got, _ := u.User.Password(); ambiguous || got != password || u.User.Username() != want.user || u.Path != want.path {
				t.Errorf("%s: want %s to encode the user, password and database, got %s", r.Dir, name, text)
			}
		}
	}
}
