package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// listedPackage is a package as go list describes it.
type listedPackage struct {
	ImportPath, Dir           string
	Module                    struct{ Path string }
	TestGoFiles, XTestGoFiles []string
}

func (p listedPackage) testFiles() []string { return slices.Concat(p.TestGoFiles, p.XTestGoFiles) }

func (s suite) list(ctx context.Context) (packages []listedPackage, err error) {
	flags := []string{"-e", "-json=ImportPath,Dir,Module,TestGoFiles,XTestGoFiles"}
	out, err := s.command(ctx, "list", append(flags, s.packages...)...).Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages: %w", err)
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// test is a top-level test function. dir is its package's directory, relative to the module's root.
type test struct{ importPath, dir, name string }

// selectTests narrows the suite to the tests that need onlyTag, and then to those in or not in the selection.
func (s *suite) selectTests(ctx context.Context) error {
	tests, err := s.testsThatNeed(ctx, s.onlyTag)
	if err != nil {
		return err
	}
	if s.selection != "" {
		if tests, err = filterByList(tests, filepath.Join(s.dir, s.selection), !s.invert); err != nil {
			return err
		}
	}
	if len(tests) == 0 {
		return fmt.Errorf("no test with the tag %s is selected", s.onlyTag)
	}
	var names []string
	s.packages = nil
	for _, t := range tests {
		names, s.packages = append(names, t.name), append(s.packages, t.importPath)
	}
	s.packages = slices.Compact(s.packages)
	s.flags = append([]string{"-run=^(" + strings.Join(names, "|") + ")$"}, s.flags...)
	return nil
}

// filterByList returns the tests that are in a list, or those that are not. A line of the list is a package's directory,
// optionally followed by one of its tests, and # begins a comment. A line that matches no test is an error.
func filterByList(tests []test, list string, wantListed bool) ([]test, error) {
	entries, err := readList(list)
	if err != nil {
		return nil, err
	}
	listed := map[test]bool{}
	for _, entry := range entries {
		matched := false
		for _, t := range tests {
			if entry == t.dir || entry == t.dir+" "+t.name {
				listed[t], matched = true, true
			}
		}
		if !matched {
			return nil, fmt.Errorf("%s lists %q, which is no slow test and no package with one", list, entry)
		}
	}
	return slices.DeleteFunc(tests, func(t test) bool { return listed[t] != wantListed }), nil
}

// testsThatNeed returns the tests that exist only with a build tag, in the order of their packages.
func (s suite) testsThatNeed(ctx context.Context, tag string) (tests []test, err error) {
	with, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	s.tags = strings.Join(slices.DeleteFunc(strings.Split(s.tags, ","), func(t string) bool { return t == tag }), ",")
	without, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	always := map[string][]string{}
	for _, p := range without {
		always[p.ImportPath] = p.testFiles()
	}
	for _, p := range with {
		for _, file := range p.testFiles() {
			if slices.Contains(always[p.ImportPath], file) {
				continue
			}
			names, err := testsIn(filepath.Join(p.Dir, file))
			if err != nil {
				return nil, err
			}
			for _, name := range names {
				tests = append(tests, test{p.ImportPath, path.Join(".", strings.TrimPrefix(p.ImportPath, p.Module.Path)), name})
			}
		}
	}
	return tests, nil
}

// testsIn returns the names of the functions in a file that go test runs.
func testsIn(path string) (names []string, err error) {
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	for _, declaration := range file.Decls {
		f, ok := declaration.(*ast.FuncDecl)
		if !ok || f.Recv != nil || f.Name.Name == "TestMain" {
			continue
		}
		if name := f.Name.Name; strings.HasPrefix(name, "Test") || strings.HasPrefix(name, "Fuzz") || strings.HasPrefix(name, "Example") {
			names = append(names, name)
		}
	}
	return names, nil
}
