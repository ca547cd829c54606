package telemetry

import (
	"net/http"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// builtinNamespaces are the namespaces of the built-in resource types.
var builtinNamespaces = []string{
	"Applications.Core", "Applications.Dapr", "Applications.Datastores", "Applications.Messaging",
	"Radius.AI", "Radius.Compute", "Radius.Core", "Radius.Data", "Radius.Messaging", "Radius.Security", "Radius.Storage",
	"Microsoft.Resources", "Radial.Core", "Radial.Services", "System.Authorization", "System.Resources",
}

// classLabel returns the namespace of a built-in resource type, "Scope" for a scope, and "Custom" for all other
// types, because operators may register any number of them.
func classLabel(id core.ID) string {
	if id.Provider == "" {
		return "Scope"
	}
	for _, n := range builtinNamespaces {
		if strings.EqualFold(n, id.Provider) {
			return n
		}
	}
	return "Custom"
}

// verbLabel returns the label value for an operation's verb.
func verbLabel(v core.Verb) string {
	switch v {
	case core.VerbPut, core.VerbPatch, core.VerbDelete:
		return string(v)
	}
	return "OTHER"
}

// methodLabel returns the label value for an HTTP method.
func methodLabel(m string) string {
	switch m {
	case http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPatch, http.MethodPost, http.MethodDelete, http.MethodOptions:
		return m
	}
	return "OTHER"
}

// labelCodes are the error codes that may be label values. Any other code, such as a recipe's or a provider's,
// becomes "Other".
var labelCodes = []core.Code{
	core.CodeBadRequest, core.CodeInvalidContent, core.CodeInvalidAPIVersion, core.CodeInvalidResourceType, core.CodeUnauthorized,
	core.CodeForbidden, core.CodeNotFound, core.CodeConflict, core.CodeNameConflict, core.CodePrecondition, core.CodeUnavailable,
	core.CodeInternal, core.CodeCanceled, core.CodeFenced, core.CodeRecipeNotFound, core.CodeRecipeDownload, core.CodeRecipeInvalid,
	core.CodeRecipeDeployment, core.CodeRecipeDeletion, core.CodeRecipeOutputs, core.CodeInvalidTemplate, core.CodeTarget, "Changed",
	core.CodeDeletionProtected,
}

// outcomeLabel returns the label value for the result of a call: "Succeeded" or the code of its error.
func outcomeLabel(err error) string {
	if err == nil {
		return "Succeeded"
	}
	if code := core.CodeOf(err); slices.Contains(labelCodes, code) {
		return string(code)
	}
	return "Other"
}

// stateLabel returns the label value for a terminal state.
func stateLabel(s core.State) string {
	switch s {
	case core.StateSucceeded, core.StateFailed, core.StateCanceled:
		return string(s)
	}
	return "Other"
}

// RecipeKind returns the label value for a kind of recipe.
func RecipeKind(kind string) string {
	switch k := strings.ToLower(kind); k {
	case "bicep", "template", "terraform", "opentofu", "helm", "image":
		return k
	}
	return "other"
}
