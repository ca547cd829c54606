package fakenode

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
)

func TestStageFollowsAnnotationsAndAge(t *testing.T) {
	type want struct {
		stage        stage
		requeueAfter time.Duration
		bad          bool
	}
	for name, c := range map[string]struct {
		reason      string
		annotations map[string]string
		age         time.Duration
		want        want
	}{
		"plain": {"A pod without annotations runs at once.", nil, 0, want{stage: stage(fateRun)}},
		"crash": {"A fate is reached at once.", map[string]string{fateAnnotation: fateCrash}, 0, want{stage: stage(fateCrash)}},
		"early": {"During the delay a pod is not ready and is requeued for the remaining time.",
			map[string]string{readyAfterAnnotation: "5s"}, 2 * time.Second, want{stage: stageStarting, requeueAfter: 3 * time.Second}},
		"due": {"After the delay a pod is ready.", map[string]string{readyAfterAnnotation: "5s"},
			5 * time.Second, want{stage: stage(fateRun)}},
		"late failure": {"The delay also applies to failures.", map[string]string{fateAnnotation: fateFail, readyAfterAnnotation: "1s"},
			0, want{stage: stageStarting, requeueAfter: time.Second}},
		"never": {"A pod that never starts has nothing to wait for.",
			map[string]string{fateAnnotation: fateNever, readyAfterAnnotation: "1s"}, 0, want{stage: stage(fateNever)}},
		"unknown fate":     {"A misspelled fate is an error.", map[string]string{fateAnnotation: "crsh"}, 0, want{bad: true}},
		"invalid duration": {"An invalid delay is an error.", map[string]string{readyAfterAnnotation: "soon"}, 0, want{bad: true}},
	} {
		t.Run(name, func(t *testing.T) {
			s, requeueAfter, err := nextStage(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: c.annotations}}, c.age)
			if diff := cmp.Diff(c.want, want{s, requeueAfter, err != nil}, cmp.AllowUnexported(want{})); diff != "" {
				t.Errorf("%s\n-want +got:\n%s(error: %v)", c.reason, diff, err)
			}
		})
	}
}

func testPod() *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "n", Name: "p", UID: types.UID("1c7b"), Generation: 2},
		Spec: corev1.PodSpec{
			InitContainers: []corev1.Container{
				{Name: "setup", Image: "i"},
				{Name: "sidecar", Image: "s", RestartPolicy: ptr.To(corev1.ContainerRestartPolicyAlways)},
			},
			Containers: []corev1.Container{{Name: "main", Image: "m"}},
		},
	}
}

var noon = metav1.NewTime(time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC))

// podAtStage returns a copy of the pod with the status of a stage.
func podAtStage(pod *corev1.Pod, s stage, now metav1.Time) *corev1.Pod {
	pod = pod.DeepCopy()
	pod.Status = statusAt(pod, s, now)
	return pod
}

func TestUnchangedStatusIsNotRewritten(t *testing.T) {
	for _, s := range []stage{
		stageStarting, stage(fateRun), stage(fateCrash), stage(fateImage), stage(fateNever), stage(fateSucceed), stage(fateFail),
	} {
		pod := podAtStage(testPod(), s, noon)
		if later := statusAt(pod, s, metav1.NewTime(noon.Add(time.Minute))); !statusMatches(pod, later) {
			t.Errorf("stage %q: the status no longer matches a minute later, want no update", s)
		}
	}
}

func TestReadyStatusHasTimesContainerStatesAndIP(t *testing.T) {
	later := metav1.NewTime(noon.Add(time.Minute))
	starting := podAtStage(testPod(), stageStarting, noon)
	ready := statusAt(starting, stage(fateRun), later)
	if statusMatches(starting, ready) {
		t.Error("a starting pod matches the ready status, want a difference")
	}
	if !ready.StartTime.Equal(&noon) {
		t.Errorf("start time = %s, want it unchanged", ready.StartTime)
	}
	for _, c := range ready.Conditions {
		moved := c.Type == corev1.PodReady || c.Type == corev1.ContainersReady
		if want := map[bool]metav1.Time{true: later, false: noon}[moved]; !c.LastTransitionTime.Equal(&want) {
			t.Errorf("condition %s changed at %s, want %s", c.Type, c.LastTransitionTime, want)
		}
	}
	if got := ready.InitContainerStatuses[0].State; got.Terminated == nil || got.Terminated.ExitCode != 0 {
		t.Errorf("init container state = %+v, want terminated with exit code 0", got)
	}
	if got := ready.InitContainerStatuses[1]; got.State.Running == nil || !got.Ready {
		t.Errorf("sidecar status = %+v, want running and ready", got)
	}
	if ready.PodIP == hostIP || ready.PodIP != podIP(starting.UID) {
		t.Errorf("pod IP = %s, want the address derived from its UID", ready.PodIP)
	}

	host := testPod()
	host.Spec.HostNetwork = true
	if got := statusAt(host, stage(fateRun), noon).PodIP; got != hostIP {
		t.Errorf("IP of a host-network pod = %s, want the host's IP", got)
	}
}

func TestReadinessGateBlocksReady(t *testing.T) {
	pod := testPod()
	pod.Spec.ReadinessGates = []corev1.PodReadinessGate{{ConditionType: "example.test/gate"}}
	isReady := func(pod *corev1.Pod) bool {
		return conditionStatus(podAtStage(pod, stage(fateRun), noon), corev1.PodReady) == corev1.ConditionTrue
	}
	if isReady(pod) {
		t.Error("the pod is Ready although its readiness gate is not set")
	}
	pod.Status.Conditions = []corev1.PodCondition{{Type: "example.test/gate", Status: corev1.ConditionTrue}}
	if !isReady(pod) {
		t.Error("the pod is not Ready although its readiness gate is true")
	}
}
