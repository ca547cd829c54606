// Package bicepgen writes random Bicep programs, valid and nearly valid, for comparing compilers. It uses the language
// of Bicep 0.29 and resource types that no compiler has types for. A seed always yields the same program.
package bicepgen

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Program is a main file, as a list of declarations.
type Program []string

// Text returns the content of the main file.
func (p Program) Text() string { return strings.Join(p, "\n") + "\n" }

// Files returns main.bicep and the files that it refers to. Their configuration turns the linter off.
func (p Program) Files() map[string]string {
	text := p.Text()
	files := map[string]string{"main.bicep": text, "bicepconfig.json": `{"analyzers": {"core": {"enabled": false}}}`}
	for name, content := range supportFiles {
		if strings.Contains(text, name) {
			files[name] = content
		}
	}
	return files
}

// Reduce removes declarations, and then single lines, as long as the program stays interesting.
func (p Program) Reduce(interesting func(Program) bool) Program {
	drop := func(parts Program) Program {
		for i := len(parts) - 1; i >= 0; i-- {
			if smaller := slices.Delete(slices.Clone(parts), i, i+1); interesting(smaller) {
				parts = smaller
			}
		}
		return parts
	}
	return drop(strings.Split(strings.Join(drop(p), "\n"), "\n"))
}

var generatorMetadata = regexp.MustCompile(`"_generator":\{[^}]*\}`)

// Digest returns a short hash of a template that ignores layout, the order of members and the generator's metadata.
func Digest(template []byte) string {
	var decoded any
	if err := json.Unmarshal(template, &decoded); err != nil {
		return err.Error()
	}
	canonical, _ := json.Marshal(decoded) // What was decoded from JSON can be encoded.
	return fmt.Sprintf("%.6x", sha256.Sum256(generatorMetadata.ReplaceAll(canonical, nil)))
}

var supportFiles = map[string]string{
	"part.bicep": "param label string\nparam count int = 1\nparam tags string[] = []\nparam extra object = {}\n" +
		"output text string = label\noutput total int = count + length(extra)\noutput list array = tags\n",
	"shared.bicep": "type size = int\n@export()\ntype item = {name: string, size: size}\nvar prefix = 'x'\n" +
		"@export()\nvar greeting = '${prefix}-y'\n@export()\nfunc double(n int) int => n * 2\n",
	"note.txt":  "[first] 'line'\nsecond ${line}\n",
	"data.json": `{"name": "[n]", "size": 3, "ratio": 1.5, "list": ["a", "b"], "none": null}`,
	"data.yaml": "name: n1\nsize: 4\nlist: [c, d]\n",
}

// generator holds the state of one program while it is written.
type generator struct {
	random *rand.Rand
	scope  string
	// values are the expressions that earlier declarations provide, and visible says which may be used now.
	values  []value
	visible availability
	// aliases holds the names of declared types.
	aliases map[kind][]string
	// resources holds the expressions that name one top-level resource, and targets all that dependsOn takes.
	resources, targets []string
	names              int
	imported           bool
	// untilFault counts down the expressions before the faulty one. It is negative if none follows.
	untilFault int
}

// Generate returns the program for a seed. About two in five get a deliberate fault.
func Generate(seed uint64) Program {
	g := &generator{random: rand.New(rand.NewPCG(seed, 0)), aliases: map[kind][]string{}, untilFault: -1}
	fault := g.random.IntN(5)
	if fault == 0 {
		g.untilFault = g.random.IntN(20)
	}
	var p Program
	if g.oneIn(6) {
		g.scope = pick(g, "subscription", "managementGroup", "tenant")
		p = append(p, "targetScope = '"+g.scope+"'")
	}
	for range 1 + g.random.IntN(3) {
		p = append(p, pick(g, g.param, g.param, g.param, g.param, g.variable, g.alias, g.function, g.imports, g.metadata)())
	}
	for range 1 + g.random.IntN(4) {
		p = append(p, pick(g, g.variable, g.variable, g.resource, g.resource, g.resource, g.module, g.param)())
	}
	p = append(p, g.output())
	if g.oneIn(4) {
		g.random.Shuffle(len(p), func(i, j int) { p[i], p[j] = p[j], p[i] })
	}
	if fault == 1 {
		i := g.random.IntN(len(p))
		p[i] = g.damage(p[i])
	}
	return p
}

var tokenPattern = regexp.MustCompile(`\w+|\S`)

// damage makes one slip of the kind that happens while editing.
func (g *generator) damage(declaration string) string {
	lines := strings.Split(declaration, "\n")
	line := g.random.IntN(len(lines))
	token := pick(g, tokenPattern.FindAllStringIndex(declaration, -1)...)
	before, after := declaration[:token[0]], declaration[token[1]:]
	switch g.random.IntN(6) {
	case 0:
		return strings.Join(slices.Delete(lines, line, line+1), "\n")
	case 1:
		return strings.Join(slices.Insert(lines, line, lines[line]), "\n")
	case 2:
		return before + after
	case 3:
		return before + pick(g, strings.Fields("{ } [ ] ( ) , . : ? ! = 1 'x' null other")...) + after
	case 4:
		return pick(g, "@secure()", "@minValue(1)", "@maxLength(2)", "@batchSize(2)", "@export()", "@sealed()", "@allowed([1])",
			"@description(1)", "@other()") + "\n" + declaration
	}
	return declaration + "\n" + declaration
}

func pick[T any](g *generator, choices ...T) T { return choices[g.random.IntN(len(choices))] }

func (g *generator) oneIn(n int) bool { return g.random.IntN(n) == 0 }

// sometimes expands one of the patterns once in n calls, and otherwise returns "".
func (g *generator) sometimes(n int, patterns ...string) string {
	if len(patterns) == 0 || !g.oneIn(n) {
		return ""
	}
	return g.expand(pick(g, patterns...), 1)
}

func (g *generator) name(prefix string) string {
	g.names++
	return prefix + strconv.Itoa(g.names)
}
