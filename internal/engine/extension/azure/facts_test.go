package azure

import (
	"strings"
	"testing"
)

func TestEveryFactHasATypeAndASource(t *testing.T) {
	for _, row := range factTable() {
		if !strings.Contains(row.kind, "/") || strings.ContainsAny(row.kind, " :") || row.source == "" ||
			(row.is == 0 && len(row.inline)+len(row.hidden)+len(row.shown)+len(row.deleteQuery) == 0) {
			t.Errorf("the row %+v is incomplete", row)
		}
	}
	for kind, rows := range factsByKind() {
		var f facts
		for _, row := range rows {
			f.traits |= row.is
		}
		if f.has(hasTags) && f.has(noTags) || f.has(resettable) && (f.has(noDelete) || !f.has(alwaysExists)) {
			t.Errorf("the rows of %s contradict each other", kind)
		}
	}
}

func TestFactsFollowFromTheTypeAndNotFromTheName(t *testing.T) {
	const in = "/subscriptions/s/resourceGroups/g/providers/Microsoft."
	for id, want := range map[string]trait{
		"Storage/storageAccounts/a/blobServices/default":                                            alwaysExists | noTags,
		"Storage/storageAccounts/a/blobServices/default/containers/default":                         0,
		"Storage/storageAccounts/a/blobServices/default/containers/$web":                            0,
		"Storage/storageAccounts/a/blobServices/default/containers/$logs":                           alwaysExists,
		"Storage/storageAccounts/a/providers/Microsoft.Security/DefenderForStorageSettings/current": alwaysExists | noTags,
		"DBforPostgreSQL/flexibleServers/a/databases/postgres":                                      alwaysExists,
		"Sql/servers/a/databases/postgres":                                                          hasTags,
		"Automation/automationAccounts/a/configurations/web":                                        hasTags,
		"Test/things/a/parts/default":                                                               0,
	} {
		if got := (address{id: in + id}).facts().traits; got != want {
			t.Errorf("%s has the traits %b, want %b", id, got, want)
		}
	}
}

func TestActionOnPoliciesChangesNothingOnlyIfItIsInEffect(t *testing.T) {
	for _, c := range []struct {
		action, declared, has string
		want                  bool
	}{
		{"add", "secrets/get", "secrets/get secrets/list", true},
		{"add", "secrets/get keys/get", "secrets/get", false},
		{"replace", "secrets/get", "secrets/get", true},
		{"replace", "secrets/get", "secrets/get secrets/list", false},
		{"remove", "secrets/get", "secrets/list keys/all", true},
		{"remove", "secrets/get", "secrets/get", false},
		{"remove", "secrets/all", "secrets/get", false},
		{"remove", "secrets/get", "secrets/all", false},
	} {
		if got := changesNothing(c.action, strings.Fields(c.declared), strings.Fields(c.has)); got != c.want {
			t.Errorf("%s of %q with %q changes nothing: %v, want %v", c.action, c.declared, c.has, got, c.want)
		}
	}
}
