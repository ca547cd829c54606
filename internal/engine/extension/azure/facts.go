package azure

import (
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
)

// This file defines what may differ between the types of Azure. facts_table.go says which types differ, and how that is known.

// trait is a set of ways in which a type differs from a resource that can be read, written, tagged and deleted.
type trait uint

const (
	// noGet means that a resource cannot be read. With hasHead, a HEAD request tells whether it exists.
	noGet trait = 1 << iota
	hasHead
	// noDelete means that a resource is deleted only with its parent.
	noDelete
	// alwaysExists means that Azure creates a resource with its parent or scope, so that a template only configures it. Radial does
	// not delete it, unless resettable says that its DELETE restores the default.
	alwaysExists
	resettable
	// singleton means that the type prescribes the name, so that a template can only configure a resource that exists.
	singleton
	// noTags means that a resource has no tags of its own, although it may show a location, or the tags of its parent.
	noTags
	// hasTags means that a child has tags, as nearly every resource directly in a group has.
	hasTags
	// isAction means that a PUT changes the parent and creates nothing, so that many may declare the same ID.
	isAction
	// grantsAccess means that a resource is nothing but a permission under a GUID, and cannot be changed. Its reads lag behind its
	// writes, and differ in its time of creation.
	grantsAccess
)

// hiddenValues describes values that a GET does not show, and how their change can be seen nonetheless.
type hiddenValues struct {
	// path leads to the values in the body of a request.
	path []string
	// action lists the values. It is a path relative to the resource's ID.
	action string
	// version, if there is no action, names a property that changes with the values.
	version string
}

// inlineList is a property of a parent that holds children.
type inlineList struct {
	// property is the name of the list in the parent's properties.
	property string
	// child is the last segment of the children's type.
	child string
	// key names the fields that identify an item. If it is empty, that is the field name, which is the name in the child's ID.
	// Otherwise the items have no IDs, and the child is an action that changes the list.
	key []string
}

// shownByChild is an object among the properties that is written with a resource, but that only the GET of a child shows whole.
type shownByChild struct {
	// child is a path relative to the resource's ID.
	property, child string
}

// fact is a row of the table.
type fact struct {
	// kind is a resource type without the prefix "Microsoft.".
	kind string
	// names restricts the row to the resources with one of these names. It is empty for a row about all resources of the type.
	names []string
	is    trait
	// inline lists the properties that hold children.
	inline []inlineList
	hidden []hiddenValues
	shown  []shownByChild
	// deleteQuery has the parameters without which a DELETE deletes more than the resource.
	deleteQuery url.Values
	// source says how the fact is known.
	source string
}

// facts is what the table says about one resource. It is the zero value for an unknown type.
type facts struct {
	traits      trait
	inline      []inlineList
	hidden      []hiddenValues
	shown       []shownByChild
	deleteQuery url.Values
}

// has reports whether the resource has one of the traits.
func (f facts) has(t trait) bool { return f.traits&t != 0 }

// isIntegral reports whether the resource is deleted only together with its parent.
func (f facts) isIntegral() bool { return f.has(noDelete) || f.has(alwaysExists) && !f.has(resettable) }

// factsByKind holds the rows of the table by their whole type in lower case.
var factsByKind = sync.OnceValue(func() map[string][]fact {
	byKind := map[string][]fact{}
	for _, row := range factTable() {
		kind := "microsoft." + strings.ToLower(row.kind)
		byKind[kind] = append(byKind[kind], row)
	}
	return byKind
})

// facts returns what the table says about the resource.
func (a address) facts() (f facts) {
	name := path.Base(a.id)
	for _, row := range factsByKind()[a.kind()] {
		if len(row.names) == 0 || slices.ContainsFunc(row.names, func(n string) bool { return strings.EqualFold(n, name) }) {
			f.traits, f.inline, f.hidden = f.traits|row.is, append(f.inline, row.inline...), append(f.hidden, row.hidden...)
			f.shown = append(f.shown, row.shown...)
			if row.deleteQuery != nil {
				f.deleteQuery = row.deleteQuery
			}
		}
	}
	return f
}

// inlineIn returns the list of its parent that holds the resource, or that it changes if it is an action.
func (a address) inlineIn() (inlineList, bool) {
	kind := a.kind()
	i := strings.LastIndexByte(kind, '/')
	for _, row := range factsByKind()[kind[:max(i, 0)]] {
		for _, list := range row.inline {
			if strings.EqualFold(list.child, kind[i+1:]) {
				return list, true
			}
		}
	}
	return inlineList{}, false
}
