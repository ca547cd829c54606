package recipetest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// unknown replaces a value that a module's plan does not contain yet.
const unknown = "(known after apply)"

// validatePattern checks the operators in a pattern.
func validatePattern(path string, pattern any) error {
	list, _ := pattern.([]any)
	for i, item := range list {
		if err := validatePattern(fmt.Sprintf("%s[%d]", path, i), item); err != nil {
			return err
		}
	}
	fields, _ := pattern.(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		switch v := fields[key]; {
		case key == "$exists":
			if _, ok := v.(bool); !ok {
				return fmt.Errorf("%s: $exists must be true or false", path)
			}
		case key == "$matches":
			text, ok := v.(string)
			if _, err := regexp.Compile(strings.ReplaceAll(text, namespaceVariable, offlineNamespace)); !ok || err != nil {
				return fmt.Errorf("%s: $matches must be a string with a valid regular expression", path)
			}
		case key != "$contains" && strings.HasPrefix(key, "$"):
			return fmt.Errorf("%s: unknown operator %q: use $exists, $matches or $contains", path, key)
		default:
			if err := validatePattern(path+"."+key, v); err != nil {
				return err
			}
		}
	}
	return nil
}

// matcher compares JSON values with validated patterns.
type matcher struct {
	masker
	// hidden omits all values from the problems.
	hidden bool
	// problems describes the mismatches, and undecided lists the paths whose values are unknown.
	problems, undecided []string
}

func (m *matcher) failf(format string, args ...any) {
	m.problems = append(m.problems, fmt.Sprintf(format, args...))
}

func (m *matcher) mismatch(path string, want, got any) {
	switch {
	case got == nil:
		m.failf("%s is missing", path)
	case m.hidden:
		m.failf("%s does not match (secret values are not shown)", path)
	default:
		m.failf("%s is %s, want %s", path, compact(m.mask(got)), compact(m.mask(want)))
	}
}

func (m *matcher) expect(e expectation, o outcome) {
	m.matchFields("values", e.Values, o.Values)
	for _, want := range e.Objects {
		if o.appliedModule && strings.Contains(want.Kind, "_") {
			continue // Only a plan lists the resources of other providers, such as aws_db_instance.
		}
		count := 0
		if want.Name != "" && o.hasUnnamed(want.Kind) {
			m.undecided = append(m.undecided, want.Kind+"/"+want.Name)
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(o.Objects)) {
			if got := o.Objects[key]; strings.EqualFold(got.GetKind(), want.Kind) && (want.Name == "" || want.Name == got.GetName()) {
				count++
				for _, field := range slices.Sorted(maps.Keys(want.Fields)) {
					m.hidden = isSecret(got) && field != "metadata" && field != "type"
					m.matchFields(key, map[string]any{field: want.Fields[field]}, got.Object)
				}
			}
		}
		if what := strings.TrimSpace(want.Kind + " " + want.Name); want.Count != nil && count != *want.Count {
			m.failf("found %d of %s, want %d", count, what, *want.Count)
		} else if want.Count == nil && count == 0 {
			m.failf("found no %s among the objects %q", what, slices.Sorted(maps.Keys(o.Objects)))
		}
	}
	m.hidden = true
	m.matchFields("secrets", e.Secrets, o.Secrets)
}

func (m *matcher) match(path string, want, got any) {
	if fields, _ := want.(map[string]any); len(fields) > 0 {
		m.matchFields(path, fields, got)
		return
	}
	wantList, wantsList := want.([]any)
	switch list, isList := got.([]any); {
	case got == unknown:
		m.undecided = append(m.undecided, path)
	case wantsList && isList && len(list) != len(wantList):
		m.failf("%s has the length %d, want %d (use $contains to match one item)", path, len(list), len(wantList))
	case wantsList && isList:
		for i := range list {
			m.match(fmt.Sprintf("%s[%d]", path, i), wantList[i], list[i])
		}
	case !equal(want, got):
		m.mismatch(path, want, got)
	}
}

func (m *matcher) matchFields(path string, want map[string]any, got any) {
	fields, _ := got.(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(want)) {
		ok := true
		switch v := want[key]; {
		case got == unknown:
			m.undecided = append(m.undecided, path)
		case key == "$exists":
			ok = v == (got != nil)
		case key == "$matches":
			text, isText := got.(string)
			matched, _ := regexp.MatchString(v.(string), text) // Parse has validated the expression.
			ok = isText && matched
		case key == "$contains":
			ok = m.contains(path, v, got)
		default:
			before := len(m.problems)
			m.match(path+"."+key, v, fields[key])
			if _, found := fields[key]; !found && len(m.problems) > before {
				if near := core.Nearest(key, slices.Sorted(maps.Keys(fields))); len(near) > 0 {
					m.problems[before] += fmt.Sprintf("; did you mean %q?", near[0])
				}
			}
		}
		if !ok {
			m.mismatch(path, map[string]any{key: want[key]}, got)
		}
	}
}

// contains reports whether a string has a substring, or a list has an item that matches.
func (m *matcher) contains(path string, want, got any) bool {
	if text, ok := got.(string); ok {
		return strings.Contains(text, fmt.Sprint(want))
	}
	list, _ := got.([]any)
	var undecided []string
	for _, item := range list {
		trial := matcher{hidden: true}
		if trial.match(path, want, item); len(trial.problems) > 0 {
			continue
		}
		if undecided = trial.undecided; undecided == nil {
			return true
		}
	}
	m.undecided = append(m.undecided, undecided...)
	return undecided != nil
}

// equal compares JSON values. Numbers are equal whatever their Go type and notation.
func equal(a, b any) bool {
	const precision = 512
	x, _, errX := big.ParseFloat(compact(a), 10, precision, big.ToNearestEven)
	y, _, errY := big.ParseFloat(compact(b), 10, precision, big.ToNearestEven)
	if errX == nil && errY == nil {
		return x.Cmp(y) == 0
	}
	return compact(a) == compact(b)
}

func compact(v any) string {
	raw, _ := json.Marshal(v) // All values come from JSON.
	return string(raw)
}
