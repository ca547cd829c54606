package template

import (
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// checkResourceParameter verifies that a parameter declared with metadata.resourceType holds the ID of a
// resource of that type, so that a wrong ID is rejected before it is used.
func checkResourceParameter(q *parameter, v any) *core.Error {
	want := q.def.get("metadata").get("resourceType")
	text, ok := v.(string)
	if want == nil || want.kind != kindString || !ok {
		return nil
	}
	typ, _, _ := strings.Cut(want.text, "@")
	have, ok := typeOfResource(text)
	switch {
	case !ok:
		return core.Errorf(core.CodeRecipeInvalid,
			"parameter %q must be the id of a resource of type %s (/…/providers/%s/<name>), but is not a resource ID", q.name, typ, typ)
	case !strings.EqualFold(have, typ):
		return core.Errorf(core.CodeRecipeInvalid, "parameter %q must be the id of a resource of type %s, got type %s", q.name, typ, have)
	}
	return nil
}

// typeOfResource returns the type that follows the last /providers/ in a resource ID of any plane.
func typeOfResource(id string) (string, bool) {
	const mark = "/providers/"
	i := strings.LastIndex(strings.ToLower(id), mark)
	if i < 0 || !strings.HasPrefix(id, "/") {
		return "", false
	}
	parts := strings.Split(id[i+len(mark):], "/")
	if len(parts) < 3 || len(parts)%2 == 0 {
		return "", false
	}
	typ := parts[0]
	for j, p := range parts {
		if p == "" {
			return "", false
		}
		if j%2 == 1 {
			typ += "/" + p
		}
	}
	return typ, true
}
