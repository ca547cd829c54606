package cluster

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

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/product"
)

// Kinds maps the lower-case types of the outputs that a survey reads to their resources.
var Kinds = map[string]schema.GroupVersionResource{
	"core/persistentvolumeclaim": ClaimResource, "core/secret": SecretResource, "apps/statefulset": SetResource,
	"apps/deployment": DeployResource,
}

// maxOrdinals limits the claims that are looked up by name for one StatefulSet, whose replicas may be any number.
const maxOrdinals = 200

// DeclaresVolumes reports whether an output belongs to its resource, and has volumes that can return.
func DeclaresVolumes(o core.Output) bool { return o.Managed && dataloss.MayHaveVolumes(o.ID) }

// HasVolumes also counts any other custom resource.
func HasVolumes(o core.Output) bool { return DeclaresVolumes(o) || (o.Managed && MayOwnClaims(o.ID)) }

// Object is a live object.
type Object struct {
	record.Ref
	Resource schema.GroupVersionResource
	*unstructured.Unstructured
}

// podText returns the pod template of a workload as JSON.
func (o Object) podText() string {
	template, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "template", "spec")
	text, _ := json.Marshal(template) // It was decoded from JSON.
	return string(text)
}

// Mounts reports whether the pods of a workload use a claim.
func (o Object) Mounts(c Claim) bool {
	return c.Set == string(o.GetUID()) ||
		(o.NamespaceID == c.NamespaceID && strings.Contains(o.podText(), `"claimName":`+strconv.Quote(c.Name)))
}

// Claim is a claim as its cluster has it.
type Claim struct {
	record.Claim
	Live *unstructured.Unstructured
	// PV is zero if the claim is not bound, or its volume may not be read.
	PV reclaim.Volume
	// Leaving marks a claim that its StatefulSet or its operator is removing. Left marks one that outlives its resource.
	Leaving, Left bool
}

// Survey holds the live objects of an inventory that matter to its data.
type Survey struct {
	owner           core.ID
	clusters        *Connections
	Claims          []Claim
	Sets            []record.StatefulSet
	CustomResources []CustomResource
	Workloads       []Object
	Secrets         []Object
	// Versions holds the ConfigMaps that name the images of StatefulSets, by their StatefulSet.
	Versions map[record.Ref]Object
	// Serverless holds the claims of the StatefulSets that have gone, if Radial deletes them with those. They are not among Claims,
	// because only a workload tells which Secrets go with a claim.
	Serverless map[record.Ref][]Claim
	// Missing lists the Secrets of the inventory that do not exist.
	Missing []record.Ref
	// Unpermitted holds the clusters whose volumes the server may not read.
	Unpermitted map[string]bool
	// lacksClaim means that a claim of the inventory is gone or being deleted. Its workloads still matter to an undeletion.
	lacksClaim bool
	// lists and owners hold what was read to find the objects of custom resources.
	lists  map[listing][]unstructured.Unstructured
	owners map[types.UID][]metav1.OwnerReference
}

func (cs *Connections) NewSurvey(owner core.ID) *Survey {
	return &Survey{
		owner: owner, clusters: cs, Unpermitted: map[string]bool{}, Serverless: map[record.Ref][]Claim{},
		lists: map[listing][]unstructured.Unstructured{}, owners: map[types.UID][]metav1.OwnerReference{},
	}
}

func (v *Survey) IsEmpty() bool { return len(v.Claims)+len(v.Sets)+len(v.CustomResources) == 0 }

// Survey reads the objects of an inventory. It reads nothing for one that cannot have volumes, and leaves out the clusters
// that only the credentials of a run reach.
func (cs *Connections) Survey(ctx context.Context, owner core.ID, outputs []core.Output) (*Survey, error) {
	v := cs.NewSurvey(owner)
	outputs = slices.DeleteFunc(slices.Clone(outputs), func(o core.Output) bool { return !o.Managed || !IsReachable(o) })
	for _, withVolumes := range []bool{true, false} {
		for _, o := range outputs {
			if HasVolumes(o) != withVolumes {
				continue
			}
			if err := v.read(ctx, o); err != nil {
				return nil, err
			}
		}
		if v.IsEmpty() && !v.lacksClaim {
			return v, nil
		}
	}
	slices.SortFunc(v.Claims, func(a, b Claim) int { return strings.Compare(a.UID, b.UID) })
	for i := range v.Claims {
		c := &v.Claims[i]
		if c.CustomResource != "" {
			continue
		}
		c.Secrets = v.secretsOf(func(w Object) bool { return w.Mounts(*c) })
		c.Mounted = c.Set == "" && slices.ContainsFunc(v.Workloads, func(w Object) bool { return w.Mounts(*c) })
		if err := v.ReadVolume(ctx, c); err != nil {
			return nil, err
		}
	}
	for i, s := range v.Sets {
		v.Sets[i].Secrets = v.secretsOf(func(w Object) bool { return string(w.GetUID()) == s.UID })
	}
	if err := v.readVersions(ctx, outputs); err != nil {
		return nil, err
	}
	return v, nil
}

// IsReachable reports whether an output is an object in one of the server's clusters.
func IsReachable(o core.Output) bool {
	h, err := applier.ReadHandle(o)
	return err == nil && strings.EqualFold(h.Scope.Extension, scope.Kubernetes) &&
		slices.Contains([]string{"", "cluster", strings.ToLower(scope.TypeRadial)}, strings.ToLower(h.Scope.Type))
}

func IsOwnedBy(u *unstructured.Unstructured, owner core.ID) bool {
	return strings.EqualFold(u.GetAnnotations()[kubernetes.OwnerKey], owner.String())
}

func (v *Survey) read(ctx context.Context, o core.Output) error {
	if MayOwnClaims(o.ID) {
		return v.readCustomResource(ctx, o)
	}
	kind, matters := Kinds[strings.ToLower(o.ID.Type())]
	if !matters {
		return nil
	}
	at := record.RefOf(o.ID)
	c, err := v.clusters.Get(ctx, at.Cluster)
	if err != nil {
		return err
	}
	u, err := c.Find(ctx, kind, at)
	h, _ := applier.ReadHandle(o) // IsReachable has read it.
	switch {
	case err != nil:
		return err
	case u == nil && kind == SecretResource:
		v.Missing = append(v.Missing, at)
	case u == nil && kind == ClaimResource:
		v.lacksClaim = true
	case u == nil && h.Ref.UID != "" && h.Ref.Claims != nil:
		return v.readServerless(ctx, at, h.Ref)
	case u == nil, string(u.GetUID()) != h.Ref.UID && !IsOwnedBy(u, v.owner):
	case kind == SecretResource:
		if core.StringAt(u.Object, "type") != "helm.sh/release.v1" { // A release that seems to exist would not be installed again.
			v.Secrets = append(v.Secrets, Object{at, kind, u})
		}
	case kind == ClaimResource:
		v.add(Claim{Claim: record.Claim{Ref: at}, Live: u})
	default:
		v.Workloads = append(v.Workloads, Object{at, kind, u})
		return v.readSet(ctx, c, Object{at, kind, u})
	}
	return nil
}

func (v *Survey) add(c Claim) {
	c.UID, c.Left = string(c.Live.GetUID()), c.Left || deletion.KeptBy(c.Live.GetAnnotations()) != ""
	// A claim of the inventory counts as such, even if a custom resource owns it too.
	v.Claims = slices.DeleteFunc(v.Claims, func(other Claim) bool { return other.UID == c.UID && other.CustomResource != "" })
	if !slices.ContainsFunc(v.Claims, func(other Claim) bool { return other.UID == c.UID }) {
		v.Claims = append(v.Claims, c)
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
func (v *Survey) readSet(ctx context.Context, c *Connection, w Object) error {
	s := record.StatefulSet{
		Ref: w.Ref, UID: string(w.GetUID()), Templates: claimTemplatesOf(w.Unstructured), Eviction: dataloss.EvictionOf(w.Object),
	}
	if len(s.Templates) == 0 {
		return nil
	}
	s.Labels, _, _ = unstructured.NestedStringMap(w.Object, "spec", "selector", "matchLabels") // Its controller gives them to its claims.
	v.Sets = append(v.Sets, s)
	list, err := c.In(w.Namespace, ClaimResource).List(ctx, metav1.ListOptions{LabelSelector: labels.Set(s.Labels).String()})
	if err != nil {
		return c.Failed(err, "list the PVCs of StatefulSet %s", w.Ref)
	}
	size, found := ScaleOf(w), list.Items
	first, _, _ := unstructured.NestedInt64(w.Object, "spec", "ordinals", "start")
	for i := first; i < first+min(size.Replicas, maxOrdinals); i++ { // It also uses a claim without those labels that existed before.
		for _, template := range s.Templates {
			at := record.Ref{NamespaceID: w.NamespaceID, Name: fmt.Sprintf("%s-%s-%d", template, w.Ref.Name, i)}
			if slices.ContainsFunc(list.Items, func(u unstructured.Unstructured) bool { return u.GetName() == at.Name }) {
				continue
			}
			if u, err := c.Find(ctx, ClaimResource, at); err != nil {
				return err
			} else if u != nil {
				found = append(found, *u)
			}
		}
	}
	left := !dataloss.ClaimsGoWith(w.Object)
	for _, u := range found {
		at := record.Ref{NamespaceID: w.NamespaceID, Name: u.GetName()}
		n, uses := s.Ordinal(at)
		if uses && u.GetDeletionTimestamp() == nil && (u.GetAnnotations()[kubernetes.OwnerKey] == "" || IsOwnedBy(&u, v.owner)) {
			leaving := size.WhenScaled == "Delete" && (n < first || n >= first+size.Replicas)
			v.add(Claim{Claim: record.Claim{Ref: at, Set: s.UID}, Live: &u, Leaving: leaving, Left: left})
		}
	}
	return nil
}

// readServerless adds the claims of a StatefulSet that has gone.
func (v *Survey) readServerless(ctx context.Context, set record.Ref, recorded extension.Ref) error {
	all, err := v.List(ctx, set.NamespaceID, ClaimResource)
	if err != nil {
		return err
	}

	for _, u := range all {
		isOwn := recorded.Claims.Include(set.Name, u.GetName(), u.GetLabels()) && u.GetAnnotations()[kubernetes.OwnerKey] == ""
		if !isOwn || u.GetDeletionTimestamp() != nil {
			continue
		}
		at := record.Ref{NamespaceID: set.NamespaceID, Name: u.GetName()}
		c := Claim{Claim: record.Claim{Ref: at, UID: string(u.GetUID()), Set: recorded.UID}, Live: &u}
		c.Left = deletion.KeptBy(u.GetAnnotations()) != ""
		if err := v.ReadVolume(ctx, &c); err != nil {
			return err
		}
		v.Serverless[set] = append(v.Serverless[set], c)
	}
	return nil
}

// AllClaims returns Claims, followed by those of Serverless.
func (v *Survey) AllClaims() []Claim {
	serverless := slices.Concat(slices.Collect(maps.Values(v.Serverless))...)
	slices.SortFunc(serverless, func(a, b Claim) int { return strings.Compare(a.UID, b.UID) })
	return slices.Concat(v.Claims, serverless)
}

// SecretsOf returns the names of the Secrets that some workloads refer to.
func (v *Survey) secretsOf(selected func(Object) bool) (names []string) {
	for _, w := range v.Workloads {
		if !selected(w) {
			continue
		}
		text := w.podText()
		for _, secret := range v.Secrets {
			if secret.NamespaceID == w.NamespaceID && strings.Contains(text, strconv.Quote(secret.Name)) {
				names = append(names, secret.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// VolumeName returns the volume that the claim asks for or is bound to.
func (c Claim) VolumeName() string { return core.StringAt(c.Live.Object, "spec", "volumeName") }

func (v *Survey) ReadVolume(ctx context.Context, c *Claim) error {
	if c.VolumeName() == "" || v.Unpermitted[c.Cluster] {
		return nil
	}
	in := v.clusters.Open[c.Cluster]
	volume, err := in.Volumes.Read(ctx, c.VolumeName())
	switch {
	case apierrors.IsForbidden(err):
		v.Unpermitted[c.Cluster] = true
	case apierrors.IsNotFound(err):
	case err != nil:
		return in.Failed(err, "read the volume of PVC %s", c.Ref)
	case volume.ClaimUID == c.UID: // A claim can name any volume.
		c.PV, c.Volume = volume, volume.Name
	}
	return nil
}

// Current returns the claims that are not being scaled away.
func (v *Survey) Current() []Claim {
	return slices.DeleteFunc(slices.Clone(v.Claims), func(c Claim) bool { return c.Leaving })
}

// RecordName derives a name from the identities of the claims, the StatefulSets and the custom resources, so that it changes when one is
// lost.
func (v *Survey) RecordName() string {
	var parts []string
	for _, c := range v.Current() {
		if c.CustomResource == "" {
			parts = append(parts, c.UID)
		}
	}
	for _, o := range v.CustomResources {
		parts = append(parts, o.UID)
	}
	for _, w := range v.Workloads {
		if slices.ContainsFunc(v.Sets, func(s record.StatefulSet) bool { return s.UID == string(w.GetUID()) }) { // Its claims may not exist yet.
			parts = append(parts, fmt.Sprint(w.GetUID(), ScaleOf(w).Replicas))
		}
	}
	slices.Sort(parts)
	return record.ShortHash(fmt.Sprint(v.owner.Key(), parts))
}

func (c Claim) Manifest() record.Manifest {
	m := ManifestFrom(c.Ref, c.Live)
	if c.CustomResource != "" {
		m.UID = c.UID
	}
	return m
}

// ManifestFrom returns what is needed to create a claim or a Secret again.
func ManifestFrom(at record.Ref, u *unstructured.Unstructured) record.Manifest {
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
	return record.Manifest{Ref: at, Object: m.Object}
}

// maxImageBytes limits the name of an image in a record.
const maxImageBytes = 1024

// readVersions finds the images of the StatefulSets for which the inventory has such a ConfigMap.
func (v *Survey) readVersions(ctx context.Context, outputs []core.Output) error {
	v.Versions = map[record.Ref]Object{}
	for i, s := range v.Sets {
		at := s.VersionRef()
		id := core.KubernetesID(at.Cluster, at.Namespace, "", "ConfigMap", at.Name)
		if !slices.ContainsFunc(outputs, func(o core.Output) bool { return o.ID.Equal(id) }) {
			continue
		}

		u, err := v.clusters.Open[at.Cluster].Find(ctx, ConfigMapResource, at)
		if err != nil {
			return err
		}
		if u == nil || !IsOwnedBy(u, v.owner) {
			continue
		}

		image := core.StringAt(u.Object, "data", product.VersionKey)
		if immutable := u.Object["immutable"] == true; !immutable && len(image) <= maxImageBytes {
			v.Sets[i].Image = image
			v.Versions[s.Ref] = Object{at, ConfigMapResource, u}
		}
	}
	return nil
}
