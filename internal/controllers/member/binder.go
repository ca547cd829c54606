package member

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
)

// CallsAccount is the name of the ServiceAccount for the control plane's calls, of its ClusterRole and of its
// RoleBindings.
const CallsAccount = "radial-calls"

const managedByLabel = "app.kubernetes.io/managed-by"

var namespacedPath = regexp.MustCompile(`/(?:api|apis/[^/]+)/[^/]+/namespaces/([^/]+)/.`)

// Binder gives [CallsAccount] access to the namespaces that environments name. It binds a namespace when a call
// first needs it, so a call never races with a change of an environment or the creation of a namespace.
type Binder struct {
	Options
	API *client.Client
	// Recipes lists Recipe objects, and the records of deleted ones. A wildcard in an environment applies only to namespaces that have one.
	Recipes kube.Reader
}

// Wrap returns a transport for calls. If a request is forbidden, it binds the namespace and repeats the request.
func (b *Binder) Wrap(next http.RoundTripper) http.RoundTripper {
	return roundTripFunc(func(r *http.Request) (*http.Response, error) {
		resp, err := next.RoundTrip(r)
		if err != nil || resp.StatusCode != http.StatusForbidden {
			return resp, err
		}
		match := namespacedPath.FindStringSubmatch(r.URL.Path)
		if match == nil {
			return resp, nil
		}
		resp.Body.Close()
		if err := b.bind(r.Context(), match[1]); err != nil {
			return statusResponse(r, err)
		}
		if r = r.Clone(r.Context()); r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
		return next.RoundTrip(r)
	})
}

// statusResponse turns a Kubernetes error into the response that an API server would send.
func statusResponse(r *http.Request, err error) (*http.Response, error) {
	failure, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok {
		return nil, err
	}
	status := failure.Status()
	status.APIVersion, status.Kind = "v1", "Status"
	body, err := json.Marshal(status)
	if err != nil {
		return nil, err
	}
	header := http.Header{"Content-Type": {"application/json"}}
	return &http.Response{Request: r, StatusCode: int(status.Code), Header: header, Body: io.NopCloser(bytes.NewReader(body))}, nil
}

// bind returns nil when the account has access to a namespace.
func (b *Binder) bind(ctx context.Context, name string) error {
	namespace, err := b.Kube.CoreV1().Namespaces().Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if namespace.DeletionTimestamp != nil {
		// Kubernetes deletes the RoleBinding with the other objects. Forbidden would block the finalizers of Recipes.
		return apierrors.NewNotFound(corev1.Resource("namespaces"), name)
	}
	if bound, err := b.hasAccess(ctx, name); bound || err != nil {
		return err
	}
	wanted, err := b.API.ClusterNamespaces(ctx, b.Cluster, false)
	for retry := 0; err != nil && core.Sleep(ctx, bindBackoff.Delay(retry)) == nil; retry++ {
		wanted, err = b.API.ClusterNamespaces(ctx, b.Cluster, false)
	}
	if err != nil {
		return err
	}
	if err := b.checkWanted(ctx, wanted, name); err != nil {
		return err
	}
	if err := b.createBinding(ctx, name); err != nil {
		return err
	}
	for retry := range 10 { // The API server authorizes from a cache, which cannot be watched.
		if bound, err := b.hasAccess(ctx, name); bound || err != nil || core.Sleep(ctx, bindBackoff.Delay(retry)) != nil {
			return err
		}
	}
	return nil
}

var bindBackoff = core.Backoff{Initial: 5 * time.Millisecond, Max: 2 * time.Second}

func (b *Binder) hasAccess(ctx context.Context, namespace string) (bool, error) {
	review, err := b.Kube.AuthorizationV1().SubjectAccessReviews().Create(ctx, &authorizationv1.SubjectAccessReview{
		Spec: authorizationv1.SubjectAccessReviewSpec{
			User:               "system:serviceaccount:" + b.Namespace + ":" + CallsAccount,
			ResourceAttributes: &authorizationv1.ResourceAttributes{Namespace: namespace, Verb: "patch", Resource: "secrets"},
		},
	}, metav1.CreateOptions{})
	return err == nil && review.Status.Allowed, err
}

// checkWanted returns Forbidden for a namespace that must not be bound.
func (b *Binder) checkWanted(ctx context.Context, wanted arm.ClusterNamespaces, name string) error {
	reason := fmt.Errorf("no environment names it: run `radial env update ENVIRONMENT --allow-namespace %s/%s`", b.Cluster, name)
	switch {
	case name == b.Namespace || strings.HasPrefix(name, "kube-"):
		reason = errors.New("it belongs to the platform: choose another namespace")
	case slices.Contains(wanted.Named, name):
		return nil
	case wanted.Wildcard:
		var recipes radapp.RecipeList
		if err := b.Recipes.List(ctx, &recipes, kube.InNamespace(name), kube.Limit(1)); err != nil || len(recipes.Items) > 0 {
			return err
		}
		removed, err := pairing.ListRemovedRecipes(ctx, b.Recipes, b.Namespace)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(removed, func(r pairing.RemovedRecipe) bool { return r.Recipe.Namespace == name }) {
			return nil
		}
	}
	return apierrors.NewForbidden(corev1.Resource("namespaces"), name, reason)
}

// createBinding creates a RoleBinding that the ClusterRole owns, so that uninstalling the chart deletes it.
func (b *Binder) createBinding(ctx context.Context, namespace string) error {
	role, err := b.Kube.RbacV1().ClusterRoles().Get(ctx, CallsAccount, metav1.GetOptions{})
	if err != nil {
		// The error is not wrapped, because NotFound would be attributed to the object of the call.
		return fmt.Errorf("cannot read ClusterRole %s: %v", CallsAccount, err)
	}
	owner := metav1.OwnerReference{APIVersion: rbacv1.SchemeGroupVersion.String(), Kind: "ClusterRole", Name: role.Name, UID: role.UID}
	_, err = b.Kube.RbacV1().RoleBindings(namespace).Create(ctx, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{
			Name: CallsAccount, OwnerReferences: []metav1.OwnerReference{owner},
			Labels: map[string]string{managedByLabel: installation.ControllerAccount},
		},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: owner.Kind, Name: role.Name},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: b.Namespace, Name: CallsAccount}},
	}, metav1.CreateOptions{})
	return kube.IgnoreAlreadyExists(err)
}

// Start deletes obsolete bindings when the environments have changed, and hourly. It implements manager.Runnable.
func (b *Binder) Start(ctx context.Context) error {
	var last arm.ClusterNamespaces
	var pruned time.Time
	for core.Sleep(ctx, time.Minute) == nil {
		wanted, err := b.API.ClusterNamespaces(ctx, b.Cluster, false)
		if err != nil || reflect.DeepEqual(wanted, last) && time.Since(pruned) < time.Hour {
			continue // The Connection logs outages.
		}
		if err := b.prune(ctx, wanted); err != nil {
			b.Log.Warn("cannot delete obsolete RoleBindings; will retry", "error", err.Error())
			continue
		}
		last, pruned = wanted, time.Now()
	}
	return nil
}

// prune deletes the bindings of unwanted namespaces, except where the control plane still has objects to delete.
func (b *Binder) prune(ctx context.Context, wanted arm.ClusterNamespaces) error {
	bindings, err := b.Kube.RbacV1().RoleBindings(metav1.NamespaceAll).List(ctx, metav1.ListOptions{
		FieldSelector: "metadata.name=" + CallsAccount, LabelSelector: managedByLabel + "=" + installation.ControllerAccount,
	})
	if err != nil {
		return err
	}
	obsolete := slices.DeleteFunc(bindings.Items, func(r rbacv1.RoleBinding) bool {
		return !apierrors.IsForbidden(b.checkWanted(ctx, wanted, r.Namespace))
	})
	if len(obsolete) == 0 {
		return nil
	}
	if wanted, err = b.API.ClusterNamespaces(ctx, b.Cluster, true); err != nil {
		return err
	}
	for _, r := range obsolete {
		// No annotation keeps a binding, because whoever can write one in the namespace would keep the access with it.
		candidate := deletion.Candidate{Cause: deletion.Removed, Made: true}
		if slices.Contains(wanted.InUse, r.Namespace) {
			candidate.UsedBy = []string{"a resource of the control plane"}
		}
		verdict := deletion.Decide(candidate)
		b.Log.Info(verdict.Describe("RoleBinding " + r.Namespace + "/" + r.Name))
		if verdict.Action == deletion.Delete {
			err = errors.Join(err, kube.IgnoreNotFound(b.Kube.RbacV1().RoleBindings(r.Namespace).Delete(ctx, r.Name, metav1.DeleteOptions{})))
		}
	}
	return err
}
