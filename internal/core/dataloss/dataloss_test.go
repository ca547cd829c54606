package dataloss

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func decode(t *testing.T, text string) (object map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		t.Fatal(err)
	}
	return object
}

func TestContentFollowsFromTheKindAndTheState(t *testing.T) {
	condition := func(kind, status string) string {
		return fmt.Sprintf(`{"status":{"conditions":[{"type":%q,"status":%q}]}}`, kind, status)
	}
	for name, c := range map[string]struct {
		kind, object string
		want         Content
	}{
		"a claim":                       {"PersistentVolumeClaim", `null`, Storage},
		"a namespace":                   {"Namespace", `{}`, Storage},
		"a StatefulSet with claims":     {"StatefulSet.apps", `{"spec":{"volumeClaimTemplates":[{}]}}`, Storage},
		"a StatefulSet that is unknown": {"StatefulSet.apps", `null`, Storage},
		"a StatefulSet without claims":  {"StatefulSet.apps", `{"spec":{}}`, Declared},
		"a Deployment":                  {"Deployment.apps", `null`, Declared},
		"any kind of a stateless group": {"Role.rbac.authorization.k8s.io", `null`, Declared},
		"a Secret with values":          {"Secret", `{"data":{"a":"Yg=="}}`, Declared},
		"a Secret that others fill":     {"Secret", `{}`, Opaque},
		"a Secret that keeps values":    {"Secret", `{"metadata":{"annotations":{"radapp.io/keep":"a"}},"data":{"a":"Yg=="}}`, Opaque},
		"a custom resource":             {"Cluster.example.com", condition("Complete", "True"), Opaque},
		"a Job that has succeeded":      {"Job.batch", condition("Complete", "True"), Spent},
		"a Job that has failed":         {"Job.batch", condition("Failed", "True"), Spent},
		"a Job that is suspended":       {"Job.batch", condition("Suspended", "True"), Opaque},
		"a Job that is not complete":    {"Job.batch", condition("Complete", "False"), Opaque},
		"a Job that is unknown":         {"Job.batch", `null`, Opaque},
		"a Pod that has ended":          {"Pod", `{"status":{"phase":"Succeeded"}}`, Spent},
		"a Pod that runs":               {"Pod", `{"status":{"phase":"Running"}}`, Opaque},
	} {
		if got := Of(c.kind, decode(t, c.object)); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestConsequencesNameWhatKubernetesDeletes(t *testing.T) {
	set := func(policy, more string) string {
		return `{"spec":{"volumeClaimTemplates":[{"metadata":{"name":"data"}}],
			"persistentVolumeClaimRetentionPolicy":{"whenScaled":"` + policy + `"}` + more + `}}`
	}
	deletes := func(replicas int) string { return set("Delete", fmt.Sprint(`,"replicas":`, replicas)) }
	retains := func(replicas int) string { return set("Retain", fmt.Sprint(`,"replicas":`, replicas)) }
	volume := func(policy, phase string) string {
		return `{"spec":{"persistentVolumeReclaimPolicy":"` + policy + `"},"status":{"phase":"` + phase + `"}}`
	}
	db, pv := core.KubernetesID("local", "ns", "apps", "StatefulSet", "db"), core.KubernetesID("local", "", "", "PersistentVolume", "pv")
	for name, c := range map[string]struct {
		id                           core.ID
		before, after, unknown, want string
	}{
		"fewer replicas":            {db, deletes(3), deletes(1), "", "data-db-1 data-db-2"},
		"no replicas":               {db, deletes(1), deletes(0), "", "data-db-0"},
		"as many replicas":          {db, deletes(2), deletes(2), "", ""},
		"more replicas":             {db, deletes(2), deletes(2000000000), "", ""},
		"one of very many":          {db, deletes(2000000000), deletes(1999999999), "", "data-db-1999999999"},
		"the policy retains":        {db, retains(2), retains(1), "", ""},
		"the new policy retains":    {db, deletes(2), retains(1), "", ""},
		"the new policy deletes":    {db, retains(2), deletes(1), "", "data-db-1"},
		"pods that are still there": {db, `{"status":{"replicas":2},` + retains(1)[1:], deletes(1), "", "data-db-1"},
		"a later first ordinal":     {db, deletes(2), set("Delete", `,"replicas":2,"ordinals":{"start":1}`), "", "data-db-0"},
		"an earlier first ordinal":  {db, set("Delete", `,"replicas":2,"ordinals":{"start":1}`), deletes(2), "", "data-db-2"},
		"unknown replicas":          {db, deletes(2), set("Delete", ""), "/spec/replicas", "data-db-0? data-db-1?"},
		"omitted replicas":          {db, deletes(2), set("Delete", ""), "/metadata/labels", "data-db-1?"},
		"an unknown policy":         {db, retains(2), `{"spec":{"replicas":1}}`, "/spec/persistentVolumeClaimRetentionPolicy", "data-db-1?"},
		"another unknown value":     {db, deletes(2), deletes(2), "/spec/template", ""},
		"a new StatefulSet":         {db, `null`, deletes(0), "", ""},
		"a released volume":         {pv, volume("Retain", "Released"), volume("Delete", ""), "", "pv"},
		"a volume that has a claim": {pv, volume("Retain", "Bound"), volume("Delete", ""), "", ""},
		"a volume that is retained": {pv, volume("Retain", "Released"), volume("Retain", ""), "", ""},
	} {
		var got []string
		for _, deleted := range Consequences(c.id, decode(t, c.before), decode(t, c.after), strings.Fields(c.unknown)) {
			got = append(got, deleted.ID.Name()+map[bool]string{true: "?"}[deleted.Potential])
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestRadialDeletesOnlyTheClaimsOfReplicasThatTheRecipeRemoves(t *testing.T) {
	set := func(annotations, policy string, replicas int) string {
		return fmt.Sprintf(`{"metadata":{"annotations":{%s}},"spec":{"volumeClaimTemplates":[{"metadata":{"name":"data"}}],
			"persistentVolumeClaimRetentionPolicy":{"whenScaled":%q},"replicas":%d}}`, annotations, policy, replicas)
	}
	const deletes = `"radapp.io/delete-pvcs":"true"`
	server := func(declared, live int) string {
		return set(fmt.Sprintf(`%s,"radapp.io/declared-replicas":"%d"`, deletes, declared), "Retain", live)
	}

	db := core.KubernetesID("local", "ns", "apps", "StatefulSet", "db")
	for name, c := range map[string]struct{ before, after, unknown, want string }{
		"fewer replicas":                     {server(3, 3), server(1, 1), "", "data-db-1 data-db-2"},
		"fewer replicas of a stopped server": {server(3, 0), server(2, 0), "", "data-db-2"},
		"a stopped server starts":            {server(3, 0), server(3, 3), "", ""},
		"more replicas":                      {server(1, 1), server(3, 3), "", ""},
		"replicas that were added by hand":   {server(1, 3), server(1, 1), "", ""},
		"only the declared ones of those":    {server(2, 4), server(1, 1), "", "data-db-1"},
		"a pod that remains":                 {server(3, 3), server(1, 2), "", "data-db-2"},
		"no replicas":                        {server(2, 2), server(0, 0), "", ""},
		"members of a cluster":               {set(deletes, "Retain", 3), set(deletes, "Retain", 1), "", ""},
		"only the number":                    {server(3, 3), set(`"radapp.io/declared-replicas":"1"`, "Retain", 1), "", ""},
		"the annotations replace Delete":     {set("", "Delete", 2), server(1, 1), "", "data-db-1"},
		"that, with as many replicas":        {set("", "Delete", 2), server(2, 2), "", ""},
		"the annotations replace Retain":     {set("", "Retain", 2), server(1, 1), "", ""},
		"unknown annotations":                {server(2, 2), set("", "Retain", 1), "/metadata/annotations", "data-db-1?"},
		"a new StatefulSet":                  {`null`, server(1, 1), "", ""},
	} {
		var got []string
		for _, deleted := range Consequences(db, decode(t, c.before), decode(t, c.after), strings.Fields(c.unknown)) {
			got = append(got, deleted.ID.Name()+map[bool]string{true: "?"}[deleted.Potential])
			if deleted.By != "Radial" {
				t.Errorf("%s: %s deletes %s, want Radial", name, deleted.By, deleted.ID.Name())
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestOnlyKnownCloudResourcesHoldNoData(t *testing.T) {
	for resourceType, want := range map[string]Content{
		"Microsoft.Authorization/roleAssignments": Declared, "azurerm_role_assignment": Declared, "google_storage_bucket_iam_member": Declared,
		"Microsoft.Storage/storageAccounts": Opaque, "Microsoft.ManagedIdentity/userAssignedIdentities": Settings, "aws_s3_bucket": Opaque,
	} {
		if got := OfCloudResource(resourceType); got != want {
			t.Errorf("%s: got %v, want %v", resourceType, got, want)
		}
	}
}

func TestFewerInstancesLoseTheClaimsOfReplicas(t *testing.T) {
	type fields = map[string]any
	id := core.KubernetesID("local", "shop", "postgresql.cnpg.io", "Cluster", "p")
	before := fields{"spec": fields{"instances": 4, "walStorage": fields{}}, "status": fields{
		"currentPrimary": "p-11", "instanceNames": []any{"p-1", "p-10", "p-11", "p-2"},
		"instancesStatus": fields{"healthy": []any{"p-10", "p-11", "p-2"}},
	}}
	for instances, want := range map[int]string{5: "", 3: " p-1 p-1-wal", 2: " p-10 p-10-wal p-1 p-1-wal"} {
		var got string
		for _, c := range Consequences(id, before, fields{"spec": fields{"instances": instances}}, nil) {
			got += " " + c.ID.Name()
		}
		if got != want {
			t.Errorf("%d instances: got %q, want %q", instances, got, want)
		}
	}
}
