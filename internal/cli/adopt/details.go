package adopt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core/lazyregexp"
)

// This file finds the settings that stand beside an address in a text.

const (
	// maxNeighbors is the number of lines before and after an address in which its port and database are looked for.
	maxNeighbors = 8
	// maxSection is the number of lines before an address in which the start of its section is looked for.
	maxSection = 100
)

var (
	detailInText = lazyregexp.New(`(?i)([\w.-]*(?:port|(?:database|db)(?:[_.-]?name)?))["']?(\s*[:=]\s*| +)["']?([\w.-]+)`)
	pairInText   = lazyregexp.New(`([\w.-]+)["']?[ \t]*[:=][ \t]*["']?([\w.-]+)`)
	// sectionHeader matches the start of a section of INI or TOML, and parentKey that of a block of YAML, JSON or XML.
	sectionHeader = lazyregexp.New(`^\s*\[+(\w[^\[\]]*)\]+\s*(?:[#;].*)?$`)
	parentKey     = lazyregexp.New(`^[\s"'<-]*([\w.-]+)`)
	inlineSection = lazyregexp.New(`([\w.-]+)["']?\s*[:=]\s*\{([^{}]*)\}`)
)

func indent(line string) int {
	return len(line) - len(strings.TrimPrefix(strings.TrimLeft(line, " \t"), "- "))
}

func isDatabaseSection(name string) bool {
	return slices.ContainsFunc(words(name), func(word string) bool {
		return word == "db" || word == "database" || word == "databases" || technologyNamed(word).hasDatabases()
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
			if depth = indent(line); isDatabaseSection(m[1]) {
				return true
			}
		}
	}
	return false
}

// block returns the equally indented lines around one, without comments. An empty line ends it unless it is loose.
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
	return slices.DeleteFunc(slices.Clone(lines[first:last+1]), func(line string) bool { return len(line) > maxValue || isComment(line) })
}

// details returns the ports, databases, drivers and hosts beside an address. It omits a key that has several values, because
// they belong to several addresses.
func details(lines []string, at int, address string) (all []setting) {
	section := inDatabaseSection(lines, at)
	around := block(lines, at, section)
	if len(lines[at]) <= maxValue {
		for _, m := range inlineSection().FindAllStringSubmatch(lines[at], -1) {
			if isDatabaseSection(m[1]) && strings.Contains(m[2], address) {
				section, around = true, []string{m[2]}
			}
		}
	}
	// A key such as database comes later than name, and so takes precedence.
	for _, m := range pairInText().FindAllStringSubmatch(strings.Join(around, "\n"), -1) {
		if section && strings.EqualFold(m[1], "name") || driverName().MatchString(m[1]) || hostName().MatchString(m[1]) {
			all = append(all, setting{name: m[1], value: m[2]})
		}
	}
	for _, line := range around {
		for _, m := range detailInText().FindAllStringSubmatch(line, -1) {
			// In db:5432, db is the host and not a key.
			if (strings.TrimSpace(m[2]) != "" || strings.HasPrefix(m[1], "-")) && !strings.HasSuffix(address, m[0]) {
				all = append(all, setting{name: m[1], value: m[3]})
			}
		}
	}
	values, ambiguous := map[string]string{}, map[string]bool{}
	for _, s := range all {
		values[s.name] = cmp.Or(values[s.name], s.value)
		ambiguous[s.name] = ambiguous[s.name] || s.value != values[s.name]
	}
	return slices.DeleteFunc(all, func(s setting) bool { return ambiguous[s.name] })
}
