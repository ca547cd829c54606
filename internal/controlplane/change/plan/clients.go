package plan

// This file tells an approver who uses what a plan deletes. Like the readers of a Secret, the clients are looked up whenever the plan is
// shown, and neither make it destructive nor stale.

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

const (
	// maxExamined limits the deleted resources whose clients a plan shows, and maxClients the names for each.
	maxExamined = 10
	maxClients  = 10
	// clientsTimeout outlasts the wait for the discovery of addresses, and not by much, because a plan is valid without its clients.
	clientsTimeout = 8 * time.Second
)

// clientEffects returns what [arm.Plan].Effects says about the clients of deleted resources, for a plan whose content is open.
func (s *Service) clientEffects(ctx context.Context, r *record) (texts []string) {
	if r.State != arm.PlanWaiting {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, clientsTimeout)
	defer cancel()

	deleted := r.deletedResources(r.viewer(ctx))
	for _, id := range deleted[:min(len(deleted), maxExamined)] {
		list, err := s.o.Clients(ctx, id)
		if err != nil {
			return append(texts, fmt.Sprintf("may affect clients of %s, which are unknown: %s", titleOf(id), core.AsError(err).Message))
		}
		if names := r.survivors(list); len(names) > 0 {
			texts = append(texts, fmt.Sprintf("takes %s from its clients: %s", titleOf(id), firstNames(names)))
		}
	}
	if len(deleted) > maxExamined {
		texts = append(texts, fmt.Sprintf("deletes %d more resources, whose clients radial show names", len(deleted)-maxExamined))
	}
	return texts
}

// deletedResources returns the visible resources that a plan deletes, without the applications and environments that contain them.
func (r *record) deletedResources(visible func(core.ID) bool) (ids []core.ID) {
	for _, key := range slices.Sorted(maps.Keys(r.content.Rows)) {
		row := r.content.Rows[key]
		isContainer := core.IsApplication(row.ID.Type()) || core.IsEnvironment(row.ID.Type())
		if row.Deleted && !isContainer && visible(row.ID) {
			ids = append(ids, row.ID)
		}
	}
	return ids
}

// survivors names the direct clients in a list that the plan does not delete too.
func (r *record) survivors(list arm.ClientList) (names []string) {
	for _, subject := range list.Value {
		for _, c := range subject.Clients {
			if c.Through != "" || !c.Shared.IsZero() || r.content.Rows[keyOf(c.ID)].Deleted {
				continue
			}
			if kind, name, isOwned := strings.Cut(c.Owner, "/"); isOwned {
				c.Name = kind + " " + c.Namespace + "/" + name
			}
			names = append(names, c.Name)
		}
	}
	return names
}

func firstNames(names []string) string {
	if len(names) <= maxClients {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxClients], ", "), len(names)-maxClients)
}
