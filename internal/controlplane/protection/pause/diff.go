package pause

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// diffTimeout limits the comparison with the clusters, so that one which does not answer costs only its part.
const diffTimeout = 20 * time.Second

// These are the reasons of an [arm.StoreDifference].
const (
	notInStore   = "NotInStore"
	notInCluster = "NotInCluster"
	changed      = "Changed"
	unfinished   = "Unfinished"
	expired      = "Expired"
)

var recipeResource = radapp.GroupVersion.WithResource("recipes")

var deploymentResource = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}

// knownResource is what a comparison needs of a stored resource or stack.
type knownResource struct {
	id    core.ID
	etag  string
	owner core.Owner
	// outputs maps the key of each output to its UID, which is empty if it was not recorded.
	outputs map[string]string
}

// inventory is what the store says about the clusters.
type inventory struct {
	resources map[string]knownResource
	// namespaces holds the set of namespaces of each cluster, and outputs the keys of all outputs.
	namespaces map[string]map[string]bool
	outputs    map[string]bool
}

func (i inventory) addPlace(cluster, namespace string) {
	cluster = strings.ToLower(cluster)
	if i.namespaces[cluster] == nil {
		i.namespaces[cluster] = map[string]bool{}
	}
	if namespace != "" {
		i.namespaces[cluster][namespace] = true
	}
}

func (i inventory) add(r core.Resource, outputs []core.Output) {
	if r.ID.Type() == auth.TypeCluster {
		if m, _ := auth.DecodeMember(r); !m.Removed {
			i.addPlace(r.ID.Name(), "")
		}
	}
	if r.Owner.Kind == "Recipe" {
		i.addPlace(r.Owner.Cluster, r.Owner.Namespace)
	}

	known := knownResource{id: r.ID, etag: r.ETag, owner: r.Owner, outputs: map[string]string{}}
	for _, o := range outputs {
		if o.ID.Plane.Type != "kubernetes" || len(o.ID.Scopes) == 0 {
			continue
		}
		var handle applier.Handle
		_ = json.Unmarshal(o.Handle, &handle) // An output without a handle is compared by its name.
		known.outputs[o.ID.Key()] = handle.Ref.UID
		i.outputs[o.ID.Key()] = true
		i.addPlace(o.ID.Plane.Name, o.ID.Scopes[0].Name)
	}
	i.resources[r.ID.Key()] = known
}

func (i inventory) find(id string) (knownResource, bool) {
	parsed, err := core.ParseID(id)
	known, ok := i.resources[parsed.Key()]
	return known, ok && err == nil
}

func (s *Service) readInventory(ctx context.Context) (inventory, error) {
	all := inventory{resources: map[string]knownResource{}, namespaces: map[string]map[string]bool{}, outputs: map[string]bool{}}
	all.addPlace(s.o.Cluster, "")
	for page, err := range store.Pages(ctx, s.o.Store, store.Query{Limit: 200}) {
		if err != nil {
			return all, err
		}
		var ids []core.ID
		for _, r := range page.Resources {
			ids = append(ids, r.ID)
		}

		outputs, err := s.o.Store.OutputsOf(ctx, ids)
		if err != nil {
			return all, err
		}
		for _, r := range page.Resources {
			all.add(r, outputs[r.ID.Key()])
		}
	}
	return all, nil
}

// diff compares the store with all the clusters that it knows.
func (s *Service) diff(ctx context.Context) (diff arm.StoreDiff, err error) {
	if diff.Pause, err = s.Status(ctx); err != nil {
		return diff, err
	}
	stored, err := s.readInventory(ctx)
	if err != nil {
		return diff, err
	}
	if diff.Differences, err = s.unfinishedOperations(ctx); err != nil {
		return diff, err
	}

	ctx, cancel := context.WithTimeout(ctx, diffTimeout)
	defer cancel()
	var clusters []*clusterDiff
	var running task.Group
	for _, name := range slices.Sorted(maps.Keys(stored.namespaces)) {
		c := &clusterDiff{name: name, stored: stored, now: s.o.Now()}
		clusters = append(clusters, c)
		running.Go(func() {
			if c.client, c.err = s.o.Connect(ctx, name); c.err == nil {
				c.err = cmp.Or(c.compareRecipes(ctx), c.compareOutputs(ctx), c.findExpired(ctx))
			}
		})
	}
	running.Wait()

	for _, c := range clusters {
		diff.Differences = append(diff.Differences, c.found...)
		if c.err != nil {
			diff.Unchecked = append(diff.Unchecked, fmt.Sprintf("cluster %s: %v", c.name, c.err))
		}
	}
	slices.SortFunc(diff.Differences, func(a, b arm.StoreDifference) int {
		return cmp.Or(cmp.Compare(a.ResourceID, b.ResourceID), cmp.Compare(a.Object, b.Object))
	})
	return diff, nil
}

func (s *Service) unfinishedOperations(ctx context.Context) ([]arm.StoreDifference, error) {
	found := []arm.StoreDifference{}
	for op, err := range store.AllOperations(ctx, s.o.Store, store.OperationQuery{Live: true, Limit: 200}) {
		if err != nil {
			return nil, err
		}
		found = append(found, arm.StoreDifference{
			Reason: unfinished, Object: "Operation " + op.ID, ResourceID: op.ResourceID.String(), DataAtRisk: op.Kind == core.KindDelete,
			Message: fmt.Sprintf("this %s of %s goes on, unless you end it with radial operation cancel %s", op.Verb, op.ResourceID, op.ID),
		})
	}
	return found, nil
}

// clusterDiff is the comparison with one cluster.
type clusterDiff struct {
	name   string
	client dynamic.Interface
	stored inventory
	now    time.Time

	found []arm.StoreDifference
	err   error
}

func (c *clusterDiff) add(object, resourceID string, d arm.StoreDifference) {
	d.Cluster = c.name
	d.Object, d.ResourceID = object, core.Truncate(resourceID, core.MaxIDBytes)
	c.found = append(c.found, d)
}

func describe(u *unstructured.Unstructured) string {
	return u.GetKind() + " " + u.GetNamespace() + "/" + u.GetName()
}

// eachObject visits the objects that match a label selector. A kind that the cluster does not serve has none.
func eachObject(ctx context.Context, objects dynamic.ResourceInterface, selector string, visit func(*unstructured.Unstructured)) error {
	for options := (metav1.ListOptions{LabelSelector: selector, Limit: 200}); ; {
		page, err := objects.List(ctx, options)
		if apierrors.IsNotFound(err) {
			return nil
		} else if err != nil {
			return err
		}

		for i := range page.Items {
			visit(&page.Items[i])
		}
		if options.Continue = page.GetContinue(); options.Continue == "" {
			return nil
		}
	}
}

// each visits the objects of the cluster. A registered cluster grants only single namespaces, so there it visits the known ones.
func (c *clusterDiff) each(
	ctx context.Context, r schema.GroupVersionResource, labels string, visit func(*unstructured.Unstructured),
) error {
	if err := eachObject(ctx, c.client.Resource(r), labels, visit); !apierrors.IsForbidden(err) {
		return err
	}
	var failure error
	for _, namespace := range slices.Sorted(maps.Keys(c.stored.namespaces[c.name])) {
		failure = cmp.Or(failure, eachObject(ctx, c.client.Resource(r).Namespace(namespace), labels, visit))
	}
	return failure
}

// isProvisioned reports whether Radial has provisioned a Recipe. Those of Radius have no pairing.
func isProvisioned(recipe *unstructured.Unstructured) bool {
	return core.StringAt(recipe.Object, "status", "pairing", "appliedHash") != ""
}

func (c *clusterDiff) compareRecipes(ctx context.Context) error {
	requested := map[string]bool{}
	err := c.each(ctx, recipeResource, "", func(recipe *unstructured.Unstructured) {
		id := core.StringAt(recipe.Object, "status", "resource")
		known, exists := c.stored.find(id)
		requested[known.id.Key()] = true

		_, etag, _ := strings.Cut(core.StringAt(recipe.Object, "status", "pairing", "liveHash"), "@")
		switch {
		case !isProvisioned(recipe):
		case !exists:
			c.add(describe(recipe), id, arm.StoreDifference{Reason: notInStore,
				Message: "the recipe that is registered now will run, and must be the one that made its objects"})
		case etag != "" && !store.SameWrite(strings.Trim(etag, `"`), known.etag):
			c.add(describe(recipe), id, arm.StoreDifference{Reason: changed,
				Message: "Radial's database has another version of its resource; the recipe that is registered now may run again"})
		}
	})
	if err != nil {
		return err
	}

	for key, r := range c.stored.resources {
		if o := r.owner; o.Kind == "Recipe" && strings.EqualFold(o.Cluster, c.name) && !requested[key] {
			c.add("Recipe "+o.Namespace+"/"+o.Name, r.id.String(), arm.StoreDifference{Reason: notInCluster,
				Message: "no Recipe requests this resource any more; it stays in Radial's database until you delete it"})
		}
	}
	return nil
}

// compareOutputs compares the Deployments, and the objects that have volumes, with the inventories.
func (c *clusterDiff) compareOutputs(ctx context.Context) error {
	failure := c.each(ctx, deploymentResource, radapp.AnnotationOwner, func(u *unstructured.Unstructured) { c.compareOutput(u, false) })
	for _, kind := range dataloss.WithVolumes() {
		err := c.each(ctx, kind.Resource, radapp.AnnotationOwner, func(u *unstructured.Unstructured) { c.compareOutput(u, true) })
		if kind.IsCustom() && apierrors.IsForbidden(err) { // The right is optional, and without it Radial has created none.
			continue
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

func (c *clusterDiff) compareOutput(u *unstructured.Unstructured, holdsData bool) {
	id := u.GetAnnotations()[radapp.AnnotationOwner]
	key := core.KubernetesID(c.name, u.GetNamespace(), u.GroupVersionKind().Group, u.GetKind(), u.GetName()).Key()
	owner, ownerIsKnown := c.stored.find(id)
	uid, recorded := owner.outputs[key]

	switch {
	case id == "" || u.GetDeletionTimestamp() != nil:
	case recorded && (uid == "" || uid == string(u.GetUID())):
	case recorded:
		c.add(describe(u), id, arm.StoreDifference{Reason: changed, DataAtRisk: holdsData,
			Message: "it was created again, so Radial's database may have the passwords of its predecessor: save its Secrets"})
	case c.stored.outputs[key]:
		c.add(describe(u), id, arm.StoreDifference{Reason: changed, Message: "it has passed to this owner, but the former one is recorded"})
	case ownerIsKnown:
		c.add(describe(u), id, arm.StoreDifference{Reason: notInStore, DataAtRisk: holdsData,
			Message: "the recorded recipe or template did not create it, and may go back to other objects: register or apply the present one"})
	default:
		c.add(describe(u), id, arm.StoreDifference{Reason: notInStore, Message: "it stays, and is taken over when its owner is written again"})
	}
}

// findExpired reports the volumes whose window has ended while nobody could undelete them.
func (c *clusterDiff) findExpired(ctx context.Context) error {
	volumes, _, err := reclaim.NewClient(c.client).Select(ctx, reclaim.LostLabel)
	if apierrors.IsForbidden(err) { // Then Radial cannot purge them either.
		return nil
	}
	for _, v := range volumes {
		if deadline := v.Marks.Deadline; v.Recoverable() && v.Expires() && !deadline.IsZero() && !deadline.After(c.now) {
			c.add("PersistentVolume "+v.Name, v.Marks.Resource, arm.StoreDifference{Reason: expired, DataAtRisk: true,
				Message: "it will be purged, unless you run kubectl annotate pv " + v.Name + " --overwrite radapp.io/recovery-policy=Retain"})
		}
	}
	return err
}
