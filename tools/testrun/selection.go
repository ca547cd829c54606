package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
)

// listedPackage is a package as go list describes it.
type listedPackage struct {
	ImportPath, Dir           string
	TestGoFiles, XTestGoFiles []string
}

func (p listedPackage) testFiles() []string { return slices.Concat(p.TestGoFiles, p.XTestGoFiles) }

func (s suite) list(ctx context.Context) (packages []listedPackage, err error) {
	out, err := s.command(ctx, "list", append([]string{"-e", "-json=ImportPath,Dir,TestGoFiles,XTestGoFiles"}, s.packages...)...).Output()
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

// testsThatNeed returns the tests that exist only with a build tag, and their packages.
func (s suite) testsThatNeed(ctx context.Context, tag string) (packages, tests []string, err error) {
	with, err := s.list(ctx)
	if err != nil {
		return nil, nil, err
	}
	s.tags = strings.Join(slices.DeleteFunc(strings.Split(s.tags, ","), func(t string) bool { return t == tag }), ",")
	without, err := s.list(ctx)
	if err != nil {
		return nil, nil, err
	}
	always := map[string][]string{}
	for _, p := range without {
		always[p.ImportPath] = p.testFiles()
	}
	for _, p := range with {
		before := len(tests)
		for _, file := range p.testFiles() {
			if slices.Contains(always[p.ImportPath], file) {
				continue
			}
			found, err := testsIn(filepath.Join(p.Dir, file))
			if err != nil {
				return nil, nil, err
			}
			tests = append(tests, found...)
		}
		if len(tests) > before {
			packages = append(packages, p.ImportPath)
		}
	}
	if len(tests) == 0 {
		return nil, nil, fmt.Errorf("no test needs the tag %s", tag)
	}
	return packages, tests, nil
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
