//go:build integration && slow

package promises

import (
	"os"
	"testing"
)

func TestMemberThatIsCutOffRebuiltAndRemovedKeepsThePromises(t *testing.T) {
	for _, environment := range []string{"own", "shared"} {
		t.Run(environment, func(t *testing.T) {
			text, err := os.ReadFile("histories/members/" + environment + ".txt")
			if err != nil {
				t.Fatal(err)
			}

			h, options := parse(t, string(text)), Options{Terraform: environment == "own", Flags: []string{"--cluster-timeout", "10s"}}
			if result := Start(t, options).runSteps(h); result.Failed() {
				t.Error(result)
			} else if len(result.Steps) != len(h) {
				t.Errorf("only these steps have applied:\n%s", result.Steps)
			}
		})
	}
}
