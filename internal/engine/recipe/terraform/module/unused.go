package module

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxWarnings limits the warnings about a package.
const maxWarnings = 10

var (
	// listsFiles matches the functions whose result changes without an error when a file is missing.
	listsFiles = lazyregexp.New(`\b(fileset|fileexists)\s*\(`)
	// variablesFile matches the files from which a root module would get its variables.
	variablesFile = lazyregexp.New(`^(terraform|.*\.auto)\.tfvars(\.json)?$`)
)

// usage is the part of a package that a module and the local modules that it calls can depend on.
type usage struct {
	// dirs holds the directories of the modules. anyDir means that the source of one is computed.
	dirs   map[string]bool
	anyDir bool
	// listers holds the text of the files that match listsFiles, by name.
	listers map[string][]byte
}

// usageOf follows the calls of local modules from dir. It leaves invalid files to the program.
func usageOf(t *tree, configurations map[string][]string, dir string) usage {
	u := usage{dirs: map[string]bool{dir: true}, listers: map[string][]byte{}}
	for queue := []string{dir}; len(queue) > 0; queue = queue[1:] {
		m := newModule(t)
		for _, name := range configurations[queue[0]] {
			u.anyDir = m.readFile(name, t.files[name].data) != nil || u.anyDir
			if listsFiles().Match(t.files[name].data) {
				u.listers[name] = t.files[name].data
			}
		}
		for _, source := range m.calls {
			u.anyDir = u.anyDir || source == ""
			if !strings.HasPrefix(source, "./") && !strings.HasPrefix(source, "../") {
				continue
			}
			if called, err := t.follow(path.Join(queue[0], source), true); err == nil && !u.dirs[called] {
				u.dirs[called], queue = true, append(queue, called)
			}
		}
	}
	return u
}

// needs reports whether the modules could do something else, or fail obscurely, without an entry of the package.
func (u usage) needs(name string) bool {
	if _, language, _ := splitConfiguration(name); language != "" || path.Base(name) == LockFile {
		if u.anyDir || u.dirs[path.Dir(name)] {
			return true
		}
	}
	for dir := range u.dirs {
		if contains(name, dir) {
			return true
		}
	}
	for lister, text := range u.listers {
		if contains(path.Dir(lister), name) || bytes.Contains(text, []byte(path.Base(name))) {
			return true
		}
	}
	return false
}

func contains(dir, name string) bool {
	return dir == "." || name == dir || strings.HasPrefix(name, dir+"/")
}

// checkOmitted refuses a package if the module in dir needs an entry that the program does not get, because a run would
// destroy what the entry declares. It returns warnings about the other such entries.
func (p Program) checkOmitted(t *tree, configurations map[string][]string, dir string) (warnings []string, err error) {
	omitted := map[string]string{}
	maps.Copy(omitted, t.omitted)
	for name := range t.files {
		stem, language, syntax := splitConfiguration(name)
		if _, hasTwin := t.files[stem+".tf"+syntax]; p == Terraform && language == ".tofu" && !hasTwin {
			omitted[name] = "is read only by OpenTofu, but recipes run with Terraform: add a .tf file of the same name"
		}
	}
	if len(omitted) == 0 {
		return nil, nil
	}
	u := usageOf(t, configurations, dir)
	for _, name := range slices.Sorted(maps.Keys(omitted)) {
		if u.needs(name) {
			return nil, fmt.Errorf("%.200q %s", name, omitted[name])
		}
		warnings = append(warnings, fmt.Sprintf("%.200q is left out, because it %s", name, omitted[name]))
	}
	return warnings, nil
}

// ignoredFiles returns warnings about the files that have an effect only in a root module, which a recipe is not.
func (m *Module) ignoredFiles() (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(m.tree.files)) {
		switch dir, base := path.Dir(name), path.Base(name); {
		case dir == m.Dir && variablesFile().MatchString(base):
			warnings = append(warnings, fmt.Sprintf("%.200q is not used: set its variables as parameters of the recipe", name))
		case base == LockFile && m.Lock == nil && contains(dir, m.Dir):
			warnings = append(warnings, fmt.Sprintf("%.200q pins no provider: move it into the module's directory %q", name, m.Dir))
		}
	}
	return warnings
}

func shorten(warnings []string) []string {
	if more := len(warnings) - maxWarnings; more > 0 {
		return append(warnings[:maxWarnings], fmt.Sprintf("the package has %d more entries that are not used", more))
	}
	return warnings
}
