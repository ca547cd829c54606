package address

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads settings that are code, or that have a default for a variable.

// maxNesting limits the defaults within defaults.
const maxNesting = 3

const (
	quotedName    = `["'](\w+)["']`
	quotedDefault = `["']([^"'\s]*)["']`
	// lookupFunction matches a name such as os.environ.get, getenv, System.getenv().getOrDefault or decouple.config.
	lookupFunction = `(?:[\w.:$]*(?i:env)\w*(?:\(\))?(?:\.\w+)?|(?:\w+\.)*\bconfig)`
	lookupCall     = lookupFunction + `\(\s*`
	// nameAndDefault matches the arguments of such a call with their parentheses.
	nameAndDefault = `\(\s*` + quotedName + castArgument + `\s*,\s*(?:default\s*[=:]\s*)?` + quotedDefault + castArgument + `[\s,]*\)`
	castArgument   = `(?:\s*,\s*cast\s*=\s*\w+)?`
)

var (
	// shellDefault matches ${NAME:-value} and its relatives, among them Spring's ${NAME:value} and ${some.name:value}. The groups that
	// match are the name and the value, as in the next two.
	shellDefault = lazyregexp.New(`\$\{(?:(?:env:)?(\w+):[-=]|([A-Z][A-Z0-9_]*)[-:]|(\w[\w-]*\.[\w.-]+):)((?:[^{}?+](?:[^{}]|\{\w+\})*)?)\}`)
	// argumentDefault matches a call such as env("NAME", "value").
	argumentDefault = lazyregexp.New(lookupFunction + nameAndDefault)
	// lookupArguments finds the arguments of such a call, which a formatter may have spread over several lines.
	lookupArguments = lazyregexp.New(nameAndDefault)
	// operatorDefault matches process.env.NAME || "value", getenv("NAME") or "value", and ENV.fetch("NAME") { "value" }.
	operatorDefault = lazyregexp.New(`(?:` + lookupCall + quotedName + `\s*\)|[\w.$]*(?i:env)\w*(?:\[` + quotedName + `\]|\.(\w+)))` +
		`\s*(?:(?:\|\||\?\?|\?:|or)\s*` + quotedDefault + `|\{\s*` + quotedDefault + `\s*\})`)

	// environmentObject matches the start of an expression that reads a variable.
	environmentObject = lazyregexp.New(`^(?:os\.environ|(?:process|import\.meta)\.env)\b`)
	codeExtensions    = []string{
		".py", ".js", ".mjs", ".cjs", ".ts", ".rb", ".php", ".lua", ".pl", ".exs", ".go", ".java", ".groovy", ".kts", ".hcl", ".tf", ".alloy",
		".river", ".jsonnet",
	}
)

// withDefaults returns the value of a setting in which each use of a variable with a default is replaced by that default, or by a
// plain use if the variable is in set.
func withDefaults(s Setting, set map[string]bool, left *allowance) string {
	if !mayHaveDefault(s.Value) || !left.take(len(s.Value)) {
		return s.Value
	}

	unwrapped := lookupArguments().ReplaceAllStringFunc(s.Value, func(list string) string {
		return strings.Join(strings.Fields(list), " ")
	})

	var text strings.Builder
	for line := range strings.Lines(unwrapped) {
		for i := 0; i < maxNesting && len(line) <= maxValue && mayHaveDefault(line); i++ {
			before := line
			line = replaceDefaults(line, s.Name, shellDefault(), "", set)
			line = replaceDefaults(line, s.Name, argumentDefault(), `"`, set)
			line = replaceDefaults(line, s.Name, operatorDefault(), `"`, set)
			if line == before {
				break
			}
		}
		text.WriteString(line)
	}
	return text.String()
}

func mayHaveDefault(text string) bool {
	signs := []string{"${", "env", "Env", "ENV", "config("}
	return slices.ContainsFunc(signs, func(part string) bool { return strings.Contains(text, part) })
}

// replaceDefaults replaces the matches of one form in a line of the setting with a name. quote surrounds each replacement.
func replaceDefaults(line, setting string, form *regexp.Regexp, quote string, set map[string]bool) string {
	var out strings.Builder
	end := 0
	for _, at := range form.FindAllStringSubmatchIndex(line, -1) {
		out.WriteString(line[end:at[0]])
		end = at[1]

		var groups []string
		for i := 2; i < len(at); i += 2 {
			if at[i] >= 0 {
				groups = append(groups, line[at[i]:at[i+1]])
			}
		}
		name, value := groups[0], groups[1]
		variable := strings.ToUpper(strings.Join(Words(name), "_")) // Spring reads some.name from SOME_NAME.

		isOverridden := name != setting && (set[name] || set[variable])
		switch {
		case isOverridden, sensitiveName().MatchString(name):
			out.WriteString("${" + variable + "}")
		case namesHost(name) && lacksKey(out.String(), setting):
			out.WriteString(name + "=" + quote + value + quote)
		default:
			out.WriteString(quote + value + quote)
		}
	}
	return out.String() + line[end:]
}

// lacksKey reports whether the value after a text begins a word, and has no key that says what it is.
func lacksKey(before, setting string) bool {
	if start := strings.TrimRight(before, `"'`); start != "" && !strings.ContainsAny(start[len(start)-1:], " \t=:,([{") {
		return false
	}

	key, _ := keyOf(before, setting)
	speaksAgainst := inboundName().MatchString(key) || doubtfulName().MatchString(key) || sensitiveName().MatchString(key)
	return !namesHost(key) && !speaksAgainst
}

// isCode reports whether a file is a program, by its name.
func isCode(file string) bool {
	return slices.Contains(codeExtensions, strings.ToLower(path.Ext(file)))
}

// isExpression reports whether a word without a port, between two parts of a line, is a name in a program and so no host.
func isExpression(before, word, after string, inCode bool) bool {
	if strings.HasPrefix(after, "(") || strings.HasPrefix(after, "[") || environmentObject().MatchString(word) {
		return true
	}

	isQuoted := strings.Count(before, `"`)%2 == 1 || strings.Count(before, "'")%2 == 1 || strings.Count(before, "`")%2 == 1
	return inCode && !isQuoted
}
