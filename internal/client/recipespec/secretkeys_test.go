package recipespec

import (
	"encoding/csv"
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func composeKeys(written string, values map[string]any) (map[string][]byte, error) {
	keys, err := ParseSecretKeys(radapp.RecipeSpec{SecretName: "db", SecretKeys: &runtime.RawExtension{Raw: []byte(written)}})
	if err != nil {
		return nil, err
	}
	return keys.Data(values)
}

func composeText(t *testing.T, text string, values map[string]any) string {
	t.Helper()
	data, err := composeKeys(`{"k":`+quoteJSON(text)+`}`, values)
	if err != nil || len(data) != 1 {
		t.Fatalf("%s: got %q and %v, want one key", text, data, err)
	}
	return string(data["k"])
}

func TestSecretKeysComposeValues(t *testing.T) {
	values := map[string]any{
		"host": "db", "port": 5432, "password": `a b+@/;"'ü`, "braces": "{{host}}", "tls.crt": "pem", "empty": "",
		"nodes": []any{map[string]any{"host": "first"}},
	}
	for text, want := range map[string]string{
		"{{password}}": `a b+@/;"'ü`,
		"jdbc:postgresql://{{ host }}:{{port}}/?password={{password|url}}": "jdbc:postgresql://db:5432/?password=a%20b%2B%40%2F%3B%22%27%C3%BC",
		"Host={{host | dotnet}};Password={{password | dotnet}}":            `Host=db;Password="a b+@/;""'ü"`,
		"{{empty | dotnet}}":              `""`,
		`{"a":{"b":{{password | json}}}}`: `{"a":{"b":"a b+@/;\"'ü"}}`,
		"{{{host}}}":                      "{db}",
		"{{braces}}":                      "{{host}}",
		`{{"{{"}}host}}`:                  "{{host}}",
		`{{""}}`:                          "",
		"{{tls.crt}} {{nodes.0.host}}":    "pem first",
	} {
		if got := composeText(t, text, values); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}

	for url, want := range map[string]string{
		"postgresql://h/d?sslmode=disable": "disable false",
		"postgresql://h/d?sslmode=require": "require true",
	} {
		if got := composeText(t, "{{sslmode}} {{tls}}", map[string]any{"url": url}); got != want {
			t.Errorf("%s: got %s, want %s", url, got, want)
		}
	}

	for written, want := range map[string]string{`{}`: "", `null`: "", `{"port":5432}`: "5432"} {
		if data, err := composeKeys(written, values); err != nil || string(data["port"]) != want {
			t.Errorf("%s: got %q and %v, want the port %q", written, data, err, want)
		}
	}
}

func TestMistakesInSecretKeysAreNamedWithoutValues(t *testing.T) {
	values := map[string]any{"password": "hunter2", "large": strings.Repeat("x", 600<<10)}
	for written, want := range map[string]string{
		`["password"]`:                      "must map each key",
		`{"a b":"x"}`:                       `"a b" cannot be the key`,
		`{"k":{"password":null}}`:           "put it in quotes",
		`{"k":null}`:                        "is empty",
		`{"k":""}`:                          "is empty",
		`{"k":"hunter2{{password}"}`:        "malformed",
		`{"k":"{{url password}}"}`:          "malformed",
		`{"k":"{{password | b64}}"}`:        "dotnet, json, url",
		`{"k":"{{pasword}}"}`:               `"pasword", but the resource has only: large, password`,
		`{"k":"{{password.x}}"}`:            `"password.x"`,
		`{"a":"{{large}}","b":"{{large}}"}`: "1 MiB",
	} {
		_, err := composeKeys(written, values)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v, want an error with %s and no value", written, err, want)
		}
	}
}

func TestEscapedValuesAreReadBackUnchanged(t *testing.T) {
	random, alphabet := fuzztest.Rand(t), []rune("ab1 \t\n\"';=:/?#@&+%\\{}|ü€")
	for range 500 {
		want := ""
		for range random.IntN(12) {
			want += string(alphabet[random.IntN(len(alphabet))])
		}
		values := map[string]any{"v": want}

		address, err := url.Parse(composeText(t, "db://{{v|url}}:x@host/{{v|url}}?p={{v|url}}", values))
		if err != nil || address.User.Username() != want || address.Path != "/"+want || address.Query().Get("p") != want {
			t.Fatalf("%q: got the URL %v and %v", want, address, err)
		}

		var decoded string
		if err := json.Unmarshal([]byte(composeText(t, "{{v|json}}", values)), &decoded); err != nil || decoded != want {
			t.Fatalf("%q: got %q from JSON and %v", want, decoded, err)
		}

		reader := csv.NewReader(strings.NewReader(composeText(t, "{{v|dotnet}};next", values))) // CSV has the same quotes.
		reader.Comma = ';'
		if fields, err := reader.Read(); err != nil || len(fields) != 2 || fields[0] != want {
			t.Fatalf("%q: got the fields %q and %v", want, fields, err)
		}
	}
}

func FuzzSecretKeys(f *testing.F) {
	f.Add(`a{{{ v | url }}}{{"{{"}}`)
	f.Add(`{{v.0|`)
	f.Fuzz(func(t *testing.T, text string) {
		fuzztest.LimitAllocations(t, len(text), func() {
			_, err := composeKeys(`{"k":`+quoteJSON(text)+`}`, map[string]any{"v": "hunter2"})
			if err != nil && strings.Contains(err.Error(), "hunter2") && !strings.Contains(text, "hunter2") {
				t.Errorf("the error has the value: %v", err)
			}
		})
	})
}
