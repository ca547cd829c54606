package topology

import (
	"context"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
)

// teamOf returns the name of the approved team that a resource belongs to, or "".
func (m *model) teamOf(r *record) string {
	if r.origin.IsZero() {
		return m.roster.Label(r.id, auth.Origin{})
	}
	environment, _ := core.ParseID(r.environment.Value()) // It was formatted from an id.
	return m.roster.Label(r.id, auth.Origin{Namespace: r.origin, Environment: environment})
}

// readTeams reads the approved teams, and marks the nodes as dirty whose team has changed.
func (m *model) readTeams(ctx context.Context) error {
	roster, err := m.o.Teams.Roster(ctx)
	if err != nil {
		return err
	}

	if roster == m.roster { // Only the holder of m.reading writes it.
		return nil
	}

	m.update(func() {
		changed := !roster.SameTeams(m.roster)
		m.roster = roster
		if !changed {
			return
		}
		m.rolesChanged = true // An environment can approve a team.
		for key, n := range m.nodes {
			if r := m.records[key]; r != nil && n.team != m.teamOf(r) {
				m.dirty[key] = struct{}{}
			}
		}
	})
	return nil
}
