package armhttp

import (
	"strings"
	"unicode"

	"github.com/radial-project/radial/internal/core"
)

// Identity holds the members by which a body may name its resource. All are optional.
type Identity struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Type string `json:"type"`
}

// Check refuses a body that names another resource than id, the one of the path.
// sameType reports whether two names are those of one type.
func (b Identity) Check(id core.ID, sameType func(a, b string) bool) error {
	var member string
	switch {
	case b.ID != "" && !sameResource(b.ID, id, sameType):
		member = "id"
	case b.Name != "" && !strings.EqualFold(b.Name, id.Name()):
		member = "name"
	case b.Type != "" && id.IsResource() && !sameType(b.Type, id.Type()):
		member = "type"
	default:
		return nil
	}
	return core.Errorf(core.CodeInvalidContent,
		"the %s in the body is not that of %s: correct the path, or leave id, name and type out of the body",
		member, id).WithTarget(member)
}

func sameResource(text string, id core.ID, sameType func(a, b string) bool) bool {
	named, err := core.ParseID(text)
	if err != nil || named.Equal(id) {
		return err == nil
	}
	return named.IsResource() && id.IsResource() && sameType(named.Type(), id.Type()) && named.WithType(id.Type()).Equal(id)
}

// CheckNewName refuses a percent sign in the name of something new: its id, used as
// a URL, would lead elsewhere. Existing names of that kind remain reachable.
func CheckNewName(name string) error {
	if strings.Contains(name, "%") {
		return core.Errorf(core.CodeBadRequest, "the name %q has a percent sign, which no name may: choose another name", name).WithTarget("name")
	}
	return nil
}

// CheckPrintable refuses control characters in a member of a body.
func CheckPrintable(member, value string) error {
	if strings.ContainsFunc(value, unicode.IsControl) {
		return core.Errorf(core.CodeInvalidContent, "%s has a control character: remove it", member).WithTarget(member)
	}
	return nil
}
