package deploy

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/template"
)

// Validate plans a deployment and dry-runs it against every target that can be resolved in advance, without
// creating anything. It lists each resource under the ID that the deployment will report, if that is known.
// Errors have the same form as those of Deploy.
func (e *Engine) Validate(ctx context.Context, q Request) (*Validation, error) {
	r, err := e.dryRun(ctx, q)
	if err != nil {
		return nil, err
	}
	v := &Validation{}
	r.root.walk(func(n *node) {
		switch {
		case n.res.Existing:
		case n.res.Deployment:
			if n.child == nil {
				v.Unknown = append(v.Unknown, n.Name())
			}
		case n.res.Extension == nil && n.res.ResourceID == "", n.res.Extension != nil && n.ID.Provider == "", n.res.Uncertain:
			v.Unknown = append(v.Unknown, n.Name())
		default:
			v.Resources = append(v.Resources, n.DescribePlanned())
		}
	})
	slices.SortStableFunc(v.Resources, applier.CompareIDs)
	v.Resources = slices.CompactFunc(v.Resources, func(a, b Affected) bool { return a.Scope == nil && a.Key() == b.Key() })
	slices.Sort(v.Unknown)
	v.Credentials = r.credentialParameters()
	if err := r.root.failure(); err != nil {
		return v, err
	}
	if err := r.root.checkOutputs(); err != nil {
		return v, err
	}
	missing, err := r.missingNamespaces(ctx)
	for n, reason := range missing {
		v.Warnings = append(v.Warnings, n.Title()+": "+reason)
	}
	slices.Sort(v.Warnings)
	return v, err
}

// dryRun plans and previews a deployment and its nested deployments as far as they are known. The results are
// stored in the nodes: id, dest and ref if known, preview if the target accepted the resource, and err if it
// did not.
func (e *Engine) dryRun(ctx context.Context, q Request) (*run, error) {
	ctx, err := e.execution.Enter(ctx)
	if err != nil {
		return nil, err
	}
	q.Previous = nil
	r, err := e.start(ctx, q, applier.Validate)
	if err != nil {
		return nil, err
	}
	return r, r.root.dryRun(ctx)
}

func (f *frame) dryRun(ctx context.Context) error {
	for _, n := range f.nodes {
		if err := n.checkSupported(); err != nil && !n.res.Uncertain {
			n.Err = err
		}
	}
	if err := f.resolveTargets(ctx); err != nil {
		return err
	}
	if err := f.bindAll(ctx); err != nil {
		return err
	}
	for _, n := range f.inDependencyOrder() { // A module may declare the resource group in Azure that a later one reads.
		switch {
		case n.Err != nil || n.res.Existing || n.res.Uncertain:
		case n.res.Deployment:
			if err := n.dryRunNested(ctx); err != nil {
				if ctx.Err() != nil {
					return err
				}
				n.Err = err
			}
		case n.Bound:
			n.Err = f.r.Claim(n.Ref.ID, n.Item)
		}
	}
	return f.checkRules(ctx)
}

// inDependencyOrder returns the nodes in template order, except that each follows its dependencies.
func (f *frame) inDependencyOrder() (ordered []*node) {
	seen := make([]bool, len(f.nodes))
	var visit func(i int)
	visit = func(i int) {
		if !seen[i] {
			seen[i] = true
			for _, j := range f.nodes[i].Needs {
				visit(j)
			}
			ordered = append(ordered, f.nodes[i])
		}
	}
	for i := range f.nodes {
		visit(i)
	}
	return ordered
}

// dryRunNested dry-runs a nested deployment, unless planning it requires runtime values.
func (n *node) dryRunNested(ctx context.Context) error {
	p, err := n.f.expansion.Nested(n.res, nil)
	if template.NeedsRuntime(err) {
		return nil
	}
	if err != nil {
		return err
	}
	child, err := n.f.r.newFrame(n, p)
	if err != nil {
		return err
	}
	n.child = child
	if err := child.dryRun(ctx); err != nil {
		return err
	}
	return child.checkOutputs()
}

// credentialParameters returns the names of the parameters whose value is the kubeConfig of a scope.
func (r *run) credentialParameters() []string {
	kubeConfigs := map[string]bool{}
	for _, f := range r.root.frames() {
		for _, x := range f.expansion.Extensions {
			if s, err := x.Scope(x.Config); err == nil && s != nil && s.KubeConfig != "" {
				kubeConfigs[s.KubeConfig] = true
			}
		}
	}
	var names []string
	for name, v := range r.req.Parameters {
		if text, ok := v.(string); ok && kubeConfigs[text] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
