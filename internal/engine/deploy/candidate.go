package deploy

import (
	"cmp"
	"context"
	"errors"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/binding"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// candidate is a resource that a run considers for deletion. Every deletion of the engine, and every preview of one, goes
// through [candidate.judge].
type candidate struct {
	// target is nil if the resource's scope no longer exists.
	target extension.Target
	// configID identifies the target, which must be the one in which the resource was created.
	configID string
	ref      extension.Ref
	inquiry  extension.Inquiry
	// keep is what the caller knows to keep the resource.
	keep deletion.Keep
	// unreachable means that the resource is kept, and that its target cannot be used to remove the owner's mark.
	unreachable bool
	// survivors is shared by the candidates of a run.
	survivors *survivors
	// cluster is the ARM ID of the cluster that the resource is in, if its scope names one.
	cluster string
	// planned is the resource as a plan names it.
	planned binding.Object
}

// locate sets the target from the outcome of resolving its scope. A scope that is gone is not an error.
func (c *candidate) locate(p *destination, err error) error {
	if err == nil {
		c.target, c.configID = p.target, p.configID
		if s, _ := p.snapshot(); s.Type == template.ScopeAzure {
			c.cluster = s.ID
		}
	} else if !core.IsCode(err, extension.CodeScopeGone) {
		return err
	}
	return nil
}

// judge gathers the facts and asks the rule. It changes nothing.
func (c *candidate) judge(ctx context.Context) (v deletion.Verdict, f extension.Finding, err error) {
	switch {
	case c.keep == deletion.Declared, c.unreachable: // Nothing happens to it, so its former scope does not matter.
	case c.target == nil:
		f.Gone = deletion.ScopeGone
	case c.configID != "" && c.ref.ConfigID != "" && c.configID != c.ref.ConfigID:
		return v, f, core.Errorf(extension.CodeWrongTarget, "its scope resolves to a different target (%s) than it was created in (%s), "+
			"so nothing was deleted; point the scope at the original target", c.configID, c.ref.ConfigID)
	case c.keep == "":
		if f, err = extension.Examine(ctx, c.target, c.ref, c.inquiry); core.IsCode(err, extension.CodeScopeGone) {
			f.Gone = deletion.ScopeGone
		} else if err != nil {
			return v, f, err
		}
	}
	if !c.ref.Created.IsZero() && !f.Created.IsZero() && !f.Created.Equal(c.ref.Created) {
		f.Gone = deletion.Superseded
	}
	f.Cause, f.Keep = c.inquiry.Cause, cmp.Or(c.keep, f.Keep)
	if f.Cause != deletion.Named {
		f.Holds = c.survivors.within(c.ref, f.Holds)
	}
	v = f.Decide()
	c.survivors.note(c.ref, v)
	c.survivors.noteObject(c.cluster, c.ref, v)
	return v, f, nil
}

// predict returns the verdict that [candidate.settle] would reach.
func (c *candidate) predict(ctx context.Context) (deletion.Verdict, error) {
	v, f, err := c.judge(ctx)
	if err != nil || v.Action != deletion.Delete || !f.Unread {
		return v, err
	}
	switch live, err := c.target.Get(ctx, c.ref); {
	case core.IsCode(err, core.CodeNotFound), core.IsCode(err, core.CodeInvalidTemplate): // Its type may be gone too.
		f.Gone = deletion.Missing
	case err != nil:
		return v, err
	case c.ref.UID != "" && live.Ref.UID != c.ref.UID:
		f.Gone = deletion.Superseded
	}
	return f.Decide(), nil
}

// maxExaminations limits how often a resource is examined that changes before each deletion. The last deletion does not
// require the examined version, so that a status that never rests cannot prevent it.
const maxExaminations = 5

// settle reaches a verdict and carries it out. It passes each new verdict to announce before it acts. remove deletes the
// resource, and defaults to the target's Delete.
func (c *candidate) settle(
	ctx context.Context, announce func(deletion.Verdict), remove func(context.Context, extension.Ref) error,
) (announced deletion.Verdict, _ error) {
	if remove == nil && c.target != nil {
		remove = c.target.Delete
	}
	for attempt := 1; ; attempt++ {
		v, f, err := c.judge(ctx)
		if err != nil {
			return v, err
		}
		if v.Action == deletion.Delete {
			if err := c.checkPlanned(ctx, cmp.Or(f.UID, c.ref.UID)); err != nil {
				return v, err
			}
		}
		if v != announced {
			announced = v
			announce(v)
		}
		switch v.Action {
		case deletion.Delete:
			ref := c.ref
			if ref.UID = cmp.Or(ref.UID, f.UID); attempt < maxExaminations {
				ref.Version = f.Version
			}
			err = remove(ctx, ref)
		case deletion.Leave:
			err = c.detach(ctx, f.Keep)
		}
		if core.IsCode(err, extension.CodeScopeGone) {
			return deletion.Decide(deletion.Candidate{Gone: deletion.ScopeGone}), nil
		}
		if errors.Is(err, extension.ErrIntegral) {
			v = deletion.Decide(deletion.Candidate{Keep: deletion.Integral})
			announce(v)
			return v, nil
		}
		if !errors.Is(err, extension.ErrChanged) {
			return v, err
		}
	}
}

// detach removes the owner's mark from a resource that is left, unless the owner still has a part in it.
func (c *candidate) detach(ctx context.Context, keep deletion.Keep) error {
	d, marks := c.target.(extension.Detacher)
	if !marks || keep == deletion.Declared || keep == deletion.Collected {
		return nil
	}
	return d.Detach(ctx, c.ref)
}

// uidOf returns the entry for a resource in [extension.Inquiry].With.
func (r *run) uidOf(ref extension.Ref, controlPlane bool) string {
	if _, inAzure := extension.ARMID(ref.ID); inAzure {
		if !ref.MayBeMade() {
			return ""
		}
		return ref.ID.Key()
	}
	if !controlPlane || r.api == nil {
		return ref.UID
	}
	if id, err := core.ParseID(ref.UID); err == nil && ref.ID.IsZero() {
		ref.ID = id
	}
	return r.api.Canonical(ref.ID).Key()
}
