package v1alpha1

import (
	"fmt"
	"regexp"
	"strings"
)

const recipeInfix = "-recipe-"

var recipeSubject = regexp.MustCompile(recipeInfix + `[0-9a-f]{8}$`)

// RecipeSubjectName returns the name of a Recipe in [Subject].Service: <resource>-recipe-<digest>. It takes the name of the Recipe's
// resource, which outlasts a rename. No service may have such a name, so neither can recover the bucket, the identity or the Secret that
// the other has left.
func RecipeSubjectName(resource string) string {
	resource = strings.ToLower(resource)
	readable := resource[:min(len(resource), maxName-len(recipeInfix)-digestLen)]
	return strings.NewReplacer(".", "-", "_", "-").Replace(readable) + recipeInfix + digest(resource)
}

// IsRecipeSubjectName reports whether a name has the form of a [RecipeSubjectName].
func IsRecipeSubjectName(name string) bool { return recipeSubject.MatchString(name) }

// IsRecipeStorageSecret reports whether a name is that of the Secret with a Recipe's storage credential.
func IsRecipeStorageSecret(name string) bool {
	subject, ok := strings.CutSuffix(name, StorageSecretEnding)
	return ok && IsRecipeSubjectName(subject)
}

// ValidateServiceName is [ValidateName] for a service, which must not have a [RecipeSubjectName].
func ValidateServiceName(name string) error {
	if IsRecipeSubjectName(name) {
		return fmt.Errorf("service %s: a name that ends in %s and eight hexadecimal digits is reserved for the bucket of a Recipe",
			printable(name), recipeInfix)
	}
	return ValidateName("service", name)
}
