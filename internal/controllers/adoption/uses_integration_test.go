//go:build integration

package adoption

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/radial-project/radial/api/radapp"
)

func TestUsesAnnotationConnectsWithoutARollout(t *testing.T) {
	t.Parallel()
	s := start(t)
	replicaSets := s.countReplicaSets(t)
	d := s.deployment()
	d.Annotations = map[string]string{"radapp.io/enabled": "true", "radapp.io/uses-cache": "db", "radapp.io/uses-api": "workload:api"}
	s.create(t, d)
	unresolved := func(d *appsv1.Deployment) bool {
		return meta.IsStatusConditionTrue(parseStatus(d).Conditions, radapp.ConditionUnresolvedConnection)
	}
	s.awaitRolledOut(t, d)
	if !unresolved(s.awaitReady(t, d)) {
		t.Error("no condition reports the missing Recipe")
	}
	s.create(t, s.recipe("db"))
	s.awaitDeployment(t, d, "connected", func(d *appsv1.Deployment) bool { return !unresolved(d) })
	s.awaitReady(t, d)
	got := fmt.Sprint(s.container(t, d.Name).Properties["connections"])
	if !strings.Contains(got, "redisCaches/db") || !strings.Contains(got, "http://api") || replicaSets() != 1 {
		t.Errorf("got the connections %s and %d ReplicaSets, want db, api and one ReplicaSet", got, replicaSets())
	}
}
