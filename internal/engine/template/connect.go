package template

import (
	"slices"
	"strings"
)

// connect finds what a resource depends on.
func (p *Plan) connect(r *Resource) error {
	e := &evaluator{p: p, loops: r.loops}
	list, err := r.n.section("dependsOn", kindArray)
	if err != nil {
		return err
	}
	for _, n := range list {
		name, err := e.text(n, "an entry of dependsOn")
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
		if len(targets) == 0 && name != "" && !p.unnamed && !p.loopNames[strings.ToLower(name)] {
			if p.tainted(n) {
				return n.errorf("dependsOn names what is no resource of this template")
			}
			return n.errorf("dependsOn names %q, which is no resource of this template%s", name, didYouMean(name, p.names()))
		}
		r.DependsOn = append(r.DependsOn, targets...)
	}
	for _, m := range r.n.members {
		switch strings.ToLower(m.key) {
		case "dependson", "copy", "resources", "metadata":
		default:
			r.DependsOn = append(r.DependsOn, p.readBy(e, m)...)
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

// findDependency returns the resources that an entry of r's dependsOn names. A
// short name that several children have means those nearest to r, if any.
func (p *Plan) findDependency(r *Resource, name string) []*Resource {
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

// readBy returns the resources that reference(), references() and list… inside
// n name by symbol or by name. A resource named by its id is none of them, as
// long as the call says of which version: it is read as it is at the time.
func (p *Plan) readBy(e *evaluator, n *node) []*Resource {
	if n == nil || n.own || n.data || e.step(1+len(n.text)/bytesPerStep) != nil {
		return nil
	}
	var found []*Resource
	for _, m := range n.contents() {
		found = append(found, p.readBy(e, m)...)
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
				// The name itself needs a running deployment, a lambda or a
				// property loop: dependsOn has to say it.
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

// checkCycles refuses resources that wait for each other, naming the chain.
func (p *Plan) checkCycles() error {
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
