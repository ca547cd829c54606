package helm

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file handles the placeholders outside of references. Each is expanded or refused, so that no workload gets one as text.

var (
	valuePlaceholder   = lazyregexp.New(`\{\{ *values\.([\w.-]+) *\}\}`)
	releasePlaceholder = lazyregexp.New(`\{\{ *release\.(name|fullname) *\}\}`)
	// placeholderRoot matches the first word of a path in braces, also in Helm's spelling.
	placeholderRoot = lazyregexp.New(`\{\{[-\s]*\.?(\w+)[.\[]`)
	// objectField matches the part that distinguishes a reference from other text with a colon.
	objectField = lazyregexp.New(`:(metadata|spec|data|stringData|status)\.`)
)

// parsePlain splits a text without references at the placeholders of values.
func parsePlain(text string) (parts []part, _ error) {
	others := releasePlaceholder().ReplaceAllString(valuePlaceholder().ReplaceAllString(text, "?"), "?")
	for _, m := range placeholderRoot().FindAllStringSubmatch(others, -1) {
		if core.Misspelt(m[1], []string{"values", "release"}) != "" {
			return nil, fmt.Errorf("the placeholder that starts with %.40q is none of {{release.name}}, {{release.fullname}}, "+
				`{{values.PATH}} and {{context.PATH}}; to pass the braces as text, write {{"{{"}}`, m[0])
		}
	}

	done := 0
	for _, at := range valuePlaceholder().FindAllStringSubmatchIndex(text, -1) {
		parts = append(parts, part{text: text[done:at[0]]}, part{text: text[at[0]:at[1]], field: text[at[2]:at[3]]})
		done = at[1]
	}
	parts = append(parts, part{text: text[done:]})
	return slices.DeleteFunc(parts, func(p part) bool { return p.text == "" }), nil
}

// mapTexts returns an entry of a mapping in which each text, at any depth, is replaced by what convert makes of its parts.
func mapTexts(entry any, convert func([]part) (any, error)) (_ any, err error) {
	inner := func(v any) (any, error) {
		// Within an object or a list, a text such as Europe/Berlin is not taken for a misspelt reference.
		if text, ok := v.(string); ok && !strings.Contains(text, "{{") && !objectField().MatchString(text) {
			return convert([]part{{text: text}})
		}
		return mapTexts(v, convert)
	}

	switch entry := entry.(type) {
	case string:
		parts, err := parseOutput(entry)
		if err != nil {
			return nil, err
		}
		return convert(parts)
	case map[string]any:
		fields := make(map[string]any, len(entry))
		for _, name := range slices.Sorted(maps.Keys(entry)) {
			if fields[name], err = inner(entry[name]); err != nil {
				return nil, err
			}
		}
		return fields, nil
	case []any:
		items := make([]any, len(entry))
		for i, item := range entry {
			if items[i], err = inner(item); err != nil {
				return nil, err
			}
		}
		return items, nil
	}
	return entry, nil
}

// partsOf returns the parts of all texts in an entry of a mapping. A number or a boolean counts as a text.
func partsOf(m recipe.Mapping) (all []part, err error) {
	_, err = mapTexts(m.Entry, func(parts []part) (any, error) {
		all = append(all, parts...)
		return nil, nil
	})
	if len(all) == 0 {
		all = []part{{text: m.From}}
	}
	return all, err
}

// valueAt returns the value at a path that was given to the chart, or nil.
func (r *release) valueAt(path string) any {
	var values any
	_ = document.Unmarshal(r.values, &values) // The rendering has read them.
	v, _ := field(values, path)
	return v
}

// expand returns the value of a part that is no reference.
func (r *release) expand(ctx context.Context, p part) (v any, secret bool, _ error) {
	if !p.isValue() {
		expanded, err := recipe.ExpandParameters(map[string]any{"outputs": r.withRelease(p.text)}, r.run.Context)
		return expanded["outputs"], false, err
	}

	v = r.valueAt(p.field)
	if v == nil {
		return nil, false, fmt.Errorf("%s has no value: set it in the registration, because the chart's defaults do not count", p.text)
	}
	name := p.field[strings.LastIndex(p.field, ".")+1:]
	return v, redact.From(ctx).RevealsField(name, v), nil
}

// checkPlaceholders fails if a placeholder of an output cannot be expanded.
func (r *release) checkPlaceholders(ctx context.Context) error {
	for _, m := range r.mapped.Mappings() {
		parts, _ := partsOf(m) // The rendering has checked it.
		for _, p := range parts {
			if p.kind != "" {
				continue
			}
			if _, _, err := r.expand(ctx, p); err != nil {
				return outputError(m.Name, err)
			}
		}
	}
	return nil
}

// refuseOutputPlaceholders fails if a parameter that is not literal has a placeholder that only outputs can have. Other programs use
// {{values.PATH}} too, so that counts only if it names one of the values.
func refuseOutputPlaceholders(parameters map[string]any, literal []string, values map[string]any) error {
	namesValue := func(match []string) bool {
		_, found := field(values, match[1])
		return found
	}

	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		raw, _ := json.Marshal(parameters[name]) // It was decoded from JSON.
		text := string(raw)
		misplaced := releasePlaceholder().MatchString(text) ||
			slices.ContainsFunc(bracedReference().FindAllString(text, -1), objectField().MatchString) ||
			slices.ContainsFunc(valuePlaceholder().FindAllStringSubmatch(text, -1), namesValue)
		if misplaced && !slices.Contains(literal, name) {
			return invalid("the parameter %q has a placeholder for the release, a value or an object, which only a result can have: "+
				`use {{context.PATH}}, or write {{"{{"}} to pass the braces as text`, name)
		}
	}
	return nil
}
