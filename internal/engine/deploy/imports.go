package deploy

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/template"
)

// readDestination builds a destination from an import's configuration.
func (r *run) readDestination(x *template.Extension, config map[string]any) (*applier.Destination, error) {
	scope, err := x.Scope(config)
	if err != nil {
		return nil, err
	}
	if scope != nil && scope.Type == template.ScopeUserOwned {
		if err := checkKubeConfig(&r.req, x, scope); err != nil {
			return nil, err
		}
	}

	return r.NewDestination(applier.Import{
		Alias: x.Alias, Provider: x.Provider, Version: x.Version, Scope: scope, Config: config, Secure: x.Secure, Errorf: x.Errorf,
	})
}

// checkKubeConfig rejects a kubeConfig in a recipe, whose target the environment determines, and a plain-text
// kubeConfig, because templates are stored and returned to clients.
func checkKubeConfig(q *Request, x *template.Extension, s *template.Scope) error {
	if q.Kind != "" {
		return x.Errorf("import %q sets a kubeConfig: leave it empty, because the environment determines where a recipe's "+
			"resources are deployed", x.Alias)
	}
	if !s.Secure && s.KubeConfig != "" && len(x.Unknown) == 0 {
		return x.Errorf("import %q has a kubeConfig in plain text: declare a parameter of type securestring and pass the kubeConfig "+
			"through it, so that it is never stored", x.Alias)
	}
	return nil
}

// destinationOf returns the destination of an import. It resolves the target if that was not possible in
// advance, for example because this run creates the scope. In a preview, the destination then has no target.
func (f *frame) destinationOf(ctx context.Context, x *template.Extension) (*applier.Destination, error) {
	lazy := f.destinations[x]
	lazy.mu.Lock()
	defer lazy.mu.Unlock()
	if lazy.dest != nil && (lazy.dest.Target != nil || f.r.mode.Partial()) {
		return lazy.dest, nil
	}
	config, err := evaluate(ctx, f, func(rt template.Runtime) (map[string]any, error) { return f.expansion.Configuration(x, rt) })
	if err != nil {
		return nil, err
	}
	p, err := f.r.readDestination(x, config)
	if err != nil {
		return nil, err
	}
	if err := f.r.Resolve(ctx, p); err != nil && !(f.r.mode.Partial() && mayResolveLater(p, err)) {
		return nil, wrapImportError(ctx, x, err)
	}
	lazy.dest = p
	return p, nil
}

// wrapImportError adds the import's alias to err, preserving its code and details.
func wrapImportError(ctx context.Context, x *template.Extension, err error) error {
	if ctx.Err() != nil {
		return err
	}
	e := core.AsError(err)
	return core.Errorf(e.Code, "import %q: %w", x.Alias, err).WithTarget(x.Alias).WithDetails(e.Details...)
}

// isScopeMissing reports whether err means that the resource a scope refers to does not exist.
func isScopeMissing(err error) bool {
	return core.IsCode(err, core.CodeNotFound) || core.IsCode(err, extension.CodeScopeGone)
}

// mayResolveLater reports whether a destination that failed to resolve with err could still be created by a
// dependency.
func mayResolveLater(p *applier.Destination, err error) bool {
	return isScopeMissing(err) || (p.Scope.Type == template.ScopeRadial && core.IsCode(err, core.CodeTarget))
}
