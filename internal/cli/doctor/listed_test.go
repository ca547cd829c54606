package doctor

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestAFindingOfTheServerReplacesTheSameOneOfTheCluster(t *testing.T) {
	const db = "/planes/radius/local/resourceGroups/g/providers/Radius.Data/redisCaches/db"
	recipe := Object{Kind: "Recipe", Namespace: "shop", Name: "db"}
	for name, c := range map[string]struct {
		own       Finding
		namespace string
		// want is the number of findings, and wantListed whether the one of the server is among them.
		want       int
		wantListed bool
	}{
		"the same object":      {Finding{Reason: "A", Object: recipe}, "shop", 1, true},
		"one of its PVCs":      {Finding{Reason: "A", Object: Object{Kind: "PVC"}, resource: db}, "shop", 1, true},
		"another reason":       {Finding{Reason: "B", Object: recipe}, "shop", 2, true},
		"another object":       {Finding{Reason: "A", Object: Object{Kind: "PVC"}}, "shop", 2, true},
		"in another namespace": {Finding{Reason: "A", Object: recipe}, "blog", 1, false},
	} {
		e := &examination{Options: Options{Namespace: "shop"}}
		e.add(c.own)
		subject := arm.Subject{ID: db, Namespace: c.namespace, Owner: arm.Owner{Kind: "Recipe", Namespace: c.namespace, Name: "db"}}
		e.addListed(arm.FindingList{Value: []arm.Finding{{Subject: subject, Reason: "A", Severity: arm.SeverityWarning, Summary: "listed"}}})

		if got := e.report.Findings; len(got) != c.want || (got[0].Cause == "listed") != c.wantListed {
			t.Errorf("%s: got %s, want %d findings, and that of the server: %t", name, e.report.Text(), c.want, c.wantListed)
		}
	}
}
