package diagnose

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/workloadtest"
)

func TestRebuildIsAdvisedOnlyForAReplicaOfAReadyPrimary(t *testing.T) {
	const annotated, rebuild = "radapp.io/delete-pvcs: 'true', radapp.io/declared-replicas: '2'", "delete pvc/data-db-1 pod/db-1"
	pod := func(ordinal int, ready bool) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: db-%d, labels: {app: db},
			ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: StatefulSet/db, controller: true}]},
			spec: {volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-%[1]d}}]},
			status: {phase: Running, conditions: [{type: Ready, status: '%[2]s'}],
			containerStatuses: [{name: main, ready: %[3]t, state: {running: {}}}]}}`, ordinal, map[bool]string{true: "True"}[ready], ready)
	}

	for name, c := range map[string]struct {
		annotations      string
		primary, replica bool
		pod, next        string
	}{
		"a stale replica":        {annotated, true, false, "db-1", rebuild},
		"no server is ready":     {annotated, false, false, "db-0", "read its log"},
		"a member of a cluster":  {"radapp.io/delete-pvcs: 'true'", true, false, "db-1", "read its log"},
		"the primary is unready": {annotated, false, true, "db-0", "read its log"},
	} {
		t.Run(name, func(t *testing.T) {
			set := `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, generation: 1, annotations: {` + c.annotations + `}},
				spec: {replicas: 2, selector: {matchLabels: {app: db}}}, status: {observedGeneration: 1, replicas: 2, updatedReplicas: 2}}`
			cluster := workloadtest.Cluster(workloadtest.Objects(t, set, pod(0, c.primary), pod(1, c.replica)))
			id := core.KubernetesID(core.LocalCluster, workloadtest.Namespace, "apps", "StatefulSet", "db")
			wantRoot(t, sourcesOf(cluster, plane{}), id, workloadtest.Root{Reason: reasonNotReady, Object: "Pod shop/" + c.pod, Next: c.next})
		})
	}
}
