package deploymenttemplate

import (
	"fmt"
	"maps"
	"strings"
	"testing"
)

func TestManifestThatIsTooLargeMayBeASuccessor(t *testing.T) {
	const manifest = "kind: DeploymentTemplate\nmetadata: {name: next}\nspec: {template: %s}"
	for size, want := range map[int]string{1: "[next]", maxManifestBytes: "[(in a.yaml)]"} {
		all := map[string][]byte{"a.yaml": fmt.Appendf(nil, manifest, strings.Repeat("x", size))}
		if got := fmt.Sprint(templatesIn(maps.All(all), "shop")); got != want {
			t.Errorf("a template of %d bytes gives %s, want %s", size, got, want)
		}
	}
}

func TestOnlyAnUnlistedTemplateUnderAnotherKeyIsMisplaced(t *testing.T) {
	for rest, want := range map[string]string{
		"confg: [{name: ./b.bicep}]": "b.bicep",
		"main: a.bicep":              "",
		"old: [{name: gone.bicep}]":  "",
		"see: README.md":             "",
	} {
		all := fsOf(files{configName: "config: [{name: a.bicep}]\n" + rest, "a.bicep": "", "b.bicep": "", "README.md": ""})
		if got := misplacedTemplate(all); got != want {
			t.Errorf("%q gives %q, want %q", rest, got, want)
		}
	}
}
