package recovery

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// followRebuild precedes the first run in a cluster that has replaced that of the data. It notes the claims that were not restored, and
// gives those that were the passwords that are missing.
func (r *run) followRebuild(ctx context.Context) error {
	if len(r.known) == 0 || !r.known[0].Resource.is(r.resource) || !slices.ContainsFunc(r.outputs, hasVolumes) {
		return nil
	}

	last := r.known[0]
	rebuilt := r.rebuiltSites(ctx, last)
	var lost []string
	var withData []namespaceID
	for _, at := range last.expectedClaims() {
		if !slices.Contains(rebuilt, at.namespaceID) {
			continue
		}
		restored, err := r.clusters.open[at.Cluster].find(ctx, claimResource, at)
		if err != nil {
			return err
		}
		if restored == nil {
			lost = append(lost, at.String())
		} else {
			withData = append(withData, at.namespaceID)
		}
	}

	if len(lost) > 0 {
		r.lostInRebuild = fmt.Sprintf("cluster %q was rebuilt, and the data of PVC %s did not come back, so it starts empty: %s",
			rebuilt[0].Cluster, core.Truncate(strings.Join(lost, ", "), 300), abandonment.RestoreAdvice(r.resource))
	}
	return r.restoreMissingPasswords(ctx, last, withData)
}

// rebuiltSites returns the namespaces of a record whose cluster has another fingerprint now. One that does not answer is not among them.
func (r *run) rebuiltSites(ctx context.Context, from *record) (rebuilt []namespaceID) {
	_ = core.Wait(ctx, func(ctx context.Context) error { // The run itself waits for its cluster, and reports it.
		ctx, cancel := context.WithTimeout(ctx, requestTimeout/3)
		defer cancel()
		for _, s := range from.Sites {
			if c, err := r.clusters.get(ctx, s.Cluster); err == nil && c.configID != "" && s.ConfigID != "" && c.configID != s.ConfigID {
				rebuilt = append(rebuilt, s.namespaceID)
			}
		}
		return nil
	})
	return rebuilt
}

// expectedClaims returns the claims of a record, with the first of each StatefulSet, which may be younger than the record.
func (r *record) expectedClaims() (all []ref) {
	for _, c := range r.Claims {
		all = append(all, c.ref)
	}
	for _, s := range r.Sets {
		for _, template := range s.Templates {
			if first := (ref{s.namespaceID, template + "-" + s.Name + "-0"}); !slices.Contains(all, first) {
				all = append(all, first)
			}
		}
	}
	return all
}

func (r *run) restoreMissingPasswords(ctx context.Context, from *record, in []namespaceID) error {
	if len(in) == 0 {
		return nil
	}
	c, err := r.open(from)
	r.warn("use the passwords of the restored PVCs", err)

	for _, m := range c.Secrets {
		if !slices.Contains(in, m.namespaceID) || core.StringAt(m.Object, "metadata", "annotations", dataloss.KeepKey) == "" {
			continue
		}
		restored, err := r.clusters.open[m.Cluster].find(ctx, secretResource, m.ref)
		if err == nil && restored == nil {
			err = r.restoreSecret(ctx, from, m, false)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
