package cli

import (
	"reflect"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/login"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
)

// namesOf returns what -o name prints for the result of a command. A result that contains other objects, such as a
// list or a graph, yields their names.
func namesOf(data any) (names []string) {
	if graph, ok := data.(arm.Graph); ok {
		data = graph.Resources
	}
	items, isList := itemsOf(data)
	if !isList {
		items = []any{data}
	}
	for _, item := range items {
		if name := nameOf(item); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// itemsOf returns the elements of data if it is a slice.
func itemsOf(data any) (items []any, isList bool) {
	v := reflect.ValueOf(data)
	if v.Kind() != reflect.Slice {
		return nil, false
	}
	for i := range v.Len() {
		items = append(items, v.Index(i).Interface())
	}
	return items, true
}

// nameOf returns the argument with which the commands for an object find it. For an object in a resource group that is
// its id, because its name may also exist in another group.
func nameOf(object any) string {
	switch v := object.(type) {
	case *arm.Resource:
		return idOrGroupName(v.ID)
	case arm.Resource:
		return idOrGroupName(v.ID)
	case deleteResult:
		if v.Deleted {
			return idOrGroupName(v.ID)
		}
	case arm.GraphResource:
		return v.ID
	case arm.Stack:
		return v.ID
	case assignment:
		return v.ID
	case registeredRecipe:
		return v.ResourceType + "/" + v.Name
	case setup.Registration:
		return v.ResourceType + "/" + v.Name
	case arm.Operation:
		return v.Name
	case arm.Cluster:
		return v.Name
	case arm.Provider:
		return v.Name
	case resourceType:
		return v.Name
	case arm.Organization:
		return v.ID
	case arm.Member:
		return v.Principal
	case projectView:
		return v.ID
	case arm.ProjectSecret:
		return v.Name
	case serviceView:
		return v.Name
	case login.ContextView:
		return v.Name
	}
	return ""
}

func idOrGroupName(id string) string {
	if p, err := core.ParseID(id); err == nil && !p.IsResource() && p.Group() != "" {
		return p.Group()
	}
	return id
}
