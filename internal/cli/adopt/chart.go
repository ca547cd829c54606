package adopt

import (
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pmezard/go-difflib/difflib"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Chart is the source of a Helm chart.
type Chart struct {
	Name string
	// Files has the templates and their helpers by their slash-separated path in the chart.
	Files map[string]string
	// Metadata has each Chart.yaml and requirements.yaml, also of unpacked dependencies, by the same kind of path.
	Metadata map[string]string
	// Sources is the result of [ReleaseSources]. Without it, templates are matched by kind and name alone.
	Sources map[Object]string
}

// maxRelease is the size in bytes up to which a release record is decompressed.
const maxRelease = 64 << 20

var sourceComment = lazyregexp.New(`(?m)^# Source: (.+)$`)

// ReleaseSources reads the record that Helm stores for a release, and returns the template of each object as
// CHART/PATH. It returns nil if the record is invalid.
func ReleaseSources(record string) map[Object]string {
	var release struct{ Manifest string }
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(record)))
	if err != nil || json.NewDecoder(io.LimitReader(r, maxRelease)).Decode(&release) != nil {
		return nil
	}
	sources := map[Object]string{}
	for text := range strings.SplitSeq(release.Manifest, "\n---") {
		var o metav1.PartialObjectMetadata
		if m := sourceComment().FindStringSubmatch(text); m != nil && new(document.KubernetesYAML).Unmarshal([]byte(text), &o) == nil {
			sources[Object{Kind: o.Kind, Name: o.Name}] = m[1]
		}
	}
	return sources
}

// Edit returns the new content of the files that the proposal changes or adds, and a message for each part of the proposal
// that needs a manual edit.
func (c Chart) Edit(p *Proposal) (changed map[string]string, problems []string) {
	var all []*manifest
	for _, path := range slices.Sorted(maps.Keys(c.Files)) {
		all = append(all, splitManifests(path, c.Files[path])...)
	}
	defined := definitionsIn(c.Files)
	matches, users := map[*Adoption][]*manifest{}, map[*manifest]int{}
	for _, a := range p.Workloads {
		matches[a] = c.match(all, a.Object)
	}
	for _, o := range p.all { // A workload that is not in the proposal must not get the annotations of another.
		for _, m := range c.match(all, o) {
			users[m]++
		}
	}
	var edited []*Adoption
	for _, a := range p.Workloads {
		problem := "chart " + c.Name + " has no template for it; it may come from a packaged dependency or a helper"
		drafts := map[*manifest][]string{} // Either all templates of a workload are edited, or none.
		for _, m := range matches[a] {
			draft := manifest{m.path, slices.Clone(m.lines), m.kind, m.name}
			if problem = draft.annotate(a, len(matches[a]) > 1 || users[m] > 1, defined); problem != "" {
				problem = m.path + " " + problem
				break
			}
			drafts[m] = draft.lines
		}
		if problem == "" {
			for m, lines := range drafts {
				m.lines = lines
			}
			edited = append(edited, a)
		} else if len(a.Missing) > 0 {
			problems = append(problems, fmt.Sprintf("cannot annotate %s: %s. Run radial adopt without --chart, or add these annotations: %s",
				a.Object, problem, marshal(a.Annotations)))
		}
	}
	changed = map[string]string{}
	for _, m := range all {
		changed[m.path] += strings.Join(m.lines, "")
	}
	maps.DeleteFunc(changed, func(path, text string) bool { return text == c.Files[path] })
	for _, r := range p.Recipes {
		if slices.ContainsFunc(edited, r.belongsWith) {
			c.addRecipe(r, changed)
		}
	}
	return changed, problems
}

// belongsWith reports whether the Recipe can be part of the release of a workload that uses it.
func (r *Recipe) belongsWith(a *Adoption) bool {
	return r.origin != "" && r.release == a.workload.Release() &&
		slices.ContainsFunc(a.Connections, func(c Connection) bool { return c.target() == r.Name })
}

// addRecipe adds a template for a Recipe unless the chart has one.
func (c Chart) addRecipe(r *Recipe, changed map[string]string) {
	origin := regexp.MustCompile(`(?m)` + annotationOrigin + `: ['"]?` + regexp.QuoteMeta(r.origin) + `['"]?\s*$`)
	if slices.ContainsFunc(slices.Collect(maps.Values(c.Files)), origin.MatchString) {
		return
	}
	path := func(name string) string { return "templates/recipe-" + name + ".yaml" }
	name := freeName(r.Name, func(name string) bool { return c.Files[path(name)] != "" || changed[path(name)] != "" })
	text, _ := yaml.JSONToYAML(marshal(r.Manifest(""))) // Valid JSON is always valid YAML.
	changed[path(name)] = escapeActions(string(text))
}

// match returns the manifests that may render an object. Those whose names have the most fixed text are preferred.
func (c Chart) match(all []*manifest, o Object) (best []*manifest) {
	most, file := 0, c.fileOf(c.Sources[o])
	for _, m := range all {
		if c.Sources != nil && file != m.path || !mayRender(m.kind, o.Kind) || !mayRender(m.name, o.Name) {
			continue
		}
		if fixed := len(action().ReplaceAllString(m.name, "")); fixed > most {
			best, most = []*manifest{m}, fixed
		} else if fixed == most {
			best = append(best, m)
		}
	}
	return best
}

// fileOf returns the path of a template that Helm's record names. The record calls a dependency by its alias or its
// name, and its directory may have neither.
func (c Chart) fileOf(source string) string {
	type chartFile struct {
		Name         string
		Dependencies []struct{ Name, Alias string }
	}
	read := func(path string) (f chartFile) {
		_ = new(document.KubernetesYAML).Unmarshal([]byte(c.Metadata[path]), &f) // An invalid file names nothing.
		return f
	}
	rest, ok := strings.CutPrefix(source, c.Name+"/")
	dir := ""
	for ok && strings.HasPrefix(rest, "charts/") {
		var name string
		name, rest, _ = strings.Cut(strings.TrimPrefix(rest, "charts/"), "/")
		for _, d := range slices.Concat(read(dir+"Chart.yaml").Dependencies, read(dir+"requirements.yaml").Dependencies) {
			if d.Alias == name {
				name = d.Name
				break
			}
		}
		parent := dir + "charts/"
		ok = false
		for _, path := range slices.Sorted(maps.Keys(c.Metadata)) {
			if below, found := strings.CutPrefix(path, parent); found && strings.Count(below, "/") == 1 && read(path).Name == name {
				dir, ok = strings.TrimSuffix(path, "Chart.yaml"), true
				break
			}
		}
	}
	if !ok {
		return ""
	}
	return dir + rest
}

// Diff returns the changes as a unified diff. It has no context lines, because a template may contain passwords.
func (c Chart) Diff(changed map[string]string) string {
	lines := func(text string) []string { return slices.Collect(strings.Lines(text)) }
	var b strings.Builder
	for _, path := range slices.Sorted(maps.Keys(changed)) {
		diff := difflib.UnifiedDiff{FromFile: "/dev/null", ToFile: "b/" + path, B: lines(changed[path])}
		if old, ok := c.Files[path]; ok {
			diff.FromFile, diff.A = "a/"+path, lines(old)
		}
		_ = difflib.WriteUnifiedDiff(&b, diff) // Writing to a strings.Builder cannot fail.
	}
	return b.String()
}
