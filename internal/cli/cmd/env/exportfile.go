package env

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
)

// exportFile is the output of radial env export. Unlike a copy, it has every property that is not known to be a secret or a status,
// so one that is added to a type later is exported too.
type exportFile struct {
	Bicep    string        `json:"bicep"`
	Secrets  []secretField `json:"secrets"`
	Warnings []string      `json:"warnings"`

	// declared is keyed by the keys of the ids.
	declared map[string]declaration
	// taken has the symbolic names and the names of secrets in lower case, because templates compare them in any case.
	taken map[string]bool
}

// declaration is a resource of the file.
type declaration struct{ id, symbol string }

// expression is Bicep source that is written as it is, without quotes.
type expression string

// commentedOut is the value of a property that is written as a comment.
type commentedOut string

// newExportFile declares resources of one group. Equal resources give equal text, whatever their order.
func newExportFile(resources []resolve.Resource) *exportFile {
	f := &exportFile{Secrets: []secretField{}, Warnings: []string{}, declared: map[string]declaration{}, taken: map[string]bool{}}
	resources = slices.SortedFunc(slices.Values(resources), func(a, b resolve.Resource) int {
		return cmp.Or(cmp.Compare(exportOrder(a.ParsedID), exportOrder(b.ParsedID)), cmp.Compare(a.ParsedID.Key(), b.ParsedID.Key()))
	})
	var declarations strings.Builder
	for _, r := range resources {
		declarations.WriteString("\n" + f.declare(r))
	}
	f.Bicep = fmt.Sprintf("// Apply this file to the group %s: radial stack apply NAME -f FILE -g %[1]s\nextension radius\n%s%s",
		resources[0].ParsedID.Group(), f.secretsParameter(), &declarations)
	return f
}

// unique returns a name, with a number after it if it is taken.
func (f *exportFile) unique(name string) string {
	candidate := name
	for n := 2; f.taken[strings.ToLower(candidate)]; n++ {
		candidate = name + "_" + strconv.Itoa(n)
	}
	f.taken[strings.ToLower(candidate)] = true
	return candidate
}

// declare returns the declaration of a resource. The resources that it uses have been declared before.
func (f *exportFile) declare(r resolve.Resource) string {
	symbol := f.unique(exportedTypes[exportOrder(r.ParsedID)].prefix + "_" + strings.Map(func(c rune) rune {
		if syntax.IsIdentifier("_" + string(c)) {
			return c
		}
		return '_'
	}, r.Name))
	body := map[string]any{"name": r.Name}
	if !strings.EqualFold(cmp.Or(r.Location, "global"), "global") {
		body["location"] = r.Location
	}
	for name, value := range r.Tags {
		setup.Object(body, "tags")[name] = value
	}
	properties := f.withoutSecrets(r, writable(r))
	f.markInheritedConnectionSecrets(r, properties)
	var dependsOn []any
	if body["properties"], dependsOn = f.link(r, properties); dependsOn != nil {
		body["dependsOn"] = dependsOn
	}
	f.declared[r.ParsedID.Key()] = declaration{r.ID, symbol}

	var b strings.Builder
	fmt.Fprintf(&b, "resource %s %s = ", symbol, syntax.Quote(r.Type+"@"+r.APIVersion))
	writeObject(&b, "", body, []string{"name", "location", "tags", "properties", "dependsOn"})
	return b.String() + "\n"
}

// link replaces the ids of declared resources with references to them, and warns of the resources that are not declared. Another
// spelling, such as the name of a pack, must stay as it is, so its resource is returned for dependsOn.
func (f *exportFile) link(r resolve.Resource, properties map[string]any) (linked any, dependsOn []any) {
	referred := map[string]bool{}
	linked = replaceLeaves(nil, properties, func(_ []string, v any) any {
		text, _ := v.(string)
		if id, err := core.ParseID(text); err == nil && f.declared[id.Key()].id == text {
			referred[id.Key()] = true
			return expression(f.declared[id.Key()].symbol + ".id")
		}
		return v
	})
	for _, id := range usedBy(r) {
		if target, found := f.declared[id.Key()]; !found {
			f.Warnings = append(f.Warnings, fmt.Sprintf("%s uses %s, which the file does not declare.",
				r.Name, ui.Describe(id.String(), r.ParsedID.Group())))
		} else if !referred[id.Key()] {
			dependsOn = append(dependsOn, expression(target.symbol))
		}
	}
	return linked, dependsOn
}

// markInheritedConnectionSecrets shows which recipes get the secrets of connections only because an earlier release has stored them.
// Stating that would be a change, and leaving it out would hide that another installation behaves differently.
func (f *exportFile) markInheritedConnectionSecrets(r resolve.Resource, properties map[string]any) {
	registered, isPack := recipeset.Registrations(r.Resource), strings.EqualFold(r.Type, resolve.PackType)
	if isPack {
		registered = recipeset.PackRecipes(r)
	}
	n := 0
	for _, one := range registered {
		if one.ConnectionSecrets == nil {
			continue
		}
		entry := setup.Object(setup.Object(properties, "recipes"), one.ResourceType)
		if !isPack {
			entry = setup.Object(entry, one.Name)
		}
		if _, stated := entry["connectionSecrets"]; !stated {
			entry["connectionSecrets"], n = commentedOut("true"), n+1
		}
	}
	if n > 0 {
		f.Warnings = append(f.Warnings, fmt.Sprintf("%s gives the secrets of connections to %s without stating it. To keep that in "+
			"another installation or with another template, uncomment connectionSecrets in the file.", r.Name, ui.Pluralize(n, "recipe")))
	}
}

// replaceLeaves returns a copy of a JSON value with the result of replace for each part that is no object or list. It visits them in a
// stable order.
func replaceLeaves(path []string, v any, replace func(path []string, v any) any) any {
	switch v := v.(type) {
	case map[string]any:
		object := make(map[string]any, len(v))
		for _, name := range slices.Sorted(maps.Keys(v)) {
			object[name] = replaceLeaves(append(slices.Clip(path), name), v[name], replace)
		}
		return object
	case []any:
		list := make([]any, len(v))
		for i, item := range v {
			list[i] = replaceLeaves(append(slices.Clip(path), strconv.Itoa(i)), item, replace)
		}
		return list
	}
	return replace(path, v)
}

// writeValue writes a JSON value in the layout of radial bicep format, with one line for each field and each item.
func writeValue(b *strings.Builder, indent string, v any) {
	switch v := v.(type) {
	case nil:
		b.WriteString("null")
	case string:
		b.WriteString(syntax.Quote(v))
	case expression, commentedOut, bool:
		fmt.Fprint(b, v)
	case map[string]any:
		writeObject(b, indent, v, slices.Sorted(maps.Keys(v)))
	case []any:
		b.WriteString("[")
		for _, item := range v {
			b.WriteString("\n  " + indent)
			writeValue(b, indent+"  ", item)
		}
		if len(v) > 0 {
			b.WriteString("\n" + indent)
		}
		b.WriteString("]")
	default:
		number := fmt.Sprint(v)
		if _, err := strconv.ParseUint(strings.TrimPrefix(number, "-"), 10, 63); err != nil {
			number = "json('" + number + "')" // Bicep has no literal for a fraction or a larger integer.
		}
		b.WriteString(number)
	}
}

// writeObject writes those of the named fields that an object has.
func writeObject(b *strings.Builder, indent string, object map[string]any, names []string) {
	b.WriteString("{")
	for _, name := range names {
		v, found := object[name]
		if !found {
			continue
		}
		b.WriteString("\n  " + indent)
		if _, isComment := v.(commentedOut); isComment {
			b.WriteString("// ")
		}
		b.WriteString(syntax.QuoteKey(name) + ": ")
		writeValue(b, indent+"  ", v)
	}
	if len(object) > 0 {
		b.WriteString("\n" + indent)
	}
	b.WriteString("}")
}
