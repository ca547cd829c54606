package promises

import (
	"cmp"
	"fmt"
	"go/format"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// guardBreak is an entry of breaks.yaml, which describes its fields.
type guardBreak struct {
	Name, File, Old, New, First string
	Failure                     *regexp.Regexp
	Only                        []string
}

func guardBreaks(t *testing.T) (all []guardBreak) {
	t.Helper()
	text, err := os.ReadFile("breaks.yaml")
	if err != nil {
		t.Fatal(err)
	}

	if err := yaml.UnmarshalStrict(text, &all); err != nil {
		t.Fatalf("invalid breaks.yaml: %v", err)
	}
	return all
}

// switchSource is added to each patched package. A break is on while a file has its name, so that one build serves all.
const switchSource = `package %s

import "os"

func isSwitchedOn(name string) bool {
	on, _ := os.ReadFile(os.Getenv("BREAK_FILE"))
	return string(on) == name
}
`

// patchedFiles returns the files that the breaks change or add, by their paths.
func patchedFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, b := range guardBreaks(t) {
		original, err := fs.ReadFile(repository, b.File)
		if err != nil {
			t.Fatal(err)
		}

		text := cmp.Or(files[b.File], string(original))
		if n := strings.Count(text, b.Old); n != 1 {
			t.Errorf("%s has the text %q %d times, want once: update %s in breaks.yaml", b.File, b.Old, n, b.Name)
		}
		patch := strings.ReplaceAll(b.New, "BROKEN", fmt.Sprintf("isSwitchedOn(%q)", b.Name))
		files[b.File] = strings.Replace(text, b.Old, patch, 1)

		dir := path.Dir(b.File)
		files[dir+"/break_switch.go"] = fmt.Sprintf(switchSource, path.Base(dir))
	}
	return files
}

// narrowed returns a profile of short histories that are likely to meet the guard. They can always add and edit.
func (b guardBreak) narrowed(t *testing.T) Profile {
	t.Helper()
	p := Profile{Steps: 3, First: parse(t, b.First), Without: []string{"terraform", "kill"}}
	isNamed := func(name string) bool { return slices.Contains(b.Only, name) }

	for _, sort := range [][]string{wayNames(), driverNames(), optionNames(), names(verbs, func(v *verb) string { return v.name })} {
		if slices.ContainsFunc(sort, isNamed) {
			p.Without = append(p.Without, slices.DeleteFunc(sort, isNamed)...)
		}
	}

	p.Without = slices.DeleteFunc(p.Without, func(name string) bool { return name == "add" || name == "edit" })
	return p
}

func TestBreaksStillApply(t *testing.T) {
	for name, text := range patchedFiles(t) {
		if _, err := format.Source([]byte(text)); err != nil {
			t.Errorf("the patched %s is not Go: %v", name, err)
		}
	}

	for _, b := range guardBreaks(t) {
		if b.Failure == nil || !strings.Contains(b.New, "BROKEN") || len(Generate(1, b.narrowed(t))) < 2 {
			t.Errorf("%s needs a failure, a patch that depends on BROKEN, and histories with steps", b.Name)
		}
	}
}
