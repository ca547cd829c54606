package resource

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/driftpolicy"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Retention explains why a resource and its outputs must not be deleted. The zero value allows the deletion.
type Retention struct {
	// Reason is a clause for messages.
	Reason string
	// Recipe names the registered recipe whose policy is Retain, if there is one.
	Recipe string
}

// isProtected reports whether even a forced deletion is refused. Protection ends when a resource is retained,
// because the owner that could remove the tag is then gone.
func isProtected(r core.Resource) bool {
	return strings.EqualFold(r.Tags[radapp.AnnotationProtect], "true") && r.Tags[radapp.TagRetained] == ""
}

// IsRetained reports whether a resource has outlived its owner.
func IsRetained(r core.Resource) bool { return r.Tags[radapp.TagRetained] != "" }

// HoldsNoData reports whether the type of a resource has [Kind].HoldsNoData.
func (p *Provider) HoldsNoData(id core.ID) bool { return p.Kinds[lower(id.Type())].HoldsNoData }

// RetentionOf combines the deletion policies of a resource, its registered recipe and its environment.
func (p *Provider) RetentionOf(ctx context.Context, r core.Resource) (Retention, error) {
	if p.HoldsNoData(r.ID) {
		return Retention{}, nil
	}

	keep, err := p.inheritedRetention(ctx, r)
	switch {
	case isProtected(r):
		keep.Reason = "it is protected by " + radapp.AnnotationProtect
	case r.Tags[radapp.TagRetained] != "":
		keep.Reason = "it was retained when its owner stopped requesting it"
	case strings.EqualFold(r.Tags[radapp.TagDeletionPolicy], radapp.DeletionPolicyRetain):
		keep.Reason = "its deletion policy is Retain"
	}
	return keep, err
}

// inheritedRetention applies the policies of the registered recipe and the environment. They cover only resources
// for which a recipe may have created something.
func (p *Provider) inheritedRetention(ctx context.Context, r core.Resource) (Retention, error) {
	tv := p.StoredVersion(r, nil)
	if r.Environment.IsZero() || tv != nil && (tv.Synchronous() || p.KindOf(tv).Driver.Stateless) {
		return Retention{}, nil
	}
	status, err := ReadStatus(r)
	if err != nil {
		return Retention{}, err
	}
	if status.Recipe == nil {
		if r.State == core.StateSucceeded {
			return Retention{}, nil
		}
		// A canceled first run records its outputs but not its recipe.
		if outputs, err := p.Store.Outputs(ctx, r.ID); err != nil || !slices.ContainsFunc(outputs, IsManaged) {
			return Retention{}, err
		}
		props, err := jsonvalue.Decode(r.Properties)
		if err != nil {
			return Retention{}, err
		}
		name := core.StringAt(props[PropRecipe], "name")
		status.Recipe = &recipe.Definition{Name: cmp.Or(name, recipe.DefaultName)}
	}
	env, err := p.readPolicies(ctx, r.Environment)
	if err != nil {
		return Retention{}, err
	}
	for _, ran := range []recipe.Definition{{Name: status.RetainedBy, DeletionPolicy: radapp.DeletionPolicyRetain}, *status.Recipe} {
		if ran.Name == "" {
			continue
		}
		if registered, err := env.Lookup(r.ID.Type(), ran.Name, p.Types.Canonical); err == nil {
			ran = registered // The recorded policy applies only to a recipe that is no longer registered.
		}
		if ran.DeletionPolicy == radapp.DeletionPolicyRetain {
			return Retention{fmt.Sprintf("the deletion policy of recipe %q is Retain", ran.Name), ran.Name}, nil
		}
	}
	if env.DeletionPolicy == radapp.DeletionPolicyRetain {
		return Retention{Reason: fmt.Sprintf("the deletion policy of environment %q is Retain", env.Name)}, nil
	}
	if status.Existing { // The values may refer to these very objects.
		return Retention{Reason: "it still has the objects that a recipe created before it was given existing values"}, nil
	}
	return Retention{}, nil
}

// readPolicies reads an environment for its deletion policies. Only a failure of the store is an error, because
// resources must remain deletable when their environment or its recipe packs are missing or inconsistent.
func (p *Provider) readPolicies(ctx context.Context, id core.ID) (recipe.Environment, error) {
	stored, err := p.find(ctx, id)
	if err != nil {
		return recipe.Environment{}, err
	}
	return p.policiesIn(ctx, stored)
}

// policiesIn is [Provider.readPolicies] for an environment that need not be stored.
func (p *Provider) policiesIn(ctx context.Context, environment core.Resource) (env recipe.Environment, failure error) {
	env, _ = recipe.ReadEnvironment(ctx, environment, func(ctx context.Context, id core.ID) (core.Resource, error) {
		r, err := p.find(ctx, id)
		failure = cmp.Or(failure, err)
		return r, nil
	})
	return env, failure
}

// checkRetention rejects a write with a misspelled policy, and one that loses a policy by changing the environment.
func (p *Provider) checkRetention(ctx context.Context, stored, next core.Resource) error {
	for _, rule := range [][3]string{
		{radapp.TagDeletionPolicy, radapp.DeletionPolicyRetain, radapp.DeletionPolicyDelete}, {radapp.AnnotationProtect, "true", "false"},
	} {
		if v, ok := next.Tags[rule[0]]; ok && !strings.EqualFold(v, rule[1]) && !strings.EqualFold(v, rule[2]) {
			return core.Errorf(core.CodeInvalidContent, "the tag %s is %.40q: it must be %q or %q", rule[0], v, rule[1], rule[2]).WithTarget("tags")
		}
	}
	if err := driftpolicy.CheckTags(next.Tags); err != nil {
		return err
	}
	if stored.Environment.IsZero() || stored.Environment.Equal(next.Environment) {
		return nil
	}
	before, err := p.inheritedRetention(ctx, stored)
	if err != nil || before.Reason == "" {
		return err
	}
	if after, err := p.RetentionOf(ctx, next); err != nil || after.Reason != "" {
		return err
	}
	return core.Errorf(core.CodeDeletionRefused, "cannot move %s to an environment that would not retain it, because %s: "+
		"set its own deletion policy to Retain (the tag %s)", stored.ID, before.Reason, radapp.TagDeletionPolicy).WithTarget(stored.ID.String())
}

// CheckDeletable returns a DeletionRefused error if the resource exists and is protected or has the policy Retain.
func (p *Provider) CheckDeletable(ctx context.Context, id core.ID) error {
	r, _, err := p.Store.Get(ctx, id)
	if err == nil {
		_, err = p.admitDeletion(ctx, r, Request{}, "")
	}
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	return err
}

// admitDeletion asks the rule for deletions about a request. A deletion by the resource's owner succeeds even if the
// resource is left, so that no finalizer hangs. Any other deletion of a retained resource is refused unless it is forced.
func (p *Provider) admitDeletion(ctx context.Context, r core.Resource, req Request, ownerUID string) (v deletion.Verdict, err error) {
	c := deletion.Candidate{Cause: cmp.Or(req.Cause, deletion.Named), Made: true}
	if byStranger := ownerUID != "" && ownerUID != r.Owner.UID; byStranger {
		return deletion.Decide(c), nil // The store rejects the request as a name conflict.
	}
	if p.CheckUnneeded != nil && core.IsEnvironment(r.ID.Type()) {
		if err := p.CheckUnneeded(ctx, r.ID); err != nil {
			return v, err
		}
	}

	keep, err := p.RetentionOf(ctx, r)
	if err != nil {
		return v, err
	}

	byOwner := ownerUID != "" || req.byRecipe || req.Retain
	overridesRetention := req.Force && !byOwner && !isProtected(r)
	if !overridesRetention {
		c.Keep = deletion.Keep(keep.Reason)
	}
	if req.Retain {
		c.Keep = cmp.Or(c.Keep, deletion.Retained)
	}

	v = deletion.Decide(c)
	if byOwner || v.Action == deletion.Delete {
		return v, nil
	}

	advice := "to delete it and its data, run `radial resource delete " + r.ID.String() + " --force`"
	if !r.Environment.IsZero() && !core.IsApplication(r.ID.Type()) {
		advice += "; to leave it running without Radial, run `radial resource forget " + r.ID.String() + "`"
	}
	if isProtected(r) && p.IsOrphan(ctx, r) {
		advice = "its cluster was removed, so to give it up without deleting anything, run `radial resource forget " + r.ID.String() + "`"
	} else if o := r.Owner; isProtected(r) && !o.IsZero() {
		advice = fmt.Sprintf("first remove that annotation from %s %s/%s", o.Kind, o.Namespace, o.Name)
	} else if isProtected(r) || r.ID.IsScope() {
		advice = "first remove that tag"
	}
	return v, core.Errorf(core.CodeDeletionRefused, "cannot delete %s because %s: %s", r.ID, v.Reason, advice).WithTarget(r.ID.String())
}

// IsManaged reports whether an output is deleted with its resource.
func IsManaged(o core.Output) bool { return o.Managed }
