package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// recipesDir has a folder for each bundled recipe.
const recipesDir = "recipes"

// coverage says that some long tests of a package cover folders outside it.
type coverage struct {
	folders []string
	pkg     string
	tests   *regexp.Regexp
}

// readCoverage reads which folders the long tests cover. The head of test/covers.txt describes the file.
func readCoverage(file string) (all []coverage, _ error) {
	lines, err := readList(file)
	if err != nil {
		return nil, err
	}

	var folders []string
	for _, line := range lines {
		if strings.HasPrefix(line, "[") {
			folders = strings.Fields(strings.Trim(line, "[]"))
			continue
		}
		if len(folders) == 0 {
			return nil, fmt.Errorf("%s: %q has no [FOLDER...] above it", file, line)
		}

		pkg, expression, _ := strings.Cut(line, " ")
		tests, err := regexp.Compile(expression)
		if err != nil {
			return nil, fmt.Errorf("%s: %q: %w", file, line, err)
		}
		all = append(all, coverage{folders, pkg, tests})
	}
	return all, nil
}

// changedLongTests returns the long tests that belong to the files that have changed since the branch left its base.
func (s suite) changedLongTests(ctx context.Context) (longTests, error) {
	files, err := s.changedFiles(ctx)
	if err != nil {
		return nil, err
	}

	changed := longTests{}
	for pkg, tests := range s.long {
		for _, test := range tests {
			if slices.ContainsFunc(files, func(file string) bool { return s.belongsTo(pkg, test, file) }) {
				changed[pkg] = append(changed[pkg], test)
			}
		}
	}
	return changed, nil
}

// changedFiles returns the files that were added, changed or removed, whether committed or not. A moved file counts in both places.
func (s suite) changedFiles(ctx context.Context) (files []string, _ error) {
	for _, args := range [][]string{
		{"diff", "-z", "--name-only", "--no-renames", "--merge-base", s.changedSince, "--"},
		{"ls-files", "-z", "--others", "--exclude-standard"},
	} {
		git := exec.CommandContext(ctx, "git", args...)
		git.Dir, git.Stderr = s.dir, os.Stderr
		out, err := git.Output()
		if err != nil {
			return nil, fmt.Errorf("cannot compare with %s: set BASE to a branch or a commit: %w", s.changedSince, err)
		}
		files = append(files, strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })...)
	}
	return files, nil
}

// belongsTo reports whether a change to a file calls for a long test.
func (s suite) belongsTo(pkg, test, file string) bool {
	if strings.HasSuffix(file, "_test.go") {
		return path.Dir(file) == pkg
	}

	// A subtest that is named after a recipe does not run the other recipes.
	_, subtest, _ := strings.Cut(test, "/")
	if folder := recipeFolder(file); folder != subtest && s.isRecipe(folder) && s.isRecipe(subtest) {
		return false
	}

	contains := func(folder string) bool { return strings.HasPrefix(file, folder+"/") }
	return contains(pkg) || slices.ContainsFunc(s.covers, func(c coverage) bool {
		return c.pkg == pkg && c.tests.MatchString(test) && slices.ContainsFunc(c.folders, contains)
	})
}

// recipeFolder returns the name of the folder in recipesDir that holds a file, or "" if there is none.
func recipeFolder(file string) string {
	if elements := strings.Split(file, "/"); len(elements) > 2 && elements[0] == recipesDir {
		return elements[1]
	}
	return ""
}

// isRecipe reports whether a bundled recipe has the name. The other folders in recipesDir may be shared by several recipes.
func (s suite) isRecipe(name string) bool {
	_, err := os.Stat(filepath.Join(s.dir, recipesDir, name, "template.json"))
	return err == nil
}
