package kubernetes

import "testing"

func TestPodProblemNamesTheCause(t *testing.T) {
	for status, want := range map[string]string{
		`{"containerStatuses":[{"name":"c","state":{"waiting":{"reason":"ContainerCreating"}}}]}`: "",
		`{"containerStatuses":[{"name":"c","state":{"waiting":{"reason":"CrashLoopBackOff"}}}]}`:  "container c cannot start (CrashLoopBackOff)",
		`{"initContainerStatuses":[{"name":"i","state":{"waiting":{"reason":"ErrImagePull"}}}]}`: "container i cannot pull its " +
			"image (ErrImagePull)",
		`{"conditions":[{"type":"PodScheduled","status":"False"}]}`: "it is not scheduled",
	} {
		if got, _ := podProblem(object(t, `{"status":`+status+`}`)); got != want {
			t.Errorf("%s: got %q, want %q", status, got, want)
		}
	}
}
