package discovery

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/address"
)

// countedService returns the name of the Service with which an address counts for its list, or "". A Service without a target does not
// count, because the threshold would then tell a hidden target from a missing one.
func countedService(w *adopted, route address.Route, targets []*core.ID) string {
	inGroup := func(id *core.ID) bool { return strings.EqualFold(id.Group(), w.ID.Group()) }
	isElsewhere := func(s *corev1.Service) bool { return s.Namespace != w.Owner.Namespace }
	if !slices.ContainsFunc(targets, inGroup) || slices.ContainsFunc(route.Services, isElsewhere) {
		return ""
	}
	return route.Target().Name
}

// markShared completes the findings of the workloads of one namespace and group. One whose finding is off still counts for the others,
// whose shared addresses would otherwise become their own.
func markShared(in core.Namespace, group string, members []*resolution) {
	holders := make([]*address.Holder, len(members))
	for i, m := range members {
		holders[i] = &m.holder
	}
	address.Compare(holders)

	ids := map[string]string{}
	idOf := func(key string) string {
		if ids[key] == "" {
			sum := sha256.Sum256([]byte(strings.Join([]string{in.Cluster, in.Name, group, key}, "/")))
			ids[key] = hex.EncodeToString(sum[:12])
		}
		return ids[key]
	}

	for _, m := range members {
		if m.of.State.FindingOff {
			m.findings = &Findings{}
			continue
		}

		var own, shared []finding
		for i, a := range m.findings.addresses {
			c := m.of.scan.candidates[i]
			switch sharing := m.holder.SharingOf(c); {
			case sharing.Ignored, a.isEmpty():
			case sharing.IsOwn():
				own = append(own, a)
			default:
				a.shared = arm.SharedSettings{ID: idOf(sharing.Key), Name: c.List.String()}
				shared = append(shared, a)
			}
		}

		// All workloads choose the same of two lists that have one target.
		slices.SortStableFunc(shared, func(a, b finding) int { return strings.Compare(a.shared.ID, b.shared.ID) })
		m.findings.addresses = append(own, shared...)
	}
}
