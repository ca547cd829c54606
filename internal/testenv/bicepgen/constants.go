package bicepgen

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// Constant is an expression that a parameters file can evaluate. It fits on one line.
type Constant struct {
	Text string
	// Plain is Text with the values of reused expressions in their place, and with the content of a loaded file.
	Plain string
	// Files holds the files that the expression loads.
	Files map[string]string
	kind  kind
}

// Constants writes random constant expressions over every function and operator that Bicep 0.29 evaluates. Each is one
// operation. Its operands are edge values, or earlier expressions that were passed to Reuse, so a difference between two
// evaluators is always due to the outermost operation.
type Constants struct {
	g      generator
	reused map[kind][]Constant
	seen   map[string]bool
}

// NewConstants returns a generator. The same seed and the same calls always yield the same expressions.
func NewConstants(seed uint64) *Constants {
	return &Constants{generator{random: rand.New(rand.NewPCG(seed, 1))}, map[kind][]Constant{}, map[string]bool{}}
}

// Reuse makes an expression an operand of later ones. value is its result as JSON.
func (c *Constants) Reuse(x Constant, value string) {
	if len(x.Text) < 300 && len(value) < 100 && x.Files == nil && value != "null" {
		c.reused[x.kind] = append(c.reused[x.kind], Constant{Text: "(" + x.Text + ")", Plain: value})
	}
}

// Next returns up to n expressions that it has not returned before.
func (c *Constants) Next(n int) (next []Constant) {
	var all []Constant
	for _, k := range slices.Sorted(maps.Keys(operations)) {
		for _, pattern := range operations[k] {
			all = append(all, Constant{Text: pattern, kind: k})
		}
	}
	for tries := 0; len(next) < n && tries < 20*n; tries++ {
		if x := c.fill(pick(&c.g, all...)); !c.seen[x.Text] {
			c.seen[x.Text] = true
			next = append(next, x)
		}
	}
	return next
}

// fill replaces the holes of a pattern with operands.
func (c *Constants) fill(pattern Constant) Constant {
	parts := strings.Split(pattern.Text, "#")
	x := Constant{Text: parts[0], Plain: parts[0], kind: pattern.kind}
	for _, part := range parts[1:] {
		operand := c.operand(kind(part[0]))
		for strings.HasSuffix(x.Text, "${") && strings.Contains(operand.Text, "{") { // Bicep 0.29 cannot read an object there.
			operand = c.operand(kind(part[0]))
		}
		x.Text, x.Plain = x.Text+operand.Text+part[1:], x.Plain+operand.Plain+part[1:]
		if operand.Files != nil {
			x.Files = operand.Files
		}
	}
	return x
}

func (c *Constants) operand(k kind) Constant {
	g := &c.g
	switch {
	case k == 'v':
		return c.operand(pick(g, []kind("ssiibASIoo00.")...))
	case k == 'j':
		text := quote(c.jsonText())
		return Constant{Text: text, Plain: text}
	case k == 'J':
		return loaded(c.jsonText(), ".json")
	case k == 'Y':
		return loaded(strings.ReplaceAll(pick(g, yamlDocuments...), "#", pick(g, yamlScalars...)), ".yaml")
	case k != 'C' && g.oneIn(40):
		// The type check lets any() pass, so the evaluator meets a value of the wrong type.
		x := c.operand('v')
		return Constant{Text: "any(" + x.Text + ")", Plain: "any(" + x.Plain + ")"}
	case c.reused[k] != nil && g.oneIn(2):
		return pick(g, c.reused[k]...)
	}
	text := pick(g, edgeValues[k]...)
	return Constant{Text: text, Plain: text}
}

// jsonText returns a document in JSON, or in one of the dialects that people take for it.
func (c *Constants) jsonText() string {
	parts := strings.Split(pick(&c.g, jsonDocuments...), "#")
	for i := range parts[1:] {
		if len(parts) > 2 && !c.g.oneIn(4) {
			parts[i] += pick(&c.g, "1", "2", "null")
		} else {
			parts[i] += pick(&c.g, jsonScalars...)
		}
	}
	return strings.Join(parts, "")
}

// loaded returns the name of a file with the given content, as an operand.
func loaded(content, extension string) Constant {
	name := fmt.Sprintf("%.8x%s", sha256.Sum256([]byte(content)), extension)
	return Constant{Text: quote(name), Plain: quote(content), Files: map[string]string{name: content}}
}

var stringEscapes = strings.NewReplacer(`\`, `\\`, `'`, `\'`, "${", `\${`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

func quote(text string) string { return "'" + stringEscapes.Replace(text) + "'" }

func quoteAll(texts ...string) []string {
	for i, text := range texts {
		texts[i] = quote(text)
	}
	return texts
}
