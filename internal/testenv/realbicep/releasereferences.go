package realbicep

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// This file has the release changes in how a template refers to its resources.

// rewriteStrings replaces each string in older that differs from its counterpart in got, except in nested templates.
func rewriteStrings(got, older object, rewrite func(got, older string) string) (changed bool) {
	var walk func(got, older any) any
	walk = func(got, older any) any {
		switch older := older.(type) {
		case string:
			if got, ok := got.(string); ok && got != older {
				rewritten := rewrite(got, older)
				changed = changed || rewritten != older
				return rewritten
			}
		case []any:
			got, _ := got.([]any)
			for i := range min(len(got), len(older)) {
				older[i] = walk(got[i], older[i])
			}
		case object:
			if got, _ := got.(object); older["$schema"] == nil {
				changed = rewriteStrings(got, older, rewrite) || changed
			}
		}
		return older
	}
	for key := range got {
		for olderKey, value := range older {
			if strings.HasPrefix(key, "[") && key != olderKey && rewrite(key, olderKey) == key {
				delete(older, olderKey)
				older[key], changed = value, true
			}
		}
	}
	for key := range older {
		older[key] = walk(got[key], older[key])
	}
	return changed
}

func moduleOutputVersion(got, older object) bool {
	return older["$schema"] != nil && rewriteStrings(got, older, func(_, older string) string {
		return strings.ReplaceAll(older, "'2022-09-01').outputs", "'2025-04-01').outputs")
	})
}

// callArguments returns the arguments of the first call in an expression.
func callArguments(expression string) (args []string) {
	_, rest, _ := strings.Cut(expression, "(")
	depth, start, quoted := 0, 0, false
	for i, c := range rest {
		switch {
		case c == '\'':
			quoted = !quoted
		case quoted:
		case c == '(':
			depth++
		case c == ')' && depth > 0:
			depth--
		case c == ')':
			return append(args, rest[start:i])
		case c == ',' && depth == 0:
			args, start = append(args, rest[start:i]), i+1
			if strings.HasPrefix(rest[start:], " ") {
				start++
			}
		}
	}
	return nil
}

var typeLiteral = regexp.MustCompile(`^'\w+(\.\w+)+(/\w+)+'$`)

// splitResourceID returns the type and the names in a call such as resourceId.
func splitResourceID(call string) (resourceType string, names []string) {
	args := callArguments(call)
	if i := slices.IndexFunc(args, typeLiteral.MatchString); i >= 0 {
		return strings.Trim(args[i], "'"), args[i+1:]
	}
	return "", nil
}

func absoluteScope(got, older object) bool {
	id, _ := got["scope"].(string)
	resourceType, names := splitResourceID(id)
	if resourceType == "" {
		return false
	}
	segments := strings.Split(resourceType, "/")
	for i := range segments[1:] {
		segments[i+1] += fmt.Sprintf("/{%d}", i)
	}
	if older["scope"] != fmt.Sprintf("[format('%s', %s)]", strings.Join(segments, "/"), strings.Join(names, ", ")) {
		return false
	}
	older["scope"] = id
	return true
}

var (
	listCall     = regexp.MustCompile(`\blist[A-Za-z]*\(`)
	symbolicName = regexp.MustCompile(`^\[?(?:format\()?'?([\w:]*)`)
)

// symbolOf returns the symbolic name in an entry of dependsOn or an argument, without an index.
func symbolOf(address any) string { return symbolicName.FindStringSubmatch(fmt.Sprint(address))[1] }

// listBySymbolicName accepts a symbolic name for an id in a list call if both have the same resource type.
func listBySymbolicName(got, older object) bool {
	resources, _ := got["resources"].(object)
	withTypes := func(rest string) (done string) {
		for at := listCall.FindStringIndex(rest); at != nil; at = listCall.FindStringIndex(rest) {
			args := append(callArguments(rest[at[0]:]), "")
			resourceType, _ := splitResourceID(args[0])
			if resource, ok := resources[symbolOf(args[0])].(object); ok {
				resourceType, _, _ = strings.Cut(fmt.Sprint(resource["type"]), "@")
			}
			done, rest = done+rest[:at[1]]+cmp.Or(resourceType, args[0]), rest[at[1]+len(args[0]):]
		}
		return done + rest
	}
	return resources != nil && rewriteStrings(got, older, func(got, older string) string {
		if withTypes(got) == withTypes(older) {
			return got
		}
		return older
	})
}

// dependencies returns the distinct entries of dependsOn, sorted.
func dependencies(resource any) (entries []string) {
	body, _ := resource.(object)
	list, _ := body["dependsOn"].([]any)
	for _, entry := range list {
		entries = append(entries, fmt.Sprint(entry))
	}
	slices.Sort(entries)
	return slices.Compact(entries)
}

func dependencyOrder(got, older object) bool {
	entries := dependencies(got)
	if entries == nil || !slices.Equal(entries, dependencies(older)) || text(got["dependsOn"]) == text(older["dependsOn"]) {
		return false
	}
	older["dependsOn"] = got["dependsOn"]
	return true
}

// existingDependencies accepts a dependsOn that has what an existing resource depends on beside it or in its place.
func existingDependencies(got, older object) (changed bool) {
	gotResources, _ := got["resources"].(object)
	resources, _ := older["resources"].(object)
	for name := range resources {
		gotResource, _ := gotResources[name].(object)
		resource, _ := resources[name].(object)
		entries := dependencies(resource)
		usesExisting := slices.ContainsFunc(entries, func(entry string) bool { return isExisting(resources[symbolOf(entry)]) })
		if !usesExisting || slices.Equal(entries, dependencies(gotResource)) ||
			!maps.Equal(awaited(gotResources, name), awaited(resources, name)) {
			continue
		}
		if resource["dependsOn"], changed = gotResource["dependsOn"], true; resource["dependsOn"] == nil {
			delete(resource, "dependsOn")
		}
	}
	return changed
}

func isExisting(resource any) bool {
	body, _ := resource.(object)
	return body["existing"] == true
}

// awaited returns the deployed resources that one depends on directly or through existing ones.
func awaited(resources object, name string) map[string]bool {
	found := map[string]bool{}
	for _, entry := range dependencies(resources[name]) {
		if symbol := symbolOf(entry); isExisting(resources[symbol]) {
			maps.Copy(found, awaited(resources, symbol))
		} else {
			found[symbol] = true
		}
	}
	return found
}

// ancestorDependencies accepts further entries in dependsOn if they have the type of a grandparent or its ancestors.
func ancestorDependencies(got, older object) (changed bool) {
	byName, _ := got["resources"].(object)
	compare := func(got, older any) {
		resource, _ := older.(object)
		parentType, known := path.Dir(fmt.Sprint(resource["type"])), dependencies(older)
		for _, entry := range dependencies(got) {
			resourceType, _ := splitResourceID(entry)
			if named, ok := byName[symbolOf(entry)].(object); ok {
				resourceType = fmt.Sprint(named["type"])
			}
			if list, ok := resource["dependsOn"].([]any); ok && strings.HasPrefix(parentType, resourceType+"/") && !slices.Contains(known, entry) {
				resource["dependsOn"], changed = append(list, entry), true
			}
		}
	}
	switch resources := older["resources"].(type) {
	case object:
		for name, resource := range resources {
			compare(byName[name], resource)
		}
	case []any:
		list, _ := got["resources"].([]any)
		for i := range min(len(list), len(resources)) {
			compare(list[i], resources[i])
		}
	}
	return changed
}
