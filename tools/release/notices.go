package main

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	gomodule "golang.org/x/mod/module"
)

const (
	noticesName = "THIRD_PARTY_NOTICES.txt"
	// dashboardLicenses is written by the dashboard's build, from the packages that it bundles.
	dashboardLicenses = "internal/controlplane/view/dashboard/dist/licenses.txt"
)

const noticesHeading = `Third-party notices

The programs in this archive contain the following software. The source code of each Go module is available
with "go mod download MODULE@VERSION", and that of each package of the dashboard with "npm pack NAME@VERSION".
`

var licenseFile = regexp.MustCompile(`(?i)^((un|mit-)?licen[cs]e|copying|copyright|notice|patents)([._-].*)?$`)

// thirdPartyNotices returns the licences and notices of everything in the programs. A text that several modules
// share appears once.
func thirdPartyNotices(programs []program) ([]byte, error) {
	dirs, err := moduleDirs(programs)
	if err != nil {
		return nil, err
	}
	var texts []string
	users := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(dirs)) {
		found, err := licensesIn(dirs[name])
		if err != nil {
			return nil, fmt.Errorf("cannot read the licence of %s: %w", name, err)
		}
		for _, text := range found {
			if users[text] == nil {
				texts = append(texts, text)
			}
			users[text] = append(users[text], name)
		}
	}
	dashboard, err := os.ReadFile(dashboardLicenses)
	if err != nil {
		return nil, err
	}
	b, rule := bytes.NewBufferString(noticesHeading), strings.Repeat("=", 80)
	section := func(title, text string) { fmt.Fprintf(b, "\n%s\n%s\n%[1]s\n\n%[3]s\n", rule, title, text) }
	for _, text := range texts {
		section(strings.Join(slices.Compact(users[text]), "\n"), text)
	}
	section("The dashboard", string(dashboard))
	return b.Bytes(), nil
}

// moduleDirs returns the source directory of Go and of each module in the programs, by a name for readers.
func moduleDirs(programs []program) (map[string]string, error) {
	out, err := output(nil, "go", "env", "GOROOT", "GOMODCACHE")
	if err != nil {
		return nil, err
	}
	root, cache, _ := strings.Cut(out, "\n")
	dirs := map[string]string{"The Go standard library": root}
	for _, p := range programs {
		for _, m := range p.modules {
			path, err := gomodule.EscapePath(m.Path)
			if err != nil {
				return nil, err
			}
			version, err := gomodule.EscapeVersion(m.Version)
			if err != nil {
				return nil, err
			}
			dirs[m.Path+"@"+m.Version] = filepath.Join(cache, path+"@"+version)
		}
	}
	return dirs, nil
}

// licensesIn returns the texts of the licence and notice files in a directory, of which there must be at least one.
func licensesIn(dir string) (texts []string, _ error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() || !licenseFile.MatchString(e.Name()) || strings.HasSuffix(e.Name(), ".go") {
			continue
		}
		content, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		texts = append(texts, strings.Trim(string(content), "\r\n"))
	}
	if len(texts) == 0 {
		return nil, fmt.Errorf("%s has no licence file, so its code cannot be distributed", dir)
	}
	return texts, nil
}
