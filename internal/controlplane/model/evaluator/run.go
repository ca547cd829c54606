package evaluator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/common"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
)

const (
	// maxViolations limits the violations of one request that refuse it, and also those that do not.
	maxViolations = 50
	// costPerItem is the cost of rules that makes one unit of work in a request's budget.
	costPerItem = 1000
	// timeLimit ends rules whose cost understates their work, such as comparisons of large values that have no schema.
	timeLimit = 5 * time.Second
)

// Reasons for which a rule has no result.
var (
	errTooCostly = errors.New("exceeds the limit of its cost, so no further rules ran")
	errSecret    = errors.New("reads a value that is stored as a secret, which it may not " +
		"(all parameters are, while their template cannot be fetched)")
)

// run is the evaluation of one request.
type run struct {
	rule.Request
	ctx                context.Context
	open, closed       view
	resource, location ref.Val
	// source is that of the current rules, and established is as in [rule.Set].
	source      string
	established bool
	cost        uint64
	// stopped is set when no further rule may run.
	stopped            bool
	refused, tolerated []rule.Violation
}

// Evaluate implements [rule.Evaluator].
func (e *Evaluator) Evaluate(ctx context.Context, q rule.Request) ([]rule.Violation, error) {
	if len(q.Sets) == 0 && !q.Schema.HasRules() {
		return nil, nil
	}
	programs := make([][]*program, len(q.Sets))
	for i, set := range q.Sets {
		for _, r := range set.Rules {
			p, err := e.program(ctx, r)
			if err != nil {
				return nil, err
			}
			programs[i] = append(programs[i], p)
		}
	}
	root := e.compiled(q.Schema).root
	limited, cancel := context.WithTimeout(ctx, timeLimit)
	defer cancel()
	r := &run{Request: q, ctx: limited, open: view{reveals: true}}
	shown := r.prepare(&r.closed)
	// The rules of the type come last, so that one that only warns cannot stop the others.
	for i, set := range q.Sets {
		r.source, r.established = set.Source, set.Established
		r.check(&place{node: root, seen: shown, shown: shown}, programs[i], &r.closed)
	}
	if r.source, r.established = "", true; root.hasRules {
		seen := shown
		if r.closed.hides {
			seen = r.prepare(&r.open)
		}
		r.walk(&place{node: root, seen: seen, shown: shown})
	}
	return append(r.refused, r.tolerated...), cmp.Or(ctx.Err(), spend(ctx, int(r.cost/costPerItem)))
}

func (r *run) prepare(w *view) pair {
	p := pair{now: w.prepare(r.New.Properties)}
	if r.Old != nil {
		p.old = w.prepare(r.Old.Properties)
	}
	return p
}

// walk checks the rules of the type for a value and its parts.
func (r *run) walk(at *place) {
	r.check(at, at.node.rules, &r.open)
	for part := range at.parts {
		if r.stopped {
			return
		}
		r.walk(part)
	}
}

func (r *run) check(at *place, programs []*program, w *view) {
	for _, p := range programs {
		switch {
		case r.stopped, p.usesEnvironment && r.EnvironmentUnknown:
		case p.problem != nil && r.Stored:
		case p.problem != nil:
			r.report(at, p, "has a rule that cannot run: "+p.problem.Error(), r.sameProperties())
		case p.usesOldSelf && (r.Stored || at.seen.old == nil && !p.optionalOldSelf()):
		default:
			r.checkRule(at, p, w)
		}
	}
}

func (r *run) checkRule(at *place, p *program, w *view) {
	result, err := r.evaluate(p.condition, &variables{run: r, view: w, program: p, node: at.node, values: at.seen})
	if result == types.True || errors.Is(err, errSecret) && r.Stored && r.source == "" {
		return
	}
	if errors.Is(err, errTooCostly) { // The rules that did not run may be new to the resource.
		isNew := func(s rule.Set) bool { return !s.Established }
		r.report(at, p, fmt.Sprintf("the rule %q %v", p.summary(), err), r.sameProperties() && !r.Moved && !slices.ContainsFunc(r.Sets, isNew))
		r.stopped = true
		return
	}
	tolerated := r.tolerates(at, p, w, err)
	switch {
	case errors.Is(err, errSecret):
		r.report(at, p, fmt.Sprintf("the rule %q %v", p.summary(), err), tolerated)
	case result != types.False:
		r.report(at, p, fmt.Sprintf("the rule %q cannot be evaluated: %s", p.summary(), r.explain(at, p)), tolerated)
	default:
		r.report(at, p, r.message(at, p), tolerated)
	}
}

// tolerates reports whether a failed rule only warns, because the request changes none of the values that make the rule fail.
func (r *run) tolerates(at *place, p *program, w *view, failure error) bool {
	switch {
	case r.Old == nil || p.usesEnvironment && r.Moved || !at.unchanged():
		return false
	case (p.usesOldSelf || errors.Is(failure, errSecret)) && !r.sameProperties():
		return false
	case !p.usesResource || maps.Equal(r.Old.Tags, r.New.Tags) && r.Old.Namespace == r.New.Namespace:
		return true
	}
	before, err := r.evaluate(p.condition, &variables{run: r, view: w, program: p, node: at.node, values: at.seen, earlier: true})
	return before != types.True && !errors.Is(err, errTooCostly)
}

func (r *run) sameProperties() bool {
	return r.Old != nil && reflect.DeepEqual(r.Old.Properties, r.New.Properties)
}

// message returns the message of a rule that is false.
func (r *run) message(at *place, p *program) string {
	if p.message != nil {
		result, _ := r.evaluate(p.message, &variables{run: r, view: &r.closed, program: p, node: at.node, values: at.shown})
		if text, ok := result.(types.String); ok && isMessage(strings.TrimSpace(string(text))) {
			return strings.TrimSpace(string(text))
		}
	}
	return p.staticMessage()
}

func isMessage(text string) bool {
	return text != "" && len(text) <= maxMessageLength && !strings.ContainsFunc(text, unicode.IsControl)
}

// explain says why a rule has no result. An error may quote values, so it comes from a second evaluation without secrets.
func (r *run) explain(at *place, p *program) string {
	_, err := r.evaluate(p.condition, &variables{run: r, view: &r.closed, program: p, node: at.node, values: at.shown})
	if errors.Is(err, errSecret) {
		return "the cause is not shown, because the rule reads a secret"
	} else if err == nil {
		return "its result is not a bool"
	}
	return core.Truncate(strings.Join(strings.Fields(err.Error()), " "), maxMessageLength)
}

// evaluate runs an expression and counts its cost. The result is nil if there is an error.
func (r *run) evaluate(expression cel.Program, v *variables) (ref.Val, error) {
	if r.cost > celconfig.RuntimeCELCostBudget || r.ctx.Err() != nil {
		return nil, errTooCostly
	}
	v.view.touched, v.view.respelled = false, ""
	result, details, err := expression.ContextEval(r.ctx, v)
	if cost := details.ActualCost(); cost != nil {
		r.cost += min(*cost, celconfig.RuntimeCELCostBudget)
	}
	_, canceled := errors.AsType[interpreter.EvalCancelledError](err)
	switch {
	case canceled || r.cost > celconfig.RuntimeCELCostBudget || err != nil && r.ctx.Err() != nil:
		return nil, errTooCostly
	case v.view.touched:
		return nil, errSecret
	case err != nil:
		return nil, err
	case result == types.True && v.view.respelled != "": // The recipe may never see the value that has met the rule.
		return nil, fmt.Errorf("a property differs only in case from %.80q: spell it that way", v.view.respelled)
	}
	return result, nil
}

func (r *run) report(at *place, p *program, message string, tolerated bool) {
	v := rule.Violation{
		Source: r.source, Path: at.path(p.fieldPath...), Reason: cmp.Or(p.Reason, rule.ReasonInvalid), Message: message,
		Tolerated: tolerated && r.established || r.source == "" && r.Inactive, FromEnvironment: r.source != "" || p.usesEnvironment,
	}
	list := &r.refused
	if v.Tolerated {
		list = &r.tolerated
	}
	if len(*list) < maxViolations && !slices.Contains(*list, v) {
		*list = append(*list, v)
	}
	r.stopped = r.stopped || len(r.refused) == maxViolations
}

// variables implements [interpreter.Activation] for one evaluation.
type variables struct {
	run     *run
	view    *view
	program *program
	node    *node
	values  pair
	// earlier selects the name and the tags of the stored resource.
	earlier bool
}

// Parent implements [interpreter.Activation].
func (v *variables) Parent() interpreter.Activation { return nil }

// ResolveName implements [interpreter.Activation].
func (v *variables) ResolveName(name string) (any, bool) {
	r := v.run
	switch {
	case name == varSelf:
		return v.view.value(v.values.now, v.node), true
	case name == varOldSelf && v.values.old == nil:
		return types.OptionalNone, v.program.optionalOldSelf()
	case name == varOldSelf && v.program.optionalOldSelf():
		return types.OptionalOf(v.view.value(v.values.old, v.node)), true
	case name == varOldSelf:
		return v.view.value(v.values.old, v.node), true
	case name == varResource && v.earlier:
		return describeResource(*r.Old), true
	case name == varResource:
		if r.resource == nil {
			r.resource = describeResource(r.New)
		}
		return r.resource, true
	case name == varEnvironment:
		if r.location == nil {
			r.location = describe(varEnvironment, r.Environment.ID, r.Environment.Tags, map[string]any{})
		}
		return r.location, true
	}
	return nil, false
}

func describeResource(s rule.State) ref.Val {
	return describe(varResource, s.ID, s.Tags, map[string]any{"group": s.ID.Group(), "type": s.ID.Type(), "namespace": s.Namespace})
}

// describe returns the value of a variable of contextSchema. The id and the name of a missing resource are empty.
func describe(variable string, id core.ID, tags map[string]string, fields map[string]any) ref.Val {
	converted := make(map[string]any, len(tags))
	for name, value := range tags {
		converted[name] = value
	}
	fields["id"], fields["name"], fields["tags"] = "", "", converted
	if !id.IsZero() {
		fields["id"], fields["name"] = id.String(), id.Name()
	}
	return common.UnstructuredToVal(fields, contextNode().property(variable))
}
