package wait

import (
	"encoding/json"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
)

// outcomeOf checks a workload that the controller reports as Ready and that has the given JSON members.
func outcomeOf[T any](t *testing.T, check func(*T) (bool, string, error), members string) string {
	status := fmt.Sprintf(`{"observedHash":%q,"conditions":[{"type":"Ready","status":"True"}]}`,
		radapp.ObservedHash(map[string]string{radapp.AnnotationEnabled: "true"}, corev1.PodTemplateSpec{}))
	raw := fmt.Appendf(nil, `{"metadata":{"annotations":{"radapp.io/enabled":"true","radapp.io/status":%q}},%s}`, status, members)
	object := new(T)
	if err := json.Unmarshal(raw, object); err != nil {
		t.Fatal(err)
	}
	switch done, _, err := check(object); {
	case err != nil:
		return "failed"
	case done:
		return "done"
	}
	return "waiting"
}

func TestProgressFollowsTheRolloutOfEachKind(t *testing.T) {
	const (
		oldPods   = `"status":{"availableReplicas":1,"desiredNumberScheduled":1,"numberAvailable":1}`
		onDelete  = `"spec":{"updateStrategy":{"type":"OnDelete"}},`
		partition = `"spec":{"updateStrategy":{"rollingUpdate":{"partition":1}}},`
	)
	for name, c := range map[string]struct{ got, want string }{
		"StatefulSet with old pods":    {outcomeOf(t, statefulSetProgress, oldPods), "waiting"},
		"StatefulSet with a partition": {outcomeOf(t, statefulSetProgress, partition+oldPods), "done"},
		"StatefulSet with OnDelete":    {outcomeOf(t, statefulSetProgress, onDelete+oldPods), "done"},
		"DaemonSet with old pods":      {outcomeOf(t, daemonSetProgress, oldPods), "waiting"},
		"DaemonSet with OnDelete":      {outcomeOf(t, daemonSetProgress, onDelete+oldPods), "done"},
		"running Job":                  {outcomeOf(t, jobProgress, `"status":{"active":1}`), "waiting"},
		"complete Job":                 {outcomeOf(t, jobProgress, `"status":{"conditions":[{"type":"Complete","status":"True"}]}`), "done"},
		"failed Job":                   {outcomeOf(t, jobProgress, `"status":{"conditions":[{"type":"Failed","status":"True"}]}`), "failed"},
		"suspended Job":                {outcomeOf(t, jobProgress, `"spec":{"suspend":true}`), "failed"},
		"suspended CronJob":            {outcomeOf(t, cronJobProgress, `"spec":{"suspend":true}`), "done"},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %s, want %s", name, c.got, c.want)
		}
	}
}
