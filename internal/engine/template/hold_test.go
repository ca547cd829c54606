package template

import (
	"errors"
	"strings"
	"testing"
)

func TestRunReportsItsMemoryAndEndsWhenThatIsRefused(t *testing.T) {
	parsed, err := Parse([]byte(`{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"contentVersion":"1.0.0.0","resources":[],"parameters":{"a":{"type":"array",
		"defaultValue":"[map(range(0, 1000), lambda('i', padLeft('', 4000)))]"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	held := 0
	if _, err := parsed.Expand(Options{Hold: func(n int) error { held += n; return nil }}); err != nil || held < 3<<20 || held > 16<<20 {
		t.Errorf("the run held %d bytes (%v), want about the 4 MB of its values", held, err)
	}
	_, err = parsed.Expand(Options{Hold: func(int) error { return errors.New("no memory") }})
	if err == nil || !strings.Contains(err.Error(), "no memory") {
		t.Errorf("got %v, want the refusal", err)
	}
}
