package evaluator

import (
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/cost"
	"cel.dev/cel-go/common/types"
	"k8s.io/apimachinery/pkg/util/version"
	kubecel "k8s.io/apiserver/pkg/cel"
	"k8s.io/apiserver/pkg/cel/common"
	"k8s.io/apiserver/pkg/cel/environment"

	"github.com/radial-project/radial/internal/core/schema"
)

// The variables of a rule.
const (
	varSelf        = "self"
	varOldSelf     = "oldSelf"
	varResource    = "resource"
	varEnvironment = "environment"
)

// contextSchema describes the variables beside self and oldSelf. Its limits only serve the estimates of costs.
const contextSchema = `{
  "properties": {
    "resource": {"properties": {
      "id": {"$ref": "#/$defs/text"}, "name": {"$ref": "#/$defs/text"}, "group": {"$ref": "#/$defs/text"},
      "type": {"$ref": "#/$defs/text"}, "namespace": {"$ref": "#/$defs/text"}, "tags": {"$ref": "#/$defs/tags"}
    }},
    "environment": {"properties": {"id": {"$ref": "#/$defs/text"}, "name": {"$ref": "#/$defs/text"}, "tags": {"$ref": "#/$defs/tags"}}}
  },
  "$defs": {
    "text": {"type": "string", "maxLength": 64},
    "tags": {"type": "object", "maxProperties": 64, "additionalProperties": {"$ref": "#/$defs/text"}}
  }
}`

// contextNode returns the node of contextSchema.
var contextNode = sync.OnceValue(func() *node {
	s, err := schema.Compile([]byte(contextSchema))
	if err != nil {
		panic(err) // The input is a constant, so this cannot happen.
	}
	return buildNodes(s.Shape())[0]
})

// untypedScope returns the scope of the rules of environments and registrations.
var untypedScope = sync.OnceValue(func() *scope { return newScope(dynamicNode()) })

// scope declares the variables of the rules of one value.
type scope struct {
	self      *kubecel.DeclType
	variables map[string]*kubecel.DeclType
	// plain and optional differ in the type of oldSelf.
	plain, optional func() (*cel.Env, error)
}

func newScope(self *node) *scope {
	declare := func(n *node, name string) *kubecel.DeclType {
		return common.SchemaDeclType(n, false).MaybeAssignTypeName(name + "Type")
	}
	s := &scope{self: declare(self, varSelf)}
	s.variables = map[string]*kubecel.DeclType{varSelf: s.self, varOldSelf: s.self}
	for _, name := range []string{varResource, varEnvironment} {
		s.variables[name] = declare(contextNode().property(name), name)
	}
	s.plain = sync.OnceValues(func() (*cel.Env, error) { return s.environment(s.self.CelType()) })
	s.optional = sync.OnceValues(func() (*cel.Env, error) { return s.environment(types.NewOptionalType(s.self.CelType())) })
	return s
}

// environment returns the functions of Kubernetes 1.37 with the variables of the scope.
func (s *scope) environment(oldSelf *cel.Type) (*cel.Env, error) {
	base := environment.MustBaseEnvSet(version.MajorMinor(1, 37)).NewExpressionsEnv()
	resource, place := s.variables[varResource], s.variables[varEnvironment]
	provider := kubecel.NewDeclTypeProvider(s.self, resource, place)
	provider.SetRecognizeKeywordAsFieldName(true)
	options, err := provider.EnvOptions(base.CELTypeProvider())
	if err != nil {
		return nil, err
	}
	return base.Extend(append(options, cel.Variable(varSelf, s.self.CelType()), cel.Variable(varOldSelf, oldSelf),
		cel.Variable(varResource, resource.CelType()), cel.Variable(varEnvironment, place.CelType()))...)
}

// EstimateSize implements [cost.Estimator] with the limits of the schema, or else with nominalSize.
func (s *scope) EstimateSize(element cost.AstNode) *cost.SizeEstimate {
	if t := s.typeAt(element.Path()); t != nil {
		return &cost.SizeEstimate{Max: uint64(t.MaxElements)}
	}
	switch element.Type().Kind() {
	case types.StringKind, types.BytesKind, types.ListKind, types.MapKind, types.DynKind, types.OpaqueKind:
		return &cost.SizeEstimate{Max: nominalSize}
	}
	return &cost.SizeEstimate{Min: 1, Max: 1}
}

// EstimateCallCost implements [cost.Estimator]. It leaves functions to Kubernetes' estimator.
func (s *scope) EstimateCallCost(string, string, *cost.AstNode, []cost.AstNode) *cost.CallEstimate {
	return nil
}

// typeAt returns the type of a variable or of a part of it, or nil if that is not declared.
func (s *scope) typeAt(path []string) *kubecel.DeclType {
	if len(path) == 0 {
		return nil
	}
	t := s.variables[path[0]]
	for _, step := range path[1:] {
		switch {
		case t == nil:
		case step == "@keys":
			t = t.KeyType
		case t.Fields[step] != nil:
			t = t.Fields[step].Type
		default:
			t = t.ElemType
		}
	}
	return t
}
