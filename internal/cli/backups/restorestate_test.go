package backups

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestOnlyTheRecordOfARestoreSaysThatItOverwroteNothing(t *testing.T) {
	s := Server{settings: map[string]string{"restore.sh": "$BEFORE_OVERWRITE"}}
	for message, want := range map[string]bool{
		"unchanged\n":                         true,
		"the node was shut down: unchanged\n": true,
		"overwriting\n":                       false,
		"":                                    false,
		"table a is restored, and table b is unchanged\n": false,
	} {
		ended := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Message: message}}
		pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: "a"}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: restoreStep, State: ended}}
		if got := s.isUnchangedBy(pod); got != want {
			t.Errorf("%q: unchanged is %t, want %t", message, got, want)
		}
	}
}
