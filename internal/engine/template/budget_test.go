package template

import (
	"fmt"
	"maps"
	"runtime/metrics"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/race"
)

// allocatedBytes returns the bytes that the process has allocated so far.
func allocatedBytes() int64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// largeInputs returns values of each shape that functions handle differently.
func largeInputs() map[string]any {
	text := strings.Repeat("eHh4", 16<<10)
	var numbers, texts []any
	wide := newOrderedMap()
	for i := range 1000 {
		numbers, texts = append(numbers, int64(i)), append(texts, text)
		wide.Set(fmt.Sprint("k", i), int64(i))
	}
	doubled := newOrderedMap()
	for range 60 {
		next := newOrderedMap()
		next.Set("a", doubled)
		next.Set("b", doubled)
		doubled = next
	}
	return map[string]any{"text": text, "format": strings.Repeat("{0}/", 8<<10), "json": "[" + strings.Repeat("{},", 16<<10) + "1]",
		"numbers": numbers, "texts": texts, "wide": wide, "doubled": doubled}
}

// argumentLists returns every list of n arguments; those after the third repeat it.
func argumentLists(choices []string, n int) []string {
	if n == 0 {
		return []string{""}
	}
	var lists []string
	for _, head := range argumentLists(choices, min(n, 3)-1) {
		for _, last := range choices {
			lists = append(lists, strings.TrimPrefix(head+strings.Repeat(","+last, max(1, n-2)), ","))
		}
	}
	return lists
}

func TestEveryFunctionIsChargedForLargeInput(t *testing.T) {
	race.SkipMemoryTest(t)
	inputs := largeInputs()
	choices := []string{"1", "'e'", "lambda('x',parameters('text'))", "lambda('x','y',true())"}
	var declared []string
	for _, name := range slices.Sorted(maps.Keys(inputs)) {
		choices, declared = append(choices, "parameters('"+name+"')"), append(declared, `"`+name+`":{}`)
	}
	limits := DefaultLimits()
	limits.Bytes, limits.Steps = 640<<10, 50_000
	parsed, err := parseWithLimits([]byte(symbolic(`"resources":{},"variables":{"e":1},"parameters":{`+strings.Join(declared, ",")+`}`)),
		limits)
	if err != nil {
		t.Fatal(err)
	}
	p, err := parsed.Expand(Options{Parameters: inputs, At: "/subscriptions/s/resourceGroups/g"})
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(builtinNames(), "listSecrets") {
		f := builtin(name)
		for n := f.min; n <= max(f.min, min(f.max, 3)) || f.max < 0 && n <= 2; n++ {
			for _, args := range argumentLists(choices, n) {
				checkCharged(t, p, "["+name+"("+args+")]")
			}
		}
	}
}

// checkCharged compares what an expression allocates with what it is charged.
func checkCharged(t *testing.T, p *Expansion, text string) {
	t.Helper()
	x, err := p.t.compile(text)
	if err != nil {
		t.Fatal(err)
	}
	var used, allowed int64
	for range 5 { // The runtime reports small allocations late, so one sample can be too high.
		p.shared, p.charged = newShared(p.t.limits), 0
		before := allocatedBytes()
		v, err := (&evaluator{p: p, rt: fakeRuntime{}}).expr(x)
		used, allowed = allocatedBytes()-before, 8*int64(p.t.limits.Bytes)
		if err == nil {
			allowed = min(allowed, 48<<10+16*bytesPerStep*p.budget.steps.Load())
			if s, ok := v.(string); ok && len(s) > max(1024, p.charged) {
				allowed = int64(len(s)) - 1 // An uncharged string must not be a copy.
			}
		}
		if used <= allowed {
			return
		}
	}
	t.Errorf("%s allocated %d bytes, its charge allows %d", text, used, allowed)
}

func TestCostsNameExistingFunctions(t *testing.T) {
	for name := range costs {
		if f := builtin(name); f == nil || f.name != name {
			t.Errorf("costs lists %q, which is not a built-in function", name)
		}
	}
}

// evaluateAll evaluates the resources, nested deployments and outputs of an expansion.
func evaluateAll(p *Expansion, rt Runtime) error {
	for _, r := range p.Resources {
		var nested *Expansion
		var err error
		if !r.Deployment {
			_, err = p.Body(r, rt)
		} else if nested, err = p.Nested(r, rt); err == nil {
			err = evaluateAll(nested, rt)
		}
		if err != nil {
			return err
		}
	}
	_, err := p.Outputs(rt)
	return err
}

func TestOneBudgetLimitsTheWholeRun(t *testing.T) {
	const doubled = `"[reduce(range(0,60),createArray(),lambda('a','b',createArray(lambdaVariables('a'),lambdaVariables('a'))))]"`
	const big = `"variables":{"big":"[padLeft('',200000,'x')]"},`
	output := func(v string) string { return `"resources":{},"outputs":{"o":{"type":"array","value":` + v + `}}` }
	loop := func(v string) string { return `{"copy":[{"name":"n","count":800,"input":` + v + `}]}` }
	resources := func(v string) string {
		return `"resources":{"r":{"copy":{"name":"r","count":800},"import":"k","type":"t@v1","properties":{"v":` + v + `}}}`
	}
	modules := func(parameters, fields string) string {
		return `"resources":{"m":{"copy":{"name":"m","count":800},"type":"Microsoft.Resources/deployments","name":"[string(copyIndex())]",
		"properties":{"expressionEvaluationOptions":{"scope":"inner"},"parameters":{` + parameters + `},"template":` + symbolic(fields) + `}}}`
	}
	limits := DefaultLimits()
	limits.Bytes, limits.Steps = 4<<20, 500_000
	for name, fields := range map[string]string{
		"copies of a string":        big + output(`"[map(range(0,5000),lambda('i',skip(variables('big'),1)))]"`),
		"reads of a string":         big + output(`"[map(range(0,5000),lambda('i',length(variables('big'))))]"`),
		"a pattern":                 big + output(`["[like(variables('big'),concat('*',take(variables('big'),100000),'y'))]"]`),
		"shared by resources":       big + resources(`"[variables('big')]"`),
		"shared in an output":       output(doubled),
		"shared in a resource":      resources(doubled),
		"shared in an outer scope":  wrapInOuterScopes(1, output(doubled)),
		"shared in a parameter":     modules(`"p":{"value":`+doubled+`}`, `"parameters":{"p":{}},"resources":{}`),
		"shared in a secret":        `"resources":{},"parameters":{"p":{"type":"secureObject","defaultValue":{"a":` + doubled + `}}}`,
		"shared in a configuration": `"resources":{},"extensions":{"x":{"name":"X","config":{"a":` + doubled + `}}}`,
		"a recursive type": `"resources":{},"definitions":{"t":{"items":{"$ref":"#/definitions/t"}}},
			"parameters":{"p":{"$ref":"#/definitions/t","defaultValue":` + doubled + `}}`,
		"loops without calls":       output(`[` + loop(loop(loop(`{}`))) + `]`),
		"loops in an outer scope":   wrapInOuterScopes(1, resources(`[`+strings.Repeat("1,", 5000)+`1]`)),
		"variables of many modules": modules("", big+output(`["[empty(variables('big'))]"]`)),
		"a deeply nested value":     output(`"[reduce(range(0,1000),1,lambda('a','b',createArray(lambdaVariables('a'))))]"`),
	} {
		parsed, err := parseWithLimits([]byte(symbolic(fields)), limits)
		if err != nil {
			t.Fatalf("%s: unexpected error: %v", name, err)
		}
		before := allocatedBytes()
		p, err := parsed.Expand(Options{})
		if err == nil {
			err = evaluateAll(p, fakeRuntime{})
		}
		if used := allocatedBytes() - before; err == nil || !strings.Contains(err.Error(), "more than") || used > 16*int64(limits.Bytes) {
			t.Errorf("%s: got %v after allocating %d bytes, want an early refusal", name, err, used)
		}
	}
}

func TestIntermediateValuesAndRepeatedEvaluationsAreRefunded(t *testing.T) {
	p := innermostExpansion(t, `"variables":{"v":"[padLeft('',20000)]"},"resources":{"a":{"import":"k","type":"t@v1"},
	"r":{"copy":{"name":"r","count":799},"import":"k","type":"t@v1","properties":{"v":"[variables('v')]","host":"[reference('a').host]"}}}`,
		nil, nil)
	for range 3 {
		if err := evaluateAll(p, fakeRuntime{"a": {"host": "h", "rest": strings.Repeat("x", 50_000)}}); err != nil {
			t.Fatal(err)
		}
	}
}
