package store

import "time"

// ClockOf returns the clock that all processes of a store share: that of the database
// server if there is one, and otherwise the local one. Leases, deadlines and
// heartbeats must use it, because other machines compare them.
func ClockOf(s Store) func() time.Time {
	if shared, ok := s.(interface{ Now() time.Time }); ok {
		return shared.Now
	}
	return time.Now
}
