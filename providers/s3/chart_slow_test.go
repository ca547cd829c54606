//go:build integration && slow

package s3

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	keyVariable    = "CONNECTION_STORE_ACCOUNTKEY"
	bucketVariable = "CONNECTION_STORE_CONTAINERNAME"
)

// albumPod is a pod of the chart. The cluster only simulates it, so the test runs its command with its variables.
type albumPod struct {
	name    string
	command []string
	// env holds the values of the variables, and sources their Secrets.
	env, sources map[string]string
}

// install installs or upgrades the chart in a namespace, and returns its pod.
func (p *platform) install(namespace, flags string) albumPod {
	p.t.Helper()
	p.run("helm upgrade --install album ./album -n " + namespace + " " + flags)
	p.run("radial wait deployment/web --timeout 90s -n " + namespace)
	return p.podAfter(namespace, "")
}

// podAfter waits until the chart has one pod, which is not the earlier one.
func (p *platform) podAfter(namespace, earlier string) albumPod {
	p.t.Helper()
	var pods corev1.PodList
	wait.For(p.t, "one new pod", func() error {
		p.must(p.cluster.Admin.List(p.t.Context(), &pods, client.InNamespace(namespace), client.MatchingLabels{"app": "web"}))
		return wait.Unless(len(pods.Items) == 1 && pods.Items[0].Name != earlier, "there are %d pods", len(pods.Items))
	})

	c := pods.Items[0].Spec.Containers[0]
	pod := albumPod{name: pods.Items[0].Name, command: c.Command, env: map[string]string{}, sources: map[string]string{}}
	for _, e := range c.Env {
		var secret corev1.Secret
		ref := e.ValueFrom.SecretKeyRef
		p.must(p.cluster.Admin.Get(p.t.Context(), client.ObjectKey{Namespace: namespace, Name: ref.Name}, &secret))
		pod.env[e.Name], pod.sources[e.Name] = string(secret.Data[ref.Key]), ref.Name
	}
	return pod
}

// request runs the pod's command, and returns the object or the error that it prints.
func (p *platform) request(pod albumPod, args ...string) string {
	cmd := exec.Command(pod.command[0], slices.Concat(pod.command[1:], args)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "CURL_CA_BUNDLE=" + p.store.ca}
	for name, value := range pod.env {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	out, _ := cmd.CombinedOutput()
	return string(out)
}

func TestChartGetsItsBucketFromTheProvider(t *testing.T) {
	p := newPlatform(t)
	reads := func(when string, pod albumPod, want string) {
		t.Helper()
		if got := p.request(pod); !strings.Contains(got, want) {
			t.Errorf("%s, the pod reads %q, want %q", when, got, want)
		}
	}
	p.run("radial env create production")
	p.run("radial env update production --allow-namespace ankka-shop --allow-namespace ankka-other --allow-namespace plain")
	p.run("radial recipe register default -e production --resource-type Radius.Storage/objectStorage --template-path builtin:cloudbucket")

	first := p.install("ankka-shop", "")
	if out := p.request(first, "--request", "PUT", "--data-binary", "meow"); out != "" {
		t.Fatalf("the pod cannot write: %s", out)
	}
	subject := v1alpha1.RecipeSubjectName("photos")
	if got := first.sources[keyVariable]; got != subject+v1alpha1.StorageSecretEnding {
		t.Errorf("the key comes from Secret %s, want the provider's", got)
	}
	p.expect(true, "radial drift check objectStorage/photos -e production --exit-code", "")

	// A pod that reads the Recipe's own Secret keeps the old key valid, and the chart's new pod does not.
	p.run(`kubectl -n ankka-shop run reader --image registry.invalid/a ` +
		`--overrides {"spec":{"volumes":[{"name":"a","secret":{"secretName":"photos"}}]}}`)
	p.run(`kubectl -n ankka-shop patch recipe photos --type merge -p {"spec":{"parameters":{"credentialGeneration":2}}}`)
	rotated := p.podAfter("ankka-shop", first.name)
	wait.Until(t, "the event about the reader", func() bool {
		return strings.Contains(p.run("kubectl -n ankka-shop get events --field-selector reason=CredentialInUse"), "pod reader")
	})
	reads("while the old key is in use", first, "meow")
	p.run("kubectl -n ankka-shop delete pod reader")
	wait.Until(t, "the end of the old key", func() bool { return strings.Contains(p.request(first), "403") })
	reads("after the rotation", rotated, "meow")
	var own corev1.Secret
	p.get("secret photos -n ankka-shop", &own)
	if string(own.Data["accountKey"]) != rotated.env[keyVariable] {
		t.Error("the Recipe's Secret lacks the new key")
	}
	p.run(`kubectl -n ankka-shop patch recipe photos --type merge -p {"spec":{"parameters":null}}`)
	p.expect(true, "radial wait recipe/photos -n ankka-shop --timeout 1m", "ready")

	// A service with the Recipe's name does not recover what the Recipe has left.
	p.run("helm uninstall album -n ankka-shop --wait")
	p.write("photos.yaml", "name: photos\nservice: {image: registry.invalid/a, provisionObjectStorage: true}")
	p.run("ann services apply -f photos.yaml -p shop --wait")
	p.expect(true, "ann services get photos -p shop -o jsonpath={.status.objectStorage.phase}", "Provisioned")
	p.write("photos.yaml", "name: "+subject+"\nservice: {image: registry.invalid/a}")
	p.expect(false, "ann services apply -f photos.yaml -p shop", "reserved for the bucket of a Recipe")
	reads("after another installation", p.install("ankka-shop", ""), "meow")

	p.write("job.yaml", `apiVersion: batch/v1
kind: Job
metadata: {name: scan, annotations: {radapp.io/enabled: "true", radapp.io/environment: production, radapp.io/connection-store: photos}}
spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: registry.invalid/a}]}}}`)
	p.run("kubectl -n ankka-shop apply -f job.yaml")
	wait.For(t, "the Job's key", func() error {
		err := p.cluster.Admin.Get(t.Context(), client.ObjectKey{Namespace: "ankka-shop", Name: "scan" + connection.JobSecretSuffix}, &own)
		return wait.Unless(string(own.Data[keyVariable]) == rotated.env[keyVariable], "its Secret lacks it (%v)", err)
	})
	p.run("kubectl -n ankka-shop delete job scan")

	other := p.install("ankka-other", "")
	reads("in another project", other, "404")
	other.env[bucketVariable] = first.env[bucketVariable]
	reads("with the key of another project", other, "403")

	development := p.install("default", "--set environment=default")
	if got, want := slices.Sorted(maps.Keys(first.env)), slices.Sorted(maps.Keys(development.env)); !slices.Equal(got, want) {
		t.Errorf("the variables are %v, want those of the store in the cluster, %v", got, want)
	}

	p.run("helm install album ./album -n plain --create-namespace")
	p.expect(false, "radial wait recipe/photos -n plain --timeout 1m", "in the namespace of a project")
	reads("after renaming the container and the Recipe", p.install("ankka-shop", "--set container=main,recipe=pictures"), "meow")
}
