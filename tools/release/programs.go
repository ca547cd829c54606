package main

import (
	"debug/buildinfo"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
)

// buildEnvironment overrides the settings of the user's Go environment that change the compiled code.
var buildEnvironment = []string{
	"CGO_ENABLED=0", "GOFLAGS=-trimpath -buildvcs=false -gcflags=all=-dwarf=false -tags=grpcnotrace",
	"GOAMD64=v1", "GOARM64=v8.0", "GOFIPS140=off", "GOWORK=off",
}

// mainPackages returns the directories of the programs in Radial's module.
func mainPackages() (dirs []string) {
	for _, pattern := range []string{"cmd/*", "providers/*/cmd/*"} {
		found, _ := filepath.Glob(pattern + "/main.go") // The patterns are valid.
		for _, file := range found {
			dirs = append(dirs, "./"+filepath.Dir(file))
		}
	}
	return dirs
}

// ownPrograms returns the names of the programs in Radial's module.
func ownPrograms() (names []string) {
	for _, dir := range mainPackages() {
		names = append(names, filepath.Base(dir))
	}
	return names
}

// build compiles the programs for every platform.
func (r *release) build() error {
	for _, platform := range r.platforms {
		fmt.Printf("building the programs for %s (about 10 minutes on two cores the first time)\n", platform)
		system, arch, _ := strings.Cut(platform, "-")
		env := append(slices.Clone(buildEnvironment), "GOOS="+system, "GOARCH="+arch)
		dir := filepath.Join(r.programs, platform)
		stamp := "-X " + module + "/internal/core.Version=" + r.tag()
		for _, command := range [][]string{
			append([]string{"go", "build", "-ldflags=-s -w " + stamp, "-o", dir + "/"}, mainPackages()...),
			{"devcluster/build.sh", filepath.Join(dir, "devcluster")},
			{"go", "-C", "tools/helm", "build", "-ldflags=-s -w", "-o", filepath.Join(dir, "helm"), "helm.sh/helm/v4/cmd/helm"},
		} {
			if _, err := output(env, command[0], command[1:]...); err != nil {
				return err
			}
		}
	}
	return nil
}

// program is an executable in an archive.
type program struct {
	name, path string
	goVersion  string
	// modules are the modules of other projects that are linked into the program.
	modules []debug.Module
}

// programsOf returns the programs of one platform. The archive has Helm, so that the tutorial needs no other download.
func (r *release) programsOf(platform string) (all []program, _ error) {
	for _, name := range append(ownPrograms(), "devcluster", "helm") {
		p := program{name: name, path: filepath.Join(r.programs, platform, name)}
		info, err := buildinfo.ReadFile(p.path)
		if err != nil {
			return nil, fmt.Errorf("cannot read the program %s for %s: %w", name, platform, err)
		}
		p.goVersion = info.GoVersion
		for _, m := range append(info.Deps, &info.Main) {
			if strings.HasPrefix(m.Path+"/", module+"/") {
				continue
			}
			if m.Replace != nil {
				m = m.Replace
			}
			p.modules = append(p.modules, *m)
		}
		all = append(all, p)
	}
	return all, nil
}
