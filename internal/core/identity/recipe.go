package identity

import (
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const (
	// GrantRecipe is the kind of the grants and identities that an environment's recipe for identities provides.
	GrantRecipe = "recipe"
	// Type is the resource type of that recipe. The server keeps one such resource for each ServiceAccount.
	Type = "Radial.Core/identities"
	// AnnotationBoundAt holds the time at which the ServiceAccount got an identity that all its workloads share.
	//
	//radial:annotation on ServiceAccounts; by the controller
	AnnotationBoundAt = radapp.AnnotationPrefix + "identity-bound-at"
)

// IsType reports whether a resource type is [Type].
func IsType(resourceType string) bool { return strings.EqualFold(resourceType, Type) }

// recipeScopePattern admits no wildcard, no policy variable, and nothing that is special in JSON or between a shell's single quotes.
var recipeScopePattern = lazyregexp.New(
	`^(arn:aws[a-z-]*:[a-z0-9-]+:[a-z0-9-]*:([0-9]{12})?:|//[a-z]+\.googleapis\.com/)[\w+=,.@/:!-]*[\w-]$`)

// IsRecipeScope reports whether a text is the ARN of one resource in AWS, or the full name of one in Google Cloud.
func IsRecipeScope(scope string) bool {
	return len(scope) <= 1024 && recipeScopePattern().MatchString(scope)
}

// KindOf returns the kind of the grant that gives a role on a scope, which may be empty.
func KindOf(role, scope string) string {
	if IsRecipeScope(scope) && !strings.EqualFold(role, SecretAccess) {
		return GrantRecipe
	}
	return KindOfRole(role)
}

// bindingAnnotations are the annotations of a ServiceAccount that are known to select an identity of each kind.
var bindingAnnotations = map[string][]string{
	arm.GrantAzure: {AzureClientID},
	GrantRecipe:    {"eks.amazonaws.com/role-arn", "iam.gke.io/gcp-service-account"},
}

// BindingIn returns the annotation with which a ServiceAccount already selects an identity of a kind, or "".
func BindingIn(annotations map[string]string, kind string) string {
	for _, key := range bindingAnnotations[kind] {
		if annotations[key] != "" {
			return key
		}
	}
	return ""
}
