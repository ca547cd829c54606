package operator

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

func TestWhichPodsKeepAReplacedCredential(t *testing.T) {
	const mounts = `spec: {volumes: [{secret: {secretName: key}}]}`
	const declares = mounts + `, metadata: {annotations: {` + v1alpha1.AnnotationCredentialGeneration + `: "3"}}`
	now := metav1.Now()
	request := &v1alpha1.CloudResource{}
	holdsKey := func(secret string) bool { return secret == "key" }
	// At the cloud's key limit even the reported generation can be retiring.
	request.Status.CredentialGeneration = 2
	request.Status.Credentials = []v1alpha1.CredentialEntry{
		{Generation: 2, State: v1alpha1.CredentialRetiring, Since: now},
		{Generation: 1, State: v1alpha1.CredentialRetiring, Since: metav1.NewTime(now.Add(-time.Hour))},
	}
	for name, c := range map[string]struct {
		pod  string
		age  time.Duration
		want int64
	}{
		"older than both":       {mounts, 2 * time.Hour, 1},
		"between the rotations": {mounts, time.Minute, 2},
		"newer than both":       {mounts, -time.Second, 3},
		"too close to tell":     {mounts, time.Second, 2},
		"close and annotated":   {declares, time.Second, 3},
		"annotated too early":   {declares, time.Minute, 2},
		"finished":              {mounts + `, status: {phase: Succeeded}`, time.Minute, 3},
		"another Secret":        {`spec: {volumes: [{secret: {secretName: other}}]}`, time.Minute, 3},
		"projected volume":      {`spec: {volumes: [{projected: {sources: [{secret: {name: key}}]}}]}`, time.Minute, 2},
		"variable of a sidecar": {`spec: {initContainers: [{env: [{valueFrom: {secretKeyRef: {name: key}}}]}]}`, time.Minute, 2},
	} {
		var pod corev1.Pod
		if err := yaml.UnmarshalStrict([]byte("{"+c.pod+"}"), &pod); err != nil {
			t.Fatal(err)
		}
		pod.Name, pod.CreationTimestamp = "p", metav1.NewTime(now.Add(-c.age))
		if got, by := oldestInPods(request, []corev1.Pod{pod}, holdsKey); got != c.want || (by == "") != (c.want == 3) {
			t.Errorf("%s: generation %d is used by %q, want %d", name, got, by, c.want)
		}
	}
}
