package diagnose

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

// A request that the server refuses as invalid starts no operation, so the next step must not send the user to one.
func TestRefusedRecipeIsToBeCorrected(t *testing.T) {
	steps := map[core.Code]string{core.CodeInvalidContent: "correct the Recipe", core.CodeUnavailable: "radial operation logs"}
	for code, next := range steps {
		objects := workloadtest.Objects(t, `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db},
			spec: {type: Radius.Data/redisCaches}, status: {pairing: {failure: {code: `+string(code)+`}},
			conditions: [{type: Ready, status: 'False', reason: ProvisioningFailed, message: the size is wrong}]}}`)
		wantRoot(t, sourcesOf(objects, plane{}), objectID("radapp.io", "Recipe", "db"),
			workloadtest.Root{Reason: "ProvisioningFailed", Object: "Recipe shop/db", Says: "the size is wrong", Next: next})
	}
}

func TestCustomResourceWithoutAnAnswerIsNotReady(t *testing.T) {
	objects := workloadtest.Objects(t,
		"{apiVersion: example.test/v1, kind: Database, metadata: {name: db, annotations: {radapp.io/ready-condition: Ready}}}")
	wantRoot(t, sourcesOf(objects, plane{}), objectID("example.test", "Database", "db"),
		workloadtest.Root{Reason: "ObjectNotReady", Object: "Database shop/db", Says: "its operator", Next: "operator of Database runs"})
}

func TestRefusedChangeOfHelm3NamesTheFieldsThatItLeaves(t *testing.T) {
	objects := workloadtest.Objects(t, `{apiVersion: radapp.io/v1, kind: Recipe,
		metadata: {name: db, generation: 2, managedFields: [{manager: helm, operation: Update}]}, spec: {type: Radius.Data/redisCaches},
		status: {observedGeneration: 2, conditions: [{type: Ready, status: 'False', reason: InvalidSpec, message: the size is wrong}]}}`)
	wantRoot(t, sourcesOf(objects, plane{}), objectID("radapp.io", "Recipe", "db"),
		workloadtest.Root{Reason: "InvalidSpec", Object: "Recipe shop/db", Says: "Helm 3 can leave the fields of a failed upgrade"})
}
