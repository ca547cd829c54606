package plan

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/plancheck"
)

// forecastOf returns a forecast from texts such as "Create batch/Job/a".
func forecastOf(changes ...string) (f arm.ResourceForecast) {
	for _, text := range changes {
		action, object, _ := strings.Cut(text, " ")
		f.Objects = append(f.Objects, arm.ObjectForecast{Action: action, ID: "/planes/kubernetes/local/namespaces/n/providers/" + object})
	}
	return f
}

func TestOnlyNewJobsAndPodsMayHaveOtherNamesThanPlanned(t *testing.T) {
	planned := forecastOf("Create batch/Job/a", "Create core/Pod/a", "Create core/Secret/a")
	for name, c := range map[string]struct {
		now  arm.ResourceForecast
		same bool
	}{
		"generated names":  {forecastOf("Create batch/Job/b", "Create core/Pod/b", "Create core/Secret/a"), true},
		"one more Job":     {forecastOf("Create batch/Job/b", "Create batch/Job/c", "Create core/Pod/a", "Create core/Secret/a"), false},
		"a Job for a Pod":  {forecastOf("Create batch/Job/a", "Create batch/Job/b", "Create core/Secret/a"), false},
		"a deleted Job":    {forecastOf("Delete batch/Job/b", "Create core/Pod/a", "Create core/Secret/a"), false},
		"a renamed Secret": {forecastOf("Create batch/Job/a", "Create core/Pod/a", "Create core/Secret/b"), false},
	} {
		before, during := row{}.compareObjects(planned, c.now), row{}.exceeding(planned, c.now, false)
		if (len(before) == 0) != c.same || (len(during) == 0) != c.same {
			t.Errorf("%s: got the differences %v and %v, want none: %t", name, before, during, c.same)
		}
	}
}

func TestOnlyADeletedResourceLosesObjectsThatItsPlanCouldNotList(t *testing.T) {
	unknown := arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: "a what-if previews recipes for at most 45s"}
	for name, c := range map[string]struct {
		deleted bool
		planned arm.ResourceForecast
		allowed bool
	}{
		"a deletion without a preview": {true, unknown, true},
		"a deletion with a preview":    {true, forecastOf("Delete core/Secret/b"), false},
		"a write without a preview":    {false, unknown, false},
	} {
		r := &run{plan: &record{}, row: row{Deleted: c.deleted}, forecast: c.planned}
		now := forecastOf("Delete core/Secret/a")
		found, err := r.row.exceeding(c.planned, now, false), r.CheckDeletion(plancheck.Object{Key: keyOf(now.Objects[0].ID)})
		if (len(found) == 0) != c.allowed || (err == nil) != c.allowed {
			t.Errorf("%s: got %v and %v, want it to be allowed: %t", name, found, err, c.allowed)
		}
	}
}

func TestStalePlanNamesTheForecastThatIsMissing(t *testing.T) {
	unknown := arm.ResourceForecast{Effect: arm.EffectUnknown, Reason: "no time"}
	known := arm.ResourceForecast{Objects: []arm.ObjectForecast{{Address: "a", Action: "Create"}, {Address: "b", Action: "Update"}}}
	for want, found := range map[string][]difference{
		"can no longer be predicted (no time)":          row{}.compareObjects(known, unknown),
		"were unknown when the plan was made (no time)": row{}.compareObjects(unknown, known),
	} {
		if len(found) != 1 || !strings.Contains(found[0].text, want) {
			t.Errorf("got %v, want one difference with %q", found, want)
		}
	}
	if found := (row{}).compareObjects(unknown, arm.ResourceForecast{Effect: arm.EffectNone}); len(found) > 0 {
		t.Errorf("got %v for a recipe that turns out to change nothing, want no difference", found)
	}
}
