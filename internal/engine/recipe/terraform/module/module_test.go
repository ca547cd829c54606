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

func checkSource(t *testing.T, address string) {
	s, err := parseSource(address, "")
	_, password := s.url.User.Password()
	if err == nil && (password || !fs.ValidPath(s.dir) || s.kind == git && (s.url.Host == "" || strings.HasPrefix(s.version, "-"))) {
		t.Errorf("%q was accepted as %+v", address, s)
	}
}

func TestAcceptedAddressesAreSafe(t *testing.T) {
	starts := strings.Fields("git::https:// git::file:/// https:// file:/// a/b/c github.com/")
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
