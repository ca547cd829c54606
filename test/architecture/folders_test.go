package architecture

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// pictureLine matches a line in the picture of the control plane. One without a title continues its row.
var pictureLine = regexp.MustCompile(`(?m)^(\w*) +│ (.+)$`)

// A pictureRow is a layer of the control plane.
type pictureRow struct {
	title   string
	folders []string
}

// controlPlaneRows reads the picture of the architecture page, from top to bottom.
func controlPlaneRows(t *testing.T) (rows []pictureRow) {
	for _, line := range pictureLine.FindAllStringSubmatch(readFile(t, "docs/development/architecture.md"), -1) {
		if line[1] != "" || len(rows) == 0 {
			rows = append(rows, pictureRow{title: line[1]})
		}

		row := &rows[len(rows)-1]
		for _, folder := range strings.Fields(line[2]) {
			if !within(folder, "internal") {
				folder = "internal/controlplane/" + folder
			}
			if !exists(folder) {
				t.Errorf("the picture of the control plane has %s, which does not exist", folder)
			}
			row.folders = append(row.folders, folder)
		}
	}
	return rows
}

// rowOf returns the index of a package's row and its folder there, or -1 if it is in none.
func rowOf(rows []pictureRow, pkg string) (int, string) {
	for i, row := range rows {
		for _, folder := range row.folders {
			if within(pkg, folder) {
				return i, folder
			}
		}
	}
	return -1, ""
}

func TestControlPlaneImportsFollowItsPicture(t *testing.T) {
	const features = 1
	rows := controlPlaneRows(t)
	if len(rows) <= features || !slices.Equal(rows[0].folders, []string{"internal/server"}) || rows[features].title != "Features" {
		t.Fatalf("the picture of the control plane has the rows %v, want internal/server alone and then the features", rows)
	}

	for pkg, imported := range imports(t) {
		if _, part := layerOf(pkg); part != "internal/controlplane" {
			continue
		}

		row, folder := rowOf(rows, pkg)
		if row < 0 {
			t.Errorf("%s is in no layer of the control plane: add it to the picture in docs/development/architecture.md", pkg)
			continue
		}

		for _, other := range imported {
			otherRow, otherFolder := rowOf(rows, other)
			switch {
			case otherRow < 0 || otherFolder == folder:
			case otherRow < row:
				t.Errorf("%s (%s) imports %s from the higher layer %s", pkg, rows[row].title, other, rows[otherRow].title)
			case row == features && otherRow == features:
				t.Errorf("the feature %s imports the feature %s: move what they share down, or connect them in internal/server", pkg, other)
			}
		}
	}
}

func TestNoTwoFoldersImportEachOther(t *testing.T) {
	for _, pair := range mutualFolders(imports(t)) {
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
