package resource

import (
	"context"

	"github.com/radial-project/radial/internal/core"
)

// Writers says who has written a resource. It is "" where that was not recorded:
// in developer mode, and by earlier releases.
type Writers string

// The values of [Writers].
const (
	// WritersRoot means that every recorded write was root's.
	WritersRoot Writers = "root"
	// WritersOthers means that at least one write was somebody else's.
	WritersOthers Writers = "others"
)

// Authorship is what recipes, which run after a request has been answered, need to
// know about the rights of a resource's writers. The API neither shows nor takes it.
type Authorship struct {
	Writers Writers `json:"writers,omitempty"`
	// Unapproved are the namespaces, as cluster/namespace, that an environment names
	// only on the word of somebody who does not govern the plane.
	Unapproved []string `json:"unapproved,omitempty"`
}

// Change is a write that is about to be committed.
type Change struct {
	// Stored is zero for a new resource. Next still has the status of Stored.
	Stored, Next core.Resource
	RunsRecipe   bool
}

// AuthorshipFunc returns the authorship that a resource has after a change.
type AuthorshipFunc func(ctx context.Context, c Change) (Authorship, error)

// recordAuthorship puts the authorship after a write into the status of next.
func (p *Provider) recordAuthorship(ctx context.Context, req Request, stored core.Resource, next *core.Resource, runsRecipe bool) error {
	record := req.Authorship
	if record == nil {
		record = p.o.Authorship
	}
	if record == nil {
		return nil
	}
	authorship, err := record(ctx, Change{Stored: stored, Next: *next, RunsRecipe: runsRecipe})
	if err != nil {
		return err
	}
	status, err := ReadStatus(*next)
	if err != nil || authorship.Writers == "" && status.Authorship.Writers == "" {
		return err
	}
	status.Authorship = authorship
	next.Status, err = status.encode()
	return err
}
