package template

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// Body evaluates the fields of a resource that are sent to its provider, such as location, tags, sku and
// properties. An extension resource has only properties. The resource's dependencies must have been deployed.
// The caller owns the returned map.
func (p *Expansion) Body(r *Resource, rt Runtime) (map[string]any, error) {
	p.beginEvaluation(&r.charged.body)
	defer p.endEvaluation(&r.charged.body)
	body, err := p.body(&evaluator{p: p, loops: r.loops, rt: rt}, r)
	return body, p.publicError(err)
}

// KnownBody returns the part of [Expansion.Body] that is known before the deployment. unknown lists the JSON
// pointers of the other values.
func (p *Expansion) KnownBody(r *Resource) (body map[string]any, unknown []string, err error) {
	p.beginEvaluation(&r.charged.body)
	defer p.endEvaluation(&r.charged.body)
	unknown = []string{}
	body, err = p.body(&evaluator{p: p, loops: r.loops, unknown: &unknown}, r)
	return body, unknown, p.publicError(err)
}

func (p *Expansion) body(e *evaluator, r *Resource) (map[string]any, error) {
	e.resource = r
	body := map[string]any{}
	for _, m := range r.n.fields {
		if resourceFields[strings.ToLower(m.key)] {
			continue
		}
		v, err := e.result(m, e.join("", m.key))
		if err != nil {
			return nil, err
		}
		if _, isUnresolved := v.(unresolved); !isUnresolved {
			body[m.key] = Export(v)
		}
	}
	return body, nil
}

// publicError prepares an error for callers of the package: it adds the position to an unhandled errRuntime and
// redacts secrets.
func (p *Expansion) publicError(err error) error {
	if err == nil {
		return nil
	}
	var at *nodeRuntimeError
	if errors.As(err, &at) {
		e := core.AsError(at.n.errorf("%v", at.err))
		err = core.Errorf(e.Code, "%w", &locatedRuntimeError{e.Message}).WithTarget(e.Target)
	}
	return p.secrets.Error(err)
}

// Output is the value of one output.
type Output struct {
	Name  string
	Type  string
	Value any
	// Secure outputs are secrets, by their type or because they are Derived.
	Secure bool
	// Derived outputs have a plain type and were computed from a secret. The
	// parent deployment reads them like any other plain output.
	Derived bool `json:"-"`
	// SecretFields holds the paths, such as values.url, of the fields of the output's fields that were computed from a secret.
	SecretFields []string `json:"-"`
	// IsNull distinguishes a plain output that is null from one whose value was removed before it was stored.
	IsNull bool `json:",omitempty"`
	// Marked is Value with the marks of its secrets that read as null. It is nil if it has none.
	Marked any `json:"-"`
}

// ForParent returns the value for the expressions of the parent deployment.
func (o Output) ForParent() any {
	if o.Marked != nil {
		return o.Marked
	}
	return o.Value
}

// OutputsValue converts outputs to the form that reference() returns for a nested deployment. public is {name:
// {type, value}}, where outputs of a secure type have no value and derived values are wrapped in [Secret].
// secure maps the names of both kinds to their values.
func OutputsValue(outs []Output) (public, secure map[string]any) {
	public, secure = map[string]any{}, map[string]any{}
	for _, o := range outs {
		entry := map[string]any{"type": o.Type}
		if o.Secure {
			secure[o.Name] = o.ForParent()
		} else {
			entry["value"] = o.ForParent()
		}
		if o.Derived {
			entry["value"] = Secret{o.ForParent()}
		}
		public[o.Name] = entry
	}
	return public, secure
}

// Outputs evaluates the outputs in template order, omitting those whose condition is false.
func (p *Expansion) Outputs(rt Runtime) ([]Output, error) {
	p.beginEvaluation(&p.chargedOutputs)
	defer p.endEvaluation(&p.chargedOutputs)
	outs, _, err := p.outputs(&evaluator{p: p, rt: rt})
	return outs, p.publicError(err)
}

// KnownOutputs evaluates the outputs that are known before the deployment. unknown lists the names of the
// others.
func (p *Expansion) KnownOutputs() (outs []Output, unknown []string, err error) {
	p.beginEvaluation(&p.chargedOutputs)
	defer p.endEvaluation(&p.chargedOutputs)
	outs, unknown, err = p.outputs(&evaluator{p: p, unknown: &[]string{}})
	return outs, unknown, p.publicError(err)
}

func (p *Expansion) outputs(e *evaluator) (outs []Output, unknown []string, err error) {
	for _, n := range p.t.outputs {
		enabled, err := p.evalCondition(e, n.get("condition"))
		if err == nil && !enabled {
			continue
		}
		start, reads := p.charged, p.secretReads
		var v any
		if err == nil {
			v, err = p.output(e, n)
		}
		if e.unknown != nil && (err == nil && len(*e.unknown) > 0 || errors.Is(err, errRuntime)) {
			*e.unknown = nil
			unknown = append(unknown, n.key)
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		s, err := e.chargeExpanded(start, v)
		if err != nil {
			return nil, nil, err
		}
		// Outputs are copied several times on their way into the store.
		if err := e.charge(2 * s.text); err != nil {
			return nil, nil, err
		}
		declared := p.t.secureOutputs[n]
		secure := declared || s.secret || p.secretReads > reads
		e.noteOrigin(n.key, nil, v, secure)
		if declared {
			if err := e.registerComputedSecret(v); err != nil {
				return nil, nil, err
			}
		}
		if typeErr := p.checkValue(n, v, "output "+strconv.Quote(n.key), secure); typeErr != nil {
			return nil, nil, n.errorf("%s", typeErr.Message)
		}
		out := Output{
			Name: n.key, Type: p.t.declaredType(n), Value: Export(v), Secure: secure, Derived: secure && !declared, IsNull: isNull(v) && !secure,
			SecretFields: secretFields(v),
		}
		if s.redacted && p.t.depth > 0 {
			out.Marked = exportMarked(v)
		}
		outs = append(outs, out)
	}
	return outs, unknown, nil
}

// evalCondition evaluates a condition. A missing condition is true.
func (p *Expansion) evalCondition(e *evaluator, c *node) (bool, error) {
	if c == nil {
		return true, nil
	}
	v, err := e.node(c, "")
	if err != nil {
		return false, err
	}
	if _, isUnresolved := v.(unresolved); isUnresolved {
		return false, errRuntime
	}
	b, ok := v.(bool)
	if !ok {
		return false, c.errorf("a condition must be a bool, got %s", typeName(v))
	}
	return b, nil
}

func (p *Expansion) output(e *evaluator, n *node) (any, error) {
	c := n.get("copy")
	if c == nil {
		return e.node(n.get("value"), "")
	}
	input := c.get("input")
	if input == nil || c.get("count") == nil {
		return nil, c.errorf("the copy of an output must have count and input")
	}
	count, err := e.count(c.get("count"))
	if err != nil {
		return nil, err
	}
	return e.repeat(input, loop{resource: true}, count, "")
}

// Assertion is one assert of the template or of a resource.
type Assertion struct {
	// Name is the name of the assert. Resource is the symbol of its resource, or empty for a template-level
	// assert.
	Name, Resource string
	Passed         bool
}

// Asserts evaluates the asserts of the template and its resources. If rt is nil, it omits those that need a
// running deployment.
func (p *Expansion) Asserts(rt Runtime) ([]Assertion, error) {
	p.beginEvaluation(&p.chargedAsserts)
	defer p.endEvaluation(&p.chargedAsserts)
	var out []Assertion
	each := func(e *evaluator, list []*node, of string) error {
		for _, n := range list {
			v, err := e.node(n, "")
			if rt == nil && errors.Is(err, errRuntime) {
				continue
			}
			if err != nil {
				return p.publicError(err)
			}
			b, ok := v.(bool)
			if !ok {
				return n.errorf("an assert must be a bool, got %s", typeName(v))
			}
			out = append(out, Assertion{n.key, of, b})
		}
		return nil
	}
	if err := each(&evaluator{p: p, rt: rt}, p.t.asserts, ""); err != nil {
		return nil, err
	}
	for _, r := range p.Resources {
		if a := r.n.get("asserts"); a != nil && !r.Uncertain {
			if err := each(&evaluator{p: p, rt: rt, loops: r.loops}, a.fields, r.Symbol); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// ResourceOptions are a resource's @options.
type ResourceOptions struct {
	// OnlyIfNotExists leaves an existing resource unchanged.
	OnlyIfNotExists bool
	// RetryOn lists the error codes on which the resource is retried, at most RetryCount times.
	RetryOn    []string
	RetryCount int
	// WaitUntil is true if the deployment must wait until [Expansion.Ready] returns true. MaxWait limits the wait;
	// zero selects the engine's default.
	WaitUntil bool
	MaxWait   time.Duration

	until expression
	n     *node
}

// Options reads a resource's @options. Each is a list of arguments, as
// compilers write them, or an object.
func (p *Expansion) Options(r *Resource) (ResourceOptions, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var o ResourceOptions
	list := r.n.get("@options")
	if list == nil {
		return o, nil
	}
	if err := list.expectKind("@options", kindObject); err != nil {
		return o, err
	}
	e := &evaluator{p: p, loops: r.loops}
	for _, m := range list.fields {
		if allowed := r.optionNames(); !containsFold(allowed, m.key) {
			if containsFold([]string{"retryOn", "waitUntil"}, m.key) || r.Existing && strings.EqualFold(m.key, "onlyIfNotExists") {
				continue // Ignoring these writes nothing that the author ruled out.
			}
			return o, p.publicError(m.errorf("this resource has no option %q (allowed: %s)", m.key, listOr(allowed, "none")))
		}
		var err error
		switch strings.ToLower(m.key) {
		case "onlyifnotexists":
			o.OnlyIfNotExists = isEnabled(m)
		case "retryon":
			err = e.retryOption(&o, m, m.children())
		case "waituntil":
			err = e.waitOption(&o, m, m.children())
		}
		if err != nil {
			return o, p.publicError(err)
		}
	}
	return o, nil
}

// optionNames returns the @options that apply to a resource.
func (r *Resource) optionNames() []string {
	switch {
	case r.Existing:
		return []string{"nullIfNotFound", "retryOn"}
	case r.Deployment:
		return nil
	}
	return []string{"onlyIfNotExists", "retryOn", "waitUntil"}
}

// NullIfNotFound reports whether the resource reads as null when it is missing.
func (r *Resource) NullIfNotFound() bool {
	return r.Existing && isEnabled(r.n.get("@options").get("nullIfNotFound"))
}

// isEnabled reports whether an option without arguments is present and not false.
func isEnabled(option *node) bool {
	return option != nil && (option.kind != kindBool || isTrue(option))
}

func (e *evaluator) retryOption(o *ResourceOptions, m *node, args []*node) error {
	if len(args) == 0 {
		return m.errorf("retryOn requires a list of error codes")
	}
	o.RetryCount = 1
	for _, a := range args {
		v, err := e.static(a, "retryOn")
		if err != nil {
			return err
		}
		switch v := v.(type) {
		case int64:
			if v < 0 || v > 100 {
				return a.errorf("the count of retryOn must be from 0 to 100")
			}
			o.RetryCount = int(v)
		case []any:
			for _, c := range v {
				code, ok := c.(string)
				if !ok {
					return a.errorf("the error codes of retryOn must be strings")
				}
				o.RetryOn = append(o.RetryOn, code)
			}
		default:
			return a.errorf("retryOn accepts only a list of error codes and a count")
		}
	}
	return nil
}

func (e *evaluator) waitOption(o *ResourceOptions, m *node, args []*node) error {
	for _, a := range args {
		if c, ok := a.expr.(*call); ok && c.fn != nil && c.fn.name == "lambda" {
			o.WaitUntil, o.until, o.n = true, c, a
			continue
		}
		v, err := e.static(a, "waitUntil")
		if err != nil {
			return err
		}
		text, _ := v.(string)
		d, ok := parseDuration(text)
		if !ok {
			return a.errorf("waitUntil accepts only a lambda and a duration such as PT10M")
		}
		start := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
		o.MaxWait = d.addTo(start).Sub(start)
	}
	if !o.WaitUntil {
		return m.errorf("waitUntil requires a lambda")
	}
	return nil
}

// Ready evaluates the lambda of waitUntil for the live resource.
func (p *Expansion) Ready(r *Resource, o ResourceOptions, live map[string]any, rt Runtime) (bool, error) {
	p.beginEvaluation(&r.charged.ready)
	defer p.endEvaluation(&r.charged.ready)
	e := &evaluator{p: p, loops: r.loops, rt: rt}
	v, err := importValue(live)
	if err != nil {
		return false, err
	}
	f, err := e.lambda(&call{args: []expression{o.until}}, 0, 1, 1)
	if err == nil {
		v, err = f(v)
	}
	if err != nil {
		return false, p.publicError(e.locate(o.n, wrapCallError(err, &call{off: o.until.offset(), name: "waitUntil"})))
	}
	b, ok := v.(bool)
	if !ok {
		return false, o.n.errorf("the lambda of waitUntil must return a bool, got %s", typeName(v))
	}
	return b, nil
}
