package radapp_test

import (
	"fmt"

	"github.com/radial-project/radial/api/radapp"
)

// This example reads the status of an adopted workload from its annotations.
func ExampleParseDeploymentStatus() {
	status := radapp.ParseDeploymentStatus(map[string]string{
		radapp.AnnotationStatus: `{"phrase": "Waiting", "conditions": [{"type": "Ready", "status": "False", "message": "Recipe db is missing"}]}`,
	})
	if status.Phrase != radapp.PhraseReady {
		fmt.Printf("%s: %s\n", status.Phrase, status.Conditions[0].Message)
	}
	// Output: Waiting: Recipe db is missing
}
