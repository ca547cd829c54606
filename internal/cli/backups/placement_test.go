package backups

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/product"
)

func TestEveryPodInheritsThePlacementOfItsServer(t *testing.T) {
	settings := &corev1.ConfigMap{Data: map[string]string{"claim": "backups", placementKey: `{
		"labels": {"team": "shop", "app.kubernetes.io/instance": "db"}, "annotations": {"inject": "true"},
		"nodeSelector": {"pool": "data"}, "tolerations": [{"key": "data"}], "priorityClassName": "high", "imagePullSecrets": [{"name": "login"}],
		"affinity": {"nodeAffinity": {}, "podAffinity": {}, "podAntiAffinity": {}}}`}}
	set := &appsv1.StatefulSet{ObjectMeta: metav1.ObjectMeta{Name: "db", Labels: map[string]string{product.Label: "postgresql"}}}
	s := NewServer(core.GroupID("g").Resource("A.B/c", "db"), settings, set)
	at := s.Location(Location{})
	verify, err := s.VerifyPod(at, Backup{}, Room{})
	if err != nil {
		t.Fatal(err)
	}

	for name, pod := range map[string]corev1.PodTemplateSpec{
		"backup": s.BackupPod(at), "restore": s.RestorePod(at, Backup{}), "delete": s.DeletePod(at, Backup{}), "identify": s.IdentifyPod(),
		"copy": s.ShellPod(), "list": at.ListPod("db"), "verify": verify,
	} {
		spec := pod.Spec
		if spec.NodeSelector["pool"] != "data" || len(spec.Tolerations) != 1 || spec.PriorityClassName != "high" ||
			len(spec.ImagePullSecrets) != 1 {
			t.Errorf("%s lacks a part of the placement: %+v", name, spec)
		}
		if a := spec.Affinity; a == nil || a.NodeAffinity == nil || a.PodAffinity != nil || a.PodAntiAffinity != nil {
			t.Errorf("%s has the affinity %v, want only that for nodes", name, a)
		}
		if want := name != "verify"; (pod.Labels["team"] != "") != want || (pod.Annotations["inject"] != "") != want {
			t.Errorf("%s has %v and %v, want those of the server: %t", name, pod.Labels, pod.Annotations, want)
		}
		if a := pod.Annotations; a["karpenter.sh/do-not-disrupt"] != "true" || a["cluster-autoscaler.kubernetes.io/safe-to-evict"] != "false" {
			t.Errorf("%s has the annotations %v, want those that ask autoscalers not to evict it", name, a)
		}
		if name != "list" && pod.Labels["app.kubernetes.io/instance"] == "db" {
			t.Errorf("%s has the label by which the Services and the budget select the servers", name)
		}
	}
}
