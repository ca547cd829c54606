package recovery

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// This file brings back the ConfigMap of [dataloss.VersionSuffix] with the volumes. Without its StatefulSet, a recipe may trust it only
// while it has [radapp.AnnotationRecovered].

// maxImageBytes limits the name of an image in a record.
const maxImageBytes = 1024

func (s set) versionRef() ref { return ref{s.namespaceID, s.Name + dataloss.VersionSuffix} }

// readVersions finds the images of the StatefulSets for which the inventory has such a ConfigMap.
func (v *survey) readVersions(ctx context.Context, outputs []core.Output) error {
	v.versions = map[ref]object{}
	for i, s := range v.sets {
		at := s.versionRef()
		id := core.KubernetesID(at.Cluster, at.Namespace, "", "ConfigMap", at.Name)
		if !slices.ContainsFunc(outputs, func(o core.Output) bool { return o.ID.Equal(id) }) {
			continue
		}

		u, err := v.clusters.open[at.Cluster].find(ctx, configMapResource, at)
		if err != nil {
			return err
		}
		if u == nil || !isOwnedBy(u, v.owner) {
			continue
		}

		image := core.StringAt(u.Object, "data", dataloss.VersionKey)
		if immutable := u.Object["immutable"] == true; !immutable && len(image) <= maxImageBytes {
			v.sets[i].Image = image
			v.versions[s.ref] = object{at, configMapResource, u}
		}
	}
	return nil
}

// versionedSets returns the StatefulSets of a record that have an image, and all of whose data the undeletion replaces.
func (e undeletion) versionedSets(from *record) (all []set) {
	for _, s := range from.Sets {
		getsData := slices.ContainsFunc(e.returning, func(v placedVolume) bool { return s.uses(v.claimRef()) })
		keepsNewerData := slices.ContainsFunc(e.staying, func(c liveClaim) bool { return s.uses(c.ref) })
		if s.Image != "" && getsData && !keepsNewerData {
			all = append(all, s)
		}
	}
	return all
}

// restoreVersions makes the existing ConfigMaps name the images of the returning data.
func (r *run) restoreVersions(ctx context.Context, from *record) error {
	for _, s := range r.versioned {
		r.job.Log(fmt.Sprintf("the data of %s was written by %s", s.ref, s.Image))
		in := r.clusters.open[s.Cluster]
		u, err := in.find(ctx, configMapResource, s.versionRef())
		if err != nil {
			return err
		}
		ours := u != nil && (isOwnedBy(u, r.resource.ID) || kubernetes.WasLeftBy(u, r.resource.ID))
		if !ours || u.Object["immutable"] == true {
			continue
		}

		o := object{s.versionRef(), configMapResource, u}
		if err := in.patch(ctx, &o, map[string]any{"metadata": versionMetadata(o, from.name), "data": s.versionData()}); err != nil {
			return in.failed(err, "restore ConfigMap %s", o.ref)
		}
		if err := in.disown(ctx, &o); err != nil {
			return err
		}
	}
	return nil
}

func (s set) versionData() map[string]any { return map[string]any{dataloss.VersionKey: s.Image} }

// versionMetadata returns the patch that frees a ConfigMap from its claim, and sets the entry that it is from. nil removes that.
func versionMetadata(o object, entry any) map[string]any {
	owners := slices.DeleteFunc(o.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return owner.Kind == claimKind })
	return map[string]any{"uid": o.GetUID(), "ownerReferences": owners, "annotations": map[string]any{radapp.AnnotationRecovered: entry}}
}

// createVersions creates the missing ConfigMaps. Each belongs to a restored claim until a run succeeds, so that it does not outlive
// the data and refuse an image for an empty volume.
func (r *run) createVersions(ctx context.Context, from *record) error {
	for _, s := range r.versioned {
		in := r.clusters.open[s.Cluster]
		if existing, err := in.find(ctx, configMapResource, s.versionRef()); err != nil {
			return err
		} else if existing != nil {
			continue
		}

		at := r.returned[slices.IndexFunc(r.returned, s.uses)]
		claim, err := in.in(at.Namespace, claimResource).Get(ctx, at.Name, metav1.GetOptions{})
		if err != nil {
			return in.failed(err, "read PVC %s", at)
		}

		content := map[string]any{"apiVersion": "v1", "kind": "ConfigMap", "data": s.versionData()}
		o := object{s.versionRef(), configMapResource, &unstructured.Unstructured{Object: content}}
		o.SetName(o.Name)
		o.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "v1", Kind: claimKind, Name: at.Name, UID: claim.GetUID()}})
		if err := r.create(ctx, in, from, &o); err != nil {
			return err
		}
		if err := in.disown(ctx, &o); err != nil {
			return err
		}
	}
	return nil
}

// settleVersions removes the marks of an undeletion from the ConfigMaps that a successful run has taken over.
func (r *run) settleVersions(ctx context.Context) error {
	for _, o := range r.survey.versions {
		if o.GetAnnotations()[radapp.AnnotationRecovered] == "" {
			continue
		}
		in := r.clusters.open[o.Cluster]
		if err := in.patch(ctx, &o, map[string]any{"metadata": versionMetadata(o, nil)}); err != nil {
			return in.failed(err, "change ConfigMap %s", o.ref)
		}
	}
	return nil
}

// warnOfOtherVersions names the data that a successful run has given to another image than the one that wrote it.
func (r *run) warnOfOtherVersions() {
	for _, then := range r.versioned {
		for _, now := range r.survey.sets {
			if now.ref == then.ref && now.Image != "" && now.Image != then.Image {
				r.job.Log(fmt.Sprintf("warning: %s now runs %s on data that %s wrote", now.ref, now.Image, then.Image))
			}
		}
	}
}
