package template

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

func stringFunctions() []function {
	return []function{
		{name: "string", min: 1, max: 1, makesText: true, eval: func(e *evaluator, args []any) (any, error) {
			return toString(args[0]), nil
		}},
		{name: "concat", min: 1, max: -1, makesText: true, eval: concat},
		{name: "format", min: 1, max: -1, makesText: true, eval: format},
		{name: "toLower", min: 1, max: 1, eval: onString(toLower)},
		{name: "toUpper", min: 1, max: 1, eval: onString(toUpper)},
		{name: "trim", min: 1, max: 1, eval: onString(strings.TrimSpace)},
		{name: "substring", min: 2, max: 3, eval: substring},
		{name: "replace", min: 3, max: 3, eval: replace},
		{name: "split", min: 2, max: 2, eval: split},
		{name: "join", min: 2, max: 2, makesText: true, eval: twoArgs(join)},
		{name: "startsWith", min: 2, max: 2, eval: stringPredicate(hasPrefixFold)},
		{name: "endsWith", min: 2, max: 2, eval: stringPredicate(hasSuffixFold)},
		{name: "like", min: 2, max: 2, eval: stringPredicate(like)},
		{name: "padLeft", min: 2, max: 3, eval: padLeft},
		{name: "fail", min: 1, max: 1, eval: oneArg(func(_ *evaluator, s string) (any, error) {
			return nil, failf("%s", s)
		})},
	}
}

// toLower and toUpper change the case as the invariant culture of .NET does, which maps no other letter to an ASCII i or s.
func toLower(s string) string { return mapExcept(s, unicode.ToLower, "İ") }
func toUpper(s string) string { return mapExcept(s, unicode.ToUpper, "ıſ") }

func mapExcept(s string, change func(rune) rune, unchanged string) string {
	return strings.Map(func(c rune) rune {
		if c >= utf8.RuneSelf && strings.ContainsRune(unchanged, c) {
			return c
		}
		return change(c)
	}, s)
}

func onString(op func(string) string) evalFunc {
	return oneArg(func(_ *evaluator, s string) (any, error) { return op(s), nil })
}

// concat concatenates strings, or arrays if the first argument is an array.
func concat(e *evaluator, args []any) (any, error) {
	if _, ok := args[0].([]any); ok {
		lists, err := allArgs[[]any](args)
		return slices.Concat(lists...), err
	}
	var b strings.Builder
	for i, a := range args {
		switch a.(type) {
		case []any, *orderedMap:
			return nil, wrongType(args, i, "a string")
		}
		b.WriteString(toString(a))
	}
	return b.String(), nil
}

// format replaces {n}, {n,width} and {n:format}. {{ and }} produce literal braces.
func format(e *evaluator, args []any) (any, error) {
	f, err := arg[string](args, 0)
	if err != nil {
		return nil, err
	}
	var b strings.Builder
	for i := 0; i < len(f); i++ {
		c := f[i]
		if c != '{' && c != '}' {
			b.WriteByte(c)
			continue
		}
		if i+1 < len(f) && f[i+1] == c {
			b.WriteByte(c)
			i++
			continue
		}
		if c == '}' {
			return nil, failf("unmatched } in the format: write }} for a literal brace")
		}
		end := strings.IndexByte(f[i:], '}')
		if end < 0 {
			return nil, failf("unmatched { in the format: write {{ for a literal brace")
		}
		if err := formatItem(e, &b, f[i+1:i+end], args); err != nil {
			return nil, err
		}
		i += end
	}
	return b.String(), nil
}

func formatItem(e *evaluator, b *strings.Builder, item string, args []any) error {
	item, form, _ := strings.Cut(item, ":")
	item, align, aligned := strings.Cut(item, ",")
	n, err := strconv.Atoi(strings.TrimSpace(item))
	if err != nil || n < 0 {
		return failf("invalid placeholder {%s} in the format: expected {0}, {1} and so on", item)
	}
	if n+1 >= len(args) {
		return failf("the format refers to {%d}, but the number of values is %d", n, len(args)-1)
	}
	text, err := formatValue(args[n+1], form)
	if err != nil {
		return err
	}
	if aligned {
		w, err := strconv.Atoi(strings.TrimSpace(align))
		if err != nil || w > 10_000 || w < -10_000 {
			return failf("the width in the format must be a number from -10000 to 10000")
		}
		pad := strings.Repeat(" ", max(0, max(w, -w)-utf8.RuneCountInString(text)))
		if w < 0 {
			text += pad
		} else {
			text = pad + text
		}
	}
	if err := e.checkBudget(2*(b.Len()+len(text)), len(form)+len(text)/elementBytes); err != nil {
		return err
	}
	b.WriteString(text)
	return nil
}

func formatValue(v any, form string) (string, error) {
	switch v := v.(type) {
	case *orderedMap, []any:
		return strings.ReplaceAll(toString(v), `"`, "'"), nil
	case int64, float64, json.Number:
		if form != "" {
			return formatNumber(v, form)
		}
	}
	return toString(v), nil
}

func substring(_ *evaluator, args []any) (any, error) {
	s, err := arg[string](args, 0)
	if err != nil {
		return nil, err
	}
	r := []rune(s)
	start, err := arg[int64](args, 1)
	if err != nil {
		return nil, err
	}
	if start < 0 || start > int64(len(r)) {
		return nil, failf("start %d is out of range for a string of %d characters", start, len(r))
	}
	length, err := optionalArg(args, 2, int64(len(r))-start)
	if err != nil {
		return nil, err
	}
	if length < 0 || length > int64(len(r))-start {
		return nil, failf("start %d and length %d are out of range for a string of %d characters", start, length, len(r))
	}
	return string(r[start : start+length]), nil
}

func replace(e *evaluator, args []any) (any, error) {
	s, err := allArgs[string](args)
	if err != nil {
		return nil, err
	}
	if s[1] == "" {
		return nil, failf("the string to replace is empty")
	}
	return strings.ReplaceAll(s[0], s[1], s[2]), nil
}

// split splits a string at a delimiter, or at the first of an array of delimiters that matches. An empty array
// means white space.
func split(e *evaluator, args []any) (any, error) {
	s, err := arg[string](args, 0)
	if err != nil {
		return nil, err
	}
	delims := []string{""}
	if a, ok := args[1].([]any); ok {
		delims, err = allArgs[string](a)
	} else {
		delims[0], err = arg[string](args, 1)
	}
	if err != nil {
		return nil, err
	}
	var parts []any
	start := 0
	for i := 0; i < len(s); {
		size := delimiterLength(s[i:], delims)
		if size > 0 {
			if err := e.checkBudget(4*elementBytes*len(parts), 1); err != nil {
				return nil, err
			}
			parts, start = append(parts, s[start:i]), i+size
		}
		i += max(size, 1)
	}
	return append(parts, s[start:]), nil
}

// delimiterLength returns the length of the delimiter at the start of s, or zero.
func delimiterLength(s string, delimiters []string) int {
	if c, size := utf8.DecodeRuneInString(s); len(delimiters) == 0 && unicode.IsSpace(c) {
		return size
	}
	for _, d := range delimiters {
		if d != "" && strings.HasPrefix(s, d) {
			return len(d)
		}
	}
	return 0
}

func join(a []any, sep string) (any, error) {
	parts := make([]string, len(a))
	for i, v := range a {
		parts[i] = toString(v)
	}
	return strings.Join(parts, sep), nil
}

func stringPredicate(op func(s, a string) bool) evalFunc {
	return twoArgs(func(s, a string) (any, error) { return op(s, a), nil })
}

// hasPrefixFold and hasSuffixFold ignore case, as the template language does.
func hasPrefixFold(s, p string) bool {
	return strings.HasPrefix(toLower(s), toLower(p))
}
func hasSuffixFold(s, p string) bool {
	return strings.HasSuffix(toLower(s), toLower(p))
}

// like matches a pattern, ignoring case. * matches any string and ? matches one character.
func like(s, pattern string) bool {
	text, pat := []rune(toLower(s)), []rune(toLower(pattern))
	i, j, star, mark := 0, 0, -1, 0
	for i < len(text) {
		switch {
		case j < len(pat) && pat[j] == '*':
			star, mark = j, i
			j++
		case j < len(pat) && (pat[j] == '?' || pat[j] == text[i]):
			i++
			j++
		case star >= 0:
			mark++
			i, j = mark, star+1
		default:
			return false
		}
	}
	for j < len(pat) && pat[j] == '*' {
		j++
	}
	return j == len(pat)
}

func padLeft(e *evaluator, args []any) (any, error) {
	switch args[0].(type) {
	case string, int64:
	default:
		return nil, wrongType(args, 0, "a string or an int")
	}
	s := toString(args[0])
	width, err := arg[int64](args, 1)
	if err != nil {
		return nil, err
	}
	pad, err := optionalArg(args, 2, " ")
	if err != nil {
		return nil, err
	}
	if utf8.RuneCountInString(pad) != 1 {
		return nil, failf("the padding must be one character")
	}
	if width > 1<<20 {
		return nil, failf("the total length %d exceeds the limit of %d", width, 1<<20)
	}
	n := int(max(width, 0)) - utf8.RuneCountInString(s)
	if n <= 0 {
		return s, nil
	}
	return strings.Repeat(pad, n) + s, nil
}
