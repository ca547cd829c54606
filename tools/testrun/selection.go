package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// listedPackage is a package as go list describes it.
type listedPackage struct {
	ImportPath, Dir           string
	Module                    struct{ Path string }
	TestGoFiles, XTestGoFiles []string
	TestImports, XTestImports []string
}

func (p listedPackage) testFiles() []string { return slices.Concat(p.TestGoFiles, p.XTestGoFiles) }

// relativeDir returns the package's directory, relative to the module's root.
func (p listedPackage) relativeDir() string {
	return path.Join(".", strings.TrimPrefix(p.ImportPath, p.Module.Path))
}

func (s suite) list(ctx context.Context) (packages []listedPackage, err error) {
	flags := []string{"-e", "-json=ImportPath,Dir,Module,TestGoFiles,XTestGoFiles,TestImports,XTestImports"}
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

// selection is what a suite runs.
type selection struct {
	// cacheable packages run whole and in one go test, which may report their earlier results.
	cacheable []string
	// fresh packages always run, each in its own go test.
	fresh []packageRun
}

// packageRun is a package with its own lists of tests, because packages have tests of the same name. An empty run means all.
type packageRun struct {
	importPath string
	run, skip  []string
}

func (s selection) packages() []string {
	all := slices.Clone(s.cacheable)
	for _, p := range s.fresh {
		all = append(all, p.importPath)
	}
	return all
}

// print prints a line for each selected test, or for its package if that runs whole.
func (s selection) print(out io.Writer) {
	for _, importPath := range s.cacheable {
		fmt.Fprintln(out, result{Package: importPath}.name())
	}

	for _, p := range s.fresh {
		if len(p.run) == 0 {
			fmt.Fprintln(out, result{Package: p.importPath}.name())
		}
		for _, test := range p.run {
			fmt.Fprintln(out, result{Package: p.importPath, Test: test}.name())
		}
	}
}

// selectTests finds the tests of the suite, in the order of its packages.
func (s suite) selectTests(ctx context.Context) (selection, error) {
	packages, err := s.list(ctx)
	if err != nil {
		return selection{}, err
	}
	packages = slices.DeleteFunc(packages, func(p listedPackage) bool { return slices.Contains(s.except, "./"+p.relativeDir()) })

	if s.onlyTag == "" {
		return s.selectWhole(packages), nil
	}
	return s.selectTagged(ctx, packages)
}

// selectWhole selects all tests of the packages. Go's cache knows only the files that a test's own process has read, and not the
// templates that Helm reads for it. So a package whose tests can start other programs is never cached.
func (s suite) selectWhole(packages []listedPackage) (selected selection) {
	usesPrograms := slices.Contains(strings.Split(s.tags, ","), "integration")
	for _, p := range packages {
		mayStartPrograms := usesPrograms || slices.Contains(slices.Concat(p.TestImports, p.XTestImports), "os/exec")
		if mayStartPrograms && len(p.testFiles()) > 0 {
			selected.fresh = append(selected.fresh, packageRun{importPath: p.ImportPath})
		} else {
			selected.cacheable = append(selected.cacheable, p.ImportPath)
		}
	}
	return selected
}

// selectTagged selects the tests that need onlyTag, and either leaves out the long ones or all others.
func (s suite) selectTagged(ctx context.Context, packages []listedPackage) (selected selection, _ error) {
	tests, err := s.testsThatNeed(ctx, packages, s.onlyTag)
	if err != nil {
		return selected, err
	}
	if err := s.checkLong(ctx, tests); err != nil {
		return selected, err
	}

	if s.changedSince != "" {
		if s.long, err = s.changedLongTests(ctx); err != nil {
			return selected, err
		}
	}

	for _, p := range packages {
		run, skip := tests[p.relativeDir()], s.long[p.relativeDir()]
		if s.onlyLong {
			run, skip = skip, nil
		}
		run = slices.DeleteFunc(slices.Clone(run), func(name string) bool { return slices.Contains(skip, name) })
		if len(run) > 0 {
			selected.fresh = append(selected.fresh, packageRun{p.ImportPath, run, skip})
		}
	}
	return selected, nil
}

// checkLong checks the whole list of long tests, also if the suite has only some of their packages.
func (s suite) checkLong(ctx context.Context, known map[string][]string) error {
	s.packages = nil
	for dir := range s.long {
		if known[dir] == nil {
			s.packages = append(s.packages, "./"+dir)
		}
	}
	if len(s.packages) == 0 {
		return s.long.checkAgainst(known)
	}

	packages, err := s.list(ctx)
	if err != nil {
		return err
	}

	tests, err := s.testsThatNeed(ctx, packages, s.onlyTag)
	if err != nil {
		return fmt.Errorf("check the list of long tests: %w", err)
	}
	maps.Copy(tests, known)
	return s.long.checkAgainst(tests)
}

// pattern returns the value of -run or -skip that matches exactly the given tests and subtests.
func pattern(names []string) string {
	var alternatives []string
	for _, name := range names {
		alternatives = append(alternatives, "^"+strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^")+"$")
	}
	return strings.Join(alternatives, "|")
}

// testsThatNeed returns the tests that exist only with a build tag, by the directories of their packages.
func (s suite) testsThatNeed(ctx context.Context, packages []listedPackage, tag string) (map[string][]string, error) {
	s.tags = strings.Join(slices.DeleteFunc(strings.Split(s.tags, ","), func(t string) bool { return t == tag }), ",")
	without, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	always := map[string][]string{}
	for _, p := range without {
		always[p.ImportPath] = p.testFiles()
	}

	tests := map[string][]string{}
	for _, p := range packages {
		if p.Dir == "" {
			return nil, fmt.Errorf("the package %s does not exist", p.ImportPath)
		}
		for _, file := range p.testFiles() {
			if slices.Contains(always[p.ImportPath], file) {
				continue
			}
			names, err := testsIn(filepath.Join(p.Dir, file))
			if err != nil {
				return nil, err
			}
			tests[p.relativeDir()] = append(tests[p.relativeDir()], names...)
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
