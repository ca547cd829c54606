package extension

import "github.com/radial-project/radial/internal/core"

// Cloud translates the IDs of the resources that users name by a public ID outside the control plane. It sends no request and needs no
// credentials, so it also serves resources whose [Target] cannot be resolved.
type Cloud interface {
	// Has reports whether a public ID is that of a resource in the cloud.
	Has(publicID string) bool
	// PublicID returns any recorded ID as users see it, and ParseID is its inverse.
	PublicID(id core.ID) string
	ParseID(publicID string) (core.ID, error)
	// Name returns the name of any resource as its declaration has it.
	Name(id core.ID) string
	// Lineage returns the recorded IDs of a resource in the cloud and of all that contains it, innermost first. Parents omits the
	// resource itself and its scopes. Both return nil for any other text.
	Lineage(publicID string) []core.ID
	Parents(publicID string) []core.ID
	// Scope returns the scope that reaches the cloud with the identity of an environment, and IsScope recognizes such a scope.
	Scope(environment core.ID) (Scope, error)
	IsScope(s Scope) bool
	// ErrorInfo returns the additional information of an error about a resource in the cloud, and nil for any other text.
	ErrorInfo(publicID string) []core.ErrorInfo
}
