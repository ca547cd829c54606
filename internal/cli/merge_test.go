package cli_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/recipes"
)

// These scripts change a copy of Redis. The first imitates an earlier release, which differs in a script, a rule and the list of files.
const (
	makeEarlier = `sed -i 's/--appendonly yes/--appendonly no/' acme-cache/start.sh
		sed -i 's/product.?sizesCache/product.?earlier/' acme-cache/main.bicep
		sed -i 's/^version: .*/version: "0.1.0"/' acme-cache/origin.yaml
		mv acme-cache/shared/text.bicep acme-cache/shared/earlier-text.bicep`
	addSetting = `sed -i "/^var settingRules/a\  timeout: { kind: 'count', min: 0, max: 86400 }" acme-cache/main.bicep
		echo '# The team has changed this.' >>acme-cache/start.sh`
	commit = "git add acme-cache && git commit -m 'Adapt the recipe'"
)

func TestTheGuideMergesALaterVersionIntoACopy(t *testing.T) {
	commands := func(title string) (all []string) {
		for _, step := range doctest.Steps(doctest.Section(t, "docs/guides/adapt-a-recipe.md", title)) {
			all = append(all, step.Command)
		}
		return all
	}
	lines := func(all []string) string { return strings.Join(all, "\n") }
	first, merge := commands("Copy the recipe"), commands("Merge a later version")

	for name, history := range map[string][]string{
		"with the branch": {first[0], makeEarlier, lines(first[1:]), addSetting, commit},
		"after a squash": {
			first[0], makeEarlier, lines(first[1:]), addSetting, "git commit --amend -am 'Add a recipe'",
		},
		"without the branch": {
			first[0], makeEarlier, addSetting, commit, "git branch acme-cache-upstream", lines(merge[:3]), makeEarlier, lines(merge[3:6]),
		},
	} {
		t.Run(name, func(t *testing.T) {
			script := lines([]string{
				"mkdir merged fresh && cd merged && git init -q && git commit --allow-empty -m Begin", lines(history), lines(merge),
				"cd ../fresh", first[0], addSetting, "diff -r acme-cache ../merged/acme-cache", "cat acme-cache/origin.yaml",
			})
			cmd := exec.Command("bash", "-ec", script)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{
				"PATH=" + os.Getenv("PATH"), "HOME=" + cmd.Dir, "GIT_CONFIG_NOSYSTEM=1", "EMAIL=test@example.test",
				"GIT_AUTHOR_NAME=test", "GIT_COMMITTER_NAME=test",
			}

			out, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%v:\n%s", err, out)
			}
			origin := "recipe: redis\nversion: \"" + core.Version + "\"\ntemplate: " + recipes.Recipe{Dir: "redis"}.Path() + "\n"
			if !strings.HasSuffix(string(out), origin) {
				t.Errorf("got\n%s\nwant it to end with\n%s", out, origin)
			}
		})
	}
}
