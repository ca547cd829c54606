package recipespec

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
)

func TestOnlyConnectionsWithSourcesAreTheCommonProperty(t *testing.T) {
	for value, want := range map[string]bool{`{"db": {"source": "/id"}}`: true, `{"max": 5}`: false, `100`: false} {
		var recipe radapp.Recipe
		if err := json.Unmarshal([]byte(`{"spec": {"parameters": {"connections": `+value+`}}}`), &recipe); err != nil {
			t.Fatal(err)
		}
		if got := CommonProperties(&recipe, client.Type{Declared: map[string]bool{}}); slices.Contains(got, "connections") != want {
			t.Errorf("%s: got %v, want it declared: %t", value, got, want)
		}
	}
}

func TestAnExistingDatabaseWarnsOfTheVariablesThatItLacks(t *testing.T) {
	postgres := client.Type{Name: "Radius.Data/postgreSqlDatabases", Declared: map[string]bool{"database": true}}
	for names, want := range map[string]string{
		"host url": "no database", "host database": "no url", "host database URL": "", "url": "",
	} {
		existing := &arm.Existing{Secrets: map[string]any{}}
		for name := range strings.FieldsSeq(names) {
			existing.Secrets[name] = "hunter2"
		}
		got := ValuesWarning(radapp.RecipeSpec{}, arm.Put{Existing: existing}, postgres)
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", names, got, want)
		}
	}
}
