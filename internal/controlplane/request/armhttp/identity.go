package armhttp

import (
	"cmp"
	"net/http"
	"strings"
	"unicode"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Identity holds the optional fields of a request body that identify its resource.
type Identity struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Type string `json:"type"`
}

// Check warns if the body identifies another resource than id. The id comes from the request path, and takes precedence over the body.
// sameType reports whether two names refer to the same type.
func (b Identity) Check(w http.ResponseWriter, id core.ID, sameType func(a, b string) bool) {
	var field string
	switch {
	case b.ID != "" && !sameResource(b.ID, id, sameType):
		field = "id"
	case b.Name != "" && !strings.EqualFold(b.Name, id.Name()):
		field = "name"
	case b.Type != "" && id.IsResource() && !sameType(b.Type, id.Type()):
		field = "type"
	default:
		return
	}
	Warn(w, "the "+field+" in the body is ignored because it does not match the path")
}

func sameResource(text string, id core.ID, sameType func(a, b string) bool) bool {
	named, err := core.ParseID(text)
	if err != nil || named.Equal(id) {
		return err == nil
	}
	return named.IsResource() && id.IsResource() && sameType(named.Type(), id.Type()) && named.WithType(id.Type()).Equal(id)
}

// CheckNewName rejects a percent sign in the name of a new resource, because its ID would address a different
// resource when used as a URL. Existing resources with such names remain reachable.
func CheckNewName(name string) error {
	if strings.Contains(name, "%") {
		return core.Errorf(core.CodeBadRequest, "the name %q must not contain a percent sign: choose another name", name).WithTarget("name")
	}
	return nil
}

// CheckPrintable rejects control characters in the value of a field.
func CheckPrintable(field, value string) error {
	if strings.ContainsFunc(value, unicode.IsControl) {
		return core.Errorf(core.CodeInvalidContent, "%s contains a control character: remove it", field).WithTarget(field)
	}
	return nil
}

// Aliases finds the canonical name of a resource type.
type Aliases interface {
	Canonical(resourceType string) (string, bool)
}

// ReadPutAtPath returns the body of a PUT and checks that it matches the resource in the path.
func ReadPutAtPath(w http.ResponseWriter, r *Request, types Aliases) (wire.Put, error) {
	put, err := ReadPut(w, r)
	if err != nil {
		return put, err
	}
	return put, CheckIdentity(w, r, Identity{ID: put.ID, Name: put.Name, Type: put.Type}, types)
}

// CheckIdentity warns about a body that identifies a different resource than the path. Either may use a type alias.
func CheckIdentity(w http.ResponseWriter, r *Request, identity Identity, types Aliases) error {
	if identity == (Identity{}) {
		return nil
	}
	id, err := r.ID()
	if err != nil {
		return err
	}
	identity.Check(w, id, func(a, b string) bool {
		canonicalA, _ := types.Canonical(a)
		canonicalB, _ := types.Canonical(b)
		return strings.EqualFold(cmp.Or(canonicalA, a), cmp.Or(canonicalB, b))
	})
	return nil
}
