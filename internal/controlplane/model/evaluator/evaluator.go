// Package evaluator compiles and runs the rules on requests, which are written in the Common Expression Language. It follows
// the x-kubernetes-validations of custom resources, and uses Kubernetes' libraries of functions, types and costs.
//
// Only the server links this package. Others use it through [rule.Evaluator].
package evaluator

import (
	"context"
	"encoding/json"
	"runtime"
	"strings"
	"sync"
	"weak"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/store/recent"
)

const (
	// maxCachedRules limits the compiled rules of environments and registrations that a process retains.
	maxCachedRules = 1024
	// compilationItems is what compiling such a rule takes from a request's budget.
	compilationItems = 20
)

// Evaluator implements [rule.Evaluator], and caches what it compiles.
type Evaluator struct {
	// schemas maps a weak pointer to a schema to a function that returns its compiledSchema. An entry ends with its schema.
	schemas sync.Map

	mu    sync.Mutex
	rules *recent.Map[*program]
}

var _ rule.Evaluator = (*Evaluator)(nil)

// New returns an evaluator. It prepares nothing until it meets a rule.
func New() *Evaluator { return &Evaluator{rules: recent.NewMap[*program](maxCachedRules)} }

// compiled returns the rules and the types of a schema.
func (e *Evaluator) compiled(s *schema.Schema) *compiledSchema {
	key := weak.Make(s)
	entry, ok := e.schemas.Load(key)
	if !ok {
		shape := s.Shape()
		if entry, ok = e.schemas.LoadOrStore(key, sync.OnceValue(func() *compiledSchema { return compileSchema(shape) })); !ok {
			runtime.AddCleanup(s, func(key weak.Pointer[schema.Schema]) { e.schemas.Delete(key) }, key)
		}
	}
	return entry.(func() *compiledSchema)()
}

// CheckSchema implements [rule.Evaluator].
func (e *Evaluator) CheckSchema(s *schema.Schema) error {
	if !s.HasRules() {
		return nil
	}
	problems := e.compiled(s).problems
	if len(problems) == 0 {
		return nil
	}
	problems = problems[:min(len(problems), maxViolations)]
	texts := make([]string, len(problems))
	for i, p := range problems {
		texts[i] = p.Target + ": " + p.Message
	}
	return core.Errorf(core.CodeInvalidContent, "%s", strings.Join(texts, "; ")).WithDetails(problems...)
}

// CheckRule implements [rule.Evaluator].
func (e *Evaluator) CheckRule(ctx context.Context, r arm.Rule) error {
	p, err := e.program(ctx, r)
	if err == nil && p.problem != nil {
		return core.Errorf(core.CodeInvalidContent, "%w", p.problem)
	}
	return err
}

// program compiles a rule of an environment or a registration. Such a rule may apply to several types and versions, so its
// self has no static type.
func (e *Evaluator) program(ctx context.Context, r arm.Rule) (*program, error) {
	r.ResourceTypes = nil
	key, _ := json.Marshal(r) // Wire types are always encodable.
	e.mu.Lock()
	p, ok := e.rules.Get(string(key))
	e.mu.Unlock()
	if ok {
		return p, nil
	}
	if err := spend(ctx, compilationItems); err != nil {
		return nil, err
	}
	p = untypedScope().compile(r, nil)
	p.checkCost(1)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.rules.Put(string(key), p)
	return p, nil
}

// spend takes units of work from the budget of a request.
func spend(ctx context.Context, items int) error {
	if budget.From(ctx).Take(items) < items {
		return core.Errorf(core.CodeTooLarge, "the rules of this request need more than its %d units of work: send less at a time",
			budget.Request.Items)
	}
	return nil
}
