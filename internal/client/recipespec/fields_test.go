package recipespec

import (
	"reflect"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
)

func TestEveryFieldOfARecipeHasBothAnswers(t *testing.T) {
	spec := reflect.TypeFor[radapp.RecipeSpec]()
	for i := range spec.NumField() {
		name, _, _ := strings.Cut(spec.Field(i).Tag.Get("json"), ",")
		if f := FieldNamed(name); f.Restore == 0 || f.Change == 0 {
			t.Errorf("say in fields.go whether a restore copies %s, and whether its change rules out earlier connection data", name)
		}
	}

	if len(fields) > spec.NumField() {
		t.Errorf("fields.go has %d rows for %d fields", len(fields), spec.NumField())
	}
}
