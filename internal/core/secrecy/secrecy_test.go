package secrecy

import (
	"encoding/json"
	"testing"
)

func parse(t *testing.T, text string) (v any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

func text(v any) string {
	raw, _ := json.Marshal(v)
	return string(raw)
}

func TestMarksHideTheirPaths(t *testing.T) {
	const value = `{"a":{"b":"x","c":"y"},"d.e":"z","list":[{"n":"u","p":"v"}]}`
	for name, c := range map[string]struct {
		marks Marks
		want  string
	}{
		"none":    {Marks{}, value},
		"a field": {Marks{Secret: []string{"A.b"}}, `{"a":{"b":"[secret]","c":"y"},"d.e":"z","list":[{"n":"u","p":"v"}]}`},
		"a name with a dot": {
			Marks{Secret: []string{"d.e", "a.b.c", "l"}}, `{"a":{"b":"x","c":"y"},"d.e":"[secret]","list":[{"n":"u","p":"v"}]}`},
		"a list as a whole": {Marks{Secret: []string{"*.p"}}, `{"a":{"b":"x","c":"y"},"d.e":"z","list":"[secret]"}`},
		"everything":        {Marks{Secret: []string{"*"}}, `null`},
		"the longer decides": {
			Marks{Secret: []string{"*"}, Public: []string{"a.c"}}, `{"a":{"b":"[secret]","c":"y"},"d.e":"[secret]","list":"[secret]"}`},
		"secret before public": {
			Marks{Secret: []string{"a"}, Public: []string{"a"}}, `{"a":"[secret]","d.e":"z","list":[{"n":"u","p":"v"}]}`},
	} {
		if v := parse(t, value); text(c.marks.Tree(v).Show(v)) != c.want {
			t.Errorf("%s: got %s, want %s", name, text(c.marks.Tree(v).Show(v)), c.want)
		}
	}
}

func TestPlaceholdersRetainStoredValuesAndTheirLevels(t *testing.T) {
	const stored = `{"a":{"b":"x","c":"y"},"d":"z"}`
	inPart := Marks{Secret: []string{"a.b"}}.Tree(parse(t, stored))
	for name, c := range map[string]struct {
		tree               Tree
		given, want, shown string
	}{
		"sent back": {inPart, `{"a":{"b":"[secret]","c":"new"}}`, `{"a":{"b":"x","c":"new"}}`, `{"a":{"b":"[secret]","c":"new"}}`},
		"replaced":  {inPart, `{"a":{"b":"new"}}`, `{"a":{"b":"new"}}`, `{"a":{"b":"new"}}`},
		"a parent":  {inPart, `{"a":"[secret]"}`, `{"a":{"b":"x","c":"y"}}`, `{"a":{"b":"[secret]","c":"y"}}`},
		"moved":     {inPart, `{"b":"[secret]"}`, `{"b":"[secret]"}`, `{"b":"[secret]"}`},
		"all hidden": {
			Tree{Level: Hidden}, `{"a":{"b":"[secret]"},"e":1}`, `{"a":{"b":"x"},"e":1}`, `null`},
	} {
		given := parse(t, c.given)
		retained := c.tree.Restore(given, parse(t, stored))
		if text(given) != c.want || text(retained.Show(given)) != c.shown {
			t.Errorf("%s: got %s, shown as %s; want %s, shown as %s", name, text(given), text(retained.Show(given)), c.want, c.shown)
		}
	}
	patched := parse(t, `{"a":{"b":"x","c":"new"},"d":"z"}`)
	if inPart.Conceal(patched, parse(t, stored)); text(patched) != `{"a":{"b":"[secret]","c":"new"},"d":"z"}` {
		t.Errorf("the patched value became %s, want a placeholder for its unchanged secret", text(patched))
	}
}

func TestNamesOfSecrets(t *testing.T) {
	for name, want := range map[string]bool{
		"MEILI_MASTER_KEY": true, "valkeyPassword": true, "PGPASS": true, "rootPw": true, "secretKey": true, "apikey": true,
		"valkeyLogLevel": false, "valkey": false, "KEYCLOAK_URL": false, "tokenType": false, "KEY_SIZE": false, "existingSecret": false,
	} {
		if got := NamesSecret(name); got != want {
			t.Errorf("NamesSecret(%q) = %t, want %t", name, got, want)
		}
	}
}

func TestTextsThatPresentASecret(t *testing.T) {
	for text, want := range map[string]bool{
		"postgres://app:x@db/a": true, "Server=db;Pwd=x": true, "db:\n  pw: x": true, "requirepass x": true, "--api-key=x": true,
		"-----BEGIN EC PRIVATE KEY-----": true, "https://a.example/b?sig=x": true,
		"https://a.example/b@c": false, "registry.example/a@sha256:00": false, "password=": false, "maxmemory 1gb": false,
	} {
		if got := InText(text); got != want {
			t.Errorf("InText(%q) = %t, want %t", text, got, want)
		}
	}
}
