package ui

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestServerIsTheOnlyWorkloadThatARecipeDeclaresInItsNamespace(t *testing.T) {
	const db, pg = "shop/StatefulSet/db", "shop/StatefulSet/pg"
	const foreign = "bank/StatefulSet/db"
	recipe := func(targets ...string) arm.GraphResource { return adopted("shop/Recipe/db", "", "", targets...) }
	provisioned := recipe(db)
	provisioned.OutputResources = []arm.GraphOutput{{Name: "db"}}

	for name, c := range map[string]struct {
		node arm.GraphResource
		want string
	}{
		"a workload of the same name":     {recipe(db), "db"},
		"a workload of another name":      {recipe(pg), "pg"},
		"two connections to one workload": {recipe(db, db), "db"},
		"two workloads":                   {node: recipe(db, pg)},
		"another namespace":               {node: recipe(foreign)},
		"a found connection":              {node: recipe(db + "*")},
		"a provisioned database":          {node: provisioned},
		"a client":                        {node: adopted("shop/Deployment/web", "", "", db)},
	} {
		nodes := []arm.GraphResource{c.node, adopted(db, "", ""), adopted(pg, "", ""), adopted(foreign, "", "")}
		if got := Servers(nodes)[c.node.ID].Name; got != c.want {
			t.Errorf("%s: got the server %q, want %q", name, got, c.want)
		}
	}
}

func TestDatabaseHasTheProblemOfItsServer(t *testing.T) {
	for _, c := range []struct{ recipe, server, want string }{
		{arm.HealthDegraded, arm.HealthFailed, "server"},
		{arm.HealthReady, arm.HealthProgressing, "server"},
		{arm.HealthFailed, arm.HealthProgressing, "recipe"},
		{arm.HealthProgressing, arm.HealthReady, "recipe"},
		{arm.HealthProgressing, arm.HealthProvisioned, "recipe"},
		{arm.HealthReady, "", "recipe"},
	} {
		reports := map[string]arm.HealthReport{"recipe": {Health: c.recipe, Reason: "recipe"}, "server": {Health: c.server, Reason: "server"}}
		if got := DatabaseHealth(reports["recipe"], reports["server"]); got.Health != reports[c.want].Health || got.Reason != c.want {
			t.Errorf("a Recipe that is %s with a server that is %q: got %+v, want the health of the %s", c.recipe, c.server, got, c.want)
		}
	}
}
