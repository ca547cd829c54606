package adopt

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

var (
	action      = lazyregexp.New(`\{\{-?\s*(.*?)\s*-?\}\}`)
	blockAction = lazyregexp.New(`\{\{-?\s*(if|with|range|define|block|end)\b`)
	// silentLine matches a line that renders nothing: the start of a condition, an assignment or a comment.
	silentLine  = lazyregexp.New(`^\s*(\{\{-?\s*(if\b|with\b|\$\w+\s*:?=|/\*)[^}]*\}\}|#.*)?\s*$`)
	keyLine     = lazyregexp.New(`^( *)["']?([\w./-]+)["']?:(?:\s+#.*|\s+(.*?)(?:\s+#[^}]*)?)??\s*$`)
	quoteFilter = lazyregexp.New(`\s*\|\s*s?quote$|^s?quote\s+`)
)

// manifest is one YAML document of a template. It is edited by lines, because a template is not valid YAML until
// it is rendered, and because everything else in it must remain as it is.
type manifest struct {
	path  string
	lines []string // Each line has its line ending.
	// kind and name may contain actions. They are empty if the document is not a workload.
	kind, name string
}

func splitManifests(path, text string) []*manifest {
	all := []*manifest{{path: path}}
	for line := range strings.Lines(text) {
		if strings.HasPrefix(line, "---") {
			all = append(all, &manifest{path: path})
		}
		m := all[len(all)-1]
		m.lines = append(m.lines, line)
	}
	for _, m := range all {
		name, kind := m.metadata().name, m.find("kind")
		if name >= 0 && kind >= 0 && !isHelperFile(path) && strings.Contains(strings.Join(m.lines, ""), "template:") {
			m.kind, m.name = m.value(kind), m.value(name)
		}
	}
	return all
}

// isHelperFile reports whether Helm reads only the named templates of a file.
func isHelperFile(path string) bool {
	return strings.HasPrefix(path[strings.LastIndex(path, "/")+1:], "_")
}

// find returns the line of a top-level key, or -1.
func (m *manifest) find(key string) int {
	return slices.IndexFunc(m.lines, func(line string) bool { return strings.HasPrefix(line, key+":") && keyLine().MatchString(line) })
}

// value returns the unquoted text after the key in a line.
func (m *manifest) value(line int) string {
	return strings.Trim(keyLine().FindStringSubmatch(m.lines[line])[3], `"'`)
}

// mayRender reports whether text with actions may render to want.
func mayRender(text, want string) bool {
	if blockAction().MatchString(text) {
		return true
	}
	parts := action().Split(text, -1)
	for i := range parts {
		parts[i] = regexp.QuoteMeta(parts[i])
	}
	ok, _ := regexp.MatchString("^"+strings.Join(parts, ".*")+"$", want) // Invalid UTF-8 matches nothing.
	return ok
}

// layout locates the parts of a manifest's metadata by line. A part that is missing has the line -1.
type layout struct {
	// start is the line of the key metadata, and next that of the top-level key after it.
	start, next       int
	name, annotations int
	// condition is the start of the outermost block around the annotations, and end the line after their entries.
	condition, end int
	// indent is the column of the metadata's keys.
	indent int
}

func (m *manifest) metadata() layout {
	l := layout{name: -1, annotations: -1, condition: -1, end: -1}
	start, depth, block := m.find("metadata"), 0, -1
	for i := start + 1; start >= 0 && i < len(m.lines); i++ {
		key, column := keyLine().FindStringSubmatch(m.lines[i]), -1
		if key != nil {
			if column = len(key[1]); l.indent == 0 {
				l.indent = column
			}
		}
		if l.annotations >= 0 && l.end < 0 && key != nil && column <= l.indent {
			l.end = i
		}
		switch {
		case column == 0:
			l.start, l.next = start, i
			return l
		case column != l.indent:
		case key[2] == "name" && depth == 0:
			l.name = i
		case key[2] == "annotations":
			if l.annotations = i; depth > 0 {
				l.condition = block
			}
		}
		if depth == 0 {
			block = i
		}
		depth += depthChange(m.lines[i])
	}
	return layout{name: -1} // A workload's spec follows its metadata.
}

// depthChange returns the number of blocks that a line opens, minus those that it closes.
func depthChange(line string) (n int) {
	for _, m := range blockAction().FindAllStringSubmatch(line, -1) {
		if m[1] == "end" {
			n--
		} else {
			n++
		}
	}
	return n
}

// annotate adds the annotations that the manifest lacks. If the manifest may render other workloads too (shared),
// they are conditional on the name. The problem, if there is one, completes a sentence about the file.
func (m *manifest) annotate(a *Adoption, shared bool, defined definitions) (problem string) {
	l := m.metadata()
	if shared && blockAction().MatchString(m.name) || slices.ContainsFunc(m.lines[l.next:], startsMetadata) {
		return computedMetadata
	}
	entryIndent, problem := m.checkMetadata(l, defined)
	if problem != "" {
		return problem
	}
	entries, problem := m.missingEntries(l, a, shared)
	if len(entries) == 0 {
		return problem
	}
	newline := m.lines[l.name][len(strings.TrimRight(m.lines[l.name], "\r\n")):]
	indent := strings.Repeat(" ", entryIndent)
	added := []string{strings.Repeat(" ", l.indent) + "annotations:" + newline}
	for _, entry := range entries {
		added = append(added, indent+entry+newline)
	}
	if l.annotations < 0 {
		if trimsNext(m.lines[:l.name+1]) {
			return trimmedSpace
		}
		m.lines = slices.Insert(m.lines, l.name+1, added...)
		return ""
	}
	start := l.annotations
	if l.condition >= 0 { // The key moves in front of the condition, and the chart's own entries stay inside it.
		start = l.condition
		if slices.ContainsFunc(m.lines[start:l.annotations], func(line string) bool { return !silentLine().MatchString(line) }) {
			return "has its annotations in a condition together with other fields"
		}
		if trimsNext(m.lines[:start]) || trimsNext(m.lines[:l.annotations]) {
			return trimmedSpace
		}
		added = append(added, m.lines[start:l.annotations]...)
	}
	switch value := m.value(l.annotations); {
	case value == "":
		added[0] = m.lines[l.annotations]
	case strings.HasPrefix(value, "{{") && strings.Contains(value, "nindent"):
		added = append(added, indent+value+newline)
	case value != "{}":
		return "has its annotations on one line"
	}
	m.lines = slices.Replace(m.lines, start, l.annotations+1, added...)
	return ""
}

const trimmedSpace = "removes the white space before its annotations with -}}"

func startsMetadata(line string) bool { return strings.HasPrefix(line, "metadata:") }

// trimsNext reports whether the lines end with an action that removes the line break and the indentation after it.
func trimsNext(lines []string) bool {
	return strings.HasSuffix(strings.TrimSpace(strings.Join(lines, "")), "-}}")
}

// missingEntries returns the lines, without indentation, that give a workload the rest of its annotations.
func (m *manifest) missingEntries(l layout, a *Adoption, shared bool) (entries []string, problem string) {
	const end = "{{- end }}"
	anyGuard := "{{- if eq " + asExpression(m.name) + " "
	guard := fmt.Sprintf("%s%q }}", anyGuard, a.Name)
	// always has the keys of the entries, and says whether each is rendered for all values.
	always, guarded, foreign, depth := map[string]bool{}, false, false, 0
	for i := l.annotations + 1; i < l.end; i++ {
		if line := strings.TrimSpace(m.lines[i]); strings.HasPrefix(line, anyGuard) || guarded && line == end {
			guarded, foreign = line != end, line != guard && line != end
		} else if key := keyLine().FindStringSubmatch(line); key != nil && !foreign {
			always[key[2]] = always[key[2]] || depth == 0 && l.condition < 0
		} else {
			depth += depthChange(line)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(a.Annotations)) {
		if unconditional, present := always[key]; !present {
			entries = append(entries, key+": "+escapeActions(strconv.Quote(a.Annotations[key])))
		} else if !unconditional && a.Missing[key] != "" {
			return nil, "sets " + key + " only for some values"
		}
	}
	if shared && len(entries) > 0 {
		return slices.Concat([]string{guard}, entries, []string{end}), ""
	}
	return entries, ""
}

// asExpression converts text with actions into one expression that has the same result.
func asExpression(text string) string {
	var operands []string
	for text != "" {
		switch at := action().FindStringSubmatchIndex(text); {
		case at == nil:
			operands, text = append(operands, strconv.Quote(text)), ""
		case at[0] > 0:
			operands, text = append(operands, strconv.Quote(text[:at[0]])), text[at[0]:]
		default:
			pipeline := quoteFilter().ReplaceAllString(text[at[2]:at[3]], "")
			if call, ok := strings.CutPrefix(pipeline, "template "); ok {
				pipeline = "include " + call
			}
			operands, text = append(operands, "("+pipeline+")"), text[at[1]:]
		}
	}
	return "(print " + strings.Join(operands, " ") + ")"
}

// escapeActions makes Helm render text unchanged.
func escapeActions(text string) string { return strings.ReplaceAll(text, "{{", "{{`{{`}}") }
