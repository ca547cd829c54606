package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/store"
)

// Run implements [worker.Controller] for deployments and stacks. It runs an operation to its end,
// or until it waits for operations of the control plane.
func (s *Service) Run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	ctx, secrets := redact.With(ctx)
	run := s.run
	if IsStack(job.Resource.ID) {
		run = s.stackRun
	}
	out, err := run(ctx, job)
	if !out.Park && (err == nil || ctx.Err() == nil) {
		s.forget(job.Operation.ID)
	}
	if out.Failure != nil {
		out.Failure = core.AsError(secrets.Error(out.Failure))
	}
	return out, secrets.Error(err)
}

func (s *Service) run(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
	r := job.Resource
	f, err := readFacts(r)
	if err != nil {
		return worker.Outcome{}, err
	}
	ctx, req, err := s.loadRequest(ctx, job, f, "deployment")
	if err != nil {
		return s.ended(ctx, job, f, nil, err)
	}
	if err := markRunning(ctx, job); err != nil {
		return worker.Outcome{}, err
	}
	as := As{Caller: f.Caller, Operation: job.Operation.ID, Group: r.ID.Scope(), Scope: f.scope(r.ID), SystemData: by(r.SystemData)}
	inventory := worker.NewInventory(job)
	req.Previous, req.Record = job.Outputs, inventory.Record
	req.Begin = s.mayBegin(as)
	req.Progress = s.progress(ctx, job, r, f)
	result, err := s.engine(as).Deploy(ctx, req)
	if ctx.Err() != nil && !worker.Canceled(ctx) || core.IsCode(err, core.CodeFenced) {
		return worker.Outcome{}, cmp.Or(err, context.Cause(ctx))
	}
	if err == nil && result != nil && result.Waiting {
		return worker.Outcome{Park: true}, nil
	}
	if err == nil {
		if err := inventory.Replace(ctx, result.Journal, nil); err != nil {
			return worker.Outcome{}, err
		}
	}
	return s.ended(ctx, job, f, result, err)
}

// loadRequest reads the template and the inputs of a job. The returned context redacts the secure inputs.
func (s *Service) loadRequest(ctx context.Context, job *worker.Job, f facts, noun string) (context.Context, deploy.Request, error) {
	text, err := s.template(job.Resource)
	if err != nil {
		return ctx, deploy.Request{}, err
	}
	in, inMemory := s.holds(job.Operation.ID)
	if !inMemory {
		found, err := s.open(job.Resource, store.InputsSecret, &in)
		if !found {
			err = core.Errorf(core.CodeInternal, "the inputs of %s %s are not there: send it again", noun, job.Resource.ID)
		} else if err == nil && f.Withheld {
			err = s.lost(&job.Resource, f, in)
		}
		if err != nil {
			return ctx, deploy.Request{}, err
		}
	}
	if t, err := template.Parse(text); err == nil {
		ctx = concealInputs(ctx, t, in)
	}
	req := s.request(job.Resource.ID, text, in, f)
	req.Park = true
	return ctx, req, nil
}

func markRunning(ctx context.Context, job *worker.Job) error {
	if job.Operation.State == core.StateUpdating {
		return nil
	}
	return job.Progress(ctx, core.StateUpdating)
}

// engine returns a deployment engine that acts with the caller's rights.
func (s *Service) engine(as As) *deploy.Engine {
	return deploy.New(deploy.EngineOptions{
		Resolver: s.Resolver(as), Resources: s.Resources(as), Link: s.o.Link, Parallel: s.o.Parallel, Now: s.o.Now,
	})
}

// progress returns a callback that logs events and records the nested deployments of root.
func (s *Service) progress(ctx context.Context, job *worker.Job, root core.Resource, f facts) func(deploy.Event) {
	return func(e deploy.Event) {
		job.Say(eventLine(ctx, e))
		s.begunNested(ctx, root, f, e)
	}
}

// lastingSecrets returns the secrets that a row keeps after a run: its template and, if credentials were lost, the data to resume.
func lastingSecrets(r core.Resource, failure error) map[string]json.RawMessage {
	secrets := map[string]json.RawMessage{}
	for name, sealed := range r.Secrets {
		if name == secretTemplate || name == secretResume && core.IsCode(failure, extension.CodeCredentialsNeeded) {
			secrets[name] = sealed
		}
	}
	return secrets
}

// lost is the end of a deployment whose credentials went with the process that
// had them. What the next PUT needs to go on stays.
func (s *Service) lost(r *core.Resource, f facts, in inputs) error {
	if err := s.put(r, secretResume, resume{f.Run, f.Started, in.Seed, in.Mark}); err != nil {
		return err
	}
	return core.Errorf(extension.CodeCredentialsNeeded, "the process that took the deployment ended, or another one was free for it first, and the kubeConfig that came with it is stored nowhere: send the deployment again with it, and it goes on where it was")
}

// ended makes the outcome of a run: the row keeps what it came to.
func (s *Service) ended(ctx context.Context, job *worker.Job, f facts, result *deploy.Result, failure error) (worker.Outcome, error) {
	r := job.Resource
	o := outcome{Operation: job.Operation.ID, Ended: s.o.Now().UTC()}
	r.Secrets = lastingSecrets(r, failure)
	if result != nil {
		o.Resources, o.Deleted = result.Resources, result.Deleted
		for _, w := range result.Warnings {
			o.Warnings = append(o.Warnings, redact.Text(ctx, w))
		}
		if failure == nil {
			if hidden := o.keepOutputs(ctx, result.Outputs); len(hidden) > 0 {
				if err := s.put(&r, secretOutputs, hidden); err != nil {
					return worker.Outcome{}, err
				}
			}
		}
		s.endedNested(ctx, r, f, result)
	}
	if failure != nil {
		o.Error = concealError(ctx, core.AsError(failure))
	}
	status, err := json.Marshal(o)
	if err != nil {
		return worker.Outcome{}, err
	}
	r.Status = status
	s.o.Sealer.Stamp(&r)
	return worker.Outcome{Resource: &r, Failure: o.Error}, nil
}

// keepOutputs puts outputs into the outcome, secure ones and those that pass a
// secure parameter on without value; it returns those to seal. An output that is a
// kubeConfig is not even that.
func (o *outcome) keepOutputs(ctx context.Context, outputs []template.Output) map[string]any {
	o.Outputs = []shownOutput{}
	hidden := map[string]any{}
	for _, out := range outputs {
		v := shownOutput{Name: out.Name, Type: out.Type}
		switch value := template.Export(out.Value); {
		case findKubeConfig("value", value) != "":
		case out.Secure || holdsSecure(ctx, value):
			hidden[out.Name] = map[string]any{"type": out.Type, "value": value}
		default:
			v.Value = value
		}
		o.Outputs = append(o.Outputs, v)
	}
	return hidden
}

// nestedRow is the row of a nested deployment: it answers as one of its own.
func (s *Service) nestedRow(root core.Resource, f facts, id core.ID, path string) (core.Resource, facts) {
	own := facts{
		Mode: "Incremental", Correlation: f.Correlation, Operation: f.Operation, Run: f.Run, Started: s.o.Now().UTC(), ProviderConfig: f.ProviderConfig,
		Root: root.ID.String(), Path: path,
	}
	return core.Resource{ID: id, APIVersion: storedVersion, Location: root.Location, SystemData: by(root.SystemData)}, own
}

// begunNested makes the row of a nested deployment when it starts.
func (s *Service) begunNested(ctx context.Context, root core.Resource, f facts, e deploy.Event) {
	if e.State != "Running" || !strings.EqualFold(e.Type, Type) || e.Operation == "Read" {
		return
	}
	id, err := core.ParseID(e.ID)
	if err != nil || !IsDeployment(id) || id.Equal(root.ID) {
		return
	}
	if stored, _, err := s.o.Store.Get(ctx, id); err == nil {
		if have, err := readFacts(stored); err == nil && have.Operation == f.Operation {
			return // of this run, before it was resumed
		}
	}
	r, own := s.nestedRow(root, f, id, path.Join(e.Deployment, e.Symbol))
	r.State = core.StateUpdating
	s.writeNested(ctx, r, own, outcome{})
}

// endedNested writes what came of nested deployments.
func (s *Service) endedNested(ctx context.Context, root core.Resource, f facts, result *deploy.Result) {
	for _, n := range result.Deployments {
		if n.ID.Equal(root.ID) || !IsDeployment(n.ID) {
			continue
		}
		r, own := s.nestedRow(root, f, n.ID, n.Path)
		r.State, own.Started = n.State, n.Started
		o := outcome{Operation: f.Operation, Ended: n.Ended, Error: concealError(ctx, n.Error)}
		if n.State == core.StateSucceeded {
			o.keepOutputs(ctx, n.Outputs)
		}
		for _, a := range result.Resources {
			if within(a, n.Path) {
				o.Resources = append(o.Resources, a)
			}
		}
		s.writeNested(ctx, r, own, o)
	}
}

// within reports whether a resource was made by the nested deployment of a path
// or by one below it: symbols carry the path.
func within(a deploy.Affected, path string) bool {
	return path != "" && strings.HasPrefix(a.Symbol, path+"/")
}

func (s *Service) writeNested(ctx context.Context, r core.Resource, f facts, o outcome) {
	var err error
	if r.Properties, err = json.Marshal(f); err == nil {
		r.Status, err = json.Marshal(o)
	}
	now := s.o.Now().UTC()
	r.SystemData.CreatedAt, r.SystemData.LastModifiedAt = now, now
	if err == nil {
		_, err = s.o.Store.Accept(context.WithoutCancel(ctx), store.Write{Resource: r, Expect: "*", Now: now})
	}
	if err != nil {
		s.o.Log.Warn("the history of a nested deployment could not be written", "deployment", r.ID.String(), "error", err.Error())
	}
}

// concealError is an error without what the run registered as secret.
func concealError(ctx context.Context, e *core.Error) *core.Error {
	if e == nil {
		return nil
	}
	c := *e
	c.Message, c.Target = redact.Text(ctx, e.Message), redact.Text(ctx, e.Target)
	c.Details = nil
	for _, detail := range e.Details {
		c.Details = append(c.Details, *concealError(ctx, &detail))
	}
	return &c
}
