package resource

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// write is one attempt to write a resource.
type write struct {
	admission.Attempt
	p         *Provider
	tv        *manifest.TypeVersion
	req       Request
	buildBody bodyFunc
	// body is the requested state, and subject is that with its placement. They share their properties, which the steps change.
	body     arm.Put
	subject  Subject
	warnings []string
	// left is the used data in whose place the run may start empty, or nil.
	left *abandonment.HeldSwitch
	// secrets are those of the request, and the stored ones if the body has sent placeholders back.
	secrets secrecy.Strings
}

func (p *Provider) newWrite(id core.ID, tv *manifest.TypeVersion, req Request, verb core.Verb) *write {
	return &write{p: p, tv: tv, req: req, Attempt: admission.Attempt{
		ID: id, Verb: verb, APIVersion: req.APIVersion, Parent: req.Parent, Preconditions: req.Preconditions, By: req.SystemData,
		Synchronous: tv.Synchronous(), Undeletion: req.Undeletion,
	}}
}

// writeSteps returns the steps of a resource. Package admission describes them and fixes their order.
func writeSteps() admission.Steps[*write] {
	return admission.Steps[*write]{
		admission.Body:          (*write).readBody,
		admission.Owner:         (*write).checkOwner,
		admission.Retag:         (*write).retag,
		admission.Name:          (*write).checkName,
		admission.Schema:        (*write).validate,
		admission.Placement:     (*write).place,
		admission.Author:        (*write).checkAuthor,
		admission.Seal:          (*write).seal,
		admission.Rules:         (*write).checkRules,
		admission.Seed:          (*write).seed,
		admission.Authorship:    (*write).recordAuthorship,
		admission.Retention:     (*write).checkRetention,
		admission.Move:          (*write).checkMove,
		admission.Registrations: (*write).checkRegistrations,
		admission.Existing:      (*write).storeExisting,
		admission.Abandonment:   (*write).recordAbandonment,
		admission.Prune:         (*write).confirmUnused,
		admission.Policy:        (*write).skipRunForPolicies,
		admission.History:       (*write).recordChanges,
		admission.Consent:       (*write).askConsent,
		admission.Approval:      (*write).askGate,
	}
}

func (w *write) runsRecipe() bool { return RunsRecipe(w.tv, w.body.Properties) }

func (w *write) readBody(context.Context) (err error) {
	w.body, err = w.buildBody(w.Stored, w.tv)
	if w.body.Tags[radapp.TagPendingDeletion] != "" && !w.Undeletion.Record.IsZero() { // No earlier plan may delete what has returned.
		retainForGood(w.body.Tags)
	}
	return err
}

func (w *write) checkOwner(context.Context) error { return checkOwnerPresent(w.Stored, w.body.Owner) }

// retag keeps the stored properties byte for byte. The write has no operation, because a recipe cannot run without all its values.
func (w *write) retag(ctx context.Context) (err error) {
	if !w.req.tagsOnly || checkReplaced(w.ID, w.body.Properties) == nil {
		return nil
	}
	if w.Write.Edges, err = w.p.Edges(w.Stored.ID, w.tv, w.body.Properties); err != nil {
		return err
	}
	r := w.Stored
	r.Tags, r.SystemData = w.body.Tags, w.Write.Resource.SystemData
	w.Write.Resource = r
	w.SkipTo(admission.Approval)
	return w.recordAuthorship(ctx)
}

func (w *write) checkName(context.Context) error {
	if w.Stored.ID.IsZero() {
		if err := armhttp.CheckNewName(w.ID.Name()); err != nil {
			return err
		}
	}
	if w.body.Location == w.Stored.Location {
		return nil
	}
	return armhttp.CheckPrintable("location", w.body.Location)
}

func (w *write) validate(context.Context) (err error) {
	w.body.Properties = jsonvalue.OrEmpty(w.body.Properties)
	restored, err := w.p.validate(w.ID, w.tv, w.body.Properties, w.Stored)
	if err != nil {
		return err
	}
	w.secrets = restored.With(w.req.Secrets)

	if err := checkProvisioning(w.body.Properties); err != nil {
		return err
	}
	w.Write.Edges, err = w.p.Edges(w.ID, w.tv, w.body.Properties)
	return err
}

func (w *write) place(ctx context.Context) error {
	w.subject = Subject{ID: w.ID, Type: w.tv, Properties: w.body.Properties, ImplicitParents: w.body.ImplicitParents, SystemData: w.By}
	w.subject.SecretParameters, w.subject.Secrets = w.body.SecretParameters, w.secrets
	err := w.p.resolveParents(ctx, &w.subject, w.body.Owner)
	if err != nil {
		return err
	}
	if w.subject.Home, err = w.chooseHome(ctx); err != nil {
		return err
	}

	err = w.p.checkPlacement(ctx, w.subject)
	if review := w.p.KindOf(w.tv).Review; err == nil && review != nil {
		hasETag := w.Preconditions.IfMatch != "" && w.Preconditions.IfMatch != "*"
		w.warnings, err = review(ctx, Revision{
			Subject: w.subject, Stored: w.Stored, Overwrites: w.Verb == core.VerbPut && !hasETag, Visible: w.req.Visible,
			Conditional: hasETag || w.Preconditions.IfNoneMatch == "*",
		})
	}
	return err
}

func (w *write) checkAuthor(ctx context.Context) error {
	if !core.IsEnvironment(w.ID.Type()) {
		return nil
	}
	properties, err := jsonvalue.Encode(w.body.Properties)
	if err != nil {
		return err
	}
	return w.p.recordAuthorship(ctx, w.req, w.Stored, &core.Resource{ID: w.ID, Properties: properties, Owner: w.subject.Owner}, false)
}

func (w *write) seal(ctx context.Context) error {
	sealed, err := w.p.seal(ctx, w.subject, w.Stored)
	stored, placement := w.Stored, w.subject.Placement
	w.Write.Resource = core.Resource{
		ID: w.ID, APIVersion: w.tv.APIVersion, Location: cmp.Or(w.body.Location, "global"), Tags: w.body.Tags, Properties: sealed,
		Status: stored.Status, Secrets: stored.Secrets, State: core.StateSucceeded, Application: placement.Application,
		Environment: placement.Environment, Owner: w.subject.Owner, Implicit: stored.Implicit, SystemData: w.Write.Resource.SystemData,
	}
	if w.Write.Parents, w.Write.Replaces = placement.Parents, w.body.Replaces; err != nil {
		return err
	}
	if _, err := w.p.sealEchoes(&w.Write.Resource); err != nil {
		return err
	}
	return cmp.Or(w.recordHome(), RecordRegistrations(stored, &w.Write.Resource))
}

func (w *write) checkRules(ctx context.Context) error {
	warnings, err := w.p.rules.Check(ctx, Judged{
		Type: w.tv, Stored: w.Stored, Next: w.Write.Resource, Environment: w.subject.Placement.StoredEnvironment,
	})
	w.warnings = append(w.warnings, warnings...)
	return err
}

func (w *write) seed(context.Context) (err error) {
	if w.runsRecipe() {
		rerun := w.req.Rerun || w.Stored.State != core.StateSucceeded
		err = cmp.Or(w.p.PrepareRun(&w.Write.Resource, rerun), w.recordRunOptions(), w.recordUsage())
	}
	w.p.Sealer.Stamp(&w.Write.Resource)
	return err
}

// recordRunOptions stores what the request adds to the policy for drift. A patch keeps all but the forcing of conflicts, and a
// retry everything.
func (w *write) recordRunOptions() error {
	status, err := ReadStatus(w.Write.Resource)
	if err != nil {
		return err
	}

	next := w.req.Drift
	if w.Verb == core.VerbPatch {
		next.Force, next.Ignore = next.Force || w.req.Retry && status.Write.Force, status.Write.Ignore
	}
	if next == status.Write {
		return nil
	}

	status.Write = next
	w.Write.Resource.Status, err = status.Encode()
	return err
}

func (w *write) recordAuthorship(ctx context.Context) error {
	return w.p.recordAuthorship(ctx, w.req, w.Stored, &w.Write.Resource, w.runsRecipe())
}

func (w *write) checkRetention(ctx context.Context) error {
	return w.p.checkRetention(ctx, w.Stored, w.Write.Resource)
}

func (w *write) checkMove(ctx context.Context) error {
	if err := w.checkTakeover(ctx); err != nil {
		return err
	}
	return w.p.checkMove(ctx, w.req, w.Stored, &w.Write.Resource, w.runsRecipe())
}

func (w *write) checkRegistrations(ctx context.Context) error {
	return w.p.CheckRegistrations(ctx, w.p, w.Stored, w.Write.Resource)
}

func (w *write) storeExisting(ctx context.Context) error {
	return w.p.storeExisting(ctx, &w.Write.Resource, w.tv, w.Verb, w.body)
}

func (w *write) confirmUnused(context.Context) error {
	return confirmUnused(&w.Write.Resource, w.body.Prune)
}

func (w *write) skipRunForPolicies(ctx context.Context) error {
	if w.body.Existing == nil && w.body.Prune == nil && !w.req.Rerun && !w.req.Drift.Force &&
		w.p.onlyPolicyChanges(ctx, w.Stored, w.Write.Resource, w.tv) {
		values := w.Write.Resource.Secrets[valuesSecret]
		w.Write.Resource.Secrets = w.Stored.Secrets // No recipe runs, so drop the random seed that was prepared for it.
		if values != nil {
			w.Write.Resource.Secrets = withSecret(w.Stored.Secrets, valuesSecret, values)
		}
		w.p.Sealer.Stamp(&w.Write.Resource)
		w.SkipTo(admission.Approval)
	}
	return nil
}

func (w *write) askGate(ctx context.Context) (err error) {
	w.Supersedes = w.Undeletion.Awaited && w.p.onlyAppliesObjects(ctx, w.ID, w.Live)
	w.Clearance, err = w.p.Gate(ctx, w.Pending())
	return err
}
