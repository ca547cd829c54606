package undelete

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// FollowRebuild precedes the first run in a cluster that has replaced that of the data. It notes the claims that were not restored, and
// gives those that were the passwords that are missing.
func (r *Operation) FollowRebuild(ctx context.Context) error {
	if len(r.data.Known) == 0 || !r.data.Known[0].Resource.Is(r.data.Resource) || !slices.ContainsFunc(r.data.Outputs, cluster.HasVolumes) {
		return nil
	}

	last := r.data.Known[0]
	rebuilt := r.rebuiltNamespaces(ctx, last)
	var lost []string
	var withData []record.NamespaceID
	for _, at := range last.ExpectedClaims() {
		if !slices.Contains(rebuilt, at.NamespaceID) {
			continue
		}
		restored, err := r.data.Clusters.Open[at.Cluster].Find(ctx, cluster.ClaimResource, at)
		if err != nil {
			return err
		}
		if restored == nil {
			lost = append(lost, at.String())
		} else {
			withData = append(withData, at.NamespaceID)
		}
	}

	if len(lost) > 0 {
		r.LostAll = len(withData) == 0
		r.LostInRebuild = fmt.Sprintf("cluster %q was rebuilt, and the data of PVC %s did not come back, so it starts empty: %s",
			rebuilt[0].Cluster, core.Truncate(strings.Join(lost, ", "), 300), abandonment.RestoreAdvice(r.data.Resource))
	}
	return r.restoreMissingPasswords(ctx, last, withData)
}

// rebuiltNamespaces returns the namespaces of a record whose cluster has another fingerprint now. One that does not answer is not among
// them.
func (r *Operation) rebuiltNamespaces(ctx context.Context, from *record.Record) (rebuilt []record.NamespaceID) {
	_ = core.Wait(ctx, func(ctx context.Context) error { // The run itself waits for its cluster, and reports it.
		ctx, cancel := context.WithTimeout(ctx, cluster.RequestTimeout/3)
		defer cancel()
		for _, s := range from.Namespaces {
			if c, err := r.data.Clusters.Get(ctx, s.Cluster); err == nil && c.ConfigID != "" && s.ConfigID != "" && c.ConfigID != s.ConfigID {
				rebuilt = append(rebuilt, s.NamespaceID)
			}
		}
		return nil
	})
	return rebuilt
}

func (r *Operation) restoreMissingPasswords(ctx context.Context, from *record.Record, in []record.NamespaceID) error {
	if len(in) == 0 {
		return nil
	}
	c, err := r.service.Records.Open(from)
	r.warn("use the passwords of the restored PVCs", err)

	for _, m := range c.Secrets {
		if !slices.Contains(in, m.NamespaceID) || core.StringAt(m.Object, "metadata", "annotations", dataloss.KeepKey) == "" {
			continue
		}
		restored, err := r.data.Clusters.Open[m.Cluster].Find(ctx, cluster.SecretResource, m.Ref)
		if err == nil && restored == nil {
			err = r.restoreSecret(ctx, from, m, false)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
