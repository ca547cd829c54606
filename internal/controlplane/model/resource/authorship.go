package resource

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/core"
)

// Writers classifies the principals that have written a resource. It is empty if they were not recorded, as in
// developer mode and in earlier releases.
type Writers string

// The values of [Writers].
const (
	// WritersRoot means that root made every recorded write.
	WritersRoot Writers = "root"
	// WritersOthers means that a principal other than root made at least one write.
	WritersOthers Writers = "others"
)

// Authorship records the permissions of a resource's writers. Recipes need it because they run after the
// request has completed. The API neither returns nor accepts it.
type Authorship struct {
	Writers Writers `json:"writers,omitempty"`
	// Unapproved lists the namespaces, as cluster/namespace, that were added to an environment or a team by a principal
	// who does not administer the plane.
	Unapproved []string `json:"unapproved,omitempty"`
	// Authors lists the principals other than root who have changed an environment, settings or a recipe pack. It is nil
	// for what earlier releases stored.
	Authors []Author `json:"authors,omitzero"`
}

// Author is a principal who has changed an environment, settings or a recipe pack.
type Author struct {
	// Identity is the caller as package auth encodes it.
	Identity json.RawMessage `json:"identity"`
	// Links lists the linked resources whose secrets the author could read at the time.
	Links []core.ID `json:"links,omitempty"`
	// Assumed means that an earlier release recorded only the author's name. Links then lists those that it checked in a request.
	Assumed bool `json:"assumed,omitempty"`
}

// Change is a write that is about to be committed.
type Change struct {
	// Stored is zero for a new resource. Next still has the status of Stored.
	Stored, Next core.Resource
	RunsRecipe   bool
}

// AuthorshipFunc returns the authorship that a resource has after a change.
type AuthorshipFunc func(ctx context.Context, c Change) (Authorship, error)

// recordAuthorship computes the authorship that results from a write and stores it in the status of next.
func (p *Provider) recordAuthorship(ctx context.Context, req Request, stored core.Resource, next *core.Resource, RunsRecipe bool) error {
	record := req.Authorship
	if record == nil {
		record = p.Authorship
	}
	if record == nil {
		return nil
	}
	authorship, err := record(ctx, Change{Stored: stored, Next: *next, RunsRecipe: RunsRecipe})
	if err != nil {
		return err
	}
	status, err := ReadStatus(*next)
	if err != nil || authorship.Writers == "" && status.Authorship.Writers == "" {
		return err
	}
	status.Authorship = authorship
	next.Status, err = status.Encode()
	return err
}
