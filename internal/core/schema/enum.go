package schema

import (
	"encoding/json"
	"fmt"
	"math"

	"github.com/radial-project/radial/internal/core"
)

// CheckEnums refuses enum values that are not of their schema's type. It is not
// part of [Compile], because stored schemas with such values must still load.
func (s *Schema) CheckEnums() error {
	if len(s.enumErrors) == 0 {
		return nil
	}
	return core.Errorf(core.CodeInvalidContent, "%s", describe(s.enumErrors[0])).WithDetails(s.enumErrors...)
}

// enumErrors checks the enums of nodes, which must be in document order.
func enumErrors(nodes []*node) []core.Error {
	var p parser
	known := make(map[*node]string, len(nodes))
	for _, n := range nodes {
		typ := n.valueType(known)
		for _, branch := range n.composed() {
			if branch != n.ref && branch.valueType(known) == "" {
				known[branch] = typ
			}
		}
		for i, v := range asList(n.raw["enum"]) {
			if typ == "" || v == nil && (n.nullable || n.typ == "") || hasType(v, typ) {
				continue
			}
			advice := "change the value or the type"
			if v == nil {
				advice = "add nullable: true"
			} else if typ == "string" {
				advice = "put the value in quotes"
			}
			p.errorf(fmt.Sprintf("%s[%d]", JoinPath(pointerToPath(n.pointer), "enum"), i), "must be of type %s, not %s: %s",
				typ, typeName(v), advice)
		}
	}
	return p.errs
}

// valueType returns the type that n declares or has by $ref or allOf, "" for none.
// known caches the results.
func (n *node) valueType(known map[*node]string) string {
	typ, ok := known[n]
	if ok {
		return typ
	}
	typ = n.typ
	for _, other := range append([]*node{n.ref}, n.all...) {
		if typ == "" && other != nil {
			typ = other.valueType(known)
		}
	}
	known[n] = typ
	return typ
}

func hasType(v any, typ string) bool {
	if number, ok := v.(json.Number); ok && typ == "integer" {
		f, err := number.Float64()
		return err == nil && f == math.Trunc(f)
	}
	return typeName(v) == typ
}
