package recovery

import (
	"context"
	"fmt"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// versionSuffix follows the name of a StatefulSet in that of the ConfigMap whose key versionKey has the image that wrote its data.
// The bundled recipes read it to refuse an image that cannot open the data, so it must be exchanged with the volumes.
const (
	versionSuffix = "-version"
	versionKey    = "image"
)

// maxImageBytes limits the name of an image in a record.
const maxImageBytes = 1024

// readVersions finds the images of the StatefulSets for which the inventory has such a ConfigMap.
func (v *survey) readVersions(ctx context.Context, outputs []core.Output) error {
	v.versions = map[ref]object{}
	for i, s := range v.sets {
		at := ref{s.place, s.Name + versionSuffix}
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

		image := core.StringAt(u.Object, "data", versionKey)
		if immutable := u.Object["immutable"] == true; !immutable && len(image) <= maxImageBytes {
			v.sets[i].Image = image
			v.versions[s.ref] = object{at, configMapResource, u}
		}
	}
	return nil
}

// versionedSets returns the StatefulSets of a record that have an image, and all of whose data the exchange replaces.
func (e exchange) versionedSets(from *record) (all []set) {
	for _, s := range from.Sets {
		uses := func(claim ref) bool {
			_, found := s.ordinal(claim)
			return found
		}
		getsData := slices.ContainsFunc(e.returning, func(v placedVolume) bool { return uses(v.claimRef()) })
		keepsNewerData := slices.ContainsFunc(e.staying, func(c liveClaim) bool { return uses(c.ref) })
		if s.Image != "" && getsData && !keepsNewerData {
			all = append(all, s)
		}
	}
	return all
}

// restoreVersions makes the ConfigMaps of the displaced data name the images of the returning data.
func (r *run) restoreVersions(ctx context.Context) error {
	for _, s := range r.versioned {
		r.job.Log(fmt.Sprintf("the data of %s was written by %s", s.ref, s.Image))
		o, exists := r.survey.versions[s.ref]
		if !exists {
			continue
		}

		in := r.clusters.open[o.Cluster]
		patch := map[string]any{"metadata": map[string]any{"uid": o.GetUID()}, "data": map[string]any{versionKey: s.Image}}
		if err := in.patch(ctx, &o, patch); err != nil {
			return in.failed(err, "restore ConfigMap %s", o.ref)
		}
		if err := in.disown(ctx, &o); err != nil {
			return err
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
