package deploy

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep"
)

func TestErrorsOfACompiledTemplateNameTheBicepLine(t *testing.T) {
	const config = "param config object = {}\n"
	library := map[string]string{
		"parts/ports.bicep": "param config object\n\nvar numbers = [for p in config.ports: p.number]\noutput first int = numbers[0]\n",
		"parts/small.bicep": "\n@maxValue(1)\nparam n int\noutput n int = n\n",
		"library.bicep":     "\n\n@export()\nfunc port(o object) int => o.port\n",
	}
	for name, c := range map[string]struct{ main, want string }{
		"member of an output": {config + "output o object = {\n  a: 1\n  b: config.missing\n}", "main.bicep:4: "},
		"item of an array":    {config + "output o array = [\n  1\n  config.missing\n]", "main.bicep:4: "},
		"variable":            {config + "var v = config.missing\n\noutput o int = v", "main.bicep:2: "},
		"default value":       {config + "@description('d')\nparam p int = config.missing\noutput o int = p", "main.bicep:3: "},
		"imported function":   {config + "import { port } from 'library.bicep'\noutput o int = port(config)", "library.bicep:4: "},
		"loop in a module": {"module m 'parts/ports.bicep' = { params: { config: { ports: [{ port: 80 }] } } }\n" +
			"output first int = m.outputs.first", "parts/ports.bicep:3: "},
		"argument of a module": {config + "module m 'parts/small.bicep' = {\n  params: {\n    n: config.missing\n  }\n}", "main.bicep:4: "},
	} {
		host := &bicep.MemoryHost{Files: map[string]string{"main.bicep": c.main}}
		for file, text := range library {
			host.Files[file] = text
		}
		compiled := bicep.Options{SourceMap: true}.Compile(host, "main.bicep")
		if compiled.Template == nil {
			t.Fatalf("%s: %v", name, compiled.Diagnostics)
		}
		for verb, err := range errorsByVerb(t, string(compiled.Template)) {
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "column") {
				t.Errorf("%s, %s: got %v, want %q and no position in JSON", name, verb, err, c.want)
			}
		}
	}
}

func TestFailedResourceIsNamedWithItsDeclaration(t *testing.T) {
	const source = "\n@description('d')\nresource r 'Test.X/things@2020-01-01' = {\n  name: 'r'\n}"
	compiled := bicep.Options{SourceMap: true}.Compile(&bicep.MemoryHost{Files: map[string]string{"main.bicep": source}}, "main.bicep")
	for _, code := range []core.Code{core.CodeTarget, core.CodeInvalidTemplate} {
		s := newRadiusFixture(t)
		s.backend.operationErrors = map[string]*core.Error{"r": core.Errorf(code, "the port is invalid")}
		_, err := s.deployUntilDone(s.request(string(compiled.Template)))
		if err == nil || !strings.Contains(err.Error(), "main.bicep:3: resource ") || !strings.Contains(err.Error(), "the port is invalid") {
			t.Errorf("%s: got %v, want the failure with the line of the declaration", code, err)
		}
	}
}

func TestMissingResourceAndPublishedModuleAreLocated(t *testing.T) {
	compile := func(files map[string]string) string {
		return string(bicep.Options{SourceMap: true}.Compile(&bicep.MemoryHost{Files: files}, "main.bicep").Template)
	}
	published := compile(map[string]string{"main.bicep": "param config object = {}\n\noutput o int = config.missing"})
	const existing = "\nresource r 'Test.X/things@2020-01-01' existing = { name: 'r' }\n"
	for source, want := range map[string]string{
		existing + "output o int = r.properties.size":  "main.bicep:3: ",
		existing + "output o int? = r.properties.size": "main.bicep:3: ",
		"module m 'br:registry.example/m:1' = {}":      "main.bicep:3 (the module of main.bicep:1): ",
	} {
		text := compile(map[string]string{"main.bicep": source, "br:registry.example/m:1": published})
		if _, err := newRadiusFixture(t).deploy(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDamagedSourceMapLeavesThePositionInJSON(t *testing.T) {
	for _, sourceMap := range []string{`"{"`, `7`, `"{\"files\":{\"\":{\"m\":{\"outputs\":{\"t\":\"\"}}}}}"`} {
		text := templateJSON(`"metadata":{"_sourceMap":` + sourceMap + `},"resources":{},"outputs":{"o":{"type":"int","value":"[div(1,0)]"}}`)
		if _, err := newFixture(t).deploy(text); err == nil || !strings.Contains(err.Error(), "outputs.o.value (line ") {
			t.Errorf("%s: got %v, want the position in the JSON", sourceMap, err)
		}
	}
}
