package walkthrough

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/provider/scripted"
)

// These name the project and the service of examples/cloud-provider.
const (
	projectName      = "shop"
	serviceName      = "reports"
	projectNamespace = v1alpha1.NamespacePrefix + projectName
)

var reports = v1alpha1.Subject{Project: projectName, Service: serviceName}

func (w *Walk) providerPart() Part {
	return Part{
		Title:     "The cloud provider",
		Simulated: "The scripted provider keeps its cloud account in a file, and contacts no cloud.",
		Steps: []Step{
			{"Request cloud resources", `A project asks for backups, a keyring and a secret, and its service for a bucket:
    provisionObjectStorage: true`, inProject(requestCloudResources)},
			{"Rotate the service's key", "The old key works until its pods are gone and a grace period has passed.", inProject(rotateKey)},
		},
		Tutorial: "docs/start/first-cloud-resources.md",
		Explore: []string{
			"radial services get " + serviceName + " -p " + projectName,
			"devcluster kubectl -n " + projectNamespace + " get cloudresources",
		},
	}
}

// inProject runs a step in the project's namespace.
func inProject(do func(context.Context, *Walk) error) func(context.Context, *Walk) error {
	return func(ctx context.Context, w *Walk) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		moved := *w
		moved.Namespace = projectNamespace
		moved.observer = moved.observe(ctx)
		return do(ctx, &moved)
	}
}

// descriptor returns the path of the service's descriptor. If the walk has an image of its own, that of a copy with this image.
func (w *Walk) descriptor() (string, error) {
	path := w.example("cloud-provider/reports.yaml")
	if w.Image == "" {
		return path, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	path = filepath.Join(w.Dir, "reports.yaml")
	return path, os.WriteFile(path, regexp.MustCompile(`image: .*`).ReplaceAllLiteral(text, []byte("image: "+w.Image)), 0o600)
}

func requestCloudResources(ctx context.Context, w *Walk) error {
	descriptor, err := w.descriptor()
	if err != nil {
		return err
	}
	for _, args := range [][]string{
		{"projects", "create", projectName, "-O", "default", "--backups", "--keyring"},
		{"projects", "secrets", "set", "stripe", "-p", projectName, "--declare", "API_KEY"},
		{"services", "apply", "-f", descriptor, "-p", projectName, "--wait", "--timeout", "2m"},
	} {
		if _, err := w.command(ctx, "radial", args...); err != nil {
			return err
		}
	}
	err = w.briefly(ctx, func(ctx context.Context, w *Walk) error {
		_, err := w.kubectl(ctx, "wait", "ankkaproject/"+projectName, "--for=condition=Ready", "--timeout", waitTimeout.String())
		return err
	})
	if err != nil {
		return err
	}

	table, err := w.kubectl(ctx, "get", "cloudresources")
	if err != nil {
		return err
	}
	w.Reporter.Output(table)
	requests, err := w.cloudRequests(ctx)
	if err != nil {
		return err
	}
	for _, kind := range v1alpha1.Kinds() {
		answered := slices.ContainsFunc(requests, func(r v1alpha1.CloudResource) bool {
			return r.Spec.Kind == kind && r.Status.Phase.Done() && r.Status.ObservedGeneration == r.Generation
		})
		if !answered {
			return checkFailed("the provider has answered no request of kind %s", kind)
		}
	}
	w.reportCheck("the provider has answered all six kinds: %s", strings.Join(v1alpha1.Kinds(), ", "))
	return nil
}

func rotateKey(ctx context.Context, w *Walk) error {
	old, err := w.storageKey(ctx)
	if err != nil {
		return err
	}
	oldPods, err := w.servicePods(ctx)
	if err != nil {
		return err
	}
	if len(oldPods) == 0 {
		return checkFailed("the service has no pod")
	}

	const generation = 2
	patch := fmt.Sprintf(`{"spec":{"storageCredentialGeneration":%d}}`, generation)
	if _, err := w.kubectl(ctx, "patch", "ankkaservice", serviceName, "--type", "merge", "-p", patch); err != nil {
		return err
	}
	if err := w.waitForServicePods(ctx, generation); err != nil {
		return err
	}
	current, err := w.storageKey(ctx)
	if err != nil {
		return err
	}
	if current.access == old.access {
		return checkFailed("the Secret still has the old key")
	}
	w.reportCheck("the Secret %s has a new key, which reaches the bucket %s", v1alpha1.StorageSecretName(reports), current.bucket)
	w.reportCheck("the pod %s was replaced by one that started after the new key", oldPods[0].Name)

	if err := w.waitForRevocation(ctx, old); err != nil {
		return err
	}
	if _, err := w.storageKey(ctx); err != nil {
		return err
	}
	w.reportCheck("the simulated account has revoked the old key, and still accepts the new one")
	return nil
}

// bucketKey is the credential of the service's bucket.
type bucketKey struct{ bucket, access, secret string }

// storageKey returns the key in the service's Secret, after checking that the simulated account accepts it.
func (w *Walk) storageKey(ctx context.Context) (bucketKey, error) {
	requests, err := w.cloudRequests(ctx)
	if err != nil {
		return bucketKey{}, err
	}
	var key bucketKey
	for _, r := range requests {
		if r.Spec.Kind == v1alpha1.KindBucketCredential && r.Spec.Subject == reports {
			key.bucket = r.Spec.Parameters[v1alpha1.ParamBucket]
		}
	}
	secret, err := w.kube.CoreV1().Secrets(projectNamespace).Get(ctx, v1alpha1.StorageSecretName(reports), metav1.GetOptions{})
	if err != nil {
		return key, err
	}
	key.access, key.secret = string(secret.Data[v1alpha1.EntryAccessKey]), string(secret.Data[v1alpha1.EntrySecretKey])

	account, err := scripted.NewAccount(w.accountFile())
	if err != nil {
		return key, err
	}
	if !account.Reaches(key.access, key.secret, key.bucket) {
		return key, checkFailed("the key in the Secret %s does not reach the bucket %q", secret.Name, key.bucket)
	}
	return key, nil
}

func (w *Walk) accountFile() string { return filepath.Join(w.Dir, "services", "account.json") }

// waitForRevocation waits until the simulated account refuses a key.
func (w *Walk) waitForRevocation(ctx context.Context, key bucketKey) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	_, err := process.WaitFile(ctx, w.accountFile(), func([]byte) bool {
		account, err := scripted.NewAccount(w.accountFile())
		return err == nil && !account.Reaches(key.access, key.secret, key.bucket)
	})
	if err != nil {
		return fmt.Errorf("waiting for the old key to be revoked: %w", err)
	}
	return nil
}

// waitForServicePods waits until the service has only running pods with a generation of the credential.
func (w *Walk) waitForServicePods(ctx context.Context, generation int) error {
	return w.waitFor(ctx, "the service's pods to be replaced", func(ctx context.Context) (string, error) {
		pods, err := w.servicePods(ctx)
		if err != nil {
			return "", err
		}
		if len(pods) == 0 {
			return "the service has no pod", nil
		}
		for _, p := range pods {
			if p.Annotations[v1alpha1.AnnotationCredentialGeneration] != strconv.Itoa(generation) {
				return "the pod " + p.Name + " has the old key", nil
			}
			if p.Status.Phase != corev1.PodRunning {
				return "the pod " + p.Name + " is not running", nil
			}
		}
		return "", nil
	})
}

func (w *Walk) servicePods(ctx context.Context) ([]corev1.Pod, error) {
	list, err := w.kube.CoreV1().Pods(projectNamespace).List(ctx, metav1.ListOptions{LabelSelector: v1alpha1.LabelService + "=" + serviceName})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

func (w *Walk) cloudRequests(ctx context.Context) ([]v1alpha1.CloudResource, error) {
	client := w.dynamic.Resource(v1alpha1.GroupVersion.WithResource("cloudresources")).Namespace(projectNamespace)
	found, err := client.List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	var list v1alpha1.CloudResourceList
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(found.UnstructuredContent(), &list)
	return list.Items, err
}
