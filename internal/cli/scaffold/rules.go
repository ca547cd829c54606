package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const rulesKeyword = "x-kubernetes-validations"

// A type has at most maxRules rules, each field of which has at most maxRuleLength bytes.
const (
	maxRules      = 500
	maxRuleLength = 4096
)

var (
	ruleWord = lazyregexp.New(`\w+`)
	// wholeValue matches the use of a rule's value other than to select a field.
	wholeValue = lazyregexp.New(`\b(self|oldSelf)\s*($|[^.\s\w])`)
	// ruleEscapes are the escapes with which rules spell the names of fields.
	ruleEscapes = lazyregexp.New(`__(dash|dot|slash|underscores)__|\W|_`)
)

// keepRules copies the rules of a value that mean the same in the type. altered has the paths below the value at which a rule
// would see something else than in the cluster.
func (c *converter) keepRules(in, out map[string]any, path string, altered []string) {
	rules, _ := in[rulesKeyword].([]any)
	c.setRules(out, path, slices.DeleteFunc(slices.Clone(rules), func(r any) bool {
		text := ruleText(r)
		drops := len(text) > maxRuleLength || c.rules == maxRules || slices.ContainsFunc(altered, func(at string) bool {
			below := strings.TrimRight(strings.TrimPrefix(at, path), "[].*")
			return below == "" || mentions(text, below[strings.LastIndex(below, ".")+1:]) ||
				mentions(text, "oldSelf") && wholeValue().MatchString(text)
		})
		if !drops {
			c.rules++
		}
		return drops
	}), len(rules))
}

// setRules sets the rules of a schema, and notes it if they are fewer than before.
func (c *converter) setRules(schema map[string]any, path string, rules []any, before int) {
	if delete(schema, rulesKeyword); len(rules) > 0 {
		schema[rulesKeyword] = rules
	}
	if len(rules) < before && !slices.Contains(c.dropped[droppedRules], shownPath(path)) {
		c.drop(droppedRules, path)
	}
}

// liftRules moves the rules of a converted spec to the schema of the type, which has more properties, and some under other names.
func (c *converter) liftRules(spec, schema map[string]any, fields []field) {
	rules, _ := spec[rulesKeyword].([]any)
	c.setRules(schema, "spec", slices.DeleteFunc(slices.Clone(rules), func(r any) bool {
		text := ruleText(r)
		return wholeValue().MatchString(text) ||
			slices.ContainsFunc(fields, func(f field) bool { return f.Name != f.Property && mentions(text, f.Name) })
	}), len(rules))
}

// ruleText returns the parts of a rule that can name fields.
func ruleText(r any) (text string) {
	fields, _ := r.(map[string]any)
	for _, name := range []string{"rule", "messageExpression", "fieldPath"} {
		if fields[name] != nil {
			text += fmt.Sprint(fields[name], " ;")
		}
	}
	return text
}

// mentions reports whether a text may name a field.
func mentions(text, name string) bool {
	plain := func(s string) string { return ruleEscapes().ReplaceAllString(s, "") }
	return slices.ContainsFunc(ruleWord().FindAllString(text, -1), func(word string) bool { return plain(word) == plain(name) })
}
