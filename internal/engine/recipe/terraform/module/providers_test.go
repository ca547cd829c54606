package module

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestSourcesAreConstantOnlyIfEveryInstalledModuleSaysSo(t *testing.T) {
	const providers = "terraform {\nrequired_providers {\n%s\n}\n}"
	provider := func(entry string) string { return strings.Replace(providers, "%s", entry, 1) }
	for name, c := range map[string]struct {
		file, content string
		want          bool
	}{
		"constants":                   {"a.tf", "module \"a\" {\nsource = \"acme/a/aws\"\nversion = \"~> 1.0\"\n}", true},
		"constant providers":          {"a.tf", provider("a = \"1.0\"\nb = { source = \"acme/b\", version = \"1.0\" }"), true},
		"constant in JSON":            {"a.tf.json", `{"module": {"a": {"source": "./a"}}}`, true},
		"computed source":             {"a.tf", `module "a" { source = "./${var.a}" }`, false},
		"computed version":            {"a_override.tf", `module "a" { version = local.a }`, false},
		"function":                    {"a.tofu", `module "a" { source = file("source") }`, false},
		"template in JSON":            {"a.tf.json", `{"module": {"a": {"source": "./${var.a}"}}}`, false},
		"computed provider":           {"a.tf", provider("a = { source = var.a }"), false},
		"computed provider's version": {"a.tf", provider("a = var.a"), false},
		"unreadable file":             {"a.tf", `module "a" {`, false},
		"large file":                  {"a.tf", strings.Repeat("\n", maxFileBytes+1), false},
	} {
		dir := fstest.MapFS{
			".terraform/modules/modules.json": {
				Data: []byte(`{"Modules": [{"Dir": "."}, {"Key": "recipe", "Dir": "module"}, {"Key": "recipe.a", "Dir": "called"}]}`),
			},
			"module/main.tf":   {},
			"called/" + c.file: {Data: []byte(c.content)},
		}
		if got := OpenTofu.HasConstantSources(dir); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
	if OpenTofu.HasConstantSources(fstest.MapFS{}) {
		t.Error("a directory without a manifest has constant sources")
	}
}

func TestLockFileWithoutChecksumsStillPinsVersions(t *testing.T) {
	const lock = "provider \"a\" {\nhashes = [\n\"h1:a\", # ]\n]\nversion = \"1.0.0\"\n}\n" +
		"provider \"b\" {\nversion = \"2.0.0\"\nhashes = []\n}\n"
	const want = "provider \"a\" {\n\nversion = \"1.0.0\"\n}\nprovider \"b\" {\nversion = \"2.0.0\"\n\n}\n"
	if got := string(WithoutChecksums([]byte(lock))); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
