package doctor

import (
	"slices"
	"testing"
)

func TestEnvironmentKeepsItsOwnFindingsAndThoseOfTheInstallation(t *testing.T) {
	object := func(kind, namespace, name string) Object { return Object{Kind: kind, Namespace: namespace, Name: name} }
	e := &examination{inEnvironment: map[Object]bool{}}
	e.Environment, e.layout.namespace = &Environment{Name: "production", Namespaces: []string{"shop"}}, "radial-system"
	e.noteEnvironment(object("Recipe", "new", "db"), "production")
	e.noteEnvironment(object("Recipe", "shop", "trial"), "/planes/radius/local/resourceGroups/a/providers/Radius.Core/environments/test")
	e.noteEnvironment(object("Deployment", "preview", "web"), "staging")

	var findings []*Finding
	want := map[Object]bool{
		object("Controller", "", "radial-controller"): true, object("Pod", "radial-system", "server"): true,
		object("Environment", "", "production"): true,
		object("Recipe", "new", "db"):           true, object("PVC", "new", "data"): true,
		object("Deployment", "shop", "web"):  true,
		object("Environment", "", "staging"): false, object("Recipe", "shop", "trial"): false,
		object("Deployment", "preview", "web"): false, object("PVC", "preview", "data"): false,
	}
	for o := range want {
		findings = append(findings, &Finding{Object: o})
	}

	findings = e.withinEnvironment(findings)
	for o, stays := range want {
		if slices.ContainsFunc(findings, func(f *Finding) bool { return f.Object == o }) != stays {
			t.Errorf("the finding about %s stays: got %t, want %t", o, !stays, stays)
		}
	}
}
