package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"strconv"

	jsonpatch "github.com/evanphx/json-patch/v5"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/text/document"
)

// maxProxyBody is the API server's own limit for a request.
const maxProxyBody = 3 << 20

func (c *proxyCall) dryRun() bool { return c.query.Get("dryRun") == metav1.DryRunAll }

// write creates, changes or deletes one object.
func (c *proxyCall) write(ctx context.Context) (*unstructured.Unstructured, error) {
	// The cluster ignores the query of a deletion that has a body.
	if c.ReadOnly && (!c.dryRun() || c.method == http.MethodDelete) {
		return nil, core.Errorf(core.CodeForbidden, "a plan cannot change %s", c.handle.description)
	}
	desired, err := c.desired()
	if err != nil {
		return nil, apierrors.NewBadRequest("the request does not contain a valid object")
	}
	if name := c.handle.object.GetName(); name == "" || len(rest.IsValidPathSegmentName(name)) > 0 {
		return nil, apierrors.NewBadRequest("a recipe can only write one object at a time, which needs a valid name")
	}
	if c.method != http.MethodDelete {
		c.query.Set("fieldManager", proxyManager)
	}
	for attempt := 1; ; attempt++ {
		live, err := c.target.getLive(ctx, c.handle)
		if err != nil {
			return nil, err
		}
		if live == nil {
			return c.create(ctx, desired)
		}
		call := *c
		result, err := call.change(ctx, desired.DeepCopy(), live)
		if !apierrors.IsConflict(err) && !errors.Is(err, errStale) || attempt == maxAttempts {
			return result, err
		}
	}
}

// desired decodes the body and takes the name of a new object from it. It returns nil for a deletion and a JSON patch.
func (c *proxyCall) desired() (*unstructured.Unstructured, error) {
	if c.method == http.MethodDelete || c.contentType == string(types.JSONPatchType) {
		return nil, nil
	}
	o := &unstructured.Unstructured{}
	if c.contentType == runtime.ContentTypeProtobuf {
		typed, _, err := scheme.Codecs.UniversalDeserializer().Decode(c.body, nil, nil)
		if err != nil {
			return nil, err
		}
		if o.Object, err = runtime.DefaultUnstructuredConverter.ToUnstructured(typed); err != nil {
			return nil, err
		}
		c.contentType = runtime.ContentTypeJSON
	} else if err := decodeBody(c.body, o); err != nil {
		return nil, err
	}
	if o.SetGroupVersionKind(c.handle.gvk); o.Object["metadata"] == nil {
		o.Object["metadata"] = map[string]any{}
	}
	if c.method == http.MethodPost {
		if prefix := o.GetGenerateName(); o.GetName() == "" && prefix != "" { // The name is recorded before the creation.
			o.SetName(prefix[:min(len(prefix), 58)] + rand.String(5))
		}
		c.handle.object.SetName(o.GetName())
		c.handle = c.target.newHandle(c.handle.gvk, c.handle.kind, c.handle.object)
	}
	return o, nil
}

func (c *proxyCall) create(ctx context.Context, desired *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	if desired == nil || c.method != http.MethodPost && c.contentType != string(types.ApplyYAMLPatchType) {
		return nil, c.notFound()
	}
	if err := c.target.authorize(ctx, c.handle, extension.Access{Write: true, Object: desired.Object}); err != nil {
		return nil, err
	}
	SetOwner(desired, c.Owner)
	if c.target.holds(c.handle.object) {
		closeUnlessOpen(desired, nil)
	}
	if err := c.authorizeLive(ctx, desired.Object); err != nil {
		return nil, err
	}
	if c.method == http.MethodPatch {
		desired.SetResourceVersion(onlyIfAbsent)
	}
	c.body, _ = desired.MarshalJSON()
	if err := c.checkValues(ctx, nil); err != nil {
		return nil, err
	}
	if err := c.record(ctx, c.handle.object); err != nil {
		return nil, err
	}
	created, err := c.send(ctx, c.request())
	if c.target.c.o.Relayed && apierrors.IsAlreadyExists(err) { // The relay repeats a request whose response was lost.
		if live, _ := c.target.getLive(ctx, c.handle); live != nil && isOwner(live, c.Owner) {
			created, err = live, nil
		}
	}
	if err != nil {
		return nil, err
	}
	err = c.record(ctx, created)
	c.noteWritten(ctx, written{object: created})
	if err == nil && !c.dryRun() && created.GetAnnotations()[claimSizeKey] != "" { // It may follow an interrupted resize.
		err = c.target.settleClaims(ctx, c.moduleHandle(), created)
	}
	return created, err
}

func (c *proxyCall) record(ctx context.Context, o *unstructured.Unstructured) error {
	if c.dryRun() {
		return nil
	}
	if _, err := c.target.c.ConfigID(ctx); err != nil { // References need the cached config ID.
		return err
	}
	return c.Inventory.Add(ctx, c.target.c.ref(o, c.Owner))
}

// change handles a write to an object that exists. As for templates, the object must belong to the owner, or
// have been left by it.
func (c *proxyCall) change(ctx context.Context, desired, live *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	left := c.wasLeft(live)
	if !isOwner(live, c.Owner) && !left {
		return nil, c.target.checkOwnership(ctx, c.handle, live, c.Owner)
	}
	if err := c.authorizeLive(ctx, live.Object); err != nil {
		return nil, err
	}
	hidden := left || c.hidden(live)
	switch {
	case c.method == http.MethodDelete:
		return c.delete(ctx, live)
	case c.method == http.MethodPost && (!hidden || left && isDefinition(c.handle.gvk)): // Others may use that definition by now.
		return nil, apierrors.NewAlreadyExists(c.resource(), live.GetName())
	case c.method == http.MethodPost:
		extension.Warn(ctx, c.handle.keepSizeFields(desired, live))
		c.method, c.path, c.contentType = http.MethodPatch, c.path+"/"+live.GetName(), string(types.MergePatchType)
	case hidden && c.contentType == string(types.ApplyYAMLPatchType):
		c.query.Set("force", "true") // The owner's earlier recipe may have been a template.
	}
	if err := c.prepareUpdate(desired, live); err != nil {
		return nil, err
	}
	if err := c.checkValues(ctx, live); err != nil {
		return nil, err
	}
	if err := c.prepareSet(ctx, live); err != nil {
		return nil, err
	}
	update := c.update
	if !hidden && c.isContested(live) {
		update = c.updateContested
	}
	w, err := update(ctx, live)
	if err == nil && hidden {
		err = c.record(ctx, w.object)
	}
	if err != nil {
		return nil, err
	}

	c.noteWritten(ctx, w)
	if c.dryRun() || claimsToDelete(w.object) == nil {
		return w.object, nil
	}
	return w.object, c.target.settleClaims(ctx, c.moduleHandle(), w.object)
}

// update sends the request after the guard has checked its effect. Only the cluster knows the effect of a patch, so the guard gets the
// result of a dry run.
func (c *proxyCall) update(ctx context.Context, _ *unstructured.Unstructured) (w written, err error) {
	if c.target.guard != extension.Unrestricted {
		effect, err := c.send(ctx, c.request().Param("dryRun", metav1.DryRunAll))
		if err != nil {
			return w, err
		}
		if err := c.target.authorize(ctx, c.handle, extension.Access{Write: true, Object: effect.Object}); err != nil {
			return w, err
		}
	}
	w.object, err = c.send(ctx, c.request())
	return w, err
}

// prepareUpdate sets a body that preserves the owner's marks, and is tied to the live version.
func (c *proxyCall) prepareUpdate(desired, live *unstructured.Unstructured) error {
	if desired == nil {
		var err error
		if desired, err = asMergePatch(c.body, live); err != nil {
			return apierrors.NewBadRequest("the JSON patch does not apply to " + c.handle.description)
		}
		c.contentType = string(types.MergePatchType)
	}
	metadata, ok := desired.Object["metadata"].(map[string]any)
	if !ok {
		metadata = map[string]any{}
		desired.Object["metadata"] = metadata
	}
	// SetOwner would drop the nulls with which a patch removes entries.
	for field, value := range map[string]string{"annotations": c.Owner.String(), "labels": ownerHash(c.Owner)} {
		if entries, ok := metadata[field].(map[string]any); ok {
			entries[OwnerKey] = value
		} else {
			metadata[field] = map[string]any{OwnerKey: value}
		}
	}
	if c.target.holds(live) {
		closeUnlessOpen(desired, live)
	}
	if desired.GetResourceVersion() == "" {
		desired.SetResourceVersion(live.GetResourceVersion())
	}
	c.body, _ = json.Marshal(desired.Object)
	return nil
}

// asMergePatch returns the merge patch that has the effect of a JSON patch on an object.
func asMergePatch(body []byte, live *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	operations, err := jsonpatch.DecodePatch(body)
	if err != nil {
		return nil, err
	}
	before, _ := live.MarshalJSON()
	options := jsonpatch.NewApplyOptions()
	options.AccumulatedCopySizeLimit = maxProxyBody
	for _, operation := range operations { // Unlike this library, the cluster lets "replace" add a missing field.
		target, _ := operation.Path()
		if _, err := strconv.Atoi(path.Base(target)); err != nil && operation.Kind() == "replace" {
			*operation["op"] = []byte(`"add"`)
		}
	}
	after, err := operations.ApplyWithOptions(before, options)
	if err != nil {
		return nil, err
	}
	merge, err := jsonpatch.CreateMergePatch(before, after)
	if err != nil {
		return nil, err
	}
	patch := &unstructured.Unstructured{Object: map[string]any{}}
	return patch, decodeBody(merge, patch)
}

// decodeBody reads JSON or YAML as the API server does, with whole numbers as integers.
func decodeBody(body []byte, into *unstructured.Unstructured) error {
	raw, err := new(document.KubernetesYAML).ToJSON(body)
	if err != nil {
		return err
	}
	return utiljson.Unmarshal(raw, &into.Object)
}
