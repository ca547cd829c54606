package terraform

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func TestProvidersOfCalledModulesAndOfTheStateAreConfigured(t *testing.T) {
	const source, lastPG = "registry.opentofu.org/acme/postgresql", `{"provider":{"pg":[{}]},
		"terraform":{"required_providers":{"pg":{"source":"acme/postgresql"}}}}`
	const otherPG = `{"terraform":{"required_providers":{"pg":{"source":"other/pg"},"postgresql":{"source":"other/postgresql"}}}}`
	blocks := func(name string) providerBlocks { return providerBlocks{name: {{"host": name}}} }
	for name, c := range map[string]struct {
		choice         providerChoice
		root, lastRoot string
		want           string
		isNew          bool
	}{
		"by its type":           {choice: providerChoice{configured: blocks("postgresql")}, want: `{"postgresql":[{"host":"postgresql"}]}`},
		"not under other names": {choice: providerChoice{configured: blocks("mysql"), defaults: blocks("postgresql")}, want: "null"},
		"by a child's name": {
			choice: providerChoice{configured: blocks("db"), localNames: map[string][]string{source: {"db"}}}, want: `{"db":[{"host":"db"}]}`,
		},
		"with defaults for a child": {
			choice: providerChoice{defaults: blocks("postgresql"), localNames: map[string][]string{source: {"db"}}}, isNew: true,
			want: `{"postgresql":[{"host":"postgresql"}]}`,
		},
		"without new defaults for existing resources": {
			choice: providerChoice{defaults: blocks("postgresql"), localNames: map[string][]string{source: {"db"}}}, want: "null",
		},
		"by its last name":       {choice: providerChoice{configured: blocks("pg")}, lastRoot: lastPG, want: `{"pg":[{"host":"pg"}]}`},
		"with its last defaults": {choice: providerChoice{defaults: blocks("pg")}, lastRoot: lastPG, want: `{"pg":[{"host":"pg"}]}`},
		"name of another":        {choice: providerChoice{configured: blocks("postgresql")}, root: otherPG, want: "null"},
		"replaced by another": {
			choice: providerChoice{configured: blocks("pg")}, root: otherPG, lastRoot: lastPG, want: `{"pg-radial2":[{"host":"pg"}]}`,
		},
		"no longer configured": {choice: providerChoice{lastConfigured: blocks("pg")}, lastRoot: lastPG, want: `configure "pg" in`},
	} {
		var root rootModule
		_, _ = json.Unmarshal([]byte(c.root), &root), json.Unmarshal([]byte(c.lastRoot), &c.choice.lastRoot)
		c.choice.manages = func(string) bool { return !c.isNew }
		err := c.choice.complete(&root, []string{source})
		got, _ := json.Marshal(root.Provider)
		if err != nil {
			got = fmt.Append(nil, err)
		}
		if !strings.Contains(string(got), c.want) || root.Provider != nil && root.nameOf(c.choice.program, source) == "" {
			t.Errorf("%s: got %s with %v, want %s", name, got, root.Terraform.Required, c.want)
		}
	}
}
