package recipes_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"regexp"
	"testing"
)

var updateScript = flag.Bool("update-script", false, "copy containerimages/build.sh into its template")

// The tests in test/images run this recipe with BuildKit.
func TestImageTemplateContainsTheBuildScript(t *testing.T) {
	const path, variable = "containerimages/template.json", `"radiusContainerImagesBuildScript": `
	script, scriptErr := os.ReadFile("containerimages/build.sh")
	template, err := os.ReadFile(path)
	line := bytes.NewBufferString(variable)
	encoder := json.NewEncoder(line)
	encoder.SetEscapeHTML(false)
	if err := errors.Join(scriptErr, err, encoder.Encode(string(script))); err != nil {
		t.Fatal(err)
	}
	if *updateScript {
		template = regexp.MustCompile(variable+".*\n").ReplaceAllLiteral(template, line.Bytes())
		if err := os.WriteFile(path, template, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if !bytes.Contains(template, line.Bytes()) {
		t.Errorf("%s differs from build.sh: run this test with -update-script", path)
	}
}
