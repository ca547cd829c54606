package observe

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

// Driver wraps a recipe driver of the given kind with metrics and tracing. Previews do not count as runs.
func Driver(kind string, d recipe.Driver, m *telemetry.Metrics) recipe.Driver {
	return &driver{d, kind, m}
}

type driver struct {
	recipe.Driver
	kind string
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
	r, err := d.Driver.Execute(ctx, run)
	done(ignoreWaiting(err))
	return r, err
}

// Delete implements [recipe.Driver].
func (d *driver) Delete(ctx context.Context, q recipe.Deletion) error {
	ctx, done := d.startSpan(ctx, "delete", core.ID{})
	err := d.Driver.Delete(ctx, q)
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
	p, err := d.Driver.Parameters(ctx, def)
	span.End(err)
	return p, err
}

// Classify implements [recipe.Driver].
func (d *driver) Classify(ctx context.Context, def recipe.Definition) (secrecy.Tree, error) {
	ctx, span := telemetry.Start(ctx, "recipe parameters", telemetry.Kind(telemetry.RecipeKind(d.kind)))
	t, err := d.Driver.Classify(ctx, def)
	span.End(err)
	return t, err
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
	case azureid.Extension:
		return "azure"
	}
	return "other"
}

type target struct {
	extension.Target
	extension string
	m         *telemetry.Metrics
}

// Unwrap returns the target that is observed.
func (t *target) Unwrap(context.Context) (extension.Target, error) { return t.Target, nil }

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

// Identify implements [extension.Target]. The metrics count it as a preview.
func (t *target) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "preview", r.Type)
	s, err := t.Target.Identify(ctx, r)
	done(err)
	return s, err
}

// Preview implements [extension.Target].
func (t *target) Preview(ctx context.Context, r extension.Resource) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "preview", r.Type)
	s, err := t.Target.Preview(ctx, r)
	done(err)
	return s, err
}

// Apply implements [extension.Target].
func (t *target) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "apply", r.Type)
	s, err := t.Target.Apply(ctx, r)
	done(err)
	return s, err
}

// Get implements [extension.Target].
func (t *target) Get(ctx context.Context, ref extension.Ref) (extension.State, error) {
	ctx, done := t.startSpan(ctx, "get", ref.Type)
	s, err := t.Target.Get(ctx, ref)
	done(err)
	return s, err
}

// Examine implements [extension.Target]. It is observed as a read.
func (t *target) Examine(ctx context.Context, ref extension.Ref, q extension.Inquiry) (extension.Finding, error) {
	ctx, done := t.startSpan(ctx, "get", ref.Type)
	f, err := t.Target.Examine(ctx, ref, q)
	done(err)
	return f, err
}

// Invoke implements [extension.Target]. It is observed as a read.
func (t *target) Invoke(ctx context.Context, ref extension.Ref, action string, args map[string]any) (any, error) {
	ctx, done := t.startSpan(ctx, "get", ref.Type)
	result, err := t.Target.Invoke(ctx, ref, action, args)
	done(err)
	return result, err
}

// Delete implements [extension.Target].
func (t *target) Delete(ctx context.Context, ref extension.Ref) error {
	ctx, done := t.startSpan(ctx, "delete", ref.Type)
	err := t.Target.Delete(ctx, ref)
	done(err)
	return err
}

// Detach implements [extension.Target].
func (t *target) Detach(ctx context.Context, ref extension.Ref) error {
	ctx, done := t.startSpan(ctx, "release", ref.Type)
	err := t.Target.Detach(ctx, ref)
	done(err)
	return err
}

// ConfigID implements [extension.Target].
func (t *target) ConfigID(ctx context.Context) (string, error) {
	ctx, done := t.startSpan(ctx, "configId", "")
	id, err := t.Target.ConfigID(ctx)
	done(err)
	return id, err
}
