package recovery

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/platform/reclaim"
)

// kinds maps the lower-case types of the outputs that a survey reads to their resources.
var kinds = map[string]schema.GroupVersionResource{
	"core/persistentvolumeclaim": claimResource, "core/secret": secretResource, "apps/statefulset": setResource,
	"apps/deployment": deployResource,
}

// maxOrdinals limits the claims that are looked up by name for one StatefulSet, whose replicas may be any number.
const maxOrdinals = 200

// declaresVolumes reports whether an output belongs to its resource, and has volumes that can return.
func declaresVolumes(o core.Output) bool { return o.Managed && dataloss.MayHaveVolumes(o.ID) }

// hasVolumes also counts any other operand.
func hasVolumes(o core.Output) bool { return declaresVolumes(o) || (o.Managed && isOperand(o.ID)) }

// refOf returns the name of the object that a [core.KubernetesID] stands for.
func refOf(id core.ID) (r ref) {
	if r.Cluster, r.Name = strings.ToLower(id.Plane.Name), id.Name(); len(id.Scopes) > 0 {
		r.Namespace = id.Scopes[0].Name
	}
	return r
}

func claimID(c ref) core.ID {
	return core.KubernetesID(c.Cluster, c.Namespace, "", claimKind, c.Name)
}

func setID(s ref) core.ID {
	return core.KubernetesID(s.Cluster, s.Namespace, setResource.Group, "StatefulSet", s.Name)
}

// object is a live object.
type object struct {
	ref
	resource schema.GroupVersionResource
	*unstructured.Unstructured
}

// podText returns the pod template of a workload as JSON.
func (o object) podText() string {
	template, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "template", "spec")
	text, _ := json.Marshal(template) // It was decoded from JSON.
	return string(text)
}

// mounts reports whether the pods of a workload use a claim.
func (o object) mounts(c liveClaim) bool {
	return c.Set == string(o.GetUID()) ||
		(o.namespaceID == c.namespaceID && strings.Contains(o.podText(), `"claimName":`+strconv.Quote(c.Name)))
}

// liveClaim is a claim as its cluster has it.
type liveClaim struct {
	claim
	live *unstructured.Unstructured
	// volume is zero if the claim is not bound, or its volume may not be read.
	volume reclaim.Volume
	// leaving marks a claim that its StatefulSet or its operator is removing. left marks one that outlives its resource.
	leaving, left bool
}

// survey holds the live objects of an inventory that matter to its data.
type survey struct {
	owner     core.ID
	clusters  *clusters
	claims    []liveClaim
	sets      []set
	operands  []liveOperand
	workloads []object
	secrets   []object
	// versions holds the ConfigMaps that name the images of StatefulSets, by their StatefulSet.
	versions map[ref]object
	// missing lists the Secrets of the inventory that do not exist.
	missing []ref
	// unpermitted holds the clusters whose volumes the server may not read.
	unpermitted map[string]bool
	// lists and owners hold what was read to find the objects of operands.
	lists  map[listing][]unstructured.Unstructured
	owners map[types.UID][]metav1.OwnerReference
}

func (cs *clusters) newSurvey(owner core.ID) *survey {
	return &survey{
		owner: owner, clusters: cs, unpermitted: map[string]bool{},
		lists: map[listing][]unstructured.Unstructured{}, owners: map[types.UID][]metav1.OwnerReference{},
	}
}

func (v *survey) isEmpty() bool { return len(v.claims)+len(v.sets)+len(v.operands) == 0 }

// survey reads the objects of an inventory. It reads nothing for one that cannot have volumes, and leaves out the clusters
// that only the credentials of a run reach.
func (cs *clusters) survey(ctx context.Context, owner core.ID, outputs []core.Output) (*survey, error) {
	v := cs.newSurvey(owner)
	outputs = slices.DeleteFunc(slices.Clone(outputs), func(o core.Output) bool { return !o.Managed || !isReachable(o) })
	for _, withVolumes := range []bool{true, false} {
		for _, o := range outputs {
			if hasVolumes(o) != withVolumes {
				continue
			}
			if err := v.read(ctx, o); err != nil {
				return nil, err
			}
		}
		if v.isEmpty() {
			return v, nil
		}
	}
	slices.SortFunc(v.claims, func(a, b liveClaim) int { return strings.Compare(a.UID, b.UID) })
	for i := range v.claims {
		c := &v.claims[i]
		if c.Operand != "" {
			continue
		}
		c.Secrets = v.secretsOf(func(w object) bool { return w.mounts(*c) })
		if err := v.readVolume(ctx, c); err != nil {
			return nil, err
		}
	}
	for i, s := range v.sets {
		v.sets[i].Secrets = v.secretsOf(func(w object) bool { return string(w.GetUID()) == s.UID })
	}
	if err := v.readVersions(ctx, outputs); err != nil {
		return nil, err
	}
	return v, nil
}

// isReachable reports whether an output is an object in one of the server's clusters.
func isReachable(o core.Output) bool {
	h, err := applier.ReadHandle(o)
	return err == nil && strings.EqualFold(h.Scope.Extension, scope.Kubernetes) &&
		slices.Contains([]string{"", "cluster", strings.ToLower(scope.TypeRadial)}, strings.ToLower(h.Scope.Type))
}

// find returns an object, or nil if it does not exist or is being deleted.
func (c *cluster) find(ctx context.Context, r schema.GroupVersionResource, at ref) (*unstructured.Unstructured, error) {
	u, err := c.in(at.Namespace, r).Get(ctx, at.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) || err == nil && u.GetDeletionTimestamp() != nil {
		return nil, nil
	}
	return u, c.failed(err, "read %s %s", r.Resource, at)
}

func isOwnedBy(u *unstructured.Unstructured, owner core.ID) bool {
	return strings.EqualFold(u.GetAnnotations()[kubernetes.OwnerKey], owner.String())
}

func (v *survey) read(ctx context.Context, o core.Output) error {
	if isOperand(o.ID) {
		return v.readOperand(ctx, o)
	}
	kind, matters := kinds[strings.ToLower(o.ID.Type())]
	if !matters {
		return nil
	}
	at := refOf(o.ID)
	c, err := v.clusters.get(ctx, at.Cluster)
	if err != nil {
		return err
	}
	u, err := c.find(ctx, kind, at)
	h, _ := applier.ReadHandle(o) // isReachable has read it.
	switch {
	case err != nil:
		return err
	case u == nil && kind == secretResource:
		v.missing = append(v.missing, at)
	case u == nil, string(u.GetUID()) != h.Ref.UID && !isOwnedBy(u, v.owner):
	case kind == secretResource:
		if core.StringAt(u.Object, "type") != "helm.sh/release.v1" { // A release that seems to exist would not be installed again.
			v.secrets = append(v.secrets, object{at, kind, u})
		}
	case kind == claimResource:
		v.add(liveClaim{claim: claim{ref: at}, live: u})
	default:
		v.workloads = append(v.workloads, object{at, kind, u})
		return v.readSet(ctx, c, object{at, kind, u})
	}
	return nil
}

func (v *survey) add(c liveClaim) {
	c.UID, c.left = string(c.live.GetUID()), c.left || deletion.KeptBy(c.live.GetAnnotations()) != ""
	// A claim of the inventory counts as such, even if an operand owns it too.
	v.claims = slices.DeleteFunc(v.claims, func(other liveClaim) bool { return other.UID == c.UID && other.Operand != "" })
	if !slices.ContainsFunc(v.claims, func(other liveClaim) bool { return other.UID == c.UID }) {
		v.claims = append(v.claims, c)
	}
}

func claimTemplatesOf(workload *unstructured.Unstructured) (names []string) {
	templates, _, _ := unstructured.NestedSlice(workload.Object, "spec", "volumeClaimTemplates")
	for _, template := range templates {
		names = append(names, core.StringAt(template, "metadata", "name"))
	}
	return names
}

// readSet adds a workload that has claim templates, with its claims.
func (v *survey) readSet(ctx context.Context, c *cluster, w object) error {
	s := set{ref: w.ref, UID: string(w.GetUID()), Templates: claimTemplatesOf(w.Unstructured), Eviction: dataloss.EvictionOf(w.Object)}
	if len(s.Templates) == 0 {
		return nil
	}
	s.Labels, _, _ = unstructured.NestedStringMap(w.Object, "spec", "selector", "matchLabels") // Its controller gives them to its claims.
	v.sets = append(v.sets, s)
	list, err := c.in(w.Namespace, claimResource).List(ctx, metav1.ListOptions{LabelSelector: labels.Set(s.Labels).String()})
	if err != nil {
		return c.failed(err, "list the PVCs of StatefulSet %s", w.ref)
	}
	size, found := scaleOf(w), list.Items
	first, _, _ := unstructured.NestedInt64(w.Object, "spec", "ordinals", "start")
	for i := first; i < first+min(size.Replicas, maxOrdinals); i++ { // It also uses a claim without those labels that existed before.
		for _, template := range s.Templates {
			at := ref{w.namespaceID, fmt.Sprintf("%s-%s-%d", template, w.ref.Name, i)}
			if slices.ContainsFunc(list.Items, func(u unstructured.Unstructured) bool { return u.GetName() == at.Name }) {
				continue
			}
			if u, err := c.find(ctx, claimResource, at); err != nil {
				return err
			} else if u != nil {
				found = append(found, *u)
			}
		}
	}
	left := core.StringAt(w.Object, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted") != "Delete"
	for _, u := range found {
		at := ref{w.namespaceID, u.GetName()}
		n, uses := s.ordinal(at)
		if uses && u.GetDeletionTimestamp() == nil && (u.GetAnnotations()[kubernetes.OwnerKey] == "" || isOwnedBy(&u, v.owner)) {
			leaving := size.WhenScaled == "Delete" && (n < first || n >= first+size.Replicas)
			v.add(liveClaim{claim: claim{ref: at, Set: s.UID}, live: &u, leaving: leaving, left: left})
		}
	}
	return nil
}

// secretsOf returns the names of the Secrets that some workloads refer to.
func (v *survey) secretsOf(selected func(object) bool) (names []string) {
	for _, w := range v.workloads {
		if !selected(w) {
			continue
		}
		text := w.podText()
		for _, secret := range v.secrets {
			if secret.namespaceID == w.namespaceID && strings.Contains(text, strconv.Quote(secret.Name)) {
				names = append(names, secret.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// volumeName returns the volume that the claim asks for or is bound to.
func (c liveClaim) volumeName() string { return core.StringAt(c.live.Object, "spec", "volumeName") }

func (v *survey) readVolume(ctx context.Context, c *liveClaim) error {
	if c.volumeName() == "" || v.unpermitted[c.Cluster] {
		return nil
	}
	in := v.clusters.open[c.Cluster]
	volume, err := in.volumes.Read(ctx, c.volumeName())
	switch {
	case apierrors.IsForbidden(err):
		v.unpermitted[c.Cluster] = true
	case apierrors.IsNotFound(err):
	case err != nil:
		return in.failed(err, "read the volume of PVC %s", c.ref)
	case volume.ClaimUID == c.UID: // A claim can name any volume.
		c.volume, c.Volume = volume, volume.Name
	}
	return nil
}

// current returns the claims that are not being scaled away.
func (v *survey) current() []liveClaim {
	return slices.DeleteFunc(slices.Clone(v.claims), func(c liveClaim) bool { return c.leaving })
}

// recordName derives a name from the identities of the claims, the StatefulSets and the operands, so that it changes when one is lost.
func (v *survey) recordName() string {
	var parts []string
	for _, c := range v.current() {
		if c.Operand == "" {
			parts = append(parts, c.UID)
		}
	}
	for _, o := range v.operands {
		parts = append(parts, o.UID)
	}
	for _, w := range v.workloads {
		if slices.ContainsFunc(v.sets, func(s set) bool { return s.UID == string(w.GetUID()) }) { // Its claims may not exist yet.
			parts = append(parts, fmt.Sprint(w.GetUID(), scaleOf(w).Replicas))
		}
	}
	slices.Sort(parts)
	return shortHash(fmt.Sprint(v.owner.Key(), parts))
}

func (c liveClaim) manifest() manifest {
	m := manifestFrom(c.ref, c.live)
	if c.Operand != "" {
		m.UID = c.UID
	}
	return m
}

// manifestFrom returns what is needed to create a claim or a Secret again.
func manifestFrom(at ref, u *unstructured.Unstructured) manifest {
	m := &unstructured.Unstructured{Object: map[string]any{}}
	for _, field := range []string{"apiVersion", "kind", "type", "data", "immutable"} {
		if value, ok := u.Object[field]; ok {
			m.Object[field] = value
		}
	}
	if resources, ok, _ := unstructured.NestedMap(u.Object, "spec", "resources"); ok { // The rest of a claim follows from its volume.
		m.Object["spec"] = map[string]any{"resources": resources}
	}
	annotations := u.GetAnnotations()
	maps.DeleteFunc(annotations, func(key, _ string) bool { return strings.Contains(key, "kubernetes.io/") })
	m.SetName(at.Name)
	m.SetLabels(u.GetLabels())
	m.SetAnnotations(annotations)
	return manifest{ref: at, Object: m.Object}
}
