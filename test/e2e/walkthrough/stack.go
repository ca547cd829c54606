package walkthrough

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/cli/dev/mockaks"
)

const stackName = "storefront"

// stackSteps are the steps of the part on stacks, with what they pass to each other.
type stackSteps struct {
	// first is the credential with which the stack was created.
	first clusterCredential
}

// clusterCredential is a credential that the mock of AKS has issued.
type clusterCredential struct {
	kubeconfig, token string
	client            kubernetes.Interface
}

func (w *Walk) stackPart() Part {
	s := &stackSteps{}
	return Part{
		Title:     "Scopes and stacks",
		Simulated: "Azure is simulated: a mock presents this cluster as an AKS cluster. Its credentials are real ones of Kubernetes.",
		Steps: []Step{
			{"Deploy into a cluster by its id", `The template has two ConfigMaps, settings and banner, and no kubeconfig:
    param aks resource 'Microsoft.ContainerService/managedClusters@2022-04-01'
    import kubernetes as k8s { scope: toDeploymentScope(aks), namespace: 'default' }`, s.deploy},
			{"Replace the cluster's credential", "Kubernetes remembers a valid token for up to ten seconds.", s.replaceCredential},
			{"Remove an object from the template", "The next version of the template has no banner.", s.removeObject},
		},
		Tutorial: "docs/start/first-stack.md",
		Explore:  []string{"radial stack show " + stackName, "radial stack delete " + stackName},
	}
}

func (s *stackSteps) deploy(ctx context.Context, w *Walk) error {
	if err := w.applyStack(ctx, "before.bicep"); err != nil {
		return err
	}

	var err error
	if s.first, err = w.currentCredential(ctx); err != nil {
		return err
	}
	for _, name := range []string{"settings", "banner"} {
		if err := s.first.readConfigMap(ctx, name); err != nil {
			return err
		}
	}
	w.reportCheck("Radial asked Azure for the cluster's credential, and both objects exist")
	return nil
}

func (s *stackSteps) replaceCredential(ctx context.Context, w *Walk) error {
	if _, err := w.command(ctx, "devcluster", "kubectl", "delete", "secret", mockaks.Account, "-n", metav1.NamespaceSystem); err != nil {
		return err
	}

	// This polls, because the API server does not announce when a token leaves its cache.
	err := wait.PollUntilContextTimeout(ctx, 250*time.Millisecond, waitTimeout, true, func(ctx context.Context) (bool, error) {
		err := s.first.readConfigMap(ctx, "banner")
		if apierrors.IsUnauthorized(err) {
			return true, nil
		}
		return false, err
	})
	if err != nil {
		return fmt.Errorf("waiting for the cluster to reject the old credential: %w", err)
	}
	w.reportCheck("the cluster answers 401 Unauthorized to the credential that created the objects")
	return nil
}

func (s *stackSteps) removeObject(ctx context.Context, w *Walk) error {
	if err := w.applyStack(ctx, "after.bicep"); err != nil {
		return err
	}

	second, err := w.currentCredential(ctx)
	if err != nil {
		return err
	}
	if err := second.readConfigMap(ctx, "settings"); err != nil {
		return err
	}
	if err := second.readConfigMap(ctx, "banner"); !apierrors.IsNotFound(err) {
		return errors.Join(checkFailed("the ConfigMap banner was not deleted"), err)
	}
	w.reportCheck("Radial asked Azure again, deleted banner with the new credential, and kept settings")

	record, err := w.quietly().command(ctx, "radial", "stack", "show", stackName, "-o", "json")
	if err != nil {
		return err
	}
	if !strings.Contains(record, mockaks.ClusterID) {
		return checkFailed("the stack does not record its scope:\n%s", record)
	}
	for _, secret := range []string{s.first.token, s.first.kubeconfig, second.token, second.kubeconfig} {
		if reveals([]byte(record), secret) {
			return checkFailed("the stack records a credential")
		}
		if err := w.checkNotStored(secret); err != nil {
			return err
		}
	}
	w.reportCheck("the stack records the cluster's id; neither credential is in its record, Radial's database or a log")
	return nil
}

// applyStack applies a template of examples/stack, and reports the line that sums up the result.
func (w *Walk) applyStack(ctx context.Context, template string) error {
	out, err := w.command(ctx, "radial", "stack", "apply", stackName, "-f", w.example("stack/"+template),
		"--parameters-file", w.example("stack/parameters.json"))
	if err != nil {
		return err
	}

	out = strings.TrimSpace(out)
	w.Reporter.Output(out[strings.LastIndex(out, "\n")+1:])
	return nil
}

// currentCredential returns the credential that the mock has issued last. There is none until Radial has asked for one.
func (w *Walk) currentCredential(ctx context.Context) (clusterCredential, error) {
	secret, err := w.kube.CoreV1().Secrets(metav1.NamespaceSystem).Get(ctx, mockaks.Account, metav1.GetOptions{})
	if err != nil {
		return clusterCredential{}, err
	}
	kubeconfig := secret.Data[mockaks.KubeconfigKey]
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return clusterCredential{}, err
	}

	client, err := kubernetes.NewForConfig(config)
	return clusterCredential{kubeconfig: string(kubeconfig), token: config.BearerToken, client: client}, err
}

func (c clusterCredential) readConfigMap(ctx context.Context, name string) error {
	_, err := c.client.CoreV1().ConfigMaps(metav1.NamespaceDefault).Get(ctx, name, metav1.GetOptions{})
	return err
}
