package adopt

import (
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads the actions of a template, without knowing its values.

var (
	// wholeAction also matches an action of several lines, and the end of an action within a string or a comment.
	wholeAction = lazyregexp.New(`(?s)\{\{-?\s*(/\*.*?\*/|(?:"(?:[^"\\\n]|\\.)*"|` + "`[^`]*`" + `|.)*?)\s*-?\}\}`)
	assignment  = lazyregexp.New(`(?s)^(\$\w+)\s*:?=\s*(.*)$`)
	helperCall  = lazyregexp.New(`\b(?:include|template)\s+(?:"([^"]*)")?`)
	// lastIndent and firstIndent match an indentation that applies to the whole result of a pipeline.
	lastIndent  = lazyregexp.New(`(?s)^(.*?)\s*\|\s*n?indent (\d{1,2})(?:\s*\|\s*trim)?$`)
	firstIndent = lazyregexp.New(`(?s)^n?indent (\d{1,2})\s+([^|]*|\(.*\))$`)
	operand     = lazyregexp.New(`"[^"]*"|(?:\$\w*|\.\w*)(?:\.\w+)*`)
	nonEmpty    = lazyregexp.New(`not \(empty ([\w$.]+)\)`)
)

// token is a text of a template, or the content of an action.
type token struct {
	text     string
	isAction bool
	// trims means that the action removes the white space before it.
	trims bool
}

func tokensOf(text string) (all []token) {
	last := 0
	for _, at := range wholeAction().FindAllStringSubmatchIndex(text, -1) {
		all, last = append(all, token{text: text[last:at[0]]}, token{text[at[2]:at[3]], true, text[at[0]+2] == '-'}), at[1]
	}
	return append(all, token{text: text[last:]})
}

// keyword returns the first word of an action and the rest.
func (t token) keyword() (word, rest string) {
	end := strings.IndexAny(t.text+" ", " \t\r\n(")
	return t.text[:end], strings.TrimSpace(t.text[end:])
}

// definitions has the bodies of a chart's named templates. A name may have several.
type definitions map[string][][]token

func definitionsIn(files map[string]string) definitions {
	all := definitions{}
	for _, text := range files {
		tokens, name, start, depth := tokensOf(text), "", 0, 0
		for i, t := range tokens {
			switch word, rest := t.keyword(); {
			case !t.isAction:
			case word == "define":
				name, start, depth = strings.Trim(rest, `"`), i+1, 1
			case word == "if" || word == "with" || word == "range" || word == "block":
				depth++
			case word == "end":
				if depth--; depth == 0 && name != "" {
					all[name], name = append(all[name], tokens[start:i]), ""
				}
			}
		}
	}
	return all
}

// mention reports whether a helper that a pipeline calls, directly or not, contains the given text outside its actions.
func (d definitions) mention(pipeline, text string, seen map[string]bool) bool {
	for _, call := range helperCall().FindAllStringSubmatch(pipeline, -1) {
		if seen[call[1]] {
			continue
		}
		seen[call[1]] = true
		for _, t := range slices.Concat(d[call[1]]...) {
			if t.isAction && d.mention(t.text, text, seen) || !t.isAction && strings.Contains(t.text, text) {
				return true
			}
		}
	}
	return false
}

// cutIndentation returns a pipeline without its call of indent or nindent, and the number of columns. That is -1 if the result is not
// indented by a fixed number.
func cutIndentation(pipeline string) (rest string, columns int) {
	if m := lastIndent().FindStringSubmatch(pipeline); m != nil {
		columns, _ = strconv.Atoi(m[2])
		return m[1], columns
	}
	if m := firstIndent().FindStringSubmatch(pipeline); m != nil {
		columns, _ = strconv.Atoi(m[1])
		return m[2], columns
	}
	return pipeline, -1
}

// operandsOf returns the fields and variables in a pipeline, and those that its variables were computed from.
func operandsOf(pipeline string, variables map[string][]string) (all []string) {
	for _, name := range operand().FindAllString(pipeline, -1) {
		if strings.HasPrefix(name, "$.") {
			name = name[1:]
		}
		all = append(append(all, name), variables[name]...)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// ensuresOneOf reports whether a condition is true only if one of the operands is not empty.
func ensuresOneOf(condition string, operands []string) bool {
	terms := strings.Fields(strings.NewReplacer("(", " ", ")", " ", "$.", ".").Replace(nonEmpty().ReplaceAllString(condition, "$1")))
	isOperand := func(term string) bool { return slices.Contains(operands, term) }
	switch {
	case len(terms) == 0:
		return false
	case terms[0] == "and": // Only the terms before another function are certain to be its own.
		other := slices.IndexFunc(append(terms[1:], "end"), func(term string) bool { return term != "true" && term[0] != '.' && term[0] != '$' })
		return slices.ContainsFunc(terms[1:other+1], isOperand)
	}
	return !slices.ContainsFunc(terms, func(term string) bool { return term != "or" && !isOperand(term) })
}
