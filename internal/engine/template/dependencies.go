package template

import (
	"slices"
	"strings"
)

// resolveDependencies sets r.DependsOn to the explicit and implicit dependencies of r.
func (p *Expansion) resolveDependencies(r *Resource) error {
	e := &evaluator{p: p, loops: r.loops}
	list, err := r.n.section("dependsOn", kindArray)
	if err != nil {
		return err
	}
	for _, n := range list {
		name, err := e.staticString(n, "an entry of dependsOn")
		if p.awaitsParent(err) {
			continue
		}
		if err != nil {
			return err
		}
		targets := p.findDependency(r, name)
		if err := e.step(2 * len(targets)); err != nil {
			return err
		}
		if len(targets) == 0 && name != "" && !p.hasUnknownNames && !p.loopNames[strings.ToLower(name)] {
			if p.tainted(n) {
				return n.errorf("no resource of this template matches this entry of dependsOn")
			}
			return n.errorf("dependsOn refers to %q, but no resource of this template has that name%s", name, didYouMean(name, p.names()))
		}
		r.DependsOn = append(r.DependsOn, targets...)
	}
	for _, m := range r.n.fields {
		switch strings.ToLower(m.key) {
		case "dependson", "copy", "resources", "metadata":
		default:
			r.DependsOn = append(r.DependsOn, p.referencedResources(e, m)...)
		}
	}
	if r.Extension != nil {
		r.DependsOn = append(r.DependsOn, r.Extension.deps...)
	}
	deps := slices.DeleteFunc(uniqueResources(r.DependsOn), func(d *Resource) bool { return d.Skipped })
	slices.SortFunc(deps, func(a, b *Resource) int { return a.order - b.order })
	r.DependsOn = deps
	return nil
}

// findDependency returns the resources that an entry of r's dependsOn refers to. If several children share a
// short name, those closest to r are preferred.
func (p *Expansion) findDependency(r *Resource, name string) []*Resource {
	name = strings.TrimRight(name, "/")
	found := p.find(name)
	if len(found) == 0 {
		found = p.find(strings.TrimPrefix(name, "/"))
	}
	if len(found) < 2 || p.index[strings.ToLower(name)] != nil {
		return found
	}
	found = slices.DeleteFunc(found, func(d *Resource) bool { return d == r })
	for parent := r.Name; strings.Contains(parent, "/"); {
		if p.budget.step(len(found)*(2+len(parent)/bytesPerStep)) != nil {
			break // The caller reports the exceeded budget.
		}
		parent = parent[:strings.LastIndex(parent, "/")]
		sibling := parent + "/" + name
		near := slices.DeleteFunc(slices.Clone(found), func(d *Resource) bool { return !strings.EqualFold(d.Name, sibling) })
		if len(near) > 0 {
			return near
		}
	}
	return found
}

// referencedResources returns the resources that reference(), references() and list*() calls in n refer to by
// symbol or name. A call with a resource ID and an API version creates no dependency: it reads the current
// state of the resource.
func (p *Expansion) referencedResources(e *evaluator, n *node) []*Resource {
	if n == nil || n.innerScope || n.data || e.step(1+len(n.text)/bytesPerStep) != nil {
		return nil
	}
	var found []*Resource
	for _, m := range n.children() {
		found = append(found, p.referencedResources(e, m)...)
	}
	for _, x := range []expression{n.expr, n.keyExpr} {
		if x == nil {
			continue
		}
		_ = walk(x, func(x expression) error {
			c, ok := x.(*call)
			if !ok || c.fn == nil || len(c.args) == 0 {
				return nil
			}
			switch c.fn.name {
			case "reference", "references", "list", "invokeResourceMethod", "resourceInfo":
			default:
				return nil
			}
			v, err := e.expr(c.args[0])
			if err != nil {
				// The name depends on runtime state, a lambda or a property loop, so the dependency must be
				// declared in dependsOn.
				return nil
			}
			name, _ := v.(string)
			if c.fn.name == "resourceInfo" || strings.HasPrefix(name, "/") && len(c.args) > 1 {
				return nil
			}
			targets := p.find(name)
			found = append(found, targets...)
			return e.step(2*len(targets) + len(name)/bytesPerStep)
		})
	}
	return found
}

// checkCycles rejects circular dependencies with an error that lists the cycle.
func (p *Expansion) checkCycles() error {
	state := map[*Resource]cellState{}
	var chain []*Resource
	var visit func(r *Resource) error
	visit = func(r *Resource) error {
		switch state[r] {
		case cellDone:
			return nil
		case cellBusy:
			var names []string
			for _, c := range chain[slices.Index(chain, r):] {
				names = append(names, c.Symbol)
			}
			return r.Errorf("resources depend on each other: %s → %s", strings.Join(names, " → "), r.Symbol)
		}
		state[r] = cellBusy
		chain = append(chain, r)
		for _, d := range r.DependsOn {
			if err := visit(d); err != nil {
				return err
			}
		}
		chain = chain[:len(chain)-1]
		state[r] = cellDone
		return nil
	}
	for _, r := range p.Resources {
		if err := visit(r); err != nil {
			return err
		}
	}
	return nil
}
