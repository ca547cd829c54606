package recipespec

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file composes the data of a Secret from spec.secretKeys. Its errors name keys and placeholders, but never a value or
// the text around a placeholder.

// SecretKeys holds the parsed text of each key. If it is empty, the Secret has the default keys.
type SecretKeys map[string][]segment

// segment is a part of a key's text: the value with a name, or else a literal text.
type segment struct {
	name, literal string
	// filter is a key of filters, or empty.
	filter string
}

// keyPlaceholder matches a placeholder at the start of a text. Its groups are the literal, the name and the filter.
var keyPlaceholder = lazyregexp.New(`^\{\{\s*(?:"([^"]*)"|([^\s"{}|]+))\s*(?:\|\s*(\w+)\s*)?\}\}`)

// filters escape a value for the syntax around it.
var filters = map[string]func(string) string{"url": escapeURL, "dotnet": quoteDotNet, "json": quoteJSON}

// escapeURL leaves only unreserved characters. A plus sign would mean a space only in a query.
func escapeURL(value string) string {
	return strings.ReplaceAll(url.QueryEscape(value), "+", "%20")
}

// quoteDotNet quotes a value of an ADO.NET connection string, in which a quote is escaped by doubling it.
func quoteDotNet(value string) string {
	special := func(r rune) bool {
		return strings.ContainsRune(`"';=`, r) || unicode.IsSpace(r) || unicode.IsControl(r)
	}
	if value != "" && !strings.ContainsFunc(value, special) {
		return value
	}
	return `"` + strings.ReplaceAll(value, `"`, `""`) + `"`
}

func quoteJSON(value string) string {
	quoted, _ := json.Marshal(value) // A string always marshals.
	return string(quoted)
}

// ParseSecretKeys parses spec.secretKeys.
func ParseSecretKeys(spec radapp.RecipeSpec) (SecretKeys, error) {
	if spec.SecretKeys == nil || len(spec.SecretKeys.Raw) == 0 {
		return nil, nil
	}

	var written map[string]any
	if document.Unmarshal(spec.SecretKeys.Raw, &written) != nil {
		return nil, errors.New("it must map each key to a text, as in postgresql-password: '{{password}}'")
	}
	if len(written) > 0 && spec.SecretName == "" {
		return nil, errors.New("it needs spec.secretName")
	}

	keys := SecretKeys{}
	for _, key := range slices.Sorted(maps.Keys(written)) {
		if len(validation.IsConfigMapKey(key)) > 0 {
			return nil, fmt.Errorf("%.80q cannot be the key of a Secret; use at most 253 letters, digits, '-', '_' and single dots", key)
		}
		segments, err := parseKeyText(written[key])
		if err != nil {
			return nil, fmt.Errorf("key %q %w", key, err)
		}
		keys[key] = segments
	}
	return keys, nil
}

// parseKeyText parses the text of a key. An error completes a sentence about the key.
func parseKeyText(written any) (segments []segment, _ error) {
	switch written.(type) {
	case map[string]any, []any:
		return nil, errors.New("is not a text; put it in quotes")
	}
	if written == nil || written == "" { // This is what Helm makes of a placeholder such as {{.password}}.
		return nil, errors.New(`is empty; in a chart, hide its braces from Helm, and for an empty value write {{""}}`)
	}

	for rest := connection.Text(written); ; {
		start := strings.Index(rest, "{{")
		if start < 0 {
			return append(segments, segment{literal: rest}), nil
		}
		for strings.HasPrefix(rest[start:], "{{{") { // Braces may enclose a placeholder.
			start++
		}

		match := keyPlaceholder().FindStringSubmatch(rest[start:])
		if match == nil {
			return nil, errors.New(`has a malformed placeholder; write {{NAME}}, {{NAME | FILTER}}, or {{"{{"}} for the braces themselves`)
		}
		placeholder := segment{literal: match[1], name: match[2], filter: match[3]}
		if placeholder.filter != "" && filters[placeholder.filter] == nil {
			return nil, fmt.Errorf("has the unknown filter %.80q; the filters are %s", placeholder.filter, namesOf(filters))
		}

		segments = append(segments, segment{literal: rest[:start]}, placeholder)
		rest = rest[start+len(match[0]):]
	}
}

// Data returns the data of the Secret for a resource's values.
func (k SecretKeys) Data(values map[string]any) (map[string][]byte, error) {
	data, size := map[string][]byte{}, 0
	for _, key := range slices.Sorted(maps.Keys(k)) {
		data[key] = []byte{} // A nil value would be sent as null.
		for _, s := range k[key] {
			text, found := s.expand(values)
			if !found {
				return nil, fmt.Errorf("key %q needs the value %.80q, but the resource has only: %s", key, s.name, namesOf(values))
			}

			size += len(text)
			if size > corev1.MaxSecretSize {
				return nil, fmt.Errorf("key %q takes the Secret past its limit of 1 MiB", key)
			}
			data[key] = append(data[key], text...)
		}
	}
	return data, nil
}

func (s segment) expand(values map[string]any) (text string, found bool) {
	text = s.literal
	if s.name != "" {
		value := values[s.name]
		if value == nil {
			value, _, _ = core.LookupPointer(values, "/"+strings.ReplaceAll(s.name, ".", "/"))
		}
		if value == nil {
			value = connection.Derived(values)[s.name]
		}
		if value == nil {
			return "", false
		}
		text = connection.Text(value)
	}

	if s.filter != "" {
		text = filters[s.filter](text)
	}
	return text, true
}

// maxNames limits a list of names, so that its message fits into an event.
const maxNames = 500

func namesOf[V any](m map[string]V) string {
	return core.Truncate(strings.Join(slices.Sorted(maps.Keys(m)), ", "), maxNames)
}
