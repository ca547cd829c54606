package evaluator

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/library"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// The limits of the estimated cost of one rule and of the rules of a schema are those of Kubernetes.
const (
	maxRuleCost   = 10_000_000
	maxSchemaCost = 100_000_000
)

const (
	maxExpressionLength = 4096
	maxMessageLength    = 1024
	lowerCost           = "simplify the expression, or set maxItems, maxProperties and maxLength for what it reads"
)

// program is a compiled rule.
type program struct {
	arm.Rule
	// problem says why the rule cannot run.
	problem            error
	condition, message cel.Program
	// fieldPath has the names in Rule.FieldPath.
	fieldPath []string
	// cost and messageCost are the estimates for one value.
	cost, messageCost                          uint64
	usesOldSelf, usesResource, usesEnvironment bool
}

func (p *program) optionalOldSelf() bool { return p.OptionalOldSelf != nil && *p.OptionalOldSelf }

// compile compiles a rule for the values of a node, which is nil if they have no schema.
func (s *scope) compile(r arm.Rule, n *node) *program {
	p := &program{Rule: r}
	if p.problem = checkFields(r); p.problem == nil {
		p.fieldPath, p.problem = parseFieldPath(r.FieldPath, n)
	}
	if p.problem == nil {
		p.problem = s.compileExpressions(p)
	}
	return p
}

func checkFields(r arm.Rule) error {
	reasons := []string{rule.ReasonInvalid, rule.ReasonForbidden, rule.ReasonRequired, rule.ReasonDuplicate}
	switch {
	case strings.TrimSpace(r.Rule) == "":
		return errors.New("rule is required")
	case max(len(r.Rule), len(r.MessageExpression), len(r.Message), len(r.FieldPath)) > maxExpressionLength:
		return fmt.Errorf("each field of a rule may have at most %d bytes", maxExpressionLength)
	case strings.ContainsAny(strings.TrimSpace(r.Message), "\r\n"):
		return errors.New("message must be one line")
	case r.Reason != "" && !slices.Contains(reasons, r.Reason):
		return fmt.Errorf("reason must be one of %s", strings.Join(reasons, ", "))
	case r.ResourceTypes != nil:
		return errors.New("only the rules of an environment have resourceTypes")
	}
	return nil
}

func (s *scope) compileExpressions(p *program) error {
	environment := s.plain
	if p.optionalOldSelf() {
		environment = s.optional
	}
	env, err := environment()
	if err != nil {
		return err
	}
	var checked *cel.Ast
	if checked, p.condition, p.cost, err = s.compileExpression(env, p.Rule.Rule, cel.BoolType); err != nil {
		return fmt.Errorf("rule %w", err)
	}
	for _, reference := range checked.NativeRep().ReferenceMap() {
		p.usesOldSelf = p.usesOldSelf || reference.Name == varOldSelf
		p.usesResource = p.usesResource || reference.Name == varResource
		p.usesEnvironment = p.usesEnvironment || reference.Name == varEnvironment
	}
	if p.OptionalOldSelf != nil && !p.usesOldSelf {
		return errors.New("optionalOldSelf is set, but the rule does not use oldSelf")
	}
	if p.MessageExpression == "" {
		return nil
	}
	if _, p.message, p.messageCost, err = s.compileExpression(env, p.MessageExpression, cel.StringType); err != nil {
		return fmt.Errorf("messageExpression %w", err)
	}
	return nil
}

// compileExpression returns an error that continues a sentence about the expression.
func (s *scope) compileExpression(env *cel.Env, text string, want *cel.Type) (*cel.Ast, cel.Program, uint64, error) {
	checked, issues := env.Compile(text)
	if issues.Err() != nil {
		first := issues.Errors()[0]
		return nil, nil, 0, fmt.Errorf("does not compile at %d:%d: %s", first.Location.Line(), first.Location.Column()+1,
			core.Truncate(first.Message, maxMessageLength))
	}
	if got := checked.OutputType(); !got.IsExactType(want) && !got.IsExactType(cel.DynType) {
		return nil, nil, 0, fmt.Errorf("must evaluate to a %s, not to a %s", want, got)
	}
	cost, err := env.EstimateCost(checked, &library.CostEstimator{SizeEstimator: s})
	if err != nil {
		return nil, nil, 0, fmt.Errorf("has no estimate of its cost: %w", err)
	}
	// The base environment counts the cost, and stops an evaluation at celconfig.PerCallLimit.
	compiled, err := env.Program(checked, cel.InterruptCheckFrequency(celconfig.CheckFrequency))
	if err != nil {
		return nil, nil, 0, fmt.Errorf("does not compile: %w", err)
	}
	return checked, compiled, cost.Max, nil
}

// checkCost returns the estimated cost of a rule that runs for count values. A rule that exceeds the limit gets a problem instead.
func (p *program) checkCost(count uint64) uint64 {
	cost := min(p.cost, maxRuleCost+1) * count
	if p.problem == nil && max(cost, p.messageCost) > maxRuleCost {
		p.problem = fmt.Errorf("the estimated cost exceeds %d: %s", maxRuleCost, lowerCost)
	}
	if p.problem != nil {
		return 0
	}
	return cost + p.messageCost
}

// summary returns the expression on one line.
func (p *program) summary() string {
	return core.Truncate(strings.Join(strings.Fields(p.Rule.Rule), " "), maxMessageLength)
}

// staticMessage returns the message that needs no evaluation.
func (p *program) staticMessage() string {
	return cmp.Or(core.Truncate(strings.TrimSpace(p.Message), maxMessageLength), "failed rule: "+p.summary())
}

var (
	fieldStep = lazyregexp.New(`^(?:\.([^.\[\]\s]+)|\['((?:[^'\\\r\n]|\\['\\])*)'\])`)
	escaped   = lazyregexp.New(`\\(.)`)
)

// parseFieldPath returns the names in a path such as .a['b.c'], which must exist below n unless that has no schema.
func parseFieldPath(path string, n *node) (names []string, err error) {
	for rest := path; rest != ""; {
		step := fieldStep().FindStringSubmatch(rest)
		if step == nil {
			return nil, fmt.Errorf("fieldPath %.80q must consist of steps such as .name and ['name']", path)
		}
		name := step[1] + escaped().ReplaceAllString(step[2], "$1")
		if n != nil && !n.dynamic && !n.open && n.property(name) == nil {
			return nil, fmt.Errorf("fieldPath %.80q names a property that the schema does not declare", path)
		}
		names, rest, n = append(names, name), rest[len(step[0]):], n.property(name)
	}
	return names, nil
}
