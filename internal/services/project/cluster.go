package project

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

// cluster is the control plane's client for the cluster that runs services. It never reads Secrets: the
// responses to its patches contain only metadata.
type cluster struct {
	config   *rest.Config
	dynamic  dynamic.Interface
	metadata metadata.Interface
}

var (
	namespaces    = schema.GroupVersionResource{Version: "v1", Resource: "namespaces"}
	secrets       = schema.GroupVersionResource{Version: "v1", Resource: "secrets"}
	ankkaProjects = v1alpha1.GroupVersion.WithResource("ankkaprojects")
	ankkaServices = v1alpha1.GroupVersion.WithResource("ankkaservices")
)

func connect(config *rest.Config) (*cluster, error) {
	if config == nil {
		return nil, errors.New("services require a cluster, but none is configured: set --kubeconfig")
	}
	config = rest.CopyConfig(config)
	config.QPS = -1
	d, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	m, err := metadata.NewForConfig(config)
	return &cluster{config: config, dynamic: d, metadata: m}, err
}

// fieldManager is the control plane's field manager for server-side apply.
const fieldManager = v1alpha1.FieldManagerControlPlane

func (c *cluster) apply(ctx context.Context, r schema.GroupVersionResource, u *unstructured.Unstructured) error {
	_, err := c.dynamic.Resource(r).Namespace(u.GetNamespace()).Apply(ctx, u.GetName(), u,
		metav1.ApplyOptions{FieldManager: fieldManager, Force: true})
	return err
}

// ensureNamespace creates the namespace of a project. It does not take over an existing namespace that lacks
// the project's label.
func (c *cluster) ensureNamespace(ctx context.Context, project string) error {
	name := v1alpha1.Namespace(project)
	existing, err := c.dynamic.Resource(namespaces).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
	case err != nil:
		return err
	case existing.GetLabels()[v1alpha1.LabelProject] != project:
		return core.Errorf(core.CodeConflict, "namespace %s already exists and does not belong to the project: choose another ID, "+
			"or ask the namespace's owner to label it %s=%s", name, v1alpha1.LabelProject, project).WithTarget(name)
	}
	u := &unstructured.Unstructured{}
	u.SetAPIVersion("v1")
	u.SetKind("Namespace")
	u.SetName(name)
	u.SetLabels(map[string]string{v1alpha1.LabelManagedBy: v1alpha1.ManagedBy, v1alpha1.LabelProject: project})
	return c.apply(ctx, namespaces, u)
}

// toUnstructured converts a typed object for applying. It removes the fields that others own: the status, the
// creation timestamp and the paths in drop.
func toUnstructured(o runtime.Object, drop ...[]string) (*unstructured.Unstructured, error) {
	m, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, err
	}
	for _, path := range append(drop, []string{"status"}, []string{"metadata", "creationTimestamp"}) {
		unstructured.RemoveNestedField(m, path...)
	}
	return &unstructured.Unstructured{Object: m}, nil
}

// remove deletes a namespaced object and waits until it and its dependents are gone, so that a new object with
// the same name finds no leftovers.
func (c *cluster) remove(ctx context.Context, r schema.GroupVersionResource, namespace, name string) error {
	client := c.dynamic.Resource(r).Namespace(namespace)
	foreground := metav1.DeletePropagationForeground
	err := client.Delete(ctx, name, metav1.DeleteOptions{PropagationPolicy: &foreground})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	existing, err := client.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		return err
	}
	return listwatch.Until(ctx, client, name, existing, func(seen *unstructured.Unstructured) bool {
		return seen == nil || seen.GetDeletionTimestamp() == nil // The latter is a new object with the same name.
	})
}

// errForeignSecret reports an existing Secret that does not belong to the project, such as one from a chart in
// the same namespace.
func errForeignSecret(project, name string) error {
	return core.Errorf(core.CodeConflict, "Secret %s already exists in namespace %s and does not belong to the project: choose another name",
		name, v1alpha1.Namespace(project)).WithTarget(name)
}

// setSecret merges entries into a project's Secret. A nil value removes the entry. A Secret that does not
// belong to the project is left unchanged. Errors never contain a value.
func (c *cluster) setSecret(ctx context.Context, project, name string, entries map[string]*string) error {
	client := c.metadata.Resource(secrets).Namespace(v1alpha1.Namespace(project))
	labels := map[string]string{v1alpha1.LabelManagedBy: v1alpha1.ManagedBy, v1alpha1.LabelProject: project}
	data := map[string]any{}
	text := map[string]string{}
	for k, v := range entries {
		if v == nil {
			data[k] = nil
			continue
		}
		data[k] = []byte(*v)
		text[k] = *v
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"labels": labels}, "data": data})
	if err != nil {
		return err
	}
	// The control plane may not read Secrets, so it checks ownership with a test-only patch.
	ownershipTest, err := json.Marshal([]map[string]any{
		{"op": "test", "path": "/metadata/labels/" + core.EscapePointer(v1alpha1.LabelProject), "value": project},
	})
	if err != nil {
		return err
	}
	for range 3 {
		_, err = client.Patch(ctx, name, types.JSONPatchType, ownershipTest, metav1.PatchOptions{FieldManager: fieldManager})
		switch {
		case apierrors.IsInvalid(err):
			return errForeignSecret(project, name)
		case err == nil:
			_, err = client.Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
		}
		if !apierrors.IsNotFound(err) {
			return redactSecretError(err)
		}
		// The metadata client cannot create objects. The full client is safe here, because the response only
		// repeats the request.
		secret, err := toUnstructured(&corev1.Secret{
			TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
			ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: v1alpha1.Namespace(project), Labels: labels},
			StringData: text, Type: corev1.SecretTypeOpaque,
		})
		if err != nil {
			return err
		}
		_, err = c.dynamic.Resource(secrets).Namespace(v1alpha1.Namespace(project)).Create(ctx, secret,
			metav1.CreateOptions{FieldManager: fieldManager})
		if !apierrors.IsAlreadyExists(err) {
			return redactSecretError(err)
		}
	}
	return core.Errorf(core.CodeUnavailable, "secret %s is being created and deleted concurrently: try again", name)
}

// redactSecretError replaces the message of an API error from writing a Secret, because it could quote the
// values.
func redactSecretError(err error) error {
	var status apierrors.APIStatus
	if err == nil || !errors.As(err, &status) {
		return err
	}
	return &apierrors.StatusError{ErrStatus: metav1.Status{
		Status: metav1.StatusFailure, Code: status.Status().Code, Reason: status.Status().Reason, Details: nil,
		Message: fmt.Sprintf("the cluster refused to write the Secret (%s)", status.Status().Reason),
	}}
}

// isTransient reports whether a request that failed with err may succeed when retried.
func isTransient(err error) bool {
	if err == nil {
		return false
	}
	var status apierrors.APIStatus
	if !errors.As(err, &status) {
		var coreErr *core.Error
		return !errors.As(err, &coreErr) // The cluster did not respond.
	}
	return apierrors.IsTooManyRequests(err) || apierrors.IsServerTimeout(err) || apierrors.IsTimeout(err) ||
		apierrors.IsServiceUnavailable(err) ||
		apierrors.IsInternalError(err) || apierrors.IsConflict(err) || apierrors.IsUnauthorized(err)
}

// clusterBackoff spaces the attempts while the cluster is unreachable.
var clusterBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: 15 * time.Second}

// retryTransient calls do until it succeeds, it fails permanently or ctx is done, so that it outlasts even a
// long cluster outage. It reports the first transient error and every change of that error.
func retryTransient(ctx context.Context, report func(string), do func(context.Context) error) error {
	last := ""
	for retry := 0; ; retry++ {
		err := do(ctx)
		if !isTransient(err) {
			return convertAPIError(err)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if text := v1alpha1.Clean(err.Error()); text != last {
			last = text
			report("cannot reach the cluster, retrying: " + text)
		}
		if err := core.Pause(ctx, clusterBackoff.Delay(retry)); err != nil {
			return err
		}
	}
}

// convertAPIError converts a Kubernetes API error to a [core.Error].
func convertAPIError(err error) error {
	var coreErr *core.Error
	var status apierrors.APIStatus
	switch {
	case err == nil, errors.As(err, &coreErr):
		return err
	case errors.As(err, &status) && apierrors.IsForbidden(err):
		return core.Errorf(core.CodeForbidden, "the cluster denied the control plane's request: %s", v1alpha1.Clean(err.Error()))
	case errors.As(err, &status):
		return core.Errorf(core.CodeInvalidContent, "the cluster rejected the request: %s", v1alpha1.Clean(err.Error()))
	}
	return err
}
