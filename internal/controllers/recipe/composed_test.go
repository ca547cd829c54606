//go:build integration

package recipe

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
)

func TestComposedPropertyIsSealedUnlessTheRecipeAlreadyReceivesIt(t *testing.T) {
	fx := setupCluster(t)
	api := client.New(fx.plane.URL, client.Options{})
	register := func(composition string) {
		t.Helper()
		manifest := `{"namespace":"My.Company","types":{"vaults":{"apiVersions":{"2023-10-01-preview":{"schema":{
			"type":"object","properties":{"size":{"type":"integer"}}` + composition + `}}}}}}`
		if _, err := api.PutManifest(t.Context(), "My.Company", json.RawMessage(manifest), false); err != nil {
			t.Fatal(err)
		}
	}
	withParameters := func(text string) radapp.RecipeSpec {
		return radapp.RecipeSpec{Type: "My.Company/vaults", Parameters: &runtime.RawExtension{Raw: []byte(text)}}
	}
	isPassedToRecipe := func(r *radapp.Recipe) bool {
		return strings.Contains(fmt.Sprint(fx.resource(r).Properties["recipe"]), "password:")
	}
	fx.start()
	register("") // The first release saw no more of the schema than this.
	fx.createRecipe("old", withParameters(`{"password":"s3cret"}`))
	fx.awaitReady("old")

	register(`,"allOf":[{"type":"object","properties":{"password":{"type":"string","x-radius-sensitive":true}}}]`)
	fx.createRecipe("new", withParameters(`{"password":"s3cret"}`))
	r := fx.awaitReady("new")
	if value, ok := fx.resource(r).Properties["password"]; !ok || value != nil || isPassedToRecipe(r) {
		t.Errorf("the new resource has %v, want password as a sealed property", fx.resource(r).Properties)
	}
	fx.edit("old", func(r *radapp.Recipe) { r.Spec = withParameters(`{"password":"s3cret","size":2}`) })
	r = fx.awaitReady("old")
	if properties := fx.resource(r).Properties; properties["size"] == nil || !isPassedToRecipe(r) {
		t.Errorf("the old resource has %v, want a size, and password as a parameter of its recipe", properties)
	}
}
