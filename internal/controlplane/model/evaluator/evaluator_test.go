package evaluator

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

func replace(text, old, with string) string { return strings.ReplaceAll(text, old, with) }

func read(t testing.TB, text string) map[string]any {
	t.Helper()
	v, err := document.Read([]byte(replace(text, "\t", " ")), document.Options{})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v.(map[string]any)
}

func compile(t testing.TB, keywords string) *schema.Schema {
	t.Helper()
	raw, _ := jsonvalue.Encode(read(t, `{type: object, `+keywords+`}`))
	s, err := schema.Compile(raw)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func state(t testing.TB, s *schema.Schema, properties string) *rule.State {
	if properties == "" {
		return nil
	}
	props := read(t, properties)
	s.ApplyDefaults(props)
	_ = s.WalkSensitive(props, func(_ string, v any) (any, error) { return rule.Secret{Value: v}, nil })
	return &rule.State{ID: core.GroupID("shop").Resource("Acme.Test/things", "orders"), Properties: props}
}

func request(t testing.TB, s *schema.Schema, old, now string) rule.Request {
	return rule.Request{Schema: s, New: *state(t, s, now), Old: state(t, s, old)}
}

// refusal returns the violations that refuse a request.
func refusal(t testing.TB, q rule.Request) string {
	t.Helper()
	violations, err := New().Evaluate(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, v := range violations {
		if !v.Tolerated {
			texts = append(texts, v.String())
		}
	}
	return strings.Join(texts, "; ")
}

func wantText(t *testing.T, what, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) || want == "" && got != "" {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func textOf(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestRulesMeanWhatTheyMeanInKubernetes(t *testing.T) {
	for name, c := range kubernetesCases {
		t.Run(name, func(t *testing.T) {
			s := compile(t, c.schema)
			wantText(t, "the schema", textOf(New().CheckSchema(s)), c.invalid)
			for _, w := range c.writes {
				wantText(t, w.old+" to "+w.now, refusal(t, request(t, s, w.old, w.now)), w.refusal)
			}
		})
	}
}

func TestRulesFollowReferencesAndCompositions(t *testing.T) {
	s := compile(t, `properties: {tree: {$ref: '#/$defs/tree'}, free: {type: object}},
		allOf: [{x-kubernetes-validations: [{rule: "!has(self.free) || self.free.a.b != 1", message: free, fieldPath: ".free['a.b']"}]}],
		$defs: {tree: {type: object, x-kubernetes-validations: [{rule: "self.size < 9", message: large}],
			properties: {size: {type: integer}, parts: {type: array, maxItems: 2, items: {$ref: '#/$defs/tree'}}}}}`)
	wantText(t, "the schema", textOf(New().CheckSchema(s)), "")
	for now, want := range map[string]string{
		`{tree: {size: 1, parts: [{size: 1}, {size: 1, parts: [{size: 9}]}]}}`: "tree.parts[1].parts[0]: large",
		`{free: {a: {b: 2}}}`: "", `{free: {A: {b: 1}}}`: `free["a.b"]: free`, `{free: {a: {b: 2, B: 1}}}`: "differ only in case",
		`{free: {a: {B: 2}}}`: `differs only in case from "b"`,
	} {
		wantText(t, now, refusal(t, request(t, s, "", now)), want)
	}
}

const withSecrets = `password: {type: string, maxLength: 99, x-radius-sensitive: true}, user: {type: string, maxLength: 99},
	keys: {type: array, maxItems: 9, items: {type: string, maxLength: 99, x-radius-sensitive: true}},
	login: {type: object, x-radius-sensitive: true, properties: {key: {type: string, maxLength: 99%s}}}`

const secrets = `{user: ann, password: needle, keys: [needle], login: {key: needle}}`

func TestMessagesQuoteNoSecret(t *testing.T) {
	for rules, want := range map[string]string{
		`{rule: "self.password.size() > 9", messageExpression: "'short for ' + self.user"}`:               "short for ann",
		`{rule: "false", messageExpression: "self.password.upperAscii()", message: plain}`:                "plain",
		`{rule: "false", messageExpression: "self.password.startsWith('n') ? 'a' : 'b'", message: plain}`: "plain",
		`{rule: "false", messageExpression: "'%s %s'.format([self.keys, dyn(self.login)])"}`:              "failed rule",
		`{rule: "self.password == oldSelf.password", messageExpression: "oldSelf.password"}`:              "failed rule",
		`{rule: "{'a': true}[self.password]"}`:                                                            "the cause is not shown",
		`{rule: "url(self.keys[0]).getHost() == ''"}`:                                                     "the cause is not shown",
		`{rule: "{'a': true}[self.user]"}`:                                                                "no such key: ann",
	} {
		nested := `, x-kubernetes-validations: [{rule: "self != 'needle'", messageExpression: self}, {rule: "ip(self).isLoopback()"}]`
		s := compile(t, withRules(rules, fmt.Sprintf(withSecrets, nested)))
		got := refusal(t, request(t, s, `{password: needle-old}`, secrets))
		if wantText(t, rules, got, want); strings.Contains(strings.ToLower(replace(got, "'needle'", "")), "needle") {
			t.Errorf("%s: a secret is quoted: %s", rules, got)
		}
		wantText(t, rules, got, "login.key: failed rule")
	}
}

func withSet(q rule.Request, text string) rule.Request {
	q.Sets = []rule.Set{{Source: "environment", Rules: []arm.Rule{{Rule: text}}, Established: q.Old != nil}}
	return q
}

func TestTheVerdictOfAnEnvironmentDependsOnNoSecret(t *testing.T) {
	s := compile(t, `properties: {`+fmt.Sprintf(withSecrets, "")+`}`)
	for text, want := range map[string]string{
		"has(self.password) && self.user == 'ann' && size(self.keys) == 1": "",

		"self.password == 'needle'": "stored as a secret", "'needle' != self.password": "stored as a secret",
		"self.password.size() > 1 || true": "stored as a secret", "'needle' in self.keys": "stored as a secret",
		"self.keys != ['needle']": "stored as a secret", "self.login.key < 'o'": "stored as a secret",
		"self.?password.orValue('') == ''": "stored as a secret", "self.keys.join() == ''": "stored as a secret",
	} {
		got := refusal(t, withSet(request(t, s, "", secrets), text))
		wantText(t, text, got, want)
		if other := refusal(t, withSet(request(t, s, "", replace(secrets, "needle", "z")), text)); other != got {
			t.Errorf("%s: another secret gives %q instead of %q", text, other, got)
		}
	}
}

func TestOnlyAChangeOfWhatARuleReadsEndsItsTolerance(t *testing.T) {
	s := compile(t, `properties: {a: {type: integer}, password: {type: string, x-radius-sensitive: true}}`)
	const tagged = "'team' in resource.tags"
	team, policy := map[string]string{"team": "x"}, map[string]string{"policy": "Retain"}
	for name, c := range map[string]struct {
		rule, now string
		change    func(*rule.Request)
		refused   bool
	}{
		"the same request":             {rule: "self.a > 1"},
		"a transition rule":            {rule: "self.a > oldSelf.a"},
		"a rule that fails":            {rule: "self.missing > 1"},
		"a rule that does not compile": {rule: "self.a >"},
		"a new password":               {rule: "self.a > 1", now: `{a: 1, password: q}`},
		"another value":                {rule: "self.a > 1", now: `{a: 0, password: p}`, refused: true},
		"another tag":                  {rule: tagged, change: func(q *rule.Request) { q.New.Tags = policy }},
		"a removed tag":                {rule: tagged, change: func(q *rule.Request) { q.Old.Tags = team }, refused: true},
		"a new holder":                 {rule: "self.a > 1", change: func(q *rule.Request) { q.Sets[0].Established = false }, refused: true},
		"another environment":          {rule: "environment.name == 'a'", change: func(q *rule.Request) { q.Moved = true }, refused: true},
		"an unknown environment": {
			rule: "environment.name == 'a'", change: func(q *rule.Request) { q.Old, q.EnvironmentUnknown = nil, true },
		},
		"the name": {rule: "resource.name + resource.group == 'ordersshop'", change: func(q *rule.Request) { q.Old = nil }},
	} {
		const old = `{a: 1, password: p}`
		if c.now == "" {
			c.now = old
		}
		q := withSet(request(t, s, old, c.now), c.rule)
		if c.change != nil {
			c.change(&q)
		}
		if got := refusal(t, q); (got != "") != c.refused {
			t.Errorf("%s: got the refusal %q, want one: %t", name, got, c.refused)
		}
	}
}

func TestRulesThatCostTooMuchAreStopped(t *testing.T) {
	const square = "self.l.all(a, self.l.all(b, a + b >= 0))"
	err := New().CheckRule(t.Context(), arm.Rule{Rule: "self.l.all(c, " + square + ")"})
	wantText(t, "three loops", textOf(err), "the estimated cost exceeds")

	s := compile(t, `properties: {l: {type: array, items: {type: integer}}}`)
	list := func(n int) string { return `{l: [` + strings.Repeat("1,", n) + `]}` }
	wantText(t, "a long list", refusal(t, withSet(request(t, s, "", list(2000)), square)), "exceeds the limit of its cost")

	small := budget.Part(t.Context(), budget.Limits{Items: compilationItems + 5})
	if _, err := New().Evaluate(small, withSet(request(t, s, "", list(50)), square)); !core.IsCode(err, core.CodeTooLarge) {
		t.Errorf("got %v, want the end of the request's budget", err)
	}
}

func TestRulesAreCompiledOnce(t *testing.T) {
	e, s := New(), compile(t, kubernetesCases["two fields"].schema)
	first, err1 := e.program(t.Context(), arm.Rule{Rule: "true"})
	second, err2 := e.program(t.Context(), arm.Rule{Rule: "true", ResourceTypes: []string{"*"}})
	compiled := e.compiled(s)
	if err := errors.Join(err1, err2); err != nil || first != second || compiled != e.compiled(s) {
		t.Errorf("a rule or a schema was compiled twice (%v)", err)
	}
}

func TestAFieldPathNamesWhatItSpells(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		names, path := rapid.SliceOfN(rapid.StringOf(rapid.RuneFrom([]rune(`a.[]'\ `))), 1, 4).Draw(t, "names"), ""
		for _, name := range names {
			path += "['" + replace(replace(name, `\`, `\\`), `'`, `\'`) + "']"
		}
		if got, err := parseFieldPath(path, nil); err != nil || !reflect.DeepEqual(got, names) {
			t.Fatalf("%s: got %q, %v", path, got, err)
		}
	})
}

// FuzzRule checks that no rule panics or shows a secret.
func FuzzRule(f *testing.F) {
	f.Add("self.user == 'bob'", "self.password", ".user")
	f.Add("dyn(self).all(k, false)", "'%s'.format([self.keys])", "['a'].b")
	s := compile(f, `properties: {`+fmt.Sprintf(withSecrets, "")+`}`)
	f.Fuzz(func(t *testing.T, text, message, path string) {
		verdict := func(properties string) string {
			q := request(t, s, "", properties)
			q.Sets = []rule.Set{{Source: "environment", Rules: []arm.Rule{{Rule: text, MessageExpression: message, FieldPath: path}}}}
			return refusal(t, q)
		}
		if a, b := verdict(secrets), verdict(replace(secrets, "needle", "z")); a != b {
			t.Errorf("the verdict depends on a secret: %q, %q", a, b)
		}
	})
}
