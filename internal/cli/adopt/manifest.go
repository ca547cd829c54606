package adopt

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core/lazyregexp"
)

var (
	action      = lazyregexp.New(`\{\{-?\s*(.*?)\s*-?\}\}`)
	blockAction = lazyregexp.New(`\{\{-?\s*(if|with|range|define|block|end)\b`)
	// silentLine matches a line that renders nothing: the start of a condition, an assignment or a comment.
	silentLine  = lazyregexp.New(`^\s*(\{\{-?\s*(if\b|with\b|\$\w+\s*:?=|/\*)[^}]*\}\}|#.*)?\s*$`)
	keyLine     = lazyregexp.New(`^( *)["']?([\w./-]+)["']?:(?:\s+#.*|\s+(.*?)(?:\s+#[^}]*)?)??\s*$`)
	indentCall  = lazyregexp.New(`indent (\d+)`)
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
		if name >= 0 && kind >= 0 && strings.Contains(strings.Join(m.lines, ""), "template:") {
			m.kind, m.name = m.value(kind), m.value(name)
		}
	}
	return all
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
	name, annotations int
	// condition is the start of the outermost block around the annotations, and end the line after their entries.
	condition, end int
	// indent and entryIndent are the columns of the metadata's keys and of the annotations' entries.
	indent, entryIndent int
	// generated means that an action may render the annotations key, or that it appears more than once.
	generated bool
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
			return l
		case column != l.indent:
		case key[2] == "name" && depth == 0:
			l.name = i
		case key[2] == "annotations":
			l.generated = l.generated || l.annotations >= 0
			if l.annotations = i; depth > 0 {
				l.condition = block
			}
		}
		if call := indentCall().FindStringSubmatch(m.lines[i]); call != nil && column <= l.indent {
			column, _ = strconv.Atoi(call[1])
			l.generated = l.generated || column <= max(l.indent, 2) || column > 64
		}
		if l.annotations >= 0 && l.end < 0 && l.entryIndent == 0 && column > l.indent {
			l.entryIndent = column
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
func (m *manifest) annotate(a *Adoption, shared bool) (problem string) {
	l := m.metadata()
	if l.generated || shared && blockAction().MatchString(m.name) {
		return "computes its metadata"
	}
	if l.entryIndent == 0 {
		l.entryIndent = 2 * l.indent
	}
	entries := m.missingEntries(l, a, shared)
	if len(entries) == 0 {
		return ""
	}
	newline := m.lines[l.name][len(strings.TrimRight(m.lines[l.name], "\r\n")):]
	indent := strings.Repeat(" ", l.entryIndent)
	added := []string{strings.Repeat(" ", l.indent) + "annotations:" + newline}
	for _, entry := range entries {
		added = append(added, indent+entry+newline)
	}
	if l.annotations < 0 {
		m.lines = slices.Insert(m.lines, l.name+1, added...)
		return ""
	}
	start := l.annotations
	if l.condition >= 0 { // The key moves in front of the condition, and the chart's own entries stay inside it.
		start = l.condition
		if slices.ContainsFunc(m.lines[start:l.annotations], func(line string) bool { return !silentLine().MatchString(line) }) {
			return "has its annotations in a condition together with other fields"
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
	if l.condition < 0 && mayRenderEmptyMap(m.lines[l.annotations:l.end]) {
		return "renders its annotations with toYaml outside a with or if block"
	}
	m.lines = slices.Replace(m.lines, start, l.annotations+1, added...)
	return ""
}

// mayRenderEmptyMap reports whether the lines may render "{}", which cannot follow other entries.
func mayRenderEmptyMap(lines []string) bool {
	depth := 0
	for _, line := range lines {
		if depth += depthChange(line); depth == 0 && strings.Contains(line, "toYaml") && !blockAction().MatchString(line) {
			return true
		}
	}
	return false
}

// missingEntries returns the lines, without indentation, that give a workload the rest of its annotations.
func (m *manifest) missingEntries(l layout, a *Adoption, shared bool) (entries []string) {
	const end = "{{- end }}"
	anyGuard := "{{- if eq " + asExpression(m.name) + " "
	guard := fmt.Sprintf("%s%q }}", anyGuard, a.Name)
	present, foreign := map[string]bool{}, false
	for i := l.annotations + 1; i < l.end; i++ {
		if line := strings.TrimSpace(m.lines[i]); strings.HasPrefix(line, anyGuard) || line == end {
			foreign = line != guard && line != end
		} else if key := keyLine().FindStringSubmatch(line); key != nil && !foreign {
			present[key[2]] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(a.Annotations)) {
		if !present[key] {
			entries = append(entries, key+": "+escapeActions(strconv.Quote(a.Annotations[key])))
		}
	}
	if shared && len(entries) > 0 {
		return slices.Concat([]string{guard}, entries, []string{end})
	}
	return entries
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
