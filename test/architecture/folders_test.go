package architecture

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// groupLine matches a line in the picture of the control plane.
var groupLine = regexp.MustCompile(`(?m)^(\w+) +│ `)

// controlPlaneGroups reads the folders in the picture of the architecture page, from top to bottom.
func controlPlaneGroups(t *testing.T) []string {
	groups := []string{"internal/server", "internal/services/project"}
	for _, line := range groupLine.FindAllStringSubmatch(readFile(t, "docs/development/architecture.md"), -1) {
		folder := "internal/controlplane/" + line[1]
		if !exists(folder + "/doc.go") {
			t.Errorf("%s has no doc.go that says what belongs there", folder)
		}
		groups = append(groups, folder)
	}
	return groups
}

func TestControlPlaneImportsFollowItsPicture(t *testing.T) {
	groups := controlPlaneGroups(t)
	groupOf := func(pkg string) int {
		return slices.IndexFunc(groups, func(group string) bool { return within(pkg, group) })
	}

	for pkg, imported := range imports(t) {
		if _, part := layerOf(pkg); part != "internal/controlplane" {
			continue
		}

		group := groupOf(pkg)
		if group < 0 {
			t.Errorf("%s is in no group of the control plane: move it into one of %v", pkg, groups)
		}
		for _, other := range imported {
			if otherGroup := groupOf(other); otherGroup >= 0 && otherGroup < group {
				t.Errorf("%s imports %s from a higher group", pkg, other)
			}
		}
	}
}

func TestOnlyTheServerConnectsFeatures(t *testing.T) {
	features := strings.Fields(`access/credential access/membership change/drift change/rollout view/dashboard view/inspect
		protection/backupmonitor protection/pause protection/recovery
		provisioning/bundled provisioning/constraint provisioning/offer provisioning/password
		routes/admin routes/explanation routes/resourceapi routes/resourcetype`)

	all := imports(t)
	for _, feature := range features {
		feature = "internal/controlplane/" + feature
		if !exists(feature) {
			t.Errorf("%s does not exist: update this test", feature)
		}
		for pkg, imported := range all {
			if within(pkg, "internal/controlplane", "internal/services") && slices.Contains(imported, feature) {
				t.Errorf("%s imports the feature %s: move what they share down, or connect them in internal/server", pkg, feature)
			}
		}
	}
}

func TestNoTwoFoldersImportEachOther(t *testing.T) {
	all := imports(t)
	// The table of products belongs to the folder recipes, as the layers say. It lies in internal only so that it is not public.
	all["recipes"] = slices.DeleteFunc(all["recipes"], func(other string) bool { return other == "internal/product" })

	for _, pair := range mutualFolders(all) {
		t.Errorf("two folders import each other: %s", pair)
	}
}

func TestMutualFoldersAreFoundThroughSubpackages(t *testing.T) {
	for name, c := range map[string]struct {
		imports map[string][]string
		want    int
	}{
		"one direction":               {map[string][]string{"x/a": {"x/b"}, "x/a/low": {"x/b"}}, 0},
		"back to a subpackage":        {map[string][]string{"x/a": {"x/b"}, "x/b": {"x/a/low"}}, 1},
		"between subpackages":         {map[string][]string{"a/high": {"b/low"}, "b/high": {"a/low"}}, 1},
		"a package and its own parts": {map[string][]string{"a": {"a/b/low"}, "a/b": {"a"}}, 0},
	} {
		if got := mutualFolders(c.imports); len(got) != c.want {
			t.Errorf("%s: got %q, want %d pairs", name, got, c.want)
		}
	}
}

// mutualFolders describes each pair of sibling folders that import each other, by one import in each direction.
func mutualFolders(all map[string][]string) (pairs []string) {
	type edge struct{ from, to string }
	examples := map[edge]string{}
	for _, pkg := range slices.Sorted(maps.Keys(all)) {
		for _, other := range all[pkg] {
			if !within(pkg, other) && !within(other, pkg) {
				examples[edge{folderWithout(pkg, other), folderWithout(other, pkg)}] = pkg + " imports " + other
			}
		}
	}

	for e, example := range examples {
		if back, mutual := examples[edge{e.to, e.from}]; mutual && e.from < e.to {
			pairs = append(pairs, example+", and "+back)
		}
	}
	return pairs
}

// folderWithout returns the outermost folder that contains pkg but not other.
func folderWithout(pkg, other string) string {
	for path.Dir(pkg) != "." && !within(other, path.Dir(pkg)) {
		pkg = path.Dir(pkg)
	}
	return pkg
}
