package abandonment

import (
	"time"

	"github.com/radial-project/radial/internal/core"
)

// Each run of a CI job leaves data in whose place the next one starts empty. If those switches kept it, every run would leak a disk. This
// file follows what tells such data from that of a mistake.

// ShortLife is the age below which fresh data that has gone with its release or namespace expires despite a switch.
const ShortLife = time.Hour

// Fresh describes data that has started empty, and has never received a copy, a restore or a volume with data.
type Fresh struct {
	// Release is zero unless the resource is known to belong to one.
	Release Release `json:"release,omitzero"`
}

// Release is one installation of a Helm release. UID is that of the Secret with its first revision.
type Release struct {
	Namespace core.Namespace `json:"namespace"`
	Name      string         `json:"name"`
	UID       string         `json:"uid"`
}

// ReleaseName returns the Helm release that declares the resource's Recipe, or "".
func (s State) ReleaseName() string { return s.release }

// ShortLived describes the data of a resource that is deleted now. It is nil unless that is known to be fresh and young.
func (s State) ShortLived(r core.Resource, now time.Time) *Fresh {
	if now.Sub(r.SystemData.CreatedAt) >= ShortLife {
		return nil
	}
	return s.fresh
}

// noteFresh lets the data of a first run count as fresh, until [State.observe] finds that it came filled.
func (s *State) noteFresh(e RunSucceeded) {
	switch {
	case e.Returned:
		s.fresh = nil
	case e.Fresh != nil && s.since.IsZero() && s.copiedFrom.IsZero():
		s.fresh = new(*e.Fresh)
	}
}
