package template

import (
	"errors"
	"strconv"
	"strings"
)

// instantiate evaluates the template of an outer deployment with the parent's
// values. Each result becomes a node that is marked as data and has the position
// of its expression, so errors keep their lines. Loops are expanded here, since
// their index and the parent's values meet in the same expressions.
func (e *evaluator) instantiate(n *node) (*node, error) {
	if n.own || n.data {
		return e.clone(n)
	}
	c, err := e.copyNode(n)
	if err != nil {
		return nil, err
	}
	c.key = n.literalKey()
	if n.kind != kindString {
		for _, m := range n.contents() {
			if err := e.instance(c, m); err != nil {
				return nil, err
			}
		}
		return c, nil
	}
	if n.expr == nil {
		c.text = n.literal // The author's [[x] becomes [x], an expression of the nested template.
		return c, e.chargeParsing(c.text)
	}
	return c, e.compute(c, func() (any, error) { return e.node(n, "") })
}

// compute stores the result of evaluate in n.
func (e *evaluator) compute(n *node, evaluate func() (any, error)) error {
	start, reads := e.p.charged, e.p.secretReads
	v, err := evaluate()
	if e.rt == nil && errors.Is(err, errRuntime) {
		n.kind, n.data, n.unknown = kindString, true, true
		return nil
	}
	if err == nil {
		_, err = e.chargeExpanded(start, v)
	}
	if err != nil {
		return err
	}
	return e.setData(n, v, n.secret || e.p.secretReads > reads)
}

// instance adds the nodes that m evaluates to, to c.
func (e *evaluator) instance(c, m *node) error {
	if isCopyList(m) {
		for _, l := range m.items {
			made := &node{line: l.line, col: l.col, key: l.get("name").text, dataKey: true}
			if err := e.compute(made, func() (any, error) { return e.copyList(l, "") }); err != nil {
				return err
			}
			c.adopt(made)
		}
		return nil
	}
	if l := m.get("copy"); m.writes("type") && m.writes("copy") && l.writes("name") && l.writes("count") {
		return e.instances(c, m, l)
	}
	made, err := e.instantiate(m)
	if err != nil {
		return err
	}
	if m.keyExpr != nil {
		reads := e.p.secretReads
		if made.key, err = e.key(m); err != nil {
			return err
		}
		made.dataKey, made.secret = true, made.secret || e.p.secretReads > reads
	}
	c.adopt(made)
	return nil
}

// instances adds one copy of the resource m to c for each turn of its loop.
func (e *evaluator) instances(c, m, loopNode *node) error {
	count, err := e.count(loopNode.get("count"))
	if err != nil {
		return err
	}
	name := loopNode.get("name").text
	for i := range count {
		inner := e.with(loop{name: name, index: i, resource: true})
		made, err := e.copyNode(m)
		if err != nil {
			return err
		}
		made.loopNames = []string{name}
		for _, member := range m.members {
			if member == loopNode {
				continue
			}
			if err := inner.instance(made, member); err != nil {
				return err
			}
		}
		if c.kind == kindObject {
			made.loopNames = append(made.loopNames, m.key)
			made.key, made.dataKey = m.key+"["+strconv.Itoa(i)+"]", true
		}
		c.adopt(made)
	}
	return nil
}

// setData stores a computed value in n and marks all of it as data.
func (e *evaluator) setData(n *node, v any, secret bool) error {
	n.data, n.secret, n.text = true, secret, ""
	add := func(key string, v any, secret bool) error {
		if err := e.charge(nodeBytes); err != nil {
			return err
		}
		m := &node{line: n.line, col: n.col, key: key, dataKey: true}
		n.adopt(m)
		return e.setData(m, v, secret)
	}
	switch v := v.(type) {
	case *Object:
		n.kind, n.index = kindObject, map[string]*node{}
		for _, k := range v.keys {
			if err := add(k, v.values[k], secret || v.isSecret(k)); err != nil {
				return err
			}
		}
	case []any:
		n.kind = kindArray
		for _, item := range v {
			if err := add("", item, secret); err != nil {
				return err
			}
		}
	case string:
		n.kind, n.text = kindString, v
	case nil:
		n.kind = kindNull
	case bool:
		n.kind, n.value = kindBool, v
	default:
		n.kind, n.value = kindNumber, v
	}
	return nil
}

// copyNode copies a node and its marks, without its contents.
func (e *evaluator) copyNode(n *node) (*node, error) {
	c := &node{kind: n.kind, line: n.line, col: n.col, key: n.key, at: n.at, value: n.value, text: n.text, size: n.size,
		loopNames: n.loopNames, data: n.data, dataKey: n.dataKey, secret: n.secret, unknown: n.unknown}
	if n.kind == kindObject {
		c.index = map[string]*node{}
	}
	return c, e.charge(nodeBytes + parsedBytes(n.key))
}

// clone copies a node and its contents without evaluating them.
func (e *evaluator) clone(n *node) (*node, error) {
	c, err := e.copyNode(n)
	if err == nil && !n.data {
		err = e.chargeParsing(n.text)
	}
	if err != nil {
		return nil, err
	}
	for _, m := range n.contents() {
		copied, err := e.clone(m)
		if err != nil {
			return nil, err
		}
		c.adopt(copied)
	}
	return c, nil
}

// chargeParsing charges for a text that the nested template will compile.
func (e *evaluator) chargeParsing(text string) error {
	if _, is := isExpression(text); is {
		return e.charge(parsedBytes(text))
	}
	return nil
}

func (n *node) adopt(m *node) {
	m.parent = n
	if n.kind == kindArray {
		m.at = len(n.items)
		n.items = append(n.items, m)
		return
	}
	if lower := strings.ToLower(m.key); n.index[lower] == nil {
		n.index[lower] = m
	}
	n.members = append(n.members, m)
}

// markOwn marks, inside the template of an outer deployment, those of inner
// ones: the parent's values do not reach them.
func markOwn(body *node) {
	for _, r := range body.get("resources").contents() {
		if !isDeployment(r.get("type")) {
			continue
		}
		props := r.get("properties")
		inner := props.get("template")
		scope := props.get("expressionEvaluationOptions").get("scope")
		if inner == nil {
			continue
		}
		if scope != nil && strings.EqualFold(scope.text, "inner") {
			inner.own = true
		} else {
			markOwn(inner)
		}
	}
}
