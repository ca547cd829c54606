package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// kubernetesFlags select a cluster in the same way as kubectl.
type kubernetesFlags struct {
	kubeconfig, context, namespace string
}

func (k *kubernetesFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&k.kubeconfig, "kubeconfig", "", "path to the kubeconfig file (default: $KUBECONFIG or ~/.kube/config)")
	c.Flags().StringVar(&k.context, "kube-context", "", "kubeconfig context to use (default: the current context)")
}

func (k *kubernetesFlags) clientConfig() clientcmd.ClientConfig {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = k.kubeconfig
	return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{CurrentContext: k.context})
}

// config returns the client configuration of the cluster. purpose completes the error message "no cluster to
// ...".
func (k *kubernetesFlags) config(purpose string) (*rest.Config, error) {
	cfg, err := k.clientConfig().ClientConfig()
	if err != nil {
		return nil, fmt.Errorf("no cluster to %s: select one with --kubeconfig and --kube-context: %w", purpose, err)
	}
	cfg.QPS = -1
	return cfg, nil
}

var (
	deploymentsGVR = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}
	recipesGVR     = radapp.GroupVersion.WithResource("recipes")
)

// waitObject watches a Kubernetes object until check finds it ready or fails. In the meantime it reports each
// reason for waiting.
func waitObject[T any](ctx context.Context, k *kubernetesFlags, gvr schema.GroupVersionResource, kind, name string,
	check func(*T) (done bool, reason string, err error), report func(object *T, reason string),
) (w waitResult, err error) {
	cfg, err := k.config("watch")
	if err != nil {
		return w, err
	}
	namespace := k.namespace
	if namespace == "" {
		if namespace, _, err = k.clientConfig().Namespace(); err != nil {
			return w, err
		}
	}
	dyn, err := dynamic.NewForConfig(cfg)
	if err != nil {
		return w, err
	}
	objects := dyn.Resource(gvr).Namespace(namespace)
	if _, err := objects.Get(ctx, name, metav1.GetOptions{}); err != nil {
		if apierrors.IsNotFound(err) {
			return w, core.Errorf(core.CodeNotFound, "%s %s/%s does not exist in cluster %s (use -n to select another namespace)",
				kind, namespace, name, cfg.Host)
		}
		return w, fmt.Errorf("cannot read %s %s/%s: %w", kind, namespace, name, err)
	}
	w = waitResult{Name: fmt.Sprintf("%s %s/%s", kind, namespace, name), State: "Ready"}
	err = setup.WatchObject(ctx, objects, name, func(event watch.EventType, u *unstructured.Unstructured) (bool, error) {
		if event == watch.Deleted {
			return false, core.Errorf(core.CodeNotFound, "%s %s/%s was deleted", kind, namespace, name)
		}
		object := new(T)
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, object); err != nil {
			return false, fmt.Errorf("cannot decode %s %s/%s: %w", kind, namespace, name, err)
		}
		done, reason, err := check(object)
		if err != nil {
			return false, fmt.Errorf("%s: %w", w.Name, err)
		}
		w.Message = reason
		if !done {
			report(object, w.Name+": "+reason)
		}
		return done, nil
	})
	if ctx.Err() != nil && !errors.As(err, new(*core.Error)) {
		return w, ctx.Err() // watchtools replaces the context's error with its own.
	}
	return w, err
}

func waitRecipe(ctx context.Context, f *factory, k *kubernetesFlags, name string) (waitResult, error) {
	log := waitReporter{factory: f}
	defer log.stop()
	return waitObject(ctx, k, recipesGVR, "Recipe", name, recipeProgress, func(r *radapp.Recipe, reason string) {
		operation := ""
		if op := r.Status.Operation; op != nil {
			operation = client.OperationName(op.ResumeToken)
		}
		log.follow(ctx, reason, operation)
	})
}

// recipeProgress reports whether a Recipe is ready, and why. It returns an error if the Recipe cannot become
// ready without intervention.
func recipeProgress(r *radapp.Recipe) (done bool, reason string, err error) {
	ready := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionReady)
	switch {
	case r.DeletionTimestamp != nil:
		return false, "", core.Errorf(core.CodeConflict, "it is being deleted")
	case ready == nil || r.Status.ObservedGeneration != r.Generation:
		return false, "the controller has not seen it yet; is a radial-controller running for this cluster?", nil
	case ready.Status == metav1.ConditionTrue:
		return true, ready.Message, nil
	}
	if c := meta.FindStatusCondition(r.Status.Conditions, radapp.ConditionStalled); c != nil && c.Status == metav1.ConditionTrue {
		return false, "", core.Errorf(core.CodeConflict, "%s: %s", c.Reason, c.Message)
	}
	return false, ready.Reason + ": " + ready.Message, nil
}

func waitDeployment(ctx context.Context, f *factory, k *kubernetesFlags, name string) (waitResult, error) {
	return waitObject(ctx, k, deploymentsGVR, "Deployment", name, deploymentProgress, func(_ *appsv1.Deployment, reason string) {
		f.term.reportWaiting(reason)
	})
}

// deploymentProgress reports whether an adopted Deployment is ready, and why. It first checks the controller's
// status, which is current only if its hash matches the object, and then the rollout.
func deploymentProgress(d *appsv1.Deployment) (done bool, reason string, err error) {
	fail := func(format string, args ...any) (bool, string, error) {
		return false, "", core.Errorf(core.CodeConflict, format, args...)
	}
	status := radapp.ParseDeploymentStatus(d.Annotations)
	_, held := d.Annotations[radapp.AnnotationHeld]
	ready := meta.FindStatusCondition(status.Conditions, radapp.ConditionReady)
	switch {
	case d.DeletionTimestamp != nil:
		return fail("it is being deleted")
	case !requestsAdoption(d.Annotations) && ready != nil && ready.Status == metav1.ConditionFalse: // An annotation is misspelled.
		return fail("%s: %s", ready.Reason, ready.Message)
	case !requestsAdoption(d.Annotations):
		return fail("it is not adopted: annotate it with %s: 'true' or with a connection, or use kubectl rollout status",
			radapp.AnnotationEnabled)
	case ready == nil || status.ObservedHash != radapp.ObservedHash(d.Annotations, d.Spec.Template):
		return false, "the controller has not seen its latest version; is a radial-controller running for this cluster?", nil
	case ready.Status != metav1.ConditionTrue && status.Phrase == radapp.PhraseFailed:
		return fail("%s: %s", ready.Reason, ready.Message)
	case ready.Status != metav1.ConditionTrue:
		return false, ready.Reason + ": " + ready.Message, nil
	case d.Spec.Paused && !held:
		return fail("%s: %s", ready.Reason, ready.Message) // The user paused it, so the rollout will not finish.
	case d.Spec.Paused:
		return false, "the rollout is about to be released", nil
	}
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentProgressing && c.Status == corev1.ConditionFalse && c.Reason == "ProgressDeadlineExceeded" {
			return fail("its connection data is ready, but its rollout is not progressing: %s (see kubectl -n %s describe pods)",
				c.Message, d.Namespace)
		}
	}
	wanted := int32(1)
	if d.Spec.Replicas != nil {
		wanted = *d.Spec.Replicas
	}
	at := d.Status
	if at.ObservedGeneration < d.Generation || at.UpdatedReplicas < wanted || at.Replicas > at.UpdatedReplicas ||
		at.AvailableReplicas < at.UpdatedReplicas {
		return false, fmt.Sprintf("rolling out: %d of %d pods updated, %d available", at.UpdatedReplicas, wanted, at.AvailableReplicas), nil
	}
	return true, ready.Message, nil
}

// requestsAdoption reports whether the annotations opt in to adoption. A connection annotation is enough,
// unless the enabled annotation is 'false'.
func requestsAdoption(annotations map[string]string) bool {
	switch strings.ToLower(annotations[radapp.AnnotationEnabled]) {
	case "true":
		return true
	case "false":
		return false
	}
	for k := range annotations {
		if strings.HasPrefix(k, radapp.AnnotationConnection) && k != radapp.AnnotationConnection {
			return true
		}
	}
	return false
}
