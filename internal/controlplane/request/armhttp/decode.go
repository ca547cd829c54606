package armhttp

import (
	"errors"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// Decode reads the JSON body of a request into v, by the strict rules of package
// document. The error never quotes a value. Stored JSON may predate these rules:
// read it with [document.Unmarshal].
func Decode(body []byte, v any) error {
	err := document.DecodeJSON(body, v)
	if err == nil {
		return nil
	}
	if errors.Is(err, document.ErrEmpty) {
		return core.Errorf(core.CodeInvalidContent, "the request has no body: send a JSON object")
	}
	invalid := core.Errorf(core.CodeInvalidContent, "the request body cannot be read: %v", err)
	if e, ok := errors.AsType[*document.Error](err); ok {
		return invalid.WithTarget(e.Path)
	}
	return invalid
}

// decodePatch decodes the merge patch of a resource. As in a PUT, top-level fields are case-insensitive; the
// result has them in lower case.
func decodePatch(body []byte) (map[string]any, error) {
	var patch map[string]any
	if err := Decode(body, &patch); err != nil {
		return nil, err
	}
	for _, field := range []string{"id", "name", "type", "location", "tags", "properties"} {
		for key, value := range patch {
			if key == field || !strings.EqualFold(key, field) {
				continue
			}
			if _, repeated := patch[field]; repeated {
				return nil, core.Errorf(core.CodeInvalidContent,
					"the request body cannot be read: %s: the key is repeated in another case; keep only one", key).WithTarget(key)
			}
			delete(patch, key)
			patch[field] = value
		}
	}
	return patch, nil
}
