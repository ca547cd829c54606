package postgres

import (
	"context"
	"crypto/rand"
)

// CheckSpace implements [store.SpaceChecker]. It fills and drops a new table, because
// rows of an existing one may fit into pages that are already allocated.
func (s *Store) CheckSpace(ctx context.Context) error {
	if !s.full.Load() {
		return nil
	}
	table := "space_probe_" + rand.Text()
	// Statements that are sent in one message are one transaction.
	_, err := s.pool.Exec(ctx, `CREATE TABLE `+table+` AS SELECT repeat('x', 1000) FROM generate_series(1, 256); DROP TABLE `+table)
	if err != nil && (sqlState(err) == diskFull || sqlState(err) == "") {
		return s.translateError("written", err)
	}
	// Any other database error, such as a missing privilege, must not keep the server unready.
	s.full.Store(false)
	return nil
}
