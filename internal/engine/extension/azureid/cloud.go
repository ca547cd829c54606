package azureid

import (
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// NameAnEnvironment is the advice for a request that needs the identity of an environment. A DeploymentTemplate has only the parameter.
const NameAnEnvironment = "deploy through a Radial server with --environment, or pass the environment's id in the parameter " +
	"environment, whose default value does not choose an identity"

// Cloud is the [extension.Cloud] for Azure.
type Cloud struct{}

// Has implements [extension.Cloud].
func (Cloud) Has(publicID string) bool { return IsARMID(publicID) }

// PublicID implements [extension.Cloud].
func (Cloud) PublicID(id core.ID) string { return PublicID(id) }

// ParseID implements [extension.Cloud].
func (Cloud) ParseID(publicID string) (core.ID, error) { return ParsePublicID(publicID) }

// Name implements [extension.Cloud].
func (Cloud) Name(id core.ID) string {
	armID, ok := ARMID(id)
	if !ok {
		return id.Name()
	}

	_, name := Name(armID)
	return name
}

// Lineage implements [extension.Cloud].
func (Cloud) Lineage(publicID string) []core.ID { return Lineage(publicID) }

// Parents implements [extension.Cloud].
func (Cloud) Parents(publicID string) []core.ID { return Parents(publicID) }

// Scope implements [extension.Cloud].
func (Cloud) Scope(environment core.ID) (extension.Scope, error) {
	if environment.IsZero() {
		return extension.Scope{}, core.Errorf(core.CodeInvalidTemplate,
			"this run reaches Azure with the identity of an environment, but has none: %s", NameAnEnvironment)
	}
	return Scope(environment), nil
}

// IsScope implements [extension.Cloud].
func (Cloud) IsScope(s extension.Scope) bool { return IsScope(s) }

// ErrorInfo implements [extension.Cloud].
func (Cloud) ErrorInfo(publicID string) []core.ErrorInfo {
	if !IsARMID(publicID) {
		return nil
	}
	return []core.ErrorInfo{{Type: InfoResource, Info: map[string]any{"id": publicID}}}
}
