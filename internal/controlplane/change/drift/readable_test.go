package drift

import (
	"slices"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestAnUnreadableObjectHidesOnlyItsOwnValues(t *testing.T) {
	object := func(id string) arm.DriftedObject {
		return arm.DriftedObject{ID: id, Fields: []arm.DriftedField{{Path: "/spec/replicas", Expected: "1", Actual: "2"}}}
	}
	report := arm.DriftReport{Objects: []arm.DriftedObject{object("own"), object("foreign")}}

	got := withReadableValues(report, func(part arm.DriftReport) bool {
		return !slices.ContainsFunc(part.Objects, func(o arm.DriftedObject) bool { return o.ID == "foreign" })
	})
	own, foreign := got.Objects[0].Fields[0], got.Objects[1].Fields[0]
	if own.Actual != "2" || foreign.Actual != "" || foreign.Expected != "" || report.Objects[1].Fields[0].Actual != "2" {
		t.Errorf("got %+v and %+v, want only the values of the first, and an unchanged report", own, foreign)
	}
}
