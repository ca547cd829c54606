package v1alpha1

import (
	"strings"
	"testing"
)

func TestEachRecipeHasASubjectThatNoServiceCanHave(t *testing.T) {
	long := strings.Repeat("a", 252)
	seen := map[string]bool{}
	for _, recipe := range []string{"photos", "a.b", "a-b", long + "a", long + "b", RecipeSubjectName("photos")} {
		s := Subject{Project: "shop", Service: RecipeSubjectName(recipe)}
		if err := s.Validate(); err != nil || seen[s.Service] {
			t.Errorf("Recipe %s has the subject %s (%v), want a valid one of its own", recipe, s, err)
		}
		if ValidateServiceName(s.Service) == nil || !IsRecipeStorageSecret(StorageSecretName(s)) {
			t.Errorf("the subject %s is not reserved", s)
		}
		seen[s.Service] = true
	}

	if err := ValidateServiceName("my-recipe-book"); err != nil {
		t.Errorf("an ordinary name is refused: %v", err)
	}
}
