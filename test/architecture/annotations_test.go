package architecture

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/doctest"
)

// An annotation, label, tag or finalizer is declared by a comment that ends with a directive for each of its kinds:
//
//	// AnnotationHeld marks a workload that Radial has paused.
//	//radial:annotation on workloads; by the controller
//	AnnotationHeld = "radapp.io/held"
//
// The comment without its first word is the meaning. The key is in the next line, or is that first word if it has no
// constant. Outside Go, the comment starts with #.

const ankkaGroup = "ankka.thinkmorestupidless.com"

var (
	directive = regexp.MustCompile(`^radial:(annotation|label|tag|finalizer) on (.+); by (.+)$`)
	comment   = regexp.MustCompile(`^\s*(?://|#) ?(.*)$`)
	// keyPattern matches a key with one of Radial's prefixes, or the constant of a label in a cloud account.
	keyPattern = regexp.MustCompile(`((?:[a-z-]+\.)*(?:radapp\.io|` + regexp.QuoteMeta(ankkaGroup) + `)/[a-z][a-z0-9-]*)|` +
		`(?:[lL]abel|tag)\w* += "(radial-[a-z-]+)"`)
	// inlinePrefixes replaces the constants that keys are built from.
	inlinePrefixes = strings.NewReplacer(`AnnotationPrefix + "`, ` radapp.io/`, `AnnotationPrefix+"`, ` radapp.io/`,
		`Group + "/`, ` `+ankkaGroup+`/`, `Group+"/`, ` `+ankkaGroup+`/`)
	apiVersion = regexp.MustCompile(`/v\d\w*$`)
)

// notKeys has the names that look like keys, and what they are.
var notKeys = map[string]string{
	"radapp.io/recovery-":           "the common beginning of the marks on volumes, in their admission policy",
	"radapp.io/chart":               "an annotation in the Chart.yaml of a release",
	"radapp.io/recipes":             "the name of a cache index",
	"radapp.io/stack":               "the type of a Secret",
	"radapp.io/configuration-hash":  "an annotation of Radius, which the controller ignores",
	"conformance.radapp.io/applied": "an annotation with which a test suite changes its own objects",
	ankkaGroup + "/cloudresource":   "a resource type",
}

type keyDeclaration struct{ kind, key, on, by, meaning string }

func keysIn(line string) (keys []string) {
	for _, match := range keyPattern.FindAllStringSubmatch(inlinePrefixes.Replace(line), -1) {
		keys = append(keys, match[1]+match[2])
	}
	return keys
}

// productFiles returns the lines of the source files of everything that Radial runs or installs.
func productFiles(t *testing.T) map[string][]string {
	files := map[string][]string{}
	for _, root := range []string{"api", "charts", "cmd", "installation", "internal", "provider", "providers", "recipes"} {
		err := fs.WalkDir(repository, root, func(name string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && (d.Name() == "testdata" || d.Name() == "testenv"):
				return fs.SkipDir
			case slices.Contains([]string{".go", ".yaml", ".tpl", ".json", ".tf", ".bicep"}, path.Ext(name)) && !strings.HasSuffix(name, "_test.go"):
				files[name] = strings.Split(readFile(t, name), "\n")
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// keyDeclarations returns the declarations in all files, ordered by key.
func keyDeclarations(t *testing.T, files map[string][]string) (all []keyDeclaration) {
	for name, lines := range files {
		var block []string
		for i, line := range lines {
			if match := comment.FindStringSubmatch(line); match != nil {
				block = append(block, match[1])
				continue
			}
			found, err := parseDeclaration(block, line)
			if err != nil {
				t.Errorf("%s:%d: %v", name, i+1, err)
			}
			all, block = append(all, found...), nil
		}
	}
	slices.SortFunc(all, func(a, b keyDeclaration) int { return strings.Compare(a.key+" "+a.kind, b.key+" "+b.kind) })
	return all
}

// parseDeclaration returns the declarations in the lines of one comment, which the line next follows.
func parseDeclaration(block []string, next string) (found []keyDeclaration, err error) {
	first := slices.IndexFunc(block, func(line string) bool { return strings.HasPrefix(line, "radial:") })
	if first < 0 || statusDirective.MatchString(block[first]) {
		return nil, nil
	}
	subject, meaning, _ := strings.Cut(strings.TrimSpace(strings.Join(block[:first], " ")), " ")
	keys := append(keysIn(subject), keysIn(next)...)
	if len(keys) == 0 || meaning == "" {
		return nil, fmt.Errorf("a directive needs a comment before it and a key after it")
	}
	for _, line := range block[first:] {
		match := directive.FindStringSubmatch(line)
		if match == nil {
			return nil, fmt.Errorf("%q does not match %s", line, directive)
		}
		found = append(found, keyDeclaration{match[1], keys[0], match[2], match[3], meaning})
	}
	return found, nil
}

// covers reports whether a declaration is that of a key. A declared key that ends with a dash is a prefix.
func (d keyDeclaration) covers(key string) bool {
	return d.key == key || strings.HasSuffix(d.key, "-") && strings.HasPrefix(key, d.key)
}

func TestEveryKeyInTheCodeIsDeclared(t *testing.T) {
	files := productFiles(t)
	declarations, used := keyDeclarations(t, files), map[string]bool{}
	for name, lines := range files {
		for i, line := range lines {
			if comment.MatchString(line) {
				continue
			}
			for _, key := range keysIn(line) {
				declared := slices.ContainsFunc(declarations, func(d keyDeclaration) bool { return d.covers(key) })
				if used[key] = true; !declared && notKeys[key] == "" && !apiVersion.MatchString(key) {
					t.Errorf("%s:%d: %s is not declared: see the comment in test/architecture/annotations_test.go", name, i+1, key)
				}
			}
		}
	}
	for i, d := range declarations {
		if !used[d.key] {
			t.Errorf("%s is declared, but no code uses it", d.key)
		}
		if i > 0 && declarations[i-1].key == d.key && declarations[i-1].kind == d.kind {
			t.Errorf("the %s %s is declared twice", d.kind, d.key)
		}
	}
	for key := range notKeys {
		if !used[key] {
			t.Errorf("%s is no longer in the code: remove it from notKeys", key)
		}
	}
}

func TestAnnotationsPageListsTheKeysForUsers(t *testing.T) {
	sentence := func(text string) string { return strings.ToUpper(text[:1]) + text[1:] }
	goLinks := strings.NewReplacer("[", "`", "]", "`")
	tables := map[string][][]string{}
	for _, d := range keyDeclarations(t, productFiles(t)) {
		table, key := d.kind+"s", d.key
		byPeople := strings.Contains(d.by, "users") || strings.Contains(d.by, "administrators")
		if d.kind == "annotation" && !byPeople {
			continue // Users have no use for the annotations that only Radial writes.
		}
		if strings.HasSuffix(key, "-") {
			key += "NAME"
		}
		tables[table] = append(tables[table], []string{"`" + key + "`", sentence(d.on), sentence(d.by), sentence(goLinks.Replace(d.meaning))})
	}
	for _, table := range []string{"annotations", "labels", "tags", "finalizers"} {
		rows := append([][]string{{"Key", "On", "Written by", "Meaning"}}, tables[table]...)
		doctest.Check(t, "docs/reference/annotations.md", table, doctest.Table(rows))
	}
}

func TestDeclaredAnnotationsOfWorkloadsAreNotTakenForTypingErrors(t *testing.T) {
	onWorkloads := regexp.MustCompile(`^(adopted |the )?(objects|workloads|(Deployment|StatefulSet|DaemonSet|Job|CronJob)s?)\b`)
	for _, d := range keyDeclarations(t, productFiles(t)) {
		if d.kind != "annotation" || !onWorkloads.MatchString(d.on) || strings.HasSuffix(d.key, "-") {
			continue
		}
		if intent := fmt.Sprint(workload.ParseIntent(map[string]string{d.key: "true"})); strings.Contains(intent, "unknown annotation") {
			t.Errorf("%s is reported as unknown: add it to ignoredAnnotations in internal/core/workload", d.key)
		}
	}
}
