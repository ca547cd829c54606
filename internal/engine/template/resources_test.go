package template

import (
	"strings"
	"testing"
)

func TestResourceSizeIgnoresWhiteSpaceAndComments(t *testing.T) {
	const resource = `{"type":"A.B/c","name":"a b","properties":{"list":[1,true,null,{}]}}`
	text := []byte(symbolic(`"resources":{"r":` + strings.ReplaceAll(resource, ",", ", // comment\n\t") + `}`))
	limits := DefaultLimits()
	limits.ResourceBytes = len(resource)
	if _, err := parseWithLimits(text, limits); err != nil {
		t.Errorf("at the limit: unexpected error: %v", err)
	}
	limits.ResourceBytes--
	if _, err := parseWithLimits(text, limits); err == nil || !strings.Contains(err.Error(), "the limit is") {
		t.Errorf("one byte over the limit: got %v, want a limit error", err)
	}
}
