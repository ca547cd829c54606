//go:build integration && slow

package deploymenttemplate

import (
	"fmt"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestNewRevisionSupersedesOnlyARunThatWaitsForReadiness(t *testing.T) {
	s := newSystem(t)
	crdtest.Schemaless(t, s.Config, "source.toolkit.fluxcd.io", "v1", "GitRepository")
	s.start(t)
	n := s.tenant(t, auth.Contributor)
	// publishEndless publishes a workload that never becomes ready, and returns its revision when that is being deployed.
	publishEndless := func(o kube.Object, kind, spec, fate, restart string) string {
		_, revision := n.publish(files{"main.bicep": withKubernetes + fmt.Sprintf("resource w '%s@v1' = {metadata: {name: 'w'}, spec: {%s, "+
			"template: {metadata: {labels: {a: 'b'}, annotations: {'fakenode/fate': '%s'}}, "+
			"spec: {restartPolicy: '%s', containers: [{name: 'c', image: 'c'}]}}}}\n", kind, spec, fate, restart)})
		n.template("app", fromApp)
		wait.For(t, "the workload", func() error { return n.admin.Get(t.Context(), kube.ObjectKey{Namespace: n.ns, Name: "w"}, o) })
		n.await("app", radapp.ReasonProvisioning, revision)
		return revision
	}
	publishEndless(&appsv1.Deployment{}, "apps/Deployment", "selector: {matchLabels: {a: 'b'}}", "image", "Always")
	_, fixed := n.publish(files{"main.bicep": configMaps("a")})
	n.await("app", radapp.ReasonReady, fixed)

	migrating := publishEndless(&batchv1.Job{}, "batch/Job", "backoffLimit: 0", "", "Never")
	n.publish(files{"main.bicep": configMaps("b")})
	got := n.await("app", radapp.ReasonProvisioning, migrating+" of GitRepository "+n.ns+"/app; a newer request follows")
	if got.Status.LastAttemptedRevision != migrating {
		t.Errorf("got the revision %s, want %s, whose Job still runs", got.Status.LastAttemptedRevision, migrating)
	}
	n.wantMaps("a=1")
}
