package backups

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core"
)

func TestTheVerdictOfARestoreFollowsItsPod(t *testing.T) {
	const current, released = `sh -c "${BEFORE_OVERWRITE-}"`, "an earlier script"
	ended := func(step string, code int32, message string) corev1.ContainerStatus {
		terminated := &corev1.ContainerStateTerminated{ExitCode: code, Message: message}
		return corev1.ContainerStatus{Name: step, State: corev1.ContainerState{Terminated: terminated}}
	}

	for name, c := range map[string]struct {
		product, script string
		status          corev1.ContainerStatus
		want            string
		wantCopy        bool
	}{
		"stopped while fetching":   {"mysql", released, ended(fetchStep, 143, ""), "was not changed", false},
		"stopped while loading":    {"postgresql", current, ended(restoreStep, 143, "unchanged\n"), "was not changed", false},
		"killed while loading":     {"postgresql", current, ended(restoreStep, 137, "unchanged\n"), "was not changed", true},
		"killed during the swap":   {"postgresql", current, ended(restoreStep, 137, "overwriting\n"), "or the whole backup", true},
		"failed while overwriting": {"mysql", current, ended(restoreStep, 1, "overwriting\n"), "partly overwritten", false},
		"an earlier recipe":        {"mysql", released, ended(restoreStep, 143, "unchanged\n"), "partly overwritten", true},
		"a lost node":              {"mysql", current, corev1.ContainerStatus{}, "partly overwritten", true},
		"a product without a copy": {"redis", current, ended(restoreStep, 137, "unchanged\n"), "was not changed", false},
	} {
		s := Server{Resource: core.GroupID("g").Resource("A.B/c", "db"), product: c.product, settings: map[string]string{"restore.sh": c.script}}
		pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "node"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{c.status}
		if got := s.aftermath(pod); !strings.Contains(got, c.want) || strings.Contains(got, "DROP DATABASE") != c.wantCopy {
			t.Errorf("%s: got %q, want %q, and the removal of a copy: %t", name, got, c.want, c.wantCopy)
		}
	}
}
