package kubernetes

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// listsSecrets reports whether a read addresses the Secrets of one namespace.
func (c *proxyCall) listsSecrets() bool {
	return isSecret(c.handle.object) && c.handle.object.GetName() == "" && c.handle.object.GetNamespace() != ""
}

// listOwnSecrets answers a list that the cluster refuses with the program's own Secrets, in one page. The server's role can
// read Secrets only by name, but Helm lists them to find a release, and its provider forgets a release that it cannot find.
func (c *proxyCall) listOwnSecrets(ctx context.Context) (*unstructured.Unstructured, error) {
	selects, err := c.secretSelector()
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	var names []string
	for _, ref := range c.Inventory.Objects() {
		if namespace, name, err := identifiers(ref); err == nil && ref.Type == "core/Secret" && namespace == c.handle.object.GetNamespace() {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	items := []any{}
	for _, name := range names {
		live, err := c.ownSecret(ctx, name)
		if err != nil {
			return nil, err
		}
		if live != nil && selects(live) {
			items = append(items, live.Object)
		}
	}
	list := map[string]any{"apiVersion": "v1", "kind": "SecretList", "metadata": map[string]any{}, "items": items}
	return &unstructured.Unstructured{Object: list}, nil
}

// ownSecret reads a Secret of the listed namespace. It returns nil if the Secret is missing, is hidden, is not the owner's, or
// has a name that the guard refuses.
func (c *proxyCall) ownSecret(ctx context.Context, name string) (*unstructured.Unstructured, error) {
	call, address := *c, c.handle.object.DeepCopy()
	address.SetName(name)
	call.handle = c.target.newHandle(c.handle.gvk, c.handle.kind, address)
	if err := c.target.authorize(ctx, call.handle, extension.Access{}); core.IsCode(err, core.CodeForbidden) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	live, err := c.target.getLive(ctx, call.handle)
	if live == nil || !isOwner(live, c.Owner) || call.hidden(live) {
		return nil, err
	}
	return live, nil
}

// secretSelector returns the test for the request's label and field selectors.
func (c *proxyCall) secretSelector() (func(*unstructured.Unstructured) bool, error) {
	byLabel, err := labels.Parse(c.query.Get("labelSelector"))
	if err != nil {
		return nil, err
	}
	byField, err := fields.ParseAndTransformSelector(c.query.Get("fieldSelector"), func(field, value string) (string, string, error) {
		if !secretFields(c.handle.object).Has(field) {
			return "", "", fmt.Errorf("the field %q cannot select Secrets", field)
		}
		return field, value, nil
	})
	return func(o *unstructured.Unstructured) bool {
		return byLabel.Matches(labels.Set(o.GetLabels())) && byField.Matches(secretFields(o))
	}, err
}

func secretFields(o *unstructured.Unstructured) fields.Set {
	secretType, _ := o.Object["type"].(string)
	return fields.Set{"metadata.name": o.GetName(), "metadata.namespace": o.GetNamespace(), "type": secretType}
}
