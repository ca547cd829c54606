package realbicep

import "reflect"

// releaseChange is a way in which current Bicep, and therefore Radial, writes other JSON than an older release.
type releaseChange struct {
	description string
	// apply is called with each pair of objects. If they show the change, it removes the difference and returns true.
	apply func(got, older object) bool
}

var releaseChanges = []releaseChange{
	{"modules use a newer API version", moduleAPIVersion},
	{"modules use a newer API version", moduleOutputVersion},
	{"the scope of an extension resource is a whole id", absoluteScope},
	{"a resource waits for a grandparent that it uses", ancestorDependencies},
	{"the types in a function's signature keep their descriptions", parameterDescriptions},
	{"a resource does not wait for an existing one that it only names", existingDependencies},
	{"list functions take a symbolic name, of which only the type is compared", listBySymbolicName},
	{"dependsOn has the same entries in another order or number", dependencyOrder},
	{"extensions are no longer experimental", stableExtensions},
	{"an extension's default alias is the name in its declaration", declaredAlias},
}

func moduleAPIVersion(got, older object) bool {
	if older["type"] != "Microsoft.Resources/deployments" || older["apiVersion"] != "2022-09-01" || got["apiVersion"] != "2025-04-01" {
		return false
	}
	older["apiVersion"] = got["apiVersion"]
	return true
}

func stableExtensions(got, older object) bool {
	metadata, _ := older["metadata"].(object)
	if older["languageVersion"] != "2.1-experimental" || got["languageVersion"] != "2.0" {
		return false
	}
	older["languageVersion"] = "2.0"
	delete(metadata, "_EXPERIMENTAL_FEATURES_ENABLED")
	return true
}

// declaredAlias renames each import that has its provider's name to the name that the same import has in got.
func declaredAlias(got, older object) (changed bool) {
	gotImports, _ := got["imports"].(object)
	imports, _ := older["imports"].(object)
	resources, _ := older["resources"].(object)
	for alias, value := range gotImports {
		extension, _ := value.(object)
		provider, _ := extension["provider"].(string)
		if imports[alias] != nil || !reflect.DeepEqual(imports[provider], value) {
			continue
		}
		imports[alias], changed = imports[provider], true
		delete(imports, provider)
		for _, value := range resources {
			if resource, _ := value.(object); resource["import"] == provider {
				resource["import"] = alias
			}
		}
	}
	return changed
}

func parameterDescriptions(got, older object) (changed bool) {
	if older["output"] == nil {
		return false
	}
	gotParams, _ := got["parameters"].([]any)
	params, _ := older["parameters"].([]any)
	gotParams, params = append([]any{got["output"]}, gotParams...), append([]any{older["output"]}, params...)
	for i := range min(len(gotParams), len(params)) {
		gotParam, _ := gotParams[i].(object)
		param, _ := params[i].(object)
		gotProperties, _ := gotParam["properties"].(object)
		properties, _ := param["properties"].(object)
		for name, value := range properties {
			described, _ := gotProperties[name].(object)
			if property, ok := value.(object); ok && property["metadata"] == nil && described["metadata"] != nil {
				property["metadata"], changed = described["metadata"], true
			}
		}
	}
	return changed
}
