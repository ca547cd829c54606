package runguard

import (
	"context"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
)

// This file notes what lets the data of a CI job expire although the next job reports a switch away from it.

// describeFresh describes the data of a first run. Its release is that of the Recipe which has requested it, at any depth.
func (r *run) describeFresh(ctx context.Context) (*abandonment.Fresh, error) {
	root, err := r.service.Records.Requester(ctx, r.job)
	if err != nil {
		return nil, err
	}

	data, err := abandonment.Of(root)
	if err != nil {
		return nil, err
	}

	var fresh abandonment.Fresh
	if name := data.ReleaseName(); name != "" { // Without an answer, only the deletion of its namespace counts.
		fresh.Release, _ = r.data.Clusters.FindRelease(ctx, root.Owner.ClusterNamespace(), name)
	}
	return &fresh, nil
}

// noteShortLived says in the records of a resource that is being deleted whether its data is short-lived, because they outlast its status.
func (r *run) noteShortLived(ctx context.Context) error {
	data, err := abandonment.Of(r.data.Resource)
	if err != nil {
		return err
	}
	shortLived := data.ShortLived(r.data.Resource, r.service.Now())
	for _, known := range r.data.Known {
		if known.Resource.Is(r.data.Resource) && (known.ShortLived == nil) != (shortLived == nil) {
			next := known.Summary
			next.ShortLived = shortLived
			if err := r.service.Records.Amend(ctx, known, next); record.IgnoreNotFound(err) != nil {
				return err
			}
		}
	}
	return nil
}
