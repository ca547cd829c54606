package adopt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file decides whether annotations can be added to a template's metadata for every value of the chart. It follows all branches and
// the chart's helpers. Text that an action renders is never taken to be absent: what cannot be shown to be safe is a problem.

// These problems complete a sentence about a file.
const (
	computedMetadata = "computes its metadata"
	unevenEntries    = "does not write all its annotations as lines with one indentation"
	emptyMap         = "may render its annotations as {}, which no entry can precede"
)

// maxHelperCalls limits the helpers that are followed for one manifest, because they may call each other without end.
const maxHelperCalls = 200

// placeholder replaces the result of an action within a line.
const placeholder = "\x00"

var (
	// entryLine matches a line with a key. Its groups are the key and the value.
	entryLine = lazyregexp.New(`^["']?([\w./\x00-]+)["']?\s*:(?:\s+#.*|\s+(.*))?$`)
	// flowCall matches a pipeline that writes a mapping in braces.
	flowCall = lazyregexp.New(`[tT]o(Pretty|Raw)?Json\b`)
	// scalarFilter matches a pipeline whose result has one line, whatever its helpers render.
	scalarFilter = lazyregexp.New(`\|\s*(sha\d+sum|b64enc|quote)\b`)
	// printedEntry matches a pipeline that formats a key with its value.
	printedEntry = lazyregexp.New(`^printf "[\w%./-]+: `)
	// soleCall matches a pipeline that only calls a named helper.
	soleCall = lazyregexp.New(`(?s)^(?:include|template)\s+"([^"]*)"[^|]*$`)
)

// metadataCheck is the state of a walk through the lines that a manifest's metadata may render.
type metadataCheck struct {
	defined definitions
	// indent is the column of the metadata's keys, and entryIndent that of the annotations' entries once one was seen.
	indent, entryIndent int
	// key is the last key of the metadata. nested means that the last entry of the annotations continues in deeper lines.
	key    string
	nested bool
	// annotated means that the key annotations was seen, and depth is the number of blocks around it.
	annotated bool
	depth     int
	calls     int
	problem   string
}

// frame is the state of the walk through one template: the manifest or a helper.
type frame struct {
	// offset is the indentation that the callers add, and line is what the current line has so far.
	offset int
	line   string
	// conditions has what is known to be true in each open block, and variables the operands of each assignment.
	conditions []string
	variables  map[string][]string
	helper     bool
}

// checkMetadata returns the column of the annotations' entries, or the reason why none can be added safely.
func (m *manifest) checkMetadata(l layout, defined definitions) (entryIndent int, problem string) {
	c, f := &metadataCheck{defined: defined, indent: l.indent}, &frame{variables: map[string][]string{}}
	for _, t := range tokensOf(strings.Join(m.lines[:l.start], "")) {
		f.assign(t)
	}
	c.walk(f, tokensOf(strings.Join(m.lines[l.start:l.next], "")[len("metadata:"):]))
	if c.annotated != (l.annotations >= 0) || depthChange(m.lines[l.name]) != 0 || len(f.conditions) > 0 && c.key == "annotations" {
		c.fail(computedMetadata)
	}
	return cmp.Or(c.entryIndent, 2*l.indent), c.problem
}

func (c *metadataCheck) fail(problem string) { c.problem = cmp.Or(c.problem, problem) }

// assign records a token if it is an assignment, and reports whether it is one.
func (f *frame) assign(t token) bool {
	m := assignment().FindStringSubmatch(t.text)
	if m == nil || !t.isAction {
		return false
	}
	f.variables[m[1]] = operandsOf(m[2], f.variables)
	return true
}

func (c *metadataCheck) walk(f *frame, tokens []token) {
	for _, t := range tokens {
		switch word, rest := t.keyword(); {
		case !t.isAction:
			for line := range strings.Lines(t.text) {
				if f.line += line; strings.HasSuffix(line, "\n") {
					c.endLine(f)
				}
			}
		case strings.HasPrefix(t.text, "/*") || f.assign(t) || word == "break" || word == "continue":
		case word == "if" || word == "with" || word == "range":
			f.open(word, rest)
		case word == "else" || word == "end":
			c.closeBlock(f, word == "else")
			if word == "else" {
				f.open(token{text: rest}.keyword())
			}
		default:
			c.render(f, t)
		}
	}
	c.endLine(f)
}

// open starts a block or one of its branches.
func (f *frame) open(keyword, pipeline string) {
	if f.assign(token{text: pipeline, isAction: true}) {
		pipeline = assignment().FindStringSubmatch(pipeline)[1]
	}
	switch keyword {
	case "if":
	case "with":
		pipeline = "and . " + pipeline
	default:
		pipeline = ""
	}
	f.conditions = append(f.conditions, pipeline)
}

// closeBlock ends a block or a branch. It rejects another branch of a block around the key "annotations": an edit moves that key in front
// of the block, so what the branch adds to the preceding key would become annotations.
func (c *metadataCheck) closeBlock(f *frame, branch bool) {
	if len(f.conditions) == 0 || branch && !f.helper && len(f.conditions) <= c.depth {
		c.fail(computedMetadata)
		return
	}
	if f.conditions = f.conditions[:len(f.conditions)-1]; !f.helper && !branch {
		c.depth = min(c.depth, len(f.conditions))
	}
}

// endLine examines the text of a line.
func (c *metadataCheck) endLine(f *frame) {
	text := strings.TrimSpace(f.line)
	column := f.offset + len(f.line) - len(strings.TrimLeft(f.line, " "))
	entry := entryLine().FindStringSubmatch(text)
	switch f.line = ""; {
	case text == "" || text[0] == '#':
	case entry == nil && strings.HasPrefix(text, placeholder) && !c.nested: // Its further lines may have any indentation.
		c.fail(computedMetadata)
	case column == c.indent && strings.HasPrefix(text, "- ") && c.key != "annotations":
	case column > c.indent:
		if c.addEntry(column) {
			if c.nested = entry != nil && (entry[2] == "" || strings.ContainsAny(entry[2][:1], "|>")); entry == nil {
				c.fail(unevenEntries)
			}
		}
	case column < c.indent || entry == nil || strings.Contains(entry[1], placeholder):
		c.fail(computedMetadata)
	case entry[1] == "annotations" && (c.annotated || f.helper):
		c.fail(computedMetadata)
	default:
		if c.key, c.nested = entry[1], false; c.key == "annotations" {
			c.annotated, c.depth = true, len(f.conditions)
		}
	}
}

// addEntry notes a line below a key of the metadata, and reports whether it starts an annotation.
func (c *metadataCheck) addEntry(column int) bool {
	if c.key == "name" { // The annotations would be inserted into its value.
		c.fail(computedMetadata)
	}
	if c.key != "annotations" || c.nested && column > c.entryIndent {
		return false
	}
	if c.entryIndent = cmp.Or(c.entryIndent, column); column != c.entryIndent {
		c.fail(unevenEntries)
	}
	return true
}

// render examines an action that renders something.
func (c *metadataCheck) render(f *frame, t token) {
	if t.trims && strings.HasSuffix(strings.TrimSpace(f.line), ":") { // Its result is valid only if it starts with a line break.
		c.endLine(f)
	}
	pipeline, columns := cutIndentation(t.text)
	call, startsLine := soleCall().FindStringSubmatch(pipeline), strings.TrimSpace(f.line) == ""
	known := call != nil && c.defined[call[1]] != nil
	wholeLines := startsLine && (known || strings.Contains(pipeline, "toYaml"))
	if columns < 0 && !strings.Contains(pipeline, "indent ") && !wholeLines {
		if !scalarFilter().MatchString(pipeline) && c.defined.mention(pipeline, "annotations:", map[string]bool{}) {
			c.fail(computedMetadata)
		}
		f.line += placeholder // The line is examined when it ends.
		return
	}
	first, column := t.firstColumn(len(f.line), columns), f.offset+max(columns, 0)
	c.endLine(f)
	filled := slices.ContainsFunc(f.conditions, func(is string) bool { return ensuresOneOf(is, operandsOf(pipeline, f.variables)) })
	switch deep := column > c.indent; {
	case deep && c.key != "annotations", deep && c.nested && column > c.entryIndent, deep && printedEntry().MatchString(pipeline):
		c.addEntry(column)
	case deep && (first != max(columns, 0) || flowCall().MatchString(pipeline)):
		c.fail(unevenEntries)
	case deep && filled && (!known || strings.Contains(pipeline, "dict ")):
		c.addEntry(column) // It renders the value that the condition has checked.
	case known && c.calls < maxHelperCalls:
		c.calls++
		for _, body := range c.defined[call[1]] {
			helper := &frame{offset: column, variables: map[string][]string{}, helper: true}
			if filled {
				helper.conditions = []string{"."}
			}
			c.walk(helper, body)
		}
	case deep:
		c.fail(emptyMap)
	default:
		c.fail(computedMetadata)
	}
}

// firstColumn returns the column where the result of an action begins, given the column of the action and the indentation it adds.
func (t token) firstColumn(at, columns int) int {
	switch {
	case strings.HasSuffix(t.text, "trim"):
		return at
	case t.trims || strings.Contains(t.text, "nindent "):
		return max(columns, 0)
	}
	return at + max(columns, 0)
}
