package architecture

import (
	"regexp"
	"strings"
	"testing"
)

// A module in two versions is compiled twice by make demo, and so is everything that imports it. Helm has its own versions, because
// it does not compile with a later client-go than that of its release.
func TestModulesOfTheDemoRequireTheSameVersions(t *testing.T) {
	requireBlock := regexp.MustCompile(`(?ms)^require \($.*?^\)$`)
	requirement := regexp.MustCompile(`(?m)^\t(\S+) (v\S+)`)
	type source struct{ file, version string }
	first := map[string]source{}
	for _, file := range []string{"go.mod", "devcluster/go.mod"} {
		for _, block := range requireBlock.FindAllString(readFile(t, file), -1) {
			for _, match := range requirement.FindAllStringSubmatch(block, -1) {
				module, version := match[1], match[2]
				if want, seen := first[module]; !seen {
					first[module] = source{file, version}
				} else if version != want.version {
					t.Errorf("%s requires %s %s, want %s as in %s", file, module, version, want.version, want.file)
				}
			}
		}
	}
	if _, ok := first["k8s.io/client-go"]; !ok {
		t.Error("k8s.io/client-go was not found, so the go.mod files were not read correctly")
	}
}

func TestChartManifestsChangelogAndServerNameTheSameRelease(t *testing.T) {
	release := regexp.MustCompile(`const release = "(.+)"`).FindStringSubmatch(readFile(t, "internal/server/http.go"))
	if release == nil {
		t.Fatal("the server's constant release was not found")
	}

	_, sections, _ := strings.Cut(readFile(t, "CHANGELOG.md"), "\n## ")
	if !strings.HasPrefix(sections, release[1]+",") {
		t.Errorf("the first section of CHANGELOG.md is not that of %s, so radial upgrade check would not know the server", release[1])
	}

	for _, field := range []string{"version", "appVersion"} {
		if want := field + ": " + release[1]; !strings.Contains(readFile(t, "charts/radial/Chart.yaml"), "\n"+want+"\n") {
			t.Errorf("Chart.yaml lacks the line %q", want)
		}
	}

	for _, manifest := range []string{
		"installation/ankka/base/control-plane.yaml", "installation/ankka/base/operator.yaml",
		"providers/gcp/installation/deployment.yaml", "providers/s3/installation/deployment.yaml",
	} {
		if image := regexp.MustCompile(`image: \S+`).FindString(readFile(t, manifest)); !strings.HasSuffix(image, ":"+release[1]) {
			t.Errorf("%s has %q, want the tag %s", manifest, image, release[1])
		}
	}
}
