package evaluator

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	celconfig "k8s.io/apiserver/pkg/apis/cel"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
)

const (
	// maxSchemaRules limits the rules of one schema.
	maxSchemaRules = 500
	// maxTypedValues limits the values that have static types in the rules of one schema, because references can multiply them.
	maxTypedValues = 100_000
	// unbounded is the number of values in a list or a map that has no limit.
	unbounded = celconfig.MaxRequestSizeBytes
	// maxRevisits limits how often the number of a node's values grows before it counts as unbounded.
	maxRevisits = 8
)

// compiledSchema holds the rules of a schema at their nodes.
type compiledSchema struct {
	root *node
	// problems are the reasons to refuse the schema. The Target of each is a path in the schema.
	problems []core.Error
}

func compileSchema(shape schema.Shape) *compiledSchema {
	nodes := buildNodes(shape)
	c := &compiledSchema{root: nodes[0]}
	found := map[*node]*occurrence{}
	c.root.locate(found, 1, false)
	typed, count, total := maxTypedValues, 0, uint64(0)
	for _, n := range nodes {
		var s *scope
		for _, declared := range n.shape.Rules() {
			rules, err := readRules(declared)
			if count += len(rules); count > maxSchemaRules {
				err = fmt.Errorf("a schema may have at most %d rules", maxSchemaRules)
			}
			if err != nil {
				c.add(n, declared.Path, &program{problem: err})
				continue
			}
			if s == nil {
				s = newScope(n.finite(nil, &typed))
			}
			for i, r := range rules {
				p := s.compile(r, n)
				if p.usesOldSelf && found[n].uncorrelated && p.problem == nil {
					p.problem = errors.New("oldSelf cannot be used within a list whose items cannot be matched with the stored ones: " +
						"give the list x-kubernetes-list-type map and x-kubernetes-list-map-keys, or move the rule to the list")
				}
				if total += p.checkCost(found[n].count(s)); total > maxSchemaCost && p.problem == nil {
					p.problem = fmt.Errorf("the estimated cost of all rules exceeds %d: %s", maxSchemaCost, lowerCost)
				}
				c.add(n, fmt.Sprintf("%s[%d]", declared.Path, i), p)
			}
		}
	}
	return c
}

func (c *compiledSchema) add(n *node, path string, p *program) {
	n.rules = append(n.rules, p)
	if p.problem != nil {
		c.problems = append(c.problems, *core.Errorf(core.CodeInvalidContent, "%v", p.problem).WithTarget(path))
	}
}

func readRules(declared schema.DeclaredRules) (rules []arm.Rule, err error) {
	if declared.Conditional {
		return nil, errors.New("a branch of anyOf or oneOf cannot have rules: move them to the schema that has the branches")
	}
	raw, _ := json.Marshal(declared.Value) // It was decoded from JSON.
	d := json.NewDecoder(bytes.NewReader(raw))
	d.DisallowUnknownFields()
	err = d.Decode(&rules)
	if _, mistyped := errors.AsType[*json.UnmarshalTypeError](err); mistyped {
		return nil, errors.New("must be a list of objects with the strings rule, message, messageExpression, reason and fieldPath, " +
			"and the boolean optionalOldSelf")
	}
	return rules, err
}

// occurrence says where the values of a node can be in a request.
type occurrence struct {
	// most is their greatest number.
	most int64
	// uncorrelated means that a value may be within a list whose items have no keys.
	uncorrelated bool
	visits       int
}

// count returns how often a rule may run. Without a limit, that is as often as the smallest value fits into a request.
func (o *occurrence) count(s *scope) uint64 {
	if o.most < unbounded {
		return uint64(o.most)
	}
	return uint64(unbounded / (s.self.MinSerializedSize + 1))
}

// locate records the occurrences of n and its parts.
func (n *node) locate(found map[*node]*occurrence, most int64, uncorrelated bool) {
	if n == nil || !n.hasRules {
		return
	}
	o := found[n]
	if o == nil {
		o = &occurrence{}
		found[n] = o
	} else if most <= o.most && (o.uncorrelated || !uncorrelated) {
		return
	}
	if o.visits++; o.visits > maxRevisits {
		most = unbounded
	}
	o.most, o.uncorrelated = max(o.most, most), o.uncorrelated || uncorrelated
	times := func(limit *int64) int64 {
		if limit == nil {
			return unbounded
		}
		return min(o.most**limit, unbounded)
	}
	for _, name := range n.names {
		n.property(name).locate(found, o.most, o.uncorrelated)
	}
	n.additional.locate(found, times(n.MaxProperties()), o.uncorrelated)
	n.items.locate(found, times(n.MaxItems()), o.uncorrelated || n.listType != "map")
}
