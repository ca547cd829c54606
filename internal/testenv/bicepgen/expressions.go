package bicepgen

import (
	"regexp"
	"strings"
)

// kind is the type of an expression. In a pattern, # and the letter of a kind mean an expression of that kind,
// #v for one of any kind, and #+ and a letter declare a variable of a lambda for the rest of the pattern.
type kind byte

const (
	text     kind = 's'
	number   kind = 'i'
	boolean  kind = 'b'
	optional kind = 'q' // a string or null
	texts    kind = 'S'
	numbers  kind = 'I'
	object   kind = 'o'
	item     kind = 'r' // an object with a name and a size
	items    kind = 'R'
)

var (
	kinds   = []kind{text, text, text, number, number, boolean, optional, texts, numbers, object, item, items}
	arrayOf = map[kind]kind{text: texts, number: numbers, item: items}
)

// availability orders the places of a program by the values that they may use.
type availability int

const (
	inFunctions availability = iota
	inDefaults
	atStart
	atRuntime
)

// value is a pattern that uses a declaration.
type value struct {
	pattern string
	kind    kind
	from    availability
}

var literals = map[kind][]string{
	text: {
		"'a'", "'web'", "'Two Words'", "''", `'it\'s'`, "'[x]'", "'[y'", "'{0}'", `'\${z}\n\\'`, `'é\u{1F600}'`, `'<"&">'`, "'''\nraw ${x}'''",
	},
	number:   {"0", "1", "2", "3", "42", "-7", "4294967296"},
	boolean:  {"true", "false"},
	optional: {"null", "'set'"},
	texts:    {"['a', 'b']", "['[c]']", "[\n'd'\n'e' // last\n]"},
	numbers:  {"[1, 2, 3]", "[-1]"},
	object:   {"{}", "{key: 'v'}", "{'a-b': 1, '[k]': [null, {}], empty: []}"},
	item:     {"{name: 'n', size: 2}"},
	items:    {"[{name: 'x', size: 1}, {name: 'y', size: 5}]"},
}

var patterns = map[kind][]string{
	text: {
		"'${#s}'", "'${#s}-${#i}'", "'[{${#v}}]'", `'\'${#s}'`, "toLower(#s)", "sys.toUpper(#s)", "trim(#s)", "concat(#s, #s)", "string(#v)",
		"replace(#s, 'a', #s)", "substring('abc${#s}', 1, 2)", "take(#s, #i)", "skip(#s, 1)", "padLeft(#i, 5, '0')", "join(#S, #s)",
		"format('{0}:{1}', #s, #i)", "uniqueString(#s)", "guid(#s, #s)", "base64(#s)", "base64ToString(base64(#s))", "uriComponent(#s)",
		"uri('https://example.com/', #s)", "dataUri(#s)", "first(#S)!", "last(#s)", "#S[0]", "#r.name", "#r['name']", "(#q ?? #s)",
		"reduce(#S, '', (#+s, #+s) => '${#s}${#s}')", "cidrHost('10.0.0.0/8', #i)", "dateTimeAdd(#s, 'P1D')", "environment().name",
		"deployment().name", "az.tenant().tenantId", "resourceId('Demo.Store/shelves', #s)", "any(#o)[#s]", "any(#o).a['b-c'][#i]",
		"loadTextContent('note.txt')", "loadFileAsBase64('note.txt')", "loadJsonContent('data.json').name",
	},
	number: {
		"(#i + #i)", "(#i - #i * 2)", "(#i / 2 + #i % 3)", "(#i - #i - 1)", "-(#i)", "length(#S)", "length(#s)", "length(#o)", "int(#s)",
		"min(#i, #i)", "max(#I)", "indexOf(#s, #s)", "lastIndexOf(#I, #i)", "#r.size", "#I[0]", "(#R[?0].size ?? #i)",
		"reduce(#I, 0, (#+i, #+i) => #i + #i)", "loadYamlContent('data.yaml', '.size')",
	},
	boolean: {
		"!(#b)", "(#b && #b)", "(#b || #b && #b)", "(#v == #v)", "(#q != null)", "(#s =~ #s)", "(#s !~ #s)", "(#i < #i)", "(#i + 1 >= #i)",
		"(#s > #s)", "(#i <= #i == #b)", "empty(#q)", "empty(#S)", "contains(#S, #s)", "contains(#o, #s)", "startsWith(#s, #s)", "bool(#s)",
	},
	optional: {"#r.?name", "any(#o).?a.b", "any(#o).?a.?b", "(any(#o).?a).b", "#S[?0]", "#R[?0].name", "any(#o)[?#s][0]", "first(#S)"},
	texts: {
		"[#s]", "[#s, #s]", "[...#S, #s]", "[#s, ...#S, ...#S]", "split(#s, ',')", "concat(#S, #S)", "union(#S, #S)", "take(#S, 2)",
		"map(#R, #+r => #s)", "map(#S, (#+s, #+i) => #s)", "filter(#S, #+s => #b)", "flatten([#S, #S])", "objectKeys(#r)", "array(#s)",
		"map(items(#r), e => e.key)", "loadJsonContent('data.json', '$.list')",
	},
	numbers: {"[#i, #i]", "range(#i, 3)", "range(0, length(#S))", "map(#S, #+s => #i)", "sort(#I, (#+i, #+i) => #b)", "[...#I]"},
	object: {
		"{one: #v}", "{\nfirst: #v\n'se cond': #v\n}", "{'k${#s}': #v}", "{...#o, more: #v}", "{a: #v, ...#o}", "union(#o, #r)",
		"intersection(#o, #o)", "shallowMerge([#o, #o])", "toObject(#R, #+r => #s)", "groupBy(#S, #+s => #s)",
		"mapValues({n: #i}, #+i => #v)", `json('{"j": [1]}')`, "loadJsonContent('data.json')", "loadYamlContent('data.yaml')",
	},
	item:  {"{name: #s, size: #i}", "{...#r, size: #i}", "#R[0]", "last(#R)!"},
	items: {"[#r]", "[#r, #r]", "map(#S, #+s => #r)", "filter(#R, #+r => #b)", "concat(#R, #R)"},
}

// faults are patterns that are wrong in most places.
var faults = []string{
	"#v", "#v", "#v", "#v", "null", "missing", "toLowr(#s)", "toLower()", "length(#i)", "sys.other()", "#r.nam", "#r.colour", "#S['a']",
	"#r[0]", "#s.length", "#s.trim()", "[1][2]", "(#s + #s)", "!#i", "(#i ? 1 : 2)", "utcNow()", "add(1, 2)", "(x => x)", "string", "az",
	"[for x in #S: x]", "[...#o]", "{...#S}", "{a: 1, a: 2}", "reference(#s).x", "listKeys(#s, 'v').k", "map(#S, () => 1)",
	"filter(#I, x => x)", "9223372036854775808", "loadTextContent('absent.txt')", "json('{')", "resourceGroup().location", "var3", "res3.id",
}

// expression returns an expression of a kind with at most the given depth of patterns.
func (g *generator) expression(k kind, depth int) string {
	if g.untilFault--; g.untilFault == -1 {
		if len(g.values) > 0 && g.oneIn(4) {
			return g.expand(pick(g, g.values...).pattern, 0)
		}
		return g.expand(pick(g, faults...), 0)
	}
	if k == 'v' {
		k = pick(g, kinds...)
	}
	if depth > 0 && !g.oneIn(3) {
		if hole := "#" + string(k); g.oneIn(8) {
			return g.expand(pick(g, "(#b ? "+hole+" : "+hole+")", "("+hole+")", "any("+hole+")"), depth-1)
		}
		return g.expand(pick(g, patterns[k]...), depth-1)
	}
	var usable []string
	for _, v := range g.values {
		if v.kind == k && v.from <= g.visible {
			usable = append(usable, v.pattern)
		}
	}
	if depth >= -1 && usable != nil && !g.oneIn(5) {
		latest := max(g.random.IntN(len(usable)), g.random.IntN(len(usable))) // Local variables come last.
		return g.expand(usable[latest], depth-1)
	}
	return pick(g, literals[k]...)
}

// notInterpolable matches line breaks and the literals of arrays and objects, which a string cannot hold.
var notInterpolable = regexp.MustCompile(`(^|[( !])[\[{]|\n`)

// expand fills the holes of a pattern.
func (g *generator) expand(pattern string, depth int) string {
	defer g.endScope(len(g.values))
	parts := strings.Split(pattern, "#")
	for i, part := range parts[1:] {
		k := kind(part[0])
		if k == '+' {
			parts[i+1] = g.local(kind(part[1])) + part[2:]
			continue
		}
		x := g.expression(k, depth)
		for strings.HasSuffix(parts[i], "${") && notInterpolable.MatchString(x) {
			x = g.expression(k, depth)
		}
		parts[i+1] = x + part[1:]
	}
	return strings.Join(parts, "")
}

func (g *generator) provide(k kind, from availability, patterns ...string) {
	for _, pattern := range patterns {
		g.values = append(g.values, value{pattern, k, from})
	}
}

func (g *generator) local(k kind) string {
	name := g.name("x")
	g.provide(k, inFunctions, name)
	return name
}

// endScope forgets the values that were added since there were count of them.
func (g *generator) endScope(count int) { g.values = g.values[:count] }

// loop returns a for expression whose body may use the loop's variables.
func (g *generator) loop(body func() string) string {
	defer g.endScope(len(g.values))
	k, visible := pick(g, text, number, item), g.visible
	g.visible = atStart
	source := g.expression(arrayOf[k], 1)
	g.visible = visible
	variables := g.local(k)
	if g.oneIn(2) {
		variables = "(" + variables + ", " + g.local(number) + ")"
	}
	return "[for " + variables + " in " + source + ": " + body() + "]"
}

// valueOrLoop returns an expression for a place that allows a loop, and its kind.
func (g *generator) valueOrLoop() (string, kind) {
	if g.oneIn(4) {
		k := pick(g, text, number, item)
		return g.loop(func() string { return g.expression(k, 2) }), arrayOf[k]
	}
	k := pick(g, kinds...)
	return g.expression(k, 2), k
}
