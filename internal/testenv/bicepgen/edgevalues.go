package bicepgen

import "strings"

// operations holds the patterns of constant expressions by the kind of their result. # and a letter is an operand of a
// kind of edgeValues, or: v of any kind, j a JSON text, J a JSON file, Y a YAML file.
var operations = map[kind][]string{
	text: {
		"'${#s}-${#v}'", "string(#v)", "concat(#s, #s)", "concat(#s, #i, #b)", "concat(any(#v), any(#v))", "toLower(#s)", "toUpper(#s)",
		"trim(#s)", "substring(#s, #n)", "substring(#s, #n, #n)", "replace(#s, #k, #s)", "take(#s, #i)", "skip(#s, #n)", "first(#s)",
		"last(#s)", "padLeft(#s, #n)", "padLeft(#i, #n, #k)", "join(#S, #k)", "join(any(#A), #k)", "format(#p, #v, #v)", "format(#N, #i)",
		"format(#N, #.)", "uniqueString(#s)", "uniqueString(#s, #s)", "guid(#s)", "guid(#s, #s)", "base64(#s)", "base64ToString(#6)",
		"base64ToString(base64(#s))", "uriComponent(#s)", "uriComponentToString(#e)", "uriComponentToString(uriComponent(#s))",
		"uri(#u, #r)", "uri(#u, #r)", "dataUri(#v)", "dataUriToString(#D)", "dataUriToString(dataUri(#s))", "dateTimeAdd(#t, #d)",
		"dateTimeAdd(#t, 'P1D')", "dateTimeAdd('2024-01-31T10:20:30Z', #d)", "dateTimeAdd('2024-03-05T04:05:06.078Z', 'PT12H', #f)",
		"dateTimeFromEpoch(#i)", "cidrHost(#c, #i)", "cidrSubnet(#C, #n)", "#b ? #s : #s", "reduce(#S, #s, (a, x, i) => '${a}${i}${x}')",
	},
	number: {
		"#i + #i", "#i - #i", "#i * #i", "#i / #i", "#i % #i", "-(#i)", "#i - #n * #n % #n", "length(#s)", "length(#A)", "length(#o)",
		"length(any(#v))", "int(#z)", "int(any(#v))", "min(#i, #i)", "max(#i, #i, #i)", "min(#I)", "max(#I)", "max(any(#A))", "indexOf(#s, #k)",
		"lastIndexOf(#s, #k)", "indexOf(#A, #v)", "lastIndexOf(#S, #k)", "dateTimeToEpoch(#t)", "reduce(#I, #i, (a, x) => a + x)",
	},
	boolean: {
		"!#b", "#b && #b", "#b || #b", "#b || 1 / #n > 0", "#b && 1 / #n > 0", "any(#v) == any(#v)", "#o == #o", "#A != #A", "#k == #k",
		"#k =~ #k", "#s !~ #s", "#i < #i", "#i >= #i", "#s <= #s", "#k > #k", "#k < #k", "any(#v) < any(#v)", "any(#.) >= #n", "any(#.) == #n",
		"empty(any(#v))", "contains(#s, #k)", "contains(#S, #k)", "contains(#A, #v)", "contains(#o, #k)", "contains(any(#v), any(#v))",
		"startsWith(#s, #k)", "endsWith(#s, #k)", "bool(#z)", "bool(#v)",
	},
	texts: {
		"split(#s, #k)", "split(#s, #S)", "objectKeys(#o)", "sort(#S, (a, b) => a < b)", "sort(#S, (a, b) => a >= b)", "union(#S, #S)",
		"sort(#S, (a, b) => length(a) <= length(b))", "sort(#S, (a, b) => length(a) > length(b))", "filter(#S, x => x != #k)",
		"map(#S, (x, i) => '${i}${x}')", "intersection(#S, #S)", "map(items(#o), x => x.key)",
	},
	numbers: {"range(#i, #n)", "sort(#I, (a, b) => a % 3 < b % 3)", "sort(#I, (a, b) => a % 2 >= b % 2)", "filter(#I, (x, i) => i != #n)"},
	'A': {
		"array(#v)", "[#v, #v]", "[...#A, #v]", "concat(#A, #A)", "union(#A, #A)", "union(#A, #A, #I)", "intersection(#A, #A)",
		"take(#A, #n)", "skip(#A, #i)", "flatten([#A, #A])", "flatten(any(#A))", "items(#o)", "map(#A, x => x ?? #v)", "filter(#A, x => any(x))",
	},
	object: {
		"{'${#k}': #v, '${#k}': #v}", "{...#o, ...#o}", "{a: #v, ...#o}", "union(#o, #o)", "union(#o, #o, #o)", "union({a: #v}, {a: #v})",
		"intersection(#o, #o)", "shallowMerge([#o, #o])", "shallowMerge(any(#A))", "toObject(#S, x => x)", "toObject(#I, x => any(x))",
		"toObject(#S, x => take(x, 1), x => length(x))", "groupBy(#S, x => take(x, 1))", "groupBy(#A, x => any(x))",
		"mapValues(#o, x => [x])", "parseCidr(#c)",
	},
	'v': {
		"any(#v) ?? #v", "any(#o)[#k]", "any(#o)[?#k]", "any(#A)[#n]", "any(#A)[?#n]", "any(#v)[?any(#v)]", "any(#v).?a", "any(#o).?a.b",
		"any(#o).?a.?b", "any(#o).?a[0]", "any(#o).A", "first(#A)", "last(#A)", "#b ? #v : 1 / #n", "json(#j)", "string(json(#j))",
		"json(#j)", "json(#j)", "base64ToJson(base64(#j))", "loadJsonContent(#J)", "loadJsonContent(#J)",
		"loadYamlContent(#Y)", "loadYamlContent(#Y)", "loadYamlContent(#Y)",
	},
}

// edgeValues holds the literals of each kind of operand.
var edgeValues = map[kind][]string{
	'0':     {"null"},
	'.':     {"json('1.5')", "json('2.0')", "json('-0.25')", "json('1234567.891')", "json('1e21')", "json('0.00001')", "json('0.1')"},
	boolean: {"true", "false"},
	number: strings.Fields("0 1 -1 2 7 -7 10 255 1000 1700000000 2147483647 2147483648 -2147483649 9007199254740993 " +
		"9223372036854775807 -9223372036854775807"),
	'n': strings.Fields("0 0 1 1 2 3 5 12 -1"),
	// Each is a network and a new prefix length. The real evaluator lists all the subnets, so they must be few.
	'C': {
		"'10.0.0.0/16', 24", "'10.1.2.3/24', 26", "'10.0.0.0/16', 16", "'10.0.0.0/16', 8", "'10.0.0.0/30', 32", "'10.0.0.0/30', 33",
		"'0.0.0.0/0', 2", "'10.0/16', 17", "'fdad:3236:5555::/48', 52", "'FD00::/126', 128", "'a/8', 9",
	},
	text: quoteAll("", "a", "A", "abc", "aBc", "a,b,,c", "abab", "aaa", " a b\t\n", "\u00a0a\u2003", "DB_HOST", "a-b", "it's", `"q"\`, "[x]",
		"[[x]", "{0}", "<a&b>+c", "é", "e\u0301", "Straße", "İıI", "ΟΔΟΣ", "日本語", "a😀b", "10", "9", "true", "null", "2024-01-02T03:04:05Z",
		"~!*()/?=%", "\u0001\u007f\u2028"),
	'k': quoteAll("", "a", "a", "A", "b", "B", "ab", "aa", ",", " ", "-", "_", "0", "é", "É", "ß", "ss", "i", "😀"),
	'z': quoteAll("0", "1", "2", "-5", "+5", "007", " 12 ", "1.0", "1e3", "0x10", "1,000", "", "9223372036854775807", "9223372036854775808",
		"true", "TRUE", " False ", "yes"),
	texts: {
		"[]", "['']", "['a']", "['a', 'A', 'a']", "['b', 'a', 'B', 'ab']", "['ab', 'a']", "['a', 'ab']", "[',', ' ']",
		"['10', '9', '_', '-', 'é', 'z']",
		"['web', 'db', 'worker', 'dns']", "split('q,w,e,r,t,y,u,i,o,p,aa,s,d,f,gg,h,j,k,l,zz,x,c', ',')",
	},
	numbers: {"[]", "[0]", "[3, 1, 2]", "[1, 1, -1]", "[4, 2, 6, 3]", "[2147483648, 5]", "range(0, 20)"},
	'A': {
		"[]", "[null]", "[null, 1, null]", "[1, '1', true]", "['a', 'A']", "[[], [1], [1]]", "[[1, [2]], null]", "[{}, {a: 1}, {A: 1}]",
		"[{a: 1, b: 2}, {b: 2, a: 1}]", "[{a: null}, {}]", "[true, false]", "[1, json('1.0'), json('2.5')]", "['', 0]",
	},
	object: {
		"{}", "{a: 1}", "{A: 2}", "{a: null}", "{a: 'x', b: null}", "{b: 2, a: 1}", "{a: 1, b: 2}", "{a: 'X'}", "{a: {b: 1, c: 2}}",
		"{a: {b: null, d: null}}", "{a: {B: [1]}}", "{a: [1, 2]}", "{a: [null, 3]}", "{a: {}}", "{a: []}", "{'': 0, 'a.b': true}",
		"{DB_HOST: 1, DBNAME: 2, db2: 3, 'db-x': 4}", "{'10': 1, '9': 2, _: 3, Z: 4, 'é': 5, '[': 6, f: 7}", `{'it\'s': '"\\\n'}`,
	},
	'p': quoteAll("{0}", "{1}{0}", "{{{0}}}", "{0,5}|{1,-5}|", "{2}", "{", "}", "{0 }", "{ 0}", "{0:}", "{a}", "{0:D3}", "{00}", "", "{0, 3}"),
	'N': quoteAll("{0}", "{0:D}", "{0:d5}", "{0:N}", "{0:N0}", "{0:F1}", "{0:E2}", "{0:G}", "{0:G3}", "{0:P1}", "{0:X}", "{0:x4}", "{0:C}",
		"{0:000}", "{0:#,##0.00}", "{0:0.#}", "{0:0;(0);z}", "{0:0%}", "{0,8:0.0e0}", "{0:Q}", "{0:R}"),
	'6': quoteAll("", "YQ==", "YQ", "YQ=", "YWJj", " YW\nJj ", "YW Jj", "w6k=", "/w==", "77u/YQ==", "-_8=", "YR==", "!"),
	'e': quoteAll("", "a+b", "a%20b", "a%2Bb", "%", "100%", "%zz", "%4", "%C3%A9", "%c3%a9", "%E9", "%u00e9", "é", "%25%32%30", "%00"),
	'u': quoteAll("https://example.com", "https://example.com/", "https://example.com/a/b", "https://example.com/a/b/",
		"HTTP://Example.COM:80/A", "https://example.com:8443/a?x=1#f", "https://u:p@example.com/a b/", "redis://cache:6379",
		"example.com/a", "",
		"https://[::1]:443/a/../b/"),
	'r': quoteAll("", "c", "c/", "/c", "//other.example/c", "../c", "../../../c", "./c", "?y=2", "#g", "c d", "c%20d", "é",
		"c?y=a b&z=é", "a:b", "https://other.example", "c//d", `c\d`, "%", "%41%2F",
		"{c}|[d]"),
	'D': quoteAll("data:text/plain;charset=utf8;base64,YQ==", "data:;base64,w6k=", "data:,a%20b+c", "data:text/plain,a,b", "DATA:;BASE64,YQ==",
		"data:application/json;base64,e30=", "data:text/plain;charset=utf-8;base64,YQ==", "data:;base64,!", "data:", "a", ""),
	't': quoteAll("2024-01-31T10:20:30Z", "2024-02-29T23:59:59.1234567Z", "2024-01-31T10:20:30+02:00", "2024-01-31T10:20:30", "2024-01-31",
		"2024-01-31 10:20:30Z", "2024-01-31 10:20:30", "20240131T102030Z", "01/31/2024 10:20:30", "1/2/2024", "Wed, 31 Jan 2024 10:20:30 GMT",
		"2024-01-31T10:20Z", "1969-12-31T23:59:59Z", "0001-01-01T00:00:00Z", "9999-12-31T23:59:59Z", "2023-02-29", "", "soon"),
	'd': quoteAll("P1D", "-P1D", "P1M", "P1Y", "P1Y2M3DT4H5M6S", "P13M", "P2W", "PT36H", "PT0.5S", "PT90M", "-PT1S", "P0D", "P", "PT", "p1d",
		"P1.5D", "+P1D", "P-1D", "1.00:00:00", ""),
	'f': quoteAll("", "u", "o", "s", "r", "d", "D", "g", "G", "t", "T", "f", "F", "m", "y", "U", "q", "yyyy-MM-dd", "yyyyMMddTHHmmssZ",
		"yy M d h m s", "ddd MMM dddd MMMM", "hh:mm tt", "ss.fff", "ss.FFFFFF", "zzz K", `'at' H\h`, "%d", "HHH",
		"yyyyy/MM"),
	'c': quoteAll("10.0.0.0/16", "10.0.0.0/8", "10.1.2.3/24", "192.168.0.0/30", "192.168.0.0/31", "192.168.0.1/32", "0.0.0.0/0", "10.0.0.0",
		"10.0.0.0/33", "010.0.0.0/8", "10.0/16", "fdad:3236:5555::/48", "FD00::1/127", "::/0", "fd00::/128", "", "a/8"),
}

// jsonDocuments are the shapes of JSON texts, where # is one of jsonScalars.
var jsonDocuments = []string{
	"#", "#", "#", "#", "[#]", `{"a": #}`, `{"a": #}`, " # \n", "[#, #,]", "[#,,#]", "[,]", "[# #]", `{"a": #,}`, `{"a": #,,}`, "{,}",
	`{a: #}`, `{'a': #}`, `{$a_1: #, 2: #}`, `{a-b: #}`, `{é: #}`, `{"a": #, "b": 1, "a": #}`, `{"a": #, "A": #}`,
	`{"a": {"b": #}, "a": {"c": 1}}`, "/* c */ #", "// c\n#", "# // c", "[#, /* c */ #]", "[# /* c */, // d\n]",
	`{/* c */ "a": /* d */ #}`, `{"a" /* c */ : #}`, "# #", "#,", "#]", "[#", `{"a": #`, `{"a"}`, `{"a":}`, `{"a" = #}`, "", " ",
	"\ufeff#", "\u00a0#", "[\v#\f]", `{"$type": #}`,
}

var jsonScalars = append(strings.Fields(`0 1 -1 1 2 .5 -.5 5. 0.5 1.0 1.50 +1 -0 -0.0 1e3 1E-2 1.5e+2 1e400 1e 010 08 -010 00.5 0x1F
	0XfF -0x1 1_000 - . 9223372036854775807 9223372036854775808 123456789012345678901234567890 0.1234567890123456789 NaN Infinity
	-Infinity true false null True NULL undefined nul abc "" "a" "a" 'a' 'it\'s' "it\'s" 'q"' "\u00e9" "\ud83d\ude00" "\ud83d" "\u12"
	"\x41" "\/\b\f" "\q" "[x]" "a "2024-01-02T03:04:05Z" "2024-01-02T03:04:05.000+02:00" "/Date(0)/" [] {}
	[null]`), "\"a\nb\"", "\"a\tb\"")

// yamlDocuments are the shapes of YAML files, where # is one of yamlScalars.
var yamlDocuments = []string{
	"v: #", "v: #", "v: #", "v: #", "v: #", "v: #", "- #", "v: [#, 1]", "v: '#'", "v: !!str #", "#: 1", "v: &x #\nw: *x", "v: |\n  #\n",
	"v: #\n---\nw: 1", "v: #\nv: 2", "v: #\nV: 2", "a: &x {v: #}\nb:\n  <<: *x\n  w: 1",
}

var yamlScalars = append(strings.Fields(`0 -0 7 -7 +7 007 010 0644 089 -010 012345670123 0o17 0x1F 0X1F -0x1F 0b101 1_000 1_0.5 1,000
	1:30 1.0 1.10 1. .5 -.5 +.5 01.5 1e3 1E3 1.5e-3 12e03 1e400 2147483648 9223372036854775807 9223372036854775808
	123456789012345678901234567890 3.141592653589793 1.2.3 .inf -.inf .Inf .nan NaN true True TRUE tRue false yes No on off y n null Null
	NULL ~ 2024-01-02 2024-01-02T03:04:05Z abc é`), "")
