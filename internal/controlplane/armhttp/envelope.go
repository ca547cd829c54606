package armhttp

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
)

// bodyMembers may appear at the top of a resource's body. The second line has
// those of Azure Resource Manager's envelope, which are ignored.
var bodyMembers = []string{
	"properties", "tags", "location", "id", "name", "type", "systemData", "owner", "implicitParents", "replaces",
	"apiVersion", "etag", "extendedLocation", "identity", "kind", "managedBy", "plan", "sku", "zones",
}

// resourceBody is a decoded PUT or PATCH. The request caches it, so that the handler gets the very value, or the
// error, that authorization has seen.
type resourceBody struct {
	put   wire.Put
	patch map[string]any
	err   error
}

// ReadPut returns the body of a PUT, which only the first call reads. Absent properties are an empty object.
func ReadPut(w http.ResponseWriter, r *Request) (wire.Put, error) {
	if r.body == nil {
		put, err := ReadEnvelope[wire.Put](w, r)
		if put.Properties == nil {
			put.Properties = map[string]any{}
		}
		r.body = &resourceBody{put: put, err: err}
	}
	return r.body.put, r.body.err
}

// ReadPatch returns the merge patch of a PATCH, which only the first call reads.
func ReadPatch(w http.ResponseWriter, r *Request) (map[string]any, error) {
	if r.body == nil {
		patch, err := ReadObject(w, r, MediaMergePatch, MediaJSON)
		r.body = &resourceBody{patch: patch, err: err}
	}
	return r.body.patch, r.body.err
}

// ReadEnvelope reads the body of a resource into a struct whose fields are among a resource's top-level members.
// If the only fault is an unknown member, it returns the body together with the error.
func ReadEnvelope[T any](w http.ResponseWriter, r *Request) (T, error) {
	var exact, lenient, none T
	raw, err := ReadBody(w, r, MediaJSON)
	if err != nil || document.DecodeKnownJSON(raw, &exact) == nil {
		return exact, err
	}
	// The body is invalid, or it has members that T lacks. Only then does it need a closer look.
	var members map[string]json.RawMessage
	if err := Decode(raw, &members); err != nil {
		return none, err
	}
	_, refusal := CheckMembers(members)
	if err := Decode(raw, &lenient); err != nil {
		return none, cmp.Or(refusal, err)
	}
	return lenient, refusal
}

// CheckMembers refuses unknown top-level members and returns those that name the resource. The members may be
// decoded or raw JSON.
func CheckMembers[V any](members map[string]V) (identity Identity, err error) {
	naming := map[string]V{}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		switch strings.ToLower(name) {
		case "id", "name", "type":
			naming[name] = members[name]
		}
		if !slices.ContainsFunc(bodyMembers, func(known string) bool { return strings.EqualFold(known, name) }) {
			return identity, unknownMember(name)
		}
	}
	if len(naming) == 0 {
		return identity, nil
	}
	raw, err := json.Marshal(naming)
	if err == nil {
		err = Decode(raw, &identity)
	}
	return identity, err
}

func unknownMember(name string) error {
	advice := `a resource's own values go inside "properties"`
	if near := core.Nearest(name, bodyMembers); len(near) > 0 {
		advice = "did you mean " + near[0] + "?"
	}
	return core.Errorf(core.CodeInvalidContent, "the request's body has the unknown member %.80q: %s", name, advice)
}
