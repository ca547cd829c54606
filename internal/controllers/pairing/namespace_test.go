package pairing

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// placement returns that of an application in the group that the controller derives for it.
func placement(environment, application string) arm.Placement {
	return arm.Placement{
		Environment: core.GroupID("default").Resource("Applications.Core/environments", environment).String(),
		Application: core.GroupID(environment+"-"+application).Resource("Applications.Core/applications", application).String(),
	}
}

func TestNamespaceSuppliesDefaultsButMovesNothing(t *testing.T) {
	in := func(environment, application string) Position {
		p := placement(environment, application)
		return Position{Resource: p.Application, Environment: p.Environment}
	}
	had := func(all ...arm.Placement) []arm.Placement { return all }
	got := func(namespace string) Reference {
		return Reference{Defaults: radapp.NamespaceDefaults{Namespace: namespace, Environment: "test", Application: "old"}}
	}

	for name, c := range map[string]struct {
		object  Reference
		at      Position
		earlier []arm.Placement
		want    string
	}{
		"new":                              {want: "staging-shop"},
		"new, with its own application":    {object: Reference{Application: "mine"}, want: "staging-mine"},
		"older than both annotations":      {at: in("default", "ns"), want: "default-ns"},
		"older, with its environment":      {object: Reference{Environment: "staging"}, at: in("staging", "ns"), want: "staging-ns"},
		"no longer names its environment":  {at: in("staging", "ns"), want: "staging-ns"},
		"no longer names either":           {at: in("staging", "shop"), want: "staging-shop"},
		"after the annotations changed":    {object: got("ns"), at: in("test", "old"), want: "test-old"},
		"the same, without a resource":     {object: got("ns"), want: "staging-shop"},
		"copied from another namespace":    {object: got("other"), at: in("test", "old"), want: "staging-shop"},
		"installed again":                  {earlier: had(placement("staging", "ns")), want: "staging-ns"},
		"installed again, and renamed":     {earlier: had(placement("staging", "old"), placement("staging", "ns")), want: "staging-old"},
		"with data in the default":         {earlier: had(placement("default", "ns")), want: "default-ns"},
		"with data in both environments":   {earlier: had(placement("default", "ns"), placement("staging", "ns")), want: "staging-ns"},
		"with data elsewhere":              {earlier: had(placement("test", "ns")), want: "staging-shop"},
		"with data of another application": {Reference{Application: "mine"}, Position{}, had(placement("staging", "ns")), "staging-mine"},
	} {
		n := Namespace{Name: "ns", isRead: true, annotations: map[string]string{
			radapp.AnnotationFixedEnvironment: "staging", radapp.AnnotationDefaultApplication: " shop\n",
		}}
		r := c.object
		r.Namespace = n.Name

		defaults, stays, err := n.Defaults(t.Context(), r, c.at)
		r.Defaults = defaults
		if !stays {
			r.Defaults = r.Rejoin(c.earlier)
		}
		if group, _ := r.Scope(); err != nil || group.Name() != c.want {
			t.Errorf("%s: got the group %q and the error %v, want %q", name, group.Name(), err, c.want)
		}
	}
}
