package azure

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// This file treats the actions add, replace and remove of a vault's access policies.

// policiesInEffect returns the declared properties with only those policies for which the action would change nothing.
func (w *write) policiesInEffect(live map[string]any) map[string]any {
	list, _ := w.inlineIn()
	name, declared := field(propertiesOf(w.body), list.property)
	policies, _ := declared.([]any)
	existing, _ := propertiesOf(live)[list.property].([]any)
	inEffect := []any{}
	for _, policy := range policies {
		var has []string
		for _, other := range existing {
			if !slices.ContainsFunc(list.key, func(key string) bool { return textOf(policy, key) != textOf(other, key) }) {
				has = append(has, permissionsOf(other)...)
			}
		}
		if changesNothing(strings.ToLower(path.Base(w.id)), permissionsOf(policy), has) {
			inEffect = append(inEffect, policy)
		}
	}
	return map[string]any{name: inEffect}
}

// changesNothing reports whether an action with the declared permissions leaves those of a principal as they are.
func changesNothing(action string, declared, has []string) bool {
	within := func(all, part []string) bool {
		return !slices.ContainsFunc(part, func(p string) bool { return !slices.Contains(all, p) })
	}
	switch action {
	case "add":
		return within(has, declared)
	case "replace":
		return within(has, declared) && within(declared, has)
	}
	return !slices.ContainsFunc(has, func(p string) bool { // The permission "all" overlaps with every other of its kind.
		return len(declared) == 0 || slices.ContainsFunc(declared, func(d string) bool {
			return d == p || path.Dir(d) == path.Dir(p) && (path.Base(d) == "all" || path.Base(p) == "all")
		})
	})
}

// permissionsOf returns the permissions of a policy in lower case, such as secrets/get.
func permissionsOf(policy any) (all []string) {
	object, _ := policy.(map[string]any)
	_, permissions := field(object, "permissions")
	kinds, _ := permissions.(map[string]any)
	for kind, v := range kinds {
		names, _ := v.([]any)
		for _, name := range names {
			all = append(all, strings.ToLower(fmt.Sprint(kind, "/", name)))
		}
	}
	return all
}

// textOf returns the text in a field of an object in lower case, or "".
func textOf(v any, name string) string {
	object, _ := v.(map[string]any)
	_, v = field(object, name)
	text, _ := v.(string)
	return strings.ToLower(text)
}
