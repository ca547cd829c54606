package address

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file finds the settings that stand beside an address in a text.

const (
	// maxNeighbors is the number of lines before and after an address in which its port and database are looked for.
	maxNeighbors = 8
	// maxSection is the number of lines before an address in which the start of its section is looked for. It also
	// limits the search for its siblings, in both directions.
	maxSection = 100
)

var (
	detailInText = lazyregexp.New(`(?i)([\w.-]*(?:port|(?:database|db)(?:[_.-]?name)?))["']?(\s*[:=]\s*| +)["']?([\w.-]+)`)
	pairInText   = lazyregexp.New(`([\w.-]+)["']?[ \t]*[:=][ \t]*["']?([\w.-]+)`)
	// sectionHeader matches the start of a section of INI or TOML, and parentKey that of a block of YAML, JSON or XML.
	sectionHeader = lazyregexp.New(`^\s*\[+(\w[^\[\]]*)\]+\s*(?:[#;].*)?$`)
	parentKey     = lazyregexp.New(`^[\s"'<-]*([\w.-]+)`)
	// objectKey matches the key before an opening brace.
	objectKey = lazyregexp.New(`([\w.-]+)["']?\s*[:=]\s*$`)
)

func indent(line string) int {
	return len(line) - len(strings.TrimPrefix(strings.TrimLeft(line, " \t"), "- "))
}

func isDatabaseSection(name string) bool {
	return slices.ContainsFunc(Words(name), func(word string) bool {
		return word == "db" || word == "database" || word == "databases" || TechnologyNamed(word).HasDatabases()
	})
}

// inDatabaseSection reports whether the section of a line, or a block around it, is about a database.
func inDatabaseSection(lines []string, at int) bool {
	depth := indent(lines[at])
	for _, line := range slices.Backward(lines[max(at-maxSection, 0):at]) {
		if m := sectionHeader().FindStringSubmatch(line); m != nil {
			return isDatabaseSection(m[1])
		}
		if m := parentKey().FindStringSubmatch(line); m != nil && indent(line) < depth {
			depth = indent(line)
			if isDatabaseSection(m[1]) {
				return true
			}
		}
	}
	return false
}

// block returns the equally indented lines around lines[at], without comments. An empty line ends the block unless loose is set.
func block(lines []string, at int, loose bool) []string {
	continues := func(i int) bool { // The line is not the start of a list item or a section.
		text := strings.TrimSpace(lines[i])
		return (text != "" || loose) && !strings.HasPrefix(text, "- ") && !strings.HasPrefix(text, "[") && indent(lines[i]) == indent(lines[i-1])
	}
	first, last := at, at
	for first > max(at-maxNeighbors, 0) && continues(first) {
		first--
	}
	for last < min(at+maxNeighbors, len(lines)-1) && continues(last+1) {
		last++
	}
	return slices.DeleteFunc(slices.Clone(lines[first:last+1]), isComment)
}

// siblings returns the lines of the mapping, list item or section that a line is in, without those of nested blocks.
func siblings(lines []string, at int) (all []string) {
	depth := indent(lines[at])
	for _, step := range []int{-1, 1} {
		for i := at + max(step, 0); i >= max(at-maxSection, 0) && i < min(at+maxSection, len(lines)); i += step {
			text := strings.TrimSpace(lines[i])
			if text == "" || isComment(text) || indent(lines[i]) > depth || len(text) > maxValue {
				continue
			}
			item := strings.HasPrefix(text, "- ")
			if indent(lines[i]) < depth || text == "---" || strings.HasPrefix(text, "[") || (item && step > 0) {
				break
			}
			all = append(all, text)
			if item {
				break
			}
		}
	}
	return all
}

// inlineObject returns the key and the text of the innermost braces around a column, without nested objects. The text is empty if
// the line has none.
func inlineObject(line string, column int) (key, text string) {
	type object struct {
		start int
		text  []byte
	}
	var open []object
	for i := max(column-maxValue, 0); i < min(column+maxValue, len(line)); i++ {
		switch last := len(open) - 1; {
		case line[i] == '{':
			open = append(open, object{start: i})
		case last < 0:
		case line[i] != '}':
			open[last].text = append(open[last].text, line[i])
		case open[last].start > column || i < column || strings.HasSuffix(line[:open[last].start], "$"): // ${NAME} is no object.
			open = open[:last]
		default:
			if m := objectKey().FindStringSubmatch(line[max(open[last].start-maxContext, 0):open[last].start]); m != nil {
				key = m[1]
			}
			return key, string(open[last].text)
		}
	}
	return "", ""
}

// details returns the ports, databases, drivers and hosts beside the address that starts at a column. The nearest value of a key counts:
// that in the same object or line, then that in the lines around it, and then that of a sibling.
func details(lines []string, at, column int, address Setting) []Setting {
	section := inDatabaseSection(lines, at)
	if key, text := inlineObject(lines[at], column); text != "" {
		return detailsIn([]string{text}, address.Value, section || isDatabaseSection(key))
	}
	var all []Setting
	if addressName().MatchString(address.Name) {
		all = detailsIn(siblings(lines, at), address.Value, false)
		if slices.Contains(all, Setting{Name: address.Name}) { // The key is repeated, so the siblings describe several servers.
			all = nil
		}
		// A distant port or driver is too likely to be that of something else.
		all = slices.DeleteFunc(all, func(s Setting) bool { return !isDatabaseKey(s.Name) && !hostName().MatchString(s.Name) })
	}
	for _, around := range [][]string{block(lines, at, section), lines[at : at+1]} {
		nearer := detailsIn(around, address.Value, section)
		all = append(slices.DeleteFunc(all, func(s Setting) bool { return slices.ContainsFunc(nearer, s.sameName) }), nearer...)
	}
	return all
}

func (s Setting) sameName(other Setting) bool { return s.Name == other.Name }

// detailsIn returns the details in some lines. A key that has several values gets none, because they belong to several addresses.
func detailsIn(lines []string, address string, section bool) (all []Setting) {
	add := func(s Setting) {
		if i := slices.IndexFunc(all, s.sameName); i < 0 {
			all = append(all, s)
		} else if all[i].Value != s.Value {
			all[i].Value = ""
		}
	}
	for _, line := range lines {
		if len(line) > maxValue {
			continue
		}
		for _, m := range pairInText().FindAllStringSubmatch(line, -1) {
			if (section && strings.EqualFold(m[1], "name")) || driverName().MatchString(m[1]) || hostName().MatchString(m[1]) {
				add(Setting{Name: m[1], Value: m[2]})
			}
		}
		for _, m := range detailInText().FindAllStringSubmatch(line, -1) {
			// In db:5432, db is the host and not a key.
			if (strings.TrimSpace(m[2]) != "" || strings.HasPrefix(m[1], "-")) && !strings.HasSuffix(address, m[0]) {
				add(Setting{Name: m[1], Value: m[3]})
			}
		}
	}
	return all
}
