package architecture

import (
	"regexp"
	"strings"
	"testing"
)

var installCommand = regexp.MustCompile(`helm .*\binstall radial .*|\$ radial-server --developer-mode.*`)

func TestEveryInstallationCommandKeepsData(t *testing.T) {
	texts := pages(t)
	for _, name := range []string{
		"Makefile", "charts/radial/README.md", "charts/radial/templates/NOTES.txt", "tools/release/files/README.md", "tools/release/publish.sh",
	} {
		texts[name] = readFile(t, name)
	}

	// The release of a member cluster has no server, and so no environments.
	delete(texts, "docs/guides/member-clusters.md")
	delete(texts, "docs/reference/member-by-kubeconfig.md")

	if !strings.Contains(readFile(t, "examples/production/values.yaml"), "\nkeepData: true\n") {
		t.Error("the values for production lack keepData")
	}
	keepsData := regexp.MustCompile(`--set keepData=true|--keep-data|-f production/values\.yaml`)
	for name, text := range texts {
		for _, command := range installCommand.FindAllString(strings.ReplaceAll(text, "\\\n", ""), -1) {
			if !keepsData.MatchString(command) {
				t.Errorf("%s installs Radial without --set keepData=true or --keep-data: %s", name, command)
			}
		}
	}
	if !installCommand.MatchString(texts["README.md"]) || !installCommand.MatchString(texts["Makefile"]) {
		t.Error("found no installation command in the README or in the Makefile")
	}
}
