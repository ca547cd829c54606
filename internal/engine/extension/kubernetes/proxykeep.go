package kubernetes

import (
	"context"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"

	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Helm puts these annotations on the objects of a release, and charts put HelmHookKey on hooks.
const (
	HelmReleaseKey   = "meta.helm.sh/release-name"
	HelmNamespaceKey = "meta.helm.sh/release-namespace"
	HelmHookKey      = "helm.sh/hook"
)

// Withholds returns the reason for which a [Proxy] does not pass on the deletion of an object with these annotations, if
// there is one. Helm deletes hooks by a policy of their own.
func Withholds(annotations map[string]string) deletion.Keep {
	if annotations[HelmHookKey] != "" {
		return ""
	}
	return deletion.KeptBy(annotations)
}

// wasLeft reports whether the owner once left an object, and may therefore take it over again. The program can read such an
// object, as a chart must that looks up the password for the data on a kept volume.
func (c *proxyCall) wasLeft(live *unstructured.Unstructured) bool {
	return WasLeftBy(live, c.Owner)
}

// delete passes on the program's deletion of one of the owner's objects, unless the object is not the program's or must stay.
func (c *proxyCall) delete(ctx context.Context, live *unstructured.Unstructured) (_ *unstructured.Unstructured, err error) {
	withheld := c.hidden(live) || c.wasLeft(live)
	if !withheld {
		if withheld, err = c.Inventory.Retain(ctx, c.id(), Withholds(live.GetAnnotations())); err != nil {
			return nil, err
		}
	}
	if withheld {
		c.withheld.Store(c.id().Key(), true)
		return live, nil
	}
	if !c.dryRun() {
		if err := c.target.c.anchorClaims(ctx, live); err != nil {
			return nil, err
		}
	}
	result, err := c.send(ctx, c.request())
	if err != nil {
		return nil, err
	}
	if c.dryRun() {
		return result, nil
	}

	if _, err := c.target.deleteClaims(ctx, c.target.c.ref(live, c.Owner)); err != nil {
		return nil, err
	}
	c.Inventory.Remove(c.id())
	return result, nil
}

// unreadable reports whether a read presents an object as missing. A program that deletes an object waits for it to go.
func (c *proxyCall) unreadable(live *unstructured.Unstructured) bool {
	_, deleted := c.withheld.Load(c.id().Key())
	return c.hidden(live) || deleted && c.wasLeft(live)
}

// sharedExists turns the refusal to create a namespace or a definition that exists into the cluster's own response. Helm creates
// both outside its release, leaves them behind, and uses those that exist. It does so even where it may not create them.
func (c *proxyCall) sharedExists(ctx context.Context, refusal error) error {
	if c.method != http.MethodPost || !isNamespace(c.handle.gvk) && !isDefinition(c.handle.gvk) || apierrors.IsAlreadyExists(refusal) {
		return refusal
	}
	if _, err := c.desired(); err != nil || c.handle.object.GetName() == "" || !c.mayKnowShared(ctx) {
		return refusal
	}
	exists := apierrors.NewAlreadyExists(c.resource(), c.handle.object.GetName())
	exists.ErrStatus.Message = refusal.Error()
	return exists
}

// mayKnowShared reports whether a namespace or a definition exists, and the program could read that in another way.
func (c *proxyCall) mayKnowShared(ctx context.Context) bool {
	if isDefinition(c.handle.gvk) { // The server's role can only list them.
		named := fields.OneTermEqualSelector("metadata.name", c.handle.object.GetName())
		list, err := c.handle.client.List(ctx, metav1.ListOptions{FieldSelector: named.String()})
		return err == nil && len(list.Items) > 0
	}
	if c.target.authorize(ctx, c.handle, extension.Access{}) != nil {
		return false
	}
	live, _ := c.target.getLive(ctx, c.handle)
	return live != nil
}
