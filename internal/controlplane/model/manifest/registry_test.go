package manifest

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/radial-project/radial/internal/core"
)

func TestCanonicalResolvesAliasesAndCase(t *testing.T) {
	r := NewRegistry(Builtin()...)
	for in, want := range map[string]string{
		"Applications.Link/redisCaches":             "Applications.Datastores/redisCaches",
		"applications.link/REDISCACHES":             "Applications.Datastores/redisCaches",
		"applications.datastores/rediscaches":       "Applications.Datastores/redisCaches",
		"Applications.Link/mongoDatabases":          "Applications.Datastores/mongoDatabases",
		"Applications.Link/sqlDatabases":            "Applications.Datastores/sqlDatabases",
		"Applications.Link/rabbitMQMessageQueues":   "Applications.Messaging/rabbitMQQueues",
		"Applications.Link/rabbitMQQueues":          "Applications.Messaging/rabbitMQQueues",
		"Applications.Link/extenders":               "Applications.Core/extenders",
		"Applications.Link/daprStateStores":         "Applications.Dapr/stateStores",
		"Applications.Link/daprPubSubBrokers":       "Applications.Dapr/pubSubBrokers",
		"Applications.Link/daprSecretStores":        "Applications.Dapr/secretStores",
		"Applications.Link/daprConfigurationStores": "Applications.Dapr/configurationStores",
		"Radius.Data/postgresqldatabases":           "Radius.Data/postgreSqlDatabases",
	} {
		if got, ok := r.Canonical(in); !ok || got != want {
			t.Errorf("Canonical(%s) = %q, want %s", in, got, want)
		}
	}
	if got, ok := r.Canonical("Applications.Link/nothing"); ok {
		t.Errorf("an unknown type resolved to %s, want no match", got)
	}
	v, err := r.Lookup("Applications.Link/redisCaches", "2023-10-01-PREVIEW")
	if err != nil || v.Type != "Applications.Datastores/redisCaches" || v.APIVersion != "2023-10-01-preview" {
		t.Errorf("Lookup(alias) = %+v, %v; want the canonical type and version", v, err)
	}
}

func TestLookupErrorSuggestsAlternatives(t *testing.T) {
	r := NewRegistry(Builtin()...)
	_, err := r.Lookup("Applications.Datastores/redisCache", "2023-10-01-preview")
	if !core.IsCode(err, core.CodeInvalidResourceType) || !strings.Contains(err.Error(), "did you mean Applications.Datastores/redisCaches") {
		t.Errorf("misspelled type: error = %v, want a suggestion", err)
	}
	_, err = r.Lookup("Quite.Different/thingummies", "2023-10-01-preview")
	if !core.IsCode(err, core.CodeInvalidResourceType) || !strings.Contains(err.Error(), "radial resource-type") {
		t.Errorf("unknown type: error = %v, want a hint to register it", err)
	}
	_, err = r.Lookup("applications.datastores/rediscaches", "2020-01-01")
	want := "API version '2020-01-01' for type 'Applications.Datastores/redisCaches' is not supported. " +
		"The supported api-versions are '2023-10-01-preview'."
	if !core.IsCode(err, core.CodeInvalidAPIVersion) || err.Error() != want {
		t.Errorf("unknown version: error = %v, want the list of supported versions", err)
	}
	all := r.snapshot.Load().namesAndAliases()
	if got := NearestTypes("applications.link/rediscache", all); len(got) == 0 || got[0] != "Applications.Link/redisCaches" {
		t.Errorf("NearestTypes() = %q, want Applications.Link/redisCaches first", got)
	}
}

func TestRegisteredTypesShadowBuiltinsUntilRemoved(t *testing.T) {
	r := NewRegistry(Builtin()...)
	before := r.Types()
	set := func(text string) {
		t.Helper()
		m, err := Parse([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		r.Set(m)
	}
	set(`{"namespace":"My.Types","types":{"things":{"capabilities":["ManualResourceProvisioning"],
		"apiVersions":{"2025-01-01":{},"2025-02-01":{"capabilities":[]}}}}}`)
	one, err := r.Lookup("my.types/THINGS", "2025-01-01")
	if err != nil || one.Type != "My.Types/things" || !one.Inert() || one.Synchronous() {
		t.Fatalf("Lookup() = %+v, %v; want the inert, asynchronous type My.Types/things", one, err)
	}
	two, err := r.Lookup("My.Types/things", "2025-02-01")
	if err != nil || two.Inert() {
		t.Fatalf("Lookup() = %+v, %v; want the version's capabilities to override the type's", two, err)
	}
	if v, err := r.Default("My.Types/things"); err != nil || v.APIVersion != "2025-02-01" {
		t.Errorf("Default() = %+v, %v; want version 2025-02-01", v, err)
	}
	// Overriding one built-in type leaves the others in its namespace unchanged.
	set(`{"namespace":"Applications.Datastores","types":{"redisCaches":{"apiVersions":{"2025-01-01":{}}}}}`)
	if _, err := r.Lookup("Applications.Link/redisCaches", "2025-01-01"); err != nil {
		t.Errorf("cannot look up the overriding type by its alias: %v", err)
	}
	if _, err := r.Lookup("Applications.Datastores/mongoDatabases", "2023-10-01-preview"); err != nil {
		t.Errorf("cannot look up another type in the namespace: %v", err)
	}
	r.Remove("applications.datastores")
	r.Remove("My.Types")
	if diff := cmp.Diff(before, r.Types()); diff != "" {
		t.Errorf("after removal (-before +after):\n%s", diff)
	}
	if _, err := r.Lookup("Applications.Link/redisCaches", "2023-10-01-preview"); err != nil {
		t.Errorf("the built-in type was not restored: %v", err)
	}
	if !r.Builtin("applications.core/CONTAINERS") || r.Builtin("My.Types/things") {
		t.Error("Builtin() should be true for containers and false for My.Types/things")
	}
}

func TestLookupSucceedsDuringConcurrentUpdates(t *testing.T) {
	r := NewRegistry(Builtin()...)
	m, err := Parse([]byte(`{"namespace":"My.Types","types":{"things":{"apiVersions":{"2025-01-01":{}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for range 200 {
				if i == 0 {
					r.Set(m)
					r.Remove("My.Types")
				}
				if _, err := r.Lookup("Applications.Core/containers", "2023-10-01-preview"); err != nil {
					t.Error(err)
					return
				}
				_, _ = r.Lookup("My.Types/things", "2025-01-01")
			}
		})
	}
	wg.Wait()
}

func TestBuiltinTypesHaveExpectedCapabilities(t *testing.T) {
	r := NewRegistry(Builtin()...)
	synchronous := []string{
		"Applications.Core/applications", "Applications.Core/environments", "Microsoft.Resources/deployments",
		"Radial.Services/buckets", "Radial.Services/credentials", "Radial.Services/retiredNames",
		"Radius.Core/applications", "Radius.Core/bicepSettings", "Radius.Core/environments", "Radius.Core/recipePacks",
		"Radius.Core/terraformSettings", "System.Authorization/roleAssignments", "System.Authorization/teams",
	}
	inert := append([]string{"Microsoft.Resources/deploymentStacks", "Applications.Core/secretStores",
		"Applications.Core/volumes",
		"Radial.Services/organizations", "Radial.Services/projects", "Radial.Services/services"}, synchronous...)
	var gotSync, gotInert []string
	for _, name := range r.Types() {
		v, err := r.Default(name)
		if err != nil {
			t.Fatal(err)
		}
		if v.Synchronous() {
			gotSync = append(gotSync, name)
		}
		if v.Inert() {
			gotInert = append(gotInert, name)
		}
	}
	slices.Sort(inert)
	if diff := cmp.Diff(synchronous, gotSync); diff != "" {
		t.Error("synchronous:", diff)
	}
	if diff := cmp.Diff(inert, gotInert); diff != "" {
		t.Error("inert:", diff)
	}
}
