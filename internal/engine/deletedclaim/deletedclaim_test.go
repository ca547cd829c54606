package deletedclaim

import (
	"reflect"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
)

// object returns an object of the namespace shop. It is being deleted if its name ends with "!".
func object(name string, content map[string]any) unstructured.Unstructured {
	u := unstructured.Unstructured{Object: content}
	name, deleted := strings.CutSuffix(name, "!")
	u.SetNamespace("shop")
	u.SetName(name)
	if deleted {
		u.SetDeletionTimestamp(new(metav1.Now()))
	}
	return u
}

// pod reads "KIND CONTROLLER NAME PHASE CLAIM…".
func pod(text string) unstructured.Unstructured {
	fields := strings.Fields(text)
	var volumes []any
	for _, claim := range fields[4:] {
		volumes = append(volumes, map[string]any{"persistentVolumeClaim": map[string]any{"claimName": claim}})
	}

	u := object(fields[2], map[string]any{"spec": map[string]any{"volumes": volumes}, "status": map[string]any{"phase": fields[3]}})
	owner := metav1.OwnerReference{APIVersion: "apps/v1", Kind: fields[0], Name: fields[1], UID: types.UID(fields[1]), Controller: new(true)}
	if owner.Kind == "Cluster" {
		owner.APIVersion = "postgresql.cnpg.io/v1"
	}
	u.SetOwnerReferences([]metav1.OwnerReference{owner})
	return u
}

func TestWhatADeletedPVCMeans(t *testing.T) {
	const first, second = "StatefulSet db db-0 Running data-db-0", "StatefulSet db db-1 Running data-db-1"
	for name, c := range map[string]struct {
		claims      string
		pods        []string
		terminating bool
		want        map[string]Case
	}{
		"nothing is deleted": {claims: "data-db-0", pods: []string{first}},
		"the only server":    {claims: "data-db-0!", pods: []string{first}, want: map[string]Case{"data-db-0": Database}},
		"the primary":        {claims: "data-db-0! data-db-1", pods: []string{first, second}, want: map[string]Case{"data-db-0": Database}},
		"a replica":          {claims: "data-db-0 data-db-1!", pods: []string{first, second}, want: map[string]Case{"data-db-1": Replica}},
		"a replica, while the primary restarts": {
			claims: "data-db-0 data-db-1!", pods: []string{second}, want: map[string]Case{"data-db-1": Replica},
		},
		"a replica, while the primary has no PVC": {claims: "data-db-1!", pods: []string{second}, want: map[string]Case{"data-db-1": Database}},
		"all servers": {
			claims: "data-db-0! data-db-1!", pods: []string{first, second}, want: map[string]Case{"data-db-0": Database, "data-db-1": Database},
		},
		"a replica, and another PVC of the primary": {
			claims: "data-db-0 log-db-0! data-db-1!", pods: []string{first + " log-db-0", second},
			want: map[string]Case{"log-db-0": Database, "data-db-1": Database},
		},
		"a replica beside another database": {
			claims: "data-db-0 data-db-1! data-cache-0!", pods: []string{first, second, "StatefulSet cache cache-0 Running data-cache-0"},
			want: map[string]Case{"data-cache-0": Database, "data-db-1": Replica},
		},
		"ordinals that begin at five": {
			claims: "data-db-5! data-db-10", pods: []string{"StatefulSet db db-5 Running data-db-5"}, want: map[string]Case{"data-db-5": Database},
		},
		"a PVC of a Deployment": {
			claims: "disk-0 disk-1!", pods: []string{"ReplicaSet db db-abc Running disk-1"}, want: map[string]Case{"disk-1": Database},
		},
		"CloudNativePG": {claims: "pg-1!", pods: []string{"Cluster pg pg-1 Running pg-1"}, want: map[string]Case{"pg-1": Operator}},
		"a terminating namespace": {
			claims: "data-db-0!", pods: []string{"StatefulSet db db-0! Running data-db-0"}, terminating: true,
			want: map[string]Case{"data-db-0": Namespace},
		},
		"a pod that is stopping": {claims: "data-db-0!", pods: []string{"StatefulSet db db-0! Running data-db-0"}},
		"an evicted pod":         {claims: "disk!", pods: []string{"ReplicaSet db db-abc Failed disk"}},
		"the PVC of backups":     {claims: "backups!", pods: []string{first, "Job backup backup-abc Running backups"}},
	} {
		in := Objects{Terminating: c.terminating}
		for claim := range strings.FieldsSeq(c.claims) {
			in.Claims = append(in.Claims, object(claim, nil))
		}
		for _, text := range c.pods {
			in.Pods = append(in.Pods, pod(text))
		}

		got := map[string]Case{}
		for _, claim := range Find(in) {
			got[claim.Name] = claim.Case
		}
		if len(got)+len(c.want) > 0 && !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyADatabaseIsAdvisedToRestart(t *testing.T) {
	owner := core.GroupID("production-shop").Resource("Radius.Data/redisCaches", "db")
	for c := Database; c <= Namespace; c++ {
		message := Describe(owner, []Claim{{Namespace: "shop", Name: "data-db-0", Pod: "db-0", Case: c}})
		if advised := strings.Contains(message, "`radial recovery undelete db -g production-shop`"); advised != (c == Database) {
			t.Errorf("case %d has the message %q", c, message)
		}
	}
}
