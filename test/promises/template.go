package promises

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// object is an object in JSON.
type object = map[string]any

// templateOptions are the switches of items in templates: "module" declares an item in a module, "existing" only reads its
// resource, and "once" writes it only if it does not exist.
var templateOptions = []string{"module", "existing", "once"}

// template returns the Bicep files of an owner's design by their names. The first is named after the owner.
func (o *owner) template() map[string]string {
	head := func(environment string) string {
		return fmt.Sprintf("extension radius\nextension kubernetes with { namespace: '%s', kubeConfig: '' }\n"+
			"#disable-next-line no-unused-params\nparam environment string%s\n@secure()\n#disable-next-line no-unused-params\n"+
			"param token string\n", o.site.name, environment)
	}
	main, files := head(when(o.design.implicit, " = '"+o.site.environment+"'")), map[string]string{}
	for _, it := range o.design.items {
		u, after := use{it, o.design, o.site}, ""
		if source, ok := o.design.source(it); ok {
			after = ", dependsOn: [" + source.name + "]"
		}
		if !it.has("module") {
			main += u.declaration(after)
			continue
		}
		files[it.name+".bicep"] = head("") + u.declaration("")
		main += fmt.Sprintf("module %s '%[1]s.bicep' = { params: { environment: environment, token: token }%s }\n", it.name, after)
	}
	files[o.name+".bicep"] = main
	return files
}

// declaration returns the Bicep of an item. More is added to the fields of a resource of the control plane.
func (u use) declaration(more string) string {
	if u.driver.declare != nil {
		return u.driver.declare(u)
	}
	r := u.driver.resource(u)
	head := fmt.Sprintf("resource %s '%s@%s'", u.name, r.resourceType, r.apiVersion)
	if u.has("existing") {
		return fmt.Sprintf("%s existing = { name: '%s' }\n", head, u.name)
	}
	properties := strings.NewReplacer("'"+u.site.environment+"'", "environment", "'"+u.site.token()+"'", "token").Replace(bicep(r.properties))
	return fmt.Sprintf("%s%s = { name: '%s', tags: %s, properties: %s%s }\n",
		when(u.has("once"), "@onlyIfNotExists()\n"), head, u.name, bicep(u.tags()), properties, more)
}

func (u use) tags() object {
	if u.has("retain") {
		return object{"radapp.io/deletion-policy": "Retain"}
	}
	return object{}
}

// bicep returns the literal of a value whose strings need no escapes.
func bicep(value any) string {
	fields, ok := value.(object)
	if !ok {
		return strings.ReplaceAll(toJSON(value), `"`, "'")
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		parts = append(parts, when(strings.Contains(name, "/"), "'")+name+when(strings.Contains(name, "/"), "'")+": "+bicep(fields[name]))
	}
	return "{ " + strings.Join(parts, ", ") + " }"
}

func toJSON(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // The values are maps, lists, strings and numbers.
	}
	return string(text)
}
