package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
)

// held is a stack under the lease of its operation: that is its lock, and its
// fence guards every write. The record is written with the operation's end;
// until then the journal says what was made.
type held struct {
	ctx       context.Context
	inventory *worker.Inventory
	record    stack.Record
	latest    stack.Record
}

// newHeld takes a stack up. What its journal has and it has no claim to, it claims:
// another may have had the claim then, and have let go since.
func newHeld(ctx context.Context, job *worker.Job, record stack.Record) (*held, error) {
	h := &held{ctx: ctx, inventory: worker.NewInventory(job), record: record, latest: record}
	unclaimed := slices.DeleteFunc(h.Journal(), func(o core.Output) bool { return o.Claimed || !isOwn(o.ID) })
	return h, h.Note(ctx, unclaimed, nil)
}

func (h *held) Context() context.Context { return h.ctx }
func (h *held) Record() stack.Record     { return h.record }
func (h *held) Close() error             { return nil }

func (h *held) Journal() []core.Output { return h.inventory.Outputs() }

// isOwn reports whether an output is a resource of the control plane.
func isOwn(id core.ID) bool { return strings.EqualFold(id.Plane.Type, "radius") }

// Note records outputs. It claims those of the control plane, so that no other stack can manage them.
func (h *held) Note(ctx context.Context, put []core.Output, drop []core.ID) error {
	put = slices.Clone(put)
	for i := range put {
		put[i].Claimed = isOwn(put[i].ID)
	}
	return h.inventory.Record(ctx, put, drop)
}

func (h *held) Save(_ context.Context, r stack.Record) error {
	h.latest = r
	return nil
}

func (h *held) Remove(context.Context) error { return nil }

// watched is an engine whose deployments answer as deployments of their own.
type watched struct {
	*deploy.Engine
	ended func(ctx context.Context, result *deploy.Result, err error)
}

func (e watched) Deploy(ctx context.Context, q deploy.Request) (*deploy.Result, error) {
	result, err := e.Engine.Deploy(ctx, q)
	if !q.ID.IsZero() && ctx.Err() == nil {
		e.ended(context.WithoutCancel(ctx), result, err)
	}
	return result, err
}

func (s *Service) stackRun(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	f, record, err := readStack(job.Resource)
	if err != nil {
		return worker.Outcome{}, err
	}
	h, err := newHeld(ctx, job, record)
	if err != nil {
		return worker.Outcome{}, err
	}
	if job.Operation.Verb == core.VerbDelete {
		return s.removeStack(ctx, job, f, h)
	}
	ctx, req, err := s.loadRequest(ctx, job, f.facts, "stack")
	if err != nil {
		return s.endedStack(ctx, job, f, s.failedStack(record, stack.StateFailed, err))
	}
	if err := markRunning(ctx, job); err != nil {
		return worker.Outcome{}, err
	}
	root := core.Resource{ID: req.ID, APIVersion: job.Resource.APIVersion, Location: job.Resource.Location, SystemData: job.Resource.SystemData}
	s.begunStack(ctx, job, f, root)
	req.Progress = s.progress(ctx, job, root, f.facts)
	as := As{Caller: f.Caller, Stack: job.Resource.ID, Operation: job.Operation.ID, Group: job.Resource.ID.Scope(), SystemData: by(job.Resource.SystemData)}
	req.Begin = s.mayBegin(as)
	outcome, err := s.stacks(as, f, root).Update(ctx, h, stack.Update{
		Request: req, Unmanage: f.Unmanage, Deny: f.Deny, Description: f.Description, Phase: s.phase(ctx, job),
	})
	if err != nil {
		return s.cutStack(ctx, job, f, h, err)
	}
	return s.endedStack(ctx, job, f, outcome)
}

// stacks is the logic of stacks as somebody, for one operation.
func (s *Service) stacks(as As, f stackFacts, root core.Resource) *stack.Manager {
	policies := deploy.New(deploy.EngineOptions{Resolver: s.policyResolver(as), Resources: s.Resources(as), Parallel: s.o.Parallel, Now: s.o.Now})
	ended := func(ctx context.Context, result *deploy.Result, err error) {
		s.endedRoot(ctx, root, f, result, err)
		if result != nil && !result.Waiting {
			s.endedNested(ctx, root, f.facts, result)
		}
	}
	return stack.New(stack.Options{Now: s.o.Now, PolicyEngine: policies, Engine: watched{s.engine(as), ended}})
}

func (s *Service) phase(ctx context.Context, job *worker.Job) func(stack.State, string) {
	return func(state stack.State, text string) {
		job.Say(eventLine(ctx, deploy.Event{Time: s.o.Now(), Operation: "Stack", Symbol: string(state), State: "Running", Text: text}))
	}
}

// begunStack makes the row of the deployment that an update runs as.
func (s *Service) begunStack(ctx context.Context, job *worker.Job, f stackFacts, root core.Resource) {
	if _, _, err := s.o.Store.Get(ctx, root.ID); err == nil {
		return // of an attempt before
	}
	r, own := s.rootRow(root, f)
	own.Root = job.Resource.ID.String()
	r.State = core.StateUpdating
	s.writeNested(ctx, r, own, outcome{})
}

func (s *Service) rootRow(root core.Resource, f stackFacts) (core.Resource, facts) {
	r, own := s.nestedRow(root, f.facts, root.ID, "")
	own.Started, own.TemplateHash, own.TemplateLink, own.Parameters = f.Started, f.TemplateHash, f.TemplateLink, f.Parameters
	own.Providers, own.Dependencies, own.Extensions = f.Providers, f.Dependencies, f.Extensions
	return r, own
}

// endedRoot writes what came of the deployment that an update ran as.
func (s *Service) endedRoot(ctx context.Context, root core.Resource, f stackFacts, result *deploy.Result, err error) {
	if err == nil && (result == nil || result.Waiting) {
		return
	}
	r, own := s.rootRow(root, f)
	r.State = core.StateSucceeded
	o := outcome{Operation: f.Operation, Ended: s.o.Now().UTC()}
	if result != nil {
		o.Resources = result.Resources
		if err == nil {
			o.keepOutputs(ctx, result.Outputs)
		}
	}
	if err != nil {
		r.State, o.Error = core.StateFailed, core.Errorf(core.CodeOf(err), "see the stack, which has the reason")
	}
	s.writeNested(ctx, r, own, o)
}

func (s *Service) removeStack(ctx context.Context, job *worker.Job, f stackFacts, h *held) (worker.Outcome, error) {
	gone := removal{Unmanage: f.Unmanage, Caller: f.Caller}
	if f.Removal != nil {
		gone = *f.Removal
	}
	var in inputs
	if gone.Withheld {
		var ok bool
		if in, ok = s.holds(gone.Held); !ok && gone.Held == job.Operation.ID {
			err := core.Errorf(extension.CodeCredentialsNeeded, "the deletion was interrupted, and the credentials that came with it are stored nowhere: send it again with them, and it goes on where it was")
			return s.endedStack(ctx, job, f, s.failedStack(h.record, stack.StateFailed, err))
		}
		for _, secrets := range in.Credentials {
			redact.Add(ctx, map[string]any(secrets))
		}
	}
	as := As{Caller: gone.Caller, Stack: job.Resource.ID, Operation: job.Operation.ID, Group: job.Resource.ID.Scope(), SystemData: by(job.Resource.SystemData)}
	outcome, err := s.stacks(as, f, core.Resource{}).Remove(ctx, h, stack.Removal{
		Unmanage: cmp.Or(gone.Unmanage, stack.Delete), Phase: s.phase(ctx, job),
		Request: deploy.Request{
			Scope: f.scope(job.Resource.ID), Location: "global", Base: s.o.Base, Run: job.Operation.ID, Started: job.Operation.Created.UTC(),
			Secrets: in.Credentials, Park: true, Parallel: s.o.Parallel, Progress: func(e deploy.Event) { job.Say(eventLine(ctx, e)) },
		},
	})
	if err != nil {
		return s.cutStack(ctx, job, f, h, err)
	}
	return s.endedStack(ctx, job, f, outcome)
}

// cutStack is the end of a run that did not come to its end. One that was
// canceled keeps what it knew by then; any other is taken up again.
func (s *Service) cutStack(ctx context.Context, job *worker.Job, f stackFacts, h *held, err error) (worker.Outcome, error) {
	if !worker.Canceled(ctx) || core.IsCode(err, core.CodeFenced) {
		return worker.Outcome{}, err
	}
	failure := core.Errorf(core.CodeCanceled, "the stack's update was canceled on request: what it made stays managed, and the next update goes on")
	return s.endedStack(ctx, job, f, s.failedStack(h.latest, stack.StateCanceled, failure))
}

func (s *Service) failedStack(r stack.Record, state stack.State, err error) stack.Outcome {
	r.State, r.Error, r.Ended = state, core.AsError(err), s.o.Now().UTC()
	return stack.Outcome{Record: r, Failure: r.Error}
}

// endedStack makes the outcome of a run: the row keeps the record.
func (s *Service) endedStack(ctx context.Context, job *worker.Job, f stackFacts, o stack.Outcome) (worker.Outcome, error) {
	if o.Waiting {
		return worker.Outcome{Park: true}, nil
	}
	if o.Removed {
		return worker.Outcome{Removed: true}, nil
	}
	r := job.Resource
	r.Secrets = lastingSecrets(r, o.Failure)
	record := concealRecord(ctx, o.Record)
	record.Run = job.Operation.ID
	f.Removal = nil
	var err error
	if r.Properties, err = json.Marshal(f); err == nil {
		r.Status, err = json.Marshal(record)
	}
	if err != nil {
		return worker.Outcome{}, err
	}
	s.o.Sealer.Stamp(&r)
	return worker.Outcome{Resource: &r, Failure: record.Error}, nil
}

// concealRecord is a record without what the run registered as secret: reasons
// come from targets, which may quote what they were given.
func concealRecord(ctx context.Context, r stack.Record) stack.Record {
	r.Error = concealError(ctx, r.Error)
	r.Resources = slices.Clone(r.Resources)
	for i := range r.Resources {
		r.Resources[i].Error = concealError(ctx, r.Resources[i].Error)
	}
	for _, list := range []*[]deploy.Affected{&r.Deleted, &r.Detached, &r.Failed} {
		*list = slices.Clone(*list)
		for i := range *list {
			(*list)[i].Error = concealError(ctx, (*list)[i].Error)
		}
	}
	r.Outputs = slices.Clone(r.Outputs)
	for i, o := range r.Outputs {
		v := template.Export(o.Value)
		if o.Secure || findKubeConfig("value", v) != "" || holdsSecure(ctx, v) {
			v = nil
		}
		r.Outputs[i].Value = v
	}
	return r
}
