package conformance_test

import (
	"fmt"
	"slices"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider/conformance"
)

// This example selects the scenarios for [conformance.Run] that test the buckets of a real cloud.
func ExampleScenarios() {
	var selected []conformance.Scenario
	for _, s := range conformance.Scenarios() {
		if slices.Contains(s.Kinds, v1alpha1.KindBucket) && !s.NeedsScript {
			selected = append(selected, s)
		}
	}
	fmt.Println(len(selected) > 0)
	// Output: true
}
