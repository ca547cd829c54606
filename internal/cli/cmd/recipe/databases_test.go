package recipe

import (
	"io"
	"testing"

	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/setup"
)

func TestARegistrationInheritsItsKindOfOwner(t *testing.T) {
	const postgres = "Radius.Data/postgreSqlDatabases"
	with := func(value bool) setup.Template {
		return setup.Template{Parameters: map[string]any{"unprivilegedOwner": value}}
	}
	all := []recipeset.Registered{
		{Name: "default", ResourceType: postgres, Template: with(true)},
		{Name: "root", ResourceType: postgres, Template: with(false)},
		{Name: "earlier", ResourceType: postgres},
	}

	for _, c := range []struct {
		r     setup.Registration
		from  string
		value bool
	}{
		{setup.Registration{Name: "new", ResourceType: postgres}, "default", true},
		{setup.Registration{Name: "root", ResourceType: postgres}, "root", false},
		{setup.Registration{Name: "earlier", ResourceType: postgres}, "", false},
		{setup.Registration{Name: "given", ResourceType: postgres, Template: with(false)}, "", false},
		{setup.Registration{Name: "other type", ResourceType: "Radius.Data/mySqlDatabases"}, "", false},
	} {
		if from, value := ownerSource(all, c.r); from != c.from || value != c.value {
			t.Errorf("%s: got %t from %q, want %t from %q", c.r.Name, value, from, c.value, c.from)
		}
	}
}

func TestOnlyTheStartOfVerificationByClientsIsConfirmed(t *testing.T) {
	full := map[string]any{"sslMode": "verify-full"}
	for _, c := range []struct {
		current, next map[string]any
		warnings      int
	}{
		{nil, full, 1},
		{full, full, 0},
		{nil, map[string]any{"sslMode": "verify-ca"}, 0},
		{nil, map[string]any{"sslMode": "verify-full", "clientSslMode": "require"}, 0},
		{nil, map[string]any{"clientSslMode": "verify-ca"}, 1},
	} {
		const path = "builtin:postgresql-shared"
		got := lockedOutClients(setup.Template{Path: path, Parameters: c.current}, setup.Template{Path: path, Parameters: c.next})
		if len(got) != c.warnings {
			t.Errorf("from %v to %v: got %q, want %d warnings", c.current, c.next, got, c.warnings)
		}
	}
}

func TestExistingClientsVerifyTheServerOnlyOnRequest(t *testing.T) {
	const path = "builtin:postgresql-shared"
	full := map[string]any{"sslMode": "verify-full"}
	kept := map[string]any{"sslMode": "verify-full", "clientSslMode": "require"}
	for name, c := range map[string]struct {
		current setup.Template
		next    map[string]any
		want    any
	}{
		"a change":            {setup.Template{Path: path}, full, "require"},
		"its repetition":      {setup.Template{Path: path, Parameters: kept}, full, "require"},
		"a request":           {setup.Template{Path: path}, map[string]any{"clientSslMode": "verify-full"}, "verify-full"},
		"clients that verify": {setup.Template{Path: path, Parameters: full}, full, nil},
		"a new registration":  {setup.Template{}, full, nil},
	} {
		if got := keepClientsConnected(io.Discard, c.current, path, c.next)["clientSslMode"]; got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
