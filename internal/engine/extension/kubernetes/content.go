package kubernetes

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Deleting a Namespace deletes the objects in it, and deleting a CustomResourceDefinition deletes the objects of its kind.
// This file finds out what such a deletion would take with it.

// maxHeld is the number of objects after which the search ends, because one already decides.
const maxHeld = 3

// collectionOf addresses the objects of one kind, in one namespace or in all.
type collectionOf struct {
	gvk                 schema.GroupVersionKind
	resource, namespace string
}

// examineContent adds the facts about a Namespace or a definition to c, and does nothing for other objects.
func (t *Target) examineContent(
	ctx context.Context, a objectHandle, live *unstructured.Unstructured, q extension.Inquiry, c *deletion.Candidate,
) (err error) {
	if !isNamespace(a.gvk) && !isDefinition(a.gvk) {
		return nil
	}
	if t.c.forbids(ctx, "delete", a) {
		c.Keep = deletion.Forbidden
		return nil
	}
	collections := definedCollection(live)
	if isNamespace(a.gvk) {
		if collections, err = t.c.collectionsIn(ctx, live.GetName()); err != nil {
			return err
		}
	}
	for _, collection := range collections {
		err := t.c.eachMetadata(ctx, collection, func(o metav1.ObjectMeta) bool {
			if mustOutlive(o, collection, a.owner, q.With) {
				c.Holds = append(c.Holds, describe(collection.gvk, o.Namespace, o.Name))
			}
			return len(c.Holds) < maxHeld
		})
		if err != nil {
			return err
		}
		if len(c.Holds) == maxHeld {
			break
		}
	}
	if len(c.Holds) > 0 {
		c.Keep = "" // The content is the better reason, and an earlier attempt has removed the mark because of it.
	}
	return nil
}

// mustOutlive reports whether an object must not be deleted together with its namespace or definition.
func mustOutlive(o metav1.ObjectMeta, in collectionOf, owner core.ID, with map[string]bool) bool {
	switch mark := o.Annotations[OwnerKey]; {
	case o.DeletionTimestamp != nil:
		return false
	case deletion.KeptBy(o.Annotations) != "":
		return true
	case mark != "":
		return !with[string(o.UID)] || !strings.EqualFold(mark, owner.String())
	case in.namespace == "":
		return !slices.ContainsFunc(o.OwnerReferences, func(r metav1.OwnerReference) bool { return with[string(r.UID)] })
	}
	// In a namespace, a dependent object is judged by its owner, which is listed too.
	return len(o.OwnerReferences) == 0 && !slices.Contains(standardObjects, in.gvk.Kind+"/"+o.Name)
}

// standardObjects are those that the cluster creates in every namespace.
var standardObjects = []string{"ServiceAccount/default", "ConfigMap/kube-root-ca.crt"}

// derivedResources hold only what the cluster and its controllers write again when they need it.
var derivedResources = []schema.GroupResource{
	{Resource: "events"}, {Resource: "endpoints"}, {Group: "events.k8s.io", Resource: "events"},
	{Group: "coordination.k8s.io", Resource: "leases"},
}

var accessReviews = schema.GroupVersionResource{Group: "authorization.k8s.io", Version: "v1", Resource: "selfsubjectaccessreviews"}

// forbids reports whether the cluster says that Radial may not use a verb on an object. Without an answer, the request itself will tell.
func (c *Cluster) forbids(ctx context.Context, verb string, a objectHandle) bool {
	attributes := map[string]any{
		"verb": verb, "group": a.gvk.Group, "resource": a.kind.resource, "namespace": a.object.GetNamespace(), "name": a.object.GetName(),
	}
	if isNamespace(a.gvk) {
		attributes["namespace"] = a.object.GetName() // The API server authorizes a namespace within itself.
	}
	review := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"resourceAttributes": attributes}}}
	review.SetGroupVersionKind(accessReviews.GroupVersion().WithKind("SelfSubjectAccessReview"))
	answer, err := c.dynamic.Resource(accessReviews).Create(ctx, review, metav1.CreateOptions{})
	if err != nil {
		return false
	}
	allowed, found, _ := unstructured.NestedBool(answer.Object, "status", "allowed")
	return found && !allowed
}

// definedCollection returns the collection that a definition defines, in a version that is served.
func definedCollection(definition *unstructured.Unstructured) []collectionOf {
	spec := func(path ...string) string {
		return core.StringAt(definition.Object, append([]string{"spec"}, path...)...)
	}
	for _, v := range objectsAt(definition.Object, "spec", "versions") {
		if v["served"] == true {
			gvk := schema.GroupVersionKind{Group: spec("group"), Version: core.StringAt(v, "name"), Kind: spec("names", "kind")}
			return []collectionOf{{gvk: gvk, resource: spec("names", "plural")}}
		}
	}
	return nil
}

// collectionsIn returns the collections that the deletion of a namespace empties.
func (c *Cluster) collectionsIn(ctx context.Context, namespace string) (all []collectionOf, err error) {
	var groups metav1.APIGroupList
	if err := c.readDiscovery(ctx, "/apis", "the API groups", "a list of groups", &groups); err != nil {
		return nil, err
	}
	versions := []schema.GroupVersion{{Version: "v1"}}
	for _, g := range groups.Groups {
		for _, v := range g.Versions { // The kinds of a group need not have a version in common.
			versions = append(versions, schema.GroupVersion{Group: g.Name, Version: v.Version})
		}
	}
	if len(versions) > maxDiscovered {
		return nil, c.tooManyError("API versions")
	}
	seen := slices.Clone(derivedResources)
	for _, gv := range versions {
		var list metav1.APIResourceList
		if err := c.readDiscovery(ctx, pathOf(gv), gv.String(), "a list of resources", &list); err != nil {
			return nil, err
		}
		for _, r := range list.APIResources {
			name := schema.GroupResource{Group: gv.Group, Resource: r.Name}
			if r.Namespaced && slices.Contains(r.Verbs, "list") && slices.Contains(r.Verbs, "delete") && !slices.Contains(seen, name) {
				seen, all = append(seen, name), append(all, collectionOf{gv.WithKind(r.Kind), r.Name, namespace})
			}
			if len(all) > 2*maxDiscovered {
				return nil, c.tooManyError("resources")
			}
		}
	}
	return all, nil
}

// metadataOnly asks the API server to leave out everything but the metadata, such as the data of Secrets.
const metadataOnly = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"

// eachMetadata calls visit for the objects of a collection until it returns false. A collection that Radial may not list
// has no known objects.
func (c *Cluster) eachMetadata(ctx context.Context, in collectionOf, visit func(metav1.ObjectMeta) bool) error {
	next := ""
	for range MaxPages {
		r := c.rest.Get().AbsPath(pathOf(in.gvk.GroupVersion())).NamespaceIfScoped(in.namespace, in.namespace != "").Resource(in.resource)
		resp := r.SetHeader("Accept", metadataOnly).Param("limit", "200").Param("continue", next).Do(ctx)
		raw, err := resp.Raw()
		if isNotFound(err) || apierrors.IsForbidden(err) {
			return nil
		}
		if err != nil {
			return c.apiError(ctx, resp.Error(), "list", in.gvk.Kind+" objects")
		}
		var page metav1.PartialObjectMetadataList
		if json.Unmarshal(raw, &page) != nil {
			return core.Errorf(core.CodeTarget, "cluster %q returned a list of %s objects that cannot be read", c.name, in.gvk.Kind)
		}
		for _, item := range page.Items {
			if !visit(item.ObjectMeta) {
				return nil
			}
		}
		if next = page.Continue; next == "" {
			return nil
		}
	}
	return core.Errorf(core.CodeTarget, "cluster %q returned a list of %s objects with more than %d pages", c.name, in.gvk.Kind, MaxPages)
}
