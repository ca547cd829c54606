package schema

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// propertyNames includes names that look like path syntax.
var propertyNames = []string{"a", "b", "a.b", "[*]", "*", `q"q`, `back\slash`, "", "ünïcode", "$sealed", "a/b~c", "properties", "secrets"}

// generator generates schemas with matching values. Every sensitive value is a canary.
type generator struct {
	t        *rapid.T
	defs     map[string]any
	canaries []string
}

func (g *generator) canary() string {
	c := fmt.Sprintf("canary-%d-", len(g.canaries))
	g.canaries = append(g.canaries, c)
	return c
}

func (g *generator) chance(label string) bool { return rapid.Bool().Draw(g.t, label) }

// generate returns a schema and a value. Everything inside a sensitive value is a canary, because it is sealed
// as a whole.
func (g *generator) generate(depth int, inside bool) (map[string]any, any) {
	kinds := []string{"string", "object", "array", "map", "number", "any", "free"}
	if depth > 0 {
		kinds = append(kinds, "allOf", "anyOf", "ref", "nullable")
	} else {
		kinds = []string{"string", "number"}
	}
	kind := rapid.SampledFrom(kinds).Draw(g.t, "kind")
	mark := false
	if !inside && kind != "any" && kind != "nullable" {
		mark = rapid.IntRange(0, 2).Draw(g.t, "sensitive") == 0
	}
	secret := inside || mark
	text := func() string {
		if secret {
			return g.canary()
		}
		return "plain"
	}
	var s map[string]any
	var v any
	switch kind {
	case "string", "any":
		s, v = map[string]any{"type": "string"}, text()
	case "number":
		s, v = map[string]any{"type": "number"}, 7.0
		if secret {
			// Use a number that cannot appear in the JSON by chance.
			n := 4242424242.0 + float64(len(g.canaries))
			g.canaries = append(g.canaries, fmt.Sprint(int64(n)))
			v = n
		}
	case "object":
		props, obj := map[string]any{}, map[string]any{}
		for range rapid.IntRange(1, 3).Draw(g.t, "members") {
			name := rapid.SampledFrom(propertyNames).Draw(g.t, "name")
			if _, twice := props[name]; twice {
				continue
			}
			child, value := g.generate(depth-1, secret)
			props[name], obj[name] = child, value
			if g.chance("default") {
				child["default"] = copyValue(value)
				if g.chance("left to the default") {
					delete(obj, name)
				}
			}
		}
		s, v = map[string]any{"type": "object", "properties": props}, obj
	case "array":
		items, item := g.generate(depth-1, secret)
		list := []any{item}
		if g.chance("twice") {
			list = append(list, copyValue(item))
		}
		s, v = map[string]any{"type": "array", "items": items}, list
	case "map":
		values, value := g.generate(depth-1, secret)
		s, v = map[string]any{"type": "object", "additionalProperties": values}, map[string]any{
			rapid.SampledFrom(propertyNames).Draw(g.t, "key"): value, "k": copyValue(value)}
	case "free":
		s, v = map[string]any{"type": "object"}, map[string]any{"x": []any{text()}}
	case "allOf":
		one, a := g.generate(depth-1, secret)
		two, b := g.generate(depth-1, secret)
		s = map[string]any{"allOf": []any{
			map[string]any{"type": "object", "properties": map[string]any{"one": one}},
			map[string]any{"type": "object", "properties": map[string]any{"two": two}}}}
		v = map[string]any{"one": a, "two": b}
	case "anyOf":
		one, a := g.generate(depth-1, secret)
		two, b := g.generate(depth-1, secret)
		s = map[string]any{rapid.SampledFrom([]string{"anyOf", "oneOf"}).Draw(g.t, "keyword"): []any{
			map[string]any{"type": "object", "properties": map[string]any{"l": one}, "required": []any{"l"}},
			map[string]any{"type": "object", "properties": map[string]any{"r": two}, "required": []any{"r"}}}}
		if v = map[string]any{"l": a}; g.chance("right") {
			v = map[string]any{"r": b}
		}
	case "ref":
		target, value := g.generate(depth-1, secret)
		name := fmt.Sprintf("d%d", len(g.defs))
		g.defs[name] = target
		s, v = map[string]any{"$ref": "#/$defs/" + name}, value
	case "nullable":
		s, v = g.generate(depth-1, inside)
		s["nullable"] = true
		if g.chance("null") {
			v = nil
		}
	}
	if mark {
		s[sensitiveKeyword] = true
	}
	return s, v
}

// generateSchema returns a compiled schema, a valid value and its canaries.
func generateSchema(t *rapid.T) (*Schema, map[string]any, []string) {
	g := &generator{t: t, defs: map[string]any{}}
	root := map[string]any{"type": "object"}
	props, value := map[string]any{}, map[string]any{}
	for i := range rapid.IntRange(1, 3).Draw(t, "top") {
		name := rapid.SampledFrom(propertyNames).Draw(t, "top name")
		if _, twice := props[name]; twice {
			name = fmt.Sprint(name, i)
		}
		props[name], value[name] = g.generate(4, false)
	}
	root["properties"] = props
	if g.chance("open root") {
		s, v := g.generate(3, false)
		root["additionalProperties"] = s
		value["undeclared.name"] = v
	}
	root["$defs"] = g.defs
	text, err := json.Marshal(root)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Compile(text)
	if err != nil {
		t.Fatalf("compile: %v\n%s", err, text)
	}
	// Ignore the canaries of unused branches, which are not in the value.
	plain := marshal(t, value)
	canaries := slices.DeleteFunc(slices.Clone(g.canaries), func(c string) bool { return !strings.Contains(plain, c) })
	if err := s.Validate(value); err != nil {
		t.Fatalf("the generated value is invalid: %v\n%s\n%s", err, text, plain)
	}
	return s, value, canaries
}

func marshal(t interface{ Fatal(...any) }, v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// The test seals, opens, redacts and lists the secrets of values of every supported shape.
func TestEverySensitiveValueIsSealedAndRedacted(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		s, value, canaries := generateSchema(t)
		before := marshal(t, value)
		sealed := map[string]any{} // Tickets simulate ciphertexts.
		paths := map[string]string{}
		seal := func(path string, v any) (any, error) {
			ticket := fmt.Sprintf("ticket-%d", len(sealed))
			sealed[ticket], paths[ticket] = v, path
			return map[string]any{"$sealed": ticket}, nil
		}
		if err := s.WalkSensitive(value, seal); err != nil {
			t.Fatal(err)
		}
		if left := findCanary(marshal(t, value), canaries); left != "" {
			t.Fatalf("%s survives sealing: %s", left, marshal(t, value))
		}
		redacted := copyValue(value).(map[string]any)
		s.Redact(redacted)
		if left := findCanary(marshal(t, redacted), append(slices.Clone(canaries), "$sealed\":\"ticket")); left != "" {
			t.Fatalf("%s survives redaction: %s", left, marshal(t, redacted))
		}
		open := func(path string, v any) (any, error) {
			ticket := v.(map[string]any)["$sealed"].(string)
			if paths[ticket] != path {
				return nil, fmt.Errorf("sealed at %s, opened at %s", paths[ticket], path)
			}
			return sealed[ticket], nil
		}
		if err := s.WalkSensitive(value, open); err != nil {
			t.Fatal(err)
		}
		if after := marshal(t, value); after != before {
			t.Fatalf("sealing and opening changed the value:\n%s\n%s", before, after)
		}
		secrets := marshal(t, s.Secrets(value))
		for _, c := range canaries {
			if !strings.Contains(secrets, c) {
				t.Fatalf("%s is not among the secrets: %s", c, secrets)
			}
		}
		if after := marshal(t, value); after != before {
			t.Fatal("Secrets changed the value")
		}
	})
}

func findCanary(text string, canaries []string) string {
	for _, c := range canaries {
		if strings.Contains(text, c) {
			return c
		}
	}
	return ""
}

func TestValidationErrorsNeverContainSecrets(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		s, value, canaries := generateSchema(t)
		broken := breakValue(t, value, 0).(map[string]any)
		err := s.Validate(broken)
		if err == nil {
			return
		}
		text := marshal(t, err)
		if left := findCanary(text, append(canaries, "brokenkey", "brokenvalue")); left != "" {
			t.Fatalf("the error shows %s: %s", left, text)
		}
	})
}

func TestDefaultsAreIdempotentAndPreserveValidity(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		s, value, _ := generateSchema(t)
		before := copyValue(value)
		s.ApplyDefaults(value)
		if err := s.Validate(value); err != nil {
			t.Fatalf("defaults made the value invalid: %v\n%s\n%s", err, marshal(t, before), marshal(t, value))
		}
		once := marshal(t, value)
		s.ApplyDefaults(value)
		if twice := marshal(t, value); twice != once {
			t.Fatalf("ApplyDefaults is not idempotent:\n%s\n%s", once, twice)
		}
		if lost := findMissing(before, value); lost != "" {
			t.Fatalf("ApplyDefaults removed or changed %s", lost)
		}
	})
}

// findMissing describes a part of given that is not in got, or returns "".
func findMissing(given, got any) string {
	switch g := given.(type) {
	case map[string]any:
		m, ok := got.(map[string]any)
		if !ok {
			return fmt.Sprint(given)
		}
		for k, e := range g {
			if _, ok := m[k]; !ok {
				return k
			}
			if lost := findMissing(e, m[k]); lost != "" {
				return lost
			}
		}
	case []any:
		l, ok := got.([]any)
		if !ok || len(l) != len(g) {
			return fmt.Sprint(given)
		}
		for i, e := range g {
			if lost := findMissing(e, l[i]); lost != "" {
				return lost
			}
		}
	default:
		if fmt.Sprint(given) != fmt.Sprint(got) {
			return fmt.Sprint(given)
		}
	}
	return ""
}

// breakValue puts wrong types and unknown keys into v, below the top level.
func breakValue(t *rapid.T, v any, depth int) any {
	if depth > 0 && rapid.IntRange(0, 3).Draw(t, "break") == 0 {
		return rapid.SampledFrom([]any{"brokenvalue", []any{"brokenvalue"}, map[string]any{"brokenkey": "brokenvalue"}, nil, true}).
			Draw(t, "wrong")
	}
	switch c := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for _, k := range slices.Sorted(maps.Keys(c)) {
			out[k] = breakValue(t, c[k], depth+1)
		}
		if depth > 0 && rapid.Bool().Draw(t, "extra") {
			out["brokenkey"] = "brokenvalue"
		}
		return out
	case []any:
		out := []any{}
		for _, e := range c {
			out = append(out, breakValue(t, e, depth+1))
		}
		return out
	}
	return v
}

// Sealed values are bound to these paths, so stored data depends on them.
func TestSensitivePathsAreStable(t *testing.T) {
	s := mustCompile(t, `{"type":"object","$defs":{"s":{"type":"string","x-radius-sensitive":true}},
		"properties":{
			"p":{"$ref":"#/$defs/s"},
			"a.b":{"type":"object","properties":{"c.d":{"$ref":"#/$defs/s"}}},
			"aa":{"type":"array","items":{"type":"array","items":{"$ref":"#/$defs/s"}}},
			"mm":{"type":"object","additionalProperties":{"type":"object","additionalProperties":{"$ref":"#/$defs/s"}}},
			"ma":{"type":"object","additionalProperties":{"type":"array","items":{"$ref":"#/$defs/s"}}},
			"o":{"type":"object","x-radius-sensitive":true,"properties":{"k":{"type":"string"}}},
			"n":{"type":"integer","x-radius-sensitive":true},
			"l":{"type":"array","x-radius-sensitive":true,"items":{"type":"string"}},
			"plain":{"type":"string"}},
		"additionalProperties":{"$ref":"#/$defs/s"}}`)
	props := object(t, `{"p":"1","a.b":{"c.d":"1"},"aa":[["1","2"],[]],"mm":{"x":{"y":"1"}},"ma":{"x":["1"]},"o":{"k":"1"},
		"n":1,"l":["1"],"plain":"1","undeclared":"1"}`)
	var got []string
	if err := s.WalkSensitive(props, func(path string, v any) (any, error) { got = append(got, path); return nil, nil }); err != nil {
		t.Fatal(err)
	}
	slices.Sort(got)
	want := []string{`["a.b"]["c.d"]`, "[*]", "aa[*][*]", "aa[*][*]", "l", "ma[*][*]", "mm[*][*]", "n", "o", "p"}
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("paths (-want +got):\n%s", diff)
	}
	diff := cmp.Diff(object(t,
		`{"p":null,"a.b":{"c.d":null},"aa":[[null,null],[]],"mm":{"x":{"y":null}},"ma":{"x":[null]},
			"o":null,"n":null,"l":null,"plain":"1","undeclared":null}`), props)
	if diff != "" {
		t.Errorf("properties after the walk (-want +got):\n%s", diff)
	}
	for name, want := range map[string]bool{"p": true, "aa": true, "plain": false, "undeclared": true} {
		if s.Sensitive(name) != want {
			t.Errorf("Sensitive(%s) = %v, want the opposite", name, !want)
		}
	}
	boom := errors.New("boom")
	if err := s.WalkSensitive(object(t, `{"aa":[["1"]]}`), func(string, any) (any, error) { return nil, boom }); !errors.Is(err, boom) {
		t.Errorf("WalkSensitive() = %v, want the callback's error", err)
	}
}

func TestDifferentNamesHaveDifferentPaths(t *testing.T) {
	seen := map[string][]string{}
	for _, a := range append([]string{"a.b.c", "x"}, propertyNames...) {
		for _, b := range append([]string{"b.c", "c"}, propertyNames...) {
			p := Path(a, b)
			if other, ok := seen[p]; ok && !slices.Equal(other, []string{a, b}) {
				t.Errorf("%q and %q share the path %s", other, []string{a, b}, p)
			}
			seen[p] = []string{a, b}
		}
	}
}

func TestSecretsReturnsOnlySensitiveValues(t *testing.T) {
	s := mustCompile(t, `{"type":"object","properties":{
		"password":{"type":"string","x-radius-sensitive":true},"host":{"type":"string"},
		"secrets":{"type":"object","x-radius-sensitive":true,"properties":{"url":{"type":"string"},"key":{"type":"string","nullable":true}}},
		"data":{"type":"object","additionalProperties":{"type":"object","properties":{"encoding":{"type":"string"},
			"value":{"type":"string","x-radius-sensitive":true}}}}}}`)
	got := s.Secrets(object(t,
		`{"password":"p","host":"h","secrets":{"url":"u","key":null},"data":{"x":{"encoding":"base64","value":"v"},"y":{"encoding":"string"}}}`))
	if diff := cmp.Diff(object(t, `{"password":"p","url":"u","data":{"x":{"value":"v"}}}`), normalize(t, got)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func FuzzSchema(f *testing.F) {
	f.Add([]byte(`{"type":"object","properties":{"a":{"type":"string","default":"x","x-radius-sensitive":true}}}`), []byte(`{"a":"b"}`))
	f.Add([]byte(`{"type":"object","$defs":{"t":{"type":"object","properties":{"n":{"type":"integer","default":1},
		"k":{"type":"array","items":{"$ref":"#/$defs/t"}}}}},"properties":{"t":{"$ref":"#/$defs/t"}}}`), []byte(`{"t":{"k":[{},{"n":1e400}]}}`))
	f.Add([]byte(`{"type":"object","allOf":[{"$ref":"#"}]}`), []byte(`{}`))
	f.Add([]byte(`{"type":"object","properties":{"v":{"nullable":true,"oneOf":[{"type":"object",
		"properties":{"a":{"type":"integer","readOnly":true}}},{"type":"array","items":{"type":"string"}}]}}}`), []byte(`{"v":[["x"]],"w":1}`))
	f.Add([]byte(`{"type":"object","properties":{"p":{"$ref":"#/properties/p/items"}}}`), []byte(`{"p":null}`))
	f.Add([]byte(`{"type":"object","additionalProperties":{"type":"number","multipleOf":0.1,"minimum":1e-300}}`), []byte(`{"x":1e300}`))
	f.Add([]byte(`{"type":"object","properties":{"a":{"type":"string","enum":["x",null],"nullable":true,"format":"uri"}}}`),
		[]byte(`{"a":"://"}`))
	f.Fuzz(func(t *testing.T, schema, value []byte) {
		fuzztest.LimitAllocations(t, len(schema)+len(value), func() {
			s, err := Compile(schema)
			if err != nil {
				if len(err.Error()) == 0 {
					t.Fatal("Compile returned an error with an empty message")
				}
				return
			}
			var props, stored map[string]any
			if json.Unmarshal(value, &props) != nil || props == nil {
				return
			}
			_ = json.Unmarshal(value, &stored)
			s.DropReadOnly(props, stored)
			s.ApplyDefaults(props)
			_ = s.Validate(props)
			_ = s.Secrets(props)
			before := marshal(t, props)
			if err := s.WalkSensitive(props, func(_ string, v any) (any, error) { return []any{v}, nil }); err != nil {
				t.Fatal(err)
			}
			if err := s.WalkSensitive(props, func(_ string, v any) (any, error) { return v.([]any)[0], nil }); err != nil {
				t.Fatal(err)
			}
			if after := marshal(t, props); after != before {
				t.Fatalf("two walks visited different values:\n%s\n%s\n%s", schema, before, after)
			}
			s.Redact(props)
		})
	})
}

func TestValueIsSensitiveIfAnyBranchMarksIt(t *testing.T) {
	const secret = `{"type":"string","x-radius-sensitive":true}`
	for name, tc := range map[string]struct{ schema, value string }{
		"declared in one branch and additional in another": {`{"allOf":[{"type":"object","properties":{"x":{"type":"string"}}},
			{"type":"object","additionalProperties":` + secret + `}]}`, `{"x":"canary"}`},
		"one branch of oneOf": {`{"oneOf":[{"type":"object","properties":{"x":{"type":"string","maxLength":3}}},
			{"type":"object","properties":{"x":` + secret + `},"required":["x"]}]}`, `{"x":"canary"}`},
		"non-matching branch of anyOf": {`{"anyOf":[{"type":"object","x-radius-sensitive":true,
			"properties":{"x":{"type":"string"}}},{"type":"string"}]}`, `"canary"`},
		"beside a reference":    {`{"$ref":"#/$defs/plain","x-radius-sensitive":true}`, `"canary"`},
		"behind two references": {`{"$ref":"#/$defs/again"}`, `{"deep":["canary"]}`},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustCompile(t,
				`{"type":"object","$defs":{"plain":{"type":"string"},"again":{"$ref":"#/$defs/far"},
					"far":{"type":"object","properties":{"deep":{"type":"array","items":`+secret+`}}}},"properties":{"v":`+tc.schema+`}}`)
			props := object(t, `{"v":`+tc.value+`}`)
			s.Redact(props)
			if text := marshal(t, props); strings.Contains(text, "canary") {
				t.Errorf("the value was not redacted: %s", text)
			}
			if !s.Sensitive("v") {
				t.Error("Sensitive(v) = false, want true")
			}
		})
	}
}
