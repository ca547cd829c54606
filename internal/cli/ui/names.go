package ui

import (
	"reflect"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Named is a result that -o name and --watch can identify. The types of the API need not implement it.
type Named interface {
	// Argument returns the argument with which commands find the object, or "" if there is none.
	Argument() string
}

// NamesOf returns what -o name prints for the result of a command. A result that contains other objects, such as a
// list or a graph, yields their names.
func NamesOf(data any) (names []string) {
	if graph, ok := data.(arm.Graph); ok {
		data = graph.Resources
	}
	items, isList := ItemsOf(data)
	if !isList {
		items = []any{data}
	}
	for _, item := range items {
		if name := NameOf(item); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// ItemsOf returns the elements of data if it is a slice.
func ItemsOf(data any) (items []any, isList bool) {
	v := reflect.ValueOf(data)
	if v.Kind() != reflect.Slice {
		return nil, false
	}
	for i := range v.Len() {
		items = append(items, v.Index(i).Interface())
	}
	return items, true
}

// NameOf returns the argument with which the commands for an object find it. For an object in a resource group that is
// its id, because its name may also exist in another group.
func NameOf(object any) string {
	switch v := object.(type) {
	case Named:
		return v.Argument()
	case *arm.Resource:
		return IDOrGroupName(v.ID)
	case arm.Resource:
		return IDOrGroupName(v.ID)
	case arm.GraphResource:
		return v.ID
	case arm.Stack:
		return v.ID
	case arm.Operation:
		return v.Name
	case arm.Cluster:
		return v.Name
	case arm.Provider:
		return v.Name
	case arm.Organization:
		return v.ID
	case arm.Project:
		return v.ID
	case arm.Service:
		return v.Name
	case arm.Member:
		return v.Principal
	case arm.ProjectSecret:
		return v.Name
	}
	return ""
}

// IDOrGroupName returns the name of a resource group, and any other id unchanged.
func IDOrGroupName(id string) string {
	if p, err := core.ParseID(id); err == nil && !p.IsResource() && p.Group() != "" {
		return p.Group()
	}
	return id
}
