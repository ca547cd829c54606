package module

import (
	"encoding/json"
	"io/fs"
	"math/rand/v2"
	"strings"
	"testing"
)

func inspectFile(name, content string) (*Module, error) {
	return OpenTofu.inspect(&tree{files: map[string]file{name: {data: []byte(content)}}}, ".")
}

func TestDeclarationsAreReadInBothSyntaxes(t *testing.T) {
	const want = `[{"key":{"type":"any","defaultValue":null,"secure":true},"zones":{"type":"list(string)","defaultValue":["a"]}},` +
		`{"url":true},{"aws":{"source":"acme/aws"},"random":{}},["west"]]`
	for name, content := range map[string]string{
		"main.tf": `
terraform {
  required_providers { aws = { source = "acme/aws", configuration_aliases = [aws.west] } }
}
variable "key" {
  default   = "secret"
  sensitive = true
}
variable "zones" {
  type    = list(string)
  default = ["a"]
}
resource "random_id" "a" {}
output "url" { sensitive = true }`,
		"main.tofu.json": `{"terraform": {"required_providers": {"aws": {"source": "acme/aws", "configuration_aliases": ["aws.west"]}}},
"variable": {"key": {"default": "secret", "sensitive": true}, "zones": {"type": "list(string)", "default": ["a"]}},
"resource": {"random_id": {"a": {}}}, "output": {"url": {"sensitive": true}}}`,
	} {
		m, err := inspectFile(name, content)
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := json.Marshal([]any{m.Variables, m.Outputs, m.Providers, m.Providers["aws"].Aliases}); string(got) != want {
			t.Errorf("%s: got %s", name, got)
		}
	}
}

func TestCostlyFilesAreRefusedOrLeftUnevaluated(t *testing.T) {
	for _, value := range []string{strings.Repeat("[", 1000), strings.Repeat("!", 20_000), strings.Repeat(" ", maxFileBytes)} {
		if _, err := inspectFile("main.tf", "a = "+value); err == nil || !strings.Contains(err.Error(), "more than") {
			t.Errorf("%.10q: got %v, want a limit", value, err)
		}
	}
	for _, value := range []string{"1e99999999", `"a${1e99999999}"`, "[for a in [1] : a]"} {
		if m, err := inspectFile("main.tf", `variable "a" { default = `+value+" }"); err != nil || string(m.Variables["a"].Default) != "null" {
			t.Errorf("%s: got %v, %v", value, m, err)
		}
	}
}

func TestVariableContextOfAnotherShapeIsTheModulesOwn(t *testing.T) {
	for body, want := range map[string]bool{
		"": true, "type = any": true, "default = null": true, "default = {}": true, "type = map(any)": true,
		"default = { resource = null }": true, `default = { environment = { name = "a" } }`: true,
		"type = object({ runtime = optional(object({ a = string })) })":              true,
		"default = { a = 1 }\n}\nlocals {\nname = var.context.resource.name":         true,
		"default = { a = 1 }\n}\nlocals {\nname = var.context[\"resource\"].name":    true,
		"default = { environment = null }\n}\nlocals {\na = var.context.environment": false,
		"default = { name = null, tags = {} }":                                       false,
		"type = string":                                                              false,
		`default = "minikube"`:                                                       false, "type = map(string)": false,
		"type = object({ environment = optional(string), tags = map(string) })": false,
	} {
		if m, err := inspectFile("main.tf", "variable \"context\" {\n"+body+"\n}"); err != nil || m.TakesContext != want {
			t.Errorf("%s: got %+v, %v; want %t", body, m, err, want)
		}
	}
}

func TestUsualAddressesAreUnderstood(t *testing.T) {
	for address, want := range map[string]string{
		"github.com/a/b":                          "https://github.com/a/b . ",
		"github.com/a/b/c/d?ref=v1":               "https://github.com/a/b c/d v1",
		"git::github.com/a/b.git//c?ref=v1":       "https://github.com/a/b.git c v1",
		"bitbucket.org/a/b/c//d":                  "https://bitbucket.org/a/b c/d ",
		"git@example.com:a/b.git//c?ref=v1":       "https://example.com/a/b.git c v1",
		"git::ssh://git@example.com/a/b?ref=v1":   "https://example.com/a/b . v1",
		"git::https://example.com/a?depth=1":      "https://example.com/a . ",
		"https::https://example.com/a.zip//c":     "https://example.com/a.zip c ",
		"git::ssh://git@example.com:2222/a/b.git": "the address is invalid",
		"s3::https://example.com/bucket/a.zip":    "s3:: addresses are not supported",
	} {
		s, err := parseSource(address, "")
		got := s.url.String() + " " + s.dir + " " + s.version
		if got != want && (err == nil || !strings.HasPrefix(err.Error(), want)) {
			t.Errorf("%s: got %q, %v; want %q", address, got, err, want)
		}
	}
}

func checkImports(t *testing.T, content string) {
	m, err := inspectFile("main.tf", content)
	if err != nil {
		return
	}
	if _, err := parse("main.tf", m.tree.files["main.tf"].data); err != nil && !strings.Contains(err.Error(), "more than") {
		t.Errorf("%q became invalid: %v", content, err)
	}
}

func TestLiftedImportsLeaveAValidFile(t *testing.T) {
	values := []string{"a.b", `a.b["c"]`, "module.a[each.key].b.c[\n0]", "<<E\na\nE", `"${a}" # b`, "a ? b : c", "[for a in b : a]", "a[*].b"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		content := "import {\n"
		for _, name := range []string{"to", "id", "identity", "for_each"} {
			if random.IntN(4) > 0 {
				content += name + " = " + values[random.IntN(len(values))] + "\n"
			}
		}
		checkImports(t, content+"}")
	}
}

func FuzzLiftImports(f *testing.F) {
	f.Add("import {\nfor_each = var.a\nto = a.b[each.key]\nid = each.value\n}")
	f.Fuzz(checkImports)
}

func checkSource(t *testing.T, address string) {
	s, err := parseSource(address, "")
	_, password := s.url.User.Password()
	if err == nil && (password || !fs.ValidPath(s.dir) || s.kind == git && (s.url.Host == "" || strings.HasPrefix(s.version, "-"))) {
		t.Errorf("%q was accepted as %+v", address, s)
	}
}

func TestAcceptedAddressesAreSafe(t *testing.T) {
	starts := strings.Fields("git::https:// git::file:/// https:// file:/// a/b/c github.com/ git@a: git::ssh://a/")
	pieces, random := strings.Fields("a / // .. %2e ?ref= - : u:p@ *"), rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		address := starts[random.IntN(len(starts))]
		for range random.IntN(8) {
			address += pieces[random.IntN(len(pieces))]
		}
		checkSource(t, address)
	}
}

func FuzzParseSource(f *testing.F) {
	f.Add("git::https://example.com/a.git//b?ref=v1")
	f.Add("example.com/a/b/c//d:1.0.0")
	f.Fuzz(checkSource)
}
