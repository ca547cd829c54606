package promises

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var repository = os.DirFS("../..")

// withoutAdapter has the parts of the product that need no adapter, each with the reason.
var withoutAdapter = map[string]string{
	"Rotation":                            "The oracle expects a volume to keep its first password. Package cli tests rotations.",
	"internal/engine/recipe/shareddb":     "The oracle reads no PostgreSQL server. The tests of the driver use a real one.",
	"internal/engine/extension/contract":  "It is the protocol of third parties' extensions, which keep their own promises.",
	"internal/engine/extension/local":     "It starts such an extension.",
	"internal/engine/extension/remote":    "It calls such an extension.",
	"internal/engine/extension/registry":  "It finds extensions, and creates nothing.",
	"internal/engine/extension/azureid":   "It parses ids, and creates nothing.",
	"internal/engine/extension/cloudauth": "It describes the sign-in to a cloud, and creates nothing.",
	"internal/engine/recipe/imagebuild":   "It builds images for a driver, and deletes nothing.",
	"DeploymentResource":                  "It only shows a resource of a DeploymentTemplate.",
	"StoreMark":                           "It only identifies the store.",
}

// productParts returns the drivers and the ways in that the source tree has.
func productParts(t *testing.T) (parts []string) {
	for _, parent := range []string{"internal/engine/recipe", "internal/engine/extension"} {
		entries, err := fs.ReadDir(repository, parent)
		if err != nil {
			t.Fatal(err)
		}
		for _, entry := range entries {
			if name := entry.Name(); entry.IsDir() && name != "testdata" && !strings.HasSuffix(name, "test") {
				parts = append(parts, parent+"/"+name)
			}
		}
	}
	for _, source := range []struct{ files, pattern string }{
		{"installation/*.yaml", `(?m)^    kind: (\w+)$`},
		{"api/arm/*.go", `PlanOf\w+ += "(\w+)"`},
		{"internal/*/*/*.go", `"((?:Applications|Radius)\.[A-Z]\w+/containers)"`},
	} {
		files, _ := fs.Glob(repository, source.files) // The patterns are valid.
		before := len(parts)
		for _, file := range files {
			text, err := fs.ReadFile(repository, file)
			if err != nil {
				t.Fatal(err)
			}
			for _, match := range regexp.MustCompile(source.pattern).FindAllSubmatch(text, -1) {
				if !strings.HasSuffix(file, "_test.go") {
					parts = append(parts, string(match[1]))
				}
			}
		}
		if len(parts) == before {
			t.Fatalf("nothing in %s matches %s: update this test", source.files, source.pattern)
		}
	}
	slices.Sort(parts)
	return slices.Compact(parts)
}

func TestEveryDriverAndWayInHasAnAdapter(t *testing.T) {
	var covered []string
	for _, d := range drivers {
		covered = append(covered, d.covers...)
	}
	for _, w := range ways {
		covered = append(covered, w.covers...)
	}
	for _, v := range verbs {
		covered = append(covered, v.covers...)
	}
	parts := productParts(t)
	for _, part := range parts {
		if !slices.Contains(covered, part) && withoutAdapter[part] == "" {
			t.Errorf("%s has no adapter: add one to drivers.go or ways.go, or the reason why it needs none to withoutAdapter", part)
		}
	}
	for _, part := range covered {
		if !slices.Contains(parts, part) {
			t.Errorf("an adapter covers %s, which the product does not have", part)
		}
	}
}

func TestHistoriesUseEveryVerbAndCombineEveryDriverWithEveryWay(t *testing.T) {
	used := map[string]bool{"finish": true}
	for seed := range uint64(1000) {
		for _, s := range Generate(seed, Profile{Steps: 10, Upgrade: true}) {
			used[s.Verb], used[s.Verb+" "+s.Arg], used[s.Owner+" "+s.Arg] = true, true, true
		}
	}
	var wanted []string
	for _, v := range verbs {
		if !v.alone {
			wanted = append(wanted, v.name)
		}
	}
	for verb, arguments := range map[string][]string{"toggle": optionNames(), "hand": handworkNames()} {
		wanted = append(wanted, names(arguments, func(argument string) string { return verb + " " + argument })...)
	}
	for _, d := range drivers {
		carriers := slices.DeleteFunc(slices.Clone(ways), func(w *way) bool { return !w.carries(d) })
		if len(carriers) == 0 {
			t.Errorf("no way in carries the driver %s", d.name)
		}
		wanted = append(wanted, names(carriers, func(w *way) string { return w.name + " " + d.name })...)
	}
	for _, name := range wanted {
		if !used[name] {
			t.Errorf("no history has %q", name)
		}
	}
}
