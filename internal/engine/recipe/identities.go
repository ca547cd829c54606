package recipe

import (
	"context"
	"strings"

	"k8s.io/apimachinery/pkg/api/validate/content"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// Identities gives the run of a container the identities that its environment's recipe for identities provides.
type Identities interface {
	// Hold returns when an identity has the requested roles. They stay at least until the container releases them.
	Hold(ctx context.Context, q IdentityRequest) (Binding, error)
	// Release returns when the roles are gone, unless other containers hold them. The identity goes with its last role.
	Release(ctx context.Context, identity core.ID, roles []ScopedRole) error
}

// IdentityRequest is what one container needs from an identity resource.
type IdentityRequest struct {
	ID         core.ID
	Properties IdentityProperties
	// Earlier are the roles that the container has asked for before, and has not released.
	Earlier []ScopedRole
}

// IdentityProperties are the properties of an identity resource, which its recipe reads.
type IdentityProperties struct {
	Environment    core.ID      `json:"environment"`
	Cluster        string       `json:"cluster"`
	Namespace      string       `json:"namespace"`
	ServiceAccount string       `json:"serviceAccount"`
	Issuer         string       `json:"issuer"`
	Grants         []ScopedRole `json:"grants"`
}

// ScopedRole is a role on one resource in a cloud.
type ScopedRole struct {
	Role  string `json:"role"`
	Scope string `json:"scope"`
}

// Binding is the result of a recipe for identities.
type Binding struct {
	// Principal names the identity in its cloud, and Annotations bind a ServiceAccount to it.
	Principal   string
	Annotations map[string]string
}

// BindingOf reads the values that a recipe for identities has returned.
func BindingOf(values map[string]any) (Binding, error) {
	b := Binding{Principal: core.StringAt(values, "principal"), Annotations: map[string]string{}}
	annotations, ok := values["annotations"].(map[string]any)
	if b.Principal == "" || !ok {
		return b, core.Errorf(core.CodeRecipeOutputs,
			"the recipe for identities must return the values principal and annotations, and neither may be secret")
	}

	for key, value := range annotations {
		b.Annotations[key], ok = value.(string)
		if !ok || len(content.IsLabelKey(key)) > 0 || strings.HasPrefix(key, radapp.AnnotationPrefix) {
			return b, core.Errorf(core.CodeRecipeOutputs, "the recipe for identities has returned the invalid or reserved annotation %q", key)
		}
	}
	return b, nil
}
