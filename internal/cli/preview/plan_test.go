package preview

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestAuthorOfAPlanCannotBeginALine(t *testing.T) {
	const forged = "a\nChanges:  no changes\r\n= NoChange"
	diff := arm.ResourceDiff{
		SymbolicName: forged, Reason: forged,
		Delta:   []arm.PropertyChange{{Kind: "Array", Path: forged, Children: []arm.PropertyChange{{Kind: "Create", Path: forged}}}},
		Effects: []arm.ResourceForecast{{Reason: forged, Outputs: []string{forged}, Objects: []arm.ObjectForecast{{Address: forged}}}},
	}
	change := arm.WhatIfChange{ChangeType: "Modify", ResourceDiff: diff}
	change.ResourceType, change.Scope = forged, &arm.Scope{ID: forged}
	text := planText(arm.Plan{Author: forged, Summary: "1 modify", Unknown: []string{forged}, Changes: []arm.WhatIfChange{change}})
	if strings.Contains(text, "\nChanges:  no changes") || strings.Contains(text, "\n= NoChange") {
		t.Errorf("the author's text begins a line:\n%s", text)
	}
}
