package observe

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

// Driver wraps a recipe driver of the given kind with metrics and tracing.
func Driver(kind string, d recipe.Driver, m *telemetry.Metrics) recipe.Driver {
	return &driver{kind, d, m}
}

type driver struct {
	kind string
	d    recipe.Driver
	m    *telemetry.Metrics
}

func (d *driver) startSpan(ctx context.Context, action string, owner core.ID) (context.Context, func(error)) {
	start := time.Now()
	ctx, span := telemetry.Start(ctx, "recipe "+action, telemetry.Kind(telemetry.RecipeKind(d.kind)), telemetry.Resource(owner))
	return ctx, func(err error) {
		span.End(err)
		d.m.ObserveRecipe(d.kind, action, err, time.Since(start))
	}
}

// Execute implements [recipe.Driver].
func (d *driver) Execute(ctx context.Context, run recipe.Run) (recipe.Result, error) {
	ctx, done := d.startSpan(ctx, "execute", run.Owner)
	r, err := d.d.Execute(ctx, run)
	done(ignoreWaiting(err))
	return r, err
}

// Delete implements [recipe.Driver].
func (d *driver) Delete(ctx context.Context, q recipe.Deletion) error {
	ctx, done := d.startSpan(ctx, "delete", core.ID{})
	err := d.d.Delete(ctx, q)
	done(ignoreWaiting(err))
	return err
}

// ignoreWaiting returns nil for recipe.ErrWaiting, which is not a failure.
func ignoreWaiting(err error) error {
	if errors.Is(err, recipe.ErrWaiting) {
		return nil
	}
	return err
}

// Parameters implements [recipe.Driver].
func (d *driver) Parameters(ctx context.Context, def recipe.Definition) (map[string]json.RawMessage, error) {
	ctx, span := telemetry.Start(ctx, "recipe parameters", telemetry.Kind(telemetry.RecipeKind(d.kind)))
	p, err := d.d.Parameters(ctx, def)
	span.End(err)
	return p, err
}

// CheckValues implements [recipe.ValueChecker]. It accepts every value if the wrapped driver has no check.
func (d *driver) CheckValues(ctx context.Context, def recipe.Definition) error {
	if checker, ok := d.d.(recipe.ValueChecker); ok {
		return checker.CheckValues(ctx, def)
	}
	return nil
}

// ResultNames implements [recipe.ResultNamer]. The names are incomplete if the wrapped driver cannot read them.
func (d *driver) ResultNames(ctx context.Context, def recipe.Definition) (recipe.ResultNames, error) {
	if namer, ok := d.d.(recipe.ResultNamer); ok {
		return namer.ResultNames(ctx, def)
	}
	return recipe.ResultNames{Incomplete: true}, nil
}

// Digest implements [recipe.Digester]. It is empty if the wrapped driver has none.
func (d *driver) Digest(ctx context.Context, def recipe.Definition) (string, error) {
	if digester, ok := d.d.(recipe.Digester); ok {
		return digester.Digest(ctx, def)
	}
	return "", nil
}

// Preview implements [recipe.Previewer]. Previews do not count as runs.
func (d *driver) Preview(ctx context.Context, run recipe.Run) (recipe.Preview, error) {
	if previewer, ok := d.d.(recipe.Previewer); ok {
		return previewer.Preview(ctx, run)
	}
	return recipe.Preview{}, recipe.ErrNoPreview
}

// PreviewDelete implements [recipe.DeletionPreviewer].
func (d *driver) PreviewDelete(ctx context.Context, q recipe.Deletion) ([]change.Change, error) {
	if previewer, ok := d.d.(recipe.DeletionPreviewer); ok {
		return previewer.PreviewDelete(ctx, q)
	}
	return nil, recipe.ErrNoPreview
}

// Resolver wraps r so that the targets it returns have metrics and tracing.
func Resolver(r extension.Resolver, m *telemetry.Metrics) extension.Resolver {
	return &resolver{r, m}
}

type resolver struct {
	r extension.Resolver
	m *telemetry.Metrics
}

// Resolve implements [extension.Resolver].
func (r *resolver) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	t, err := r.r.Resolve(ctx, cache, s, secrets)
	if err != nil {
		return nil, err
	}
	return &target{t, extensionLabel(s.Extension), r.m}, nil
}

// extensionLabel maps an extension name to a fixed set of label values, because templates can use arbitrary
// names.
func extensionLabel(name string) string {
	switch name {
	case "Kubernetes", "kubernetes", "":
		return "kubernetes"
	case extension.Azure:
		return "azure"
	}
	return "other"
}

type target struct {
	t         extension.Target
	extension string
	m         *telemetry.Metrics
}

// Unwrap returns the target that is observed.
func (t *target) Unwrap(context.Context) (extension.Target, error) { return t.t, nil }

func (t *target) startSpan(ctx context.Context, call, kind string) (context.Context, func(error)) {
	start := time.Now()
	ctx, span := telemetry.Start(ctx, "target "+call, telemetry.Kind(kind))
	return ctx, func(err error) {
		if core.IsCode(err, core.CodeNotFound) {
			span.End(nil)
		} else {
			span.End(err)
		}
		t.m.ObserveTargetCall(t.extension, call, err, time.Since(start))
	}
}

// Preview implements [extension.Target].
func (t *target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "preview", r.Type)
	s, err := t.t.Preview(ctx, r)
	done(err)
	return s, err
}

// Apply implements [extension.Target].
func (t *target) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "apply", r.Type)
	s, err := t.t.Apply(ctx, r)
	done(err)
	return s, err
}

// Get implements [extension.Target].
func (t *target) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "get", ref.Type)
	s, err := t.t.Get(ctx, ref)
	done(err)
	return s, err
}

// Examine implements [extension.Examiner]. It is observed as a read.
func (t *target) Examine(ctx context.Context, ref extension.Ref, q extension.Inquiry) (extension.Finding, error) {
	ctx, done := t.startSpan(ctx, "get", ref.Type)
	f, err := extension.Examine(ctx, t.t, ref, q)
	done(err)
	return f, err
}

// Invoke implements [extension.Invoker]. It is observed as a read.
func (t *target) Invoke(ctx context.Context, ref extension.Ref, action string, args map[string]any) (any, error) {
	ctx, done := t.startSpan(ctx, "get", ref.Type)
	result, err := extension.Invoke(ctx, t.t, ref, action, args)
	done(err)
	return result, err
}

// Delete implements [extension.Target].
func (t *target) Delete(ctx context.Context, ref extension.Ref) error {
	ctx, done := t.startSpan(ctx, "delete", ref.Type)
	err := t.t.Delete(ctx, ref)
	done(err)
	return err
}

var (
	_ extension.Examiner         = (*target)(nil)
	_ extension.Detacher         = (*target)(nil)
	_ extension.DefaultNamespace = (*target)(nil)
)

// Detach implements [extension.Detacher]. It does nothing if the wrapped target does not mark ownership.
func (t *target) Detach(ctx context.Context, ref extension.Ref) error {
	r, ok := t.t.(extension.Detacher)
	if !ok {
		return nil
	}
	ctx, done := t.startSpan(ctx, "release", ref.Type)
	err := r.Detach(ctx, ref)
	done(err)
	return err
}

// DefaultNamespace implements [extension.DefaultNamespace].
func (t *target) DefaultNamespace() string {
	if d, ok := t.t.(extension.DefaultNamespace); ok {
		return d.DefaultNamespace()
	}
	return ""
}

// ConfigID implements [extension.Target].
func (t *target) ConfigID(ctx context.Context) (string, error) {
	ctx, done := t.startSpan(ctx, "configId", "")
	id, err := t.t.ConfigID(ctx)
	done(err)
	return id, err
}

// Relations implements [extension.Target].
func (t *target) Relations(ref extension.Ref) extension.Relations { return t.t.Relations(ref) }
