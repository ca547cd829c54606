package evaluator

// kubernetesCase is a schema whose rules mean the same to Radial and to Kubernetes. The slow tier holds each case against a real
// API server.
type kubernetesCase struct {
	// schema is YAML for the keywords of the object that the requests write.
	schema string
	// invalid is a part of the error with which Radial refuses the schema.
	invalid string
	writes  []write
}

// write is a request with its verdict.
type write struct {
	// old is stored before the rules exist. It is empty for a new resource.
	old, now string
	// refusal is a part of the errors of both, or is empty if they accept the request.
	refusal string
}

const (
	ports = `type: array, maxItems: 8, items: {type: object, required: [name], properties: {name: {type: string, maxLength: 9},
		port: {type: integer, x-kubernetes-validations: [{rule: %s, message: bad port}]}}}`
	keyed = `x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [name], `
)

func withRules(rules, properties string) string {
	return `x-kubernetes-validations: [` + rules + `], properties: {` + properties + `}`
}

func portsWith(rule, keywords string) string {
	return `properties: {ports: {` + keywords + replace(ports, "%s", rule) + `}}`
}

var kubernetesCases = map[string]kubernetesCase{
	"two fields": {
		schema: withRules(`{rule: "self.min <= self.max"}`, `min: {type: integer}, max: {type: integer, default: 5}`),
		writes: []write{
			{now: `{min: 5}`}, {now: `{min: 6}`, refusal: "failed rule: self.min <= self.max"}, {now: `{}`, refusal: "no such key: min"},
			{old: `{min: 6}`, now: `{min: 6}`}, {old: `{min: 6}`, now: `{min: 7}`, refusal: "failed rule"},
		},
	},
	"messages": {
		schema: withRules(`{rule: "self.n != 1", message: fixed, reason: FieldValueForbidden, fieldPath: .n},
			{rule: "self.n != 2", messageExpression: "'got %d'.format([self.n])"},
			{rule: "self.n != 3", messageExpression: "self.text", message: instead}`, `"n": {type: integer}, text: {type: string}`),
		writes: []write{
			{now: `{"n": 1}`, refusal: "fixed"}, {now: `{"n": 2}`, refusal: "got 2"}, {now: `{"n": 3}`, refusal: "instead"},
			{now: `{"n": 3, text: " "}`, refusal: "instead"}, {now: `{"n": 3, text: "a\nb"}`, refusal: "instead"},
		},
	},
	"an immutable field": {
		schema: `properties: {a: {type: string, nullable: true, x-kubernetes-validations: [{rule: "self == oldSelf", message: immutable}]}}`,
		writes: []write{
			{now: `{a: x}`}, {old: `{}`, now: `{a: x}`}, {old: `{a: x}`, now: `{}`}, {old: `{a: x}`, now: `{a: null}`},
			{old: `{a: x}`, now: `{a: z}`, refusal: "immutable"},
		},
	},
	"optionalOldSelf": {
		schema: `properties: {a: {type: integer, x-kubernetes-validations: [
			{rule: "self >= oldSelf.orValue(3)", optionalOldSelf: true, message: too small}]}}`,
		writes: []write{
			{now: `{a: 3}`}, {now: `{a: 2}`, refusal: "too small"}, {old: `{a: 1}`, now: `{a: 2}`}, {old: `{}`, now: `{a: 2}`, refusal: "too small"},
		},
	},
	"a transition rule beside another change": {
		schema: `properties: {b: {type: integer}, a: {type: integer, x-kubernetes-validations: [{rule: "self > oldSelf", message: must grow}]}}`,
		writes: []write{{old: `{a: 1}`, now: `{a: 1, b: 1}`, refusal: "must grow"}, {old: `{a: 1}`, now: `{a: 2}`}},
	},
	"the values of a map": {
		schema: `properties: {m: {type: object, maxProperties: 9, additionalProperties: {type: integer, x-kubernetes-validations: [
			{rule: "self >= oldSelf", message: shrinks}, {rule: "self < 10", message: large}]}}}`,
		writes: []write{
			{old: `{m: {a: 2}}`, now: `{m: {a: 1}}`, refusal: "shrinks"}, {old: `{m: {a: 2}}`, now: `{m: {A: 1}}`},
			{old: `{m: {a: 11}}`, now: `{m: {a: 11, b: 1}}`}, {old: `{m: {a: 11}}`, now: `{m: {b: 11}}`, refusal: "large"},
		},
	},
	"the items of a list with keys": {
		schema: portsWith(`"self == oldSelf"`, keyed),
		writes: []write{
			{old: `{ports: [{name: a, port: 1}, {name: b, port: 2}]}`, now: `{ports: [{name: b, port: 2}, {name: c, port: 3}]}`},
			{old: `{ports: [{name: a, port: 1}, {name: b, port: 2}]}`, now: `{ports: [{name: b, port: 1}]}`, refusal: "bad port"},
		},
	},
	"an unchanged item of a list with keys": {
		schema: portsWith(`"self > 0"`, keyed),
		writes: []write{{old: `{ports: [{name: a, port: 0}]}`, now: `{ports: [{name: b, port: 1}, {name: a, port: 0}]}`}},
	},
	"an unchanged item of a list without keys": {
		schema: replace(portsWith(`"self > 0"`, ""), "properties: {ports", "properties: {a: {type: integer}, ports"),
		writes: []write{
			{old: `{ports: [{name: a, port: 0}]}`, now: `{a: 1, ports: [{name: a, port: 0}]}`},
			{old: `{ports: [{name: a, port: 0}]}`, now: `{ports: [{name: a, port: 0}, {name: b, port: 1}]}`, refusal: "bad port"},
		},
	},
	"a set": {
		schema: `properties: {s: {type: array, items: {type: integer}, x-kubernetes-list-type: set,
			x-kubernetes-validations: [{rule: "self == oldSelf", message: immutable}]}}`,
		writes: []write{{old: `{s: [1, 2]}`, now: `{s: [2, 1]}`}, {old: `{s: [1, 2]}`, now: `{s: [1]}`, refusal: "immutable"}},
	},
	"types": {
		schema: withRules(`{rule: "self.ratio / 2.0 == 0.5 && self.at < timestamp('2030-01-01T00:00:00Z') && self.data == b'hi'"},
			{rule: "self.a__dash__b + self.namespace == 3 && !has(self.empty)", message: names}`,
			`ratio: {type: number}, at: {type: string, format: date-time}, data: {type: string, format: byte}, a-b: {type: integer},
			namespace: {type: integer}, empty: {type: string, nullable: true}`),
		writes: []write{
			{now: `{ratio: 1, at: "2029-12-31T23:00:00Z", data: aGk=, a-b: 1, namespace: 2, empty: null}`},
			{now: `{ratio: 1, at: "2029-12-31T23:00:00-02:00", data: aGk=, a-b: 1, namespace: 2}`, refusal: "failed rule"},
			{now: `{ratio: 1, at: "2029-12-31T23:00:00Z", data: aGk=, a-b: 2, namespace: 2}`, refusal: "names"},
		},
	},
	"an integer or a string": {
		schema: `properties: {p: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}],
			x-kubernetes-validations: [{rule: "type(self) == string ? self == 'http' : self == 80"}]}}`,
		writes: []write{{now: `{p: 80}`}, {now: `{p: http}`}, {now: `{p: "80"}`, refusal: "failed rule"}},
	},
	"the libraries": {
		schema: withRules(`{rule: "quantity(self.s).isLessThan(quantity('2Gi'))", message: too much},
			{rule: "url('https://a.test/b').getHost() == 'a.test' && cidr('10.0.0.0/8').containsIP('10.1.1.1') && [1, 2].isSorted()"},
			{rule: "semver('1.2.3').major() == 1 && sets.contains([1, 2], [1]) && !format.dns1123Label().validate('a').hasValue()"}`,
			`s: {type: string, maxLength: 20}`),
		writes: []write{{now: `{s: 1500Mi}`}, {now: `{s: 3G}`, refusal: "too much"}, {now: `{s: much}`, refusal: "quantities must match"}},
	},
	"a syntax error":     {schema: withRules(`{rule: "self.a >"}`, `a: {type: integer}`), invalid: "does not compile at 1:9"},
	"an unknown field":   {schema: withRules(`{rule: "self.b > 1"}`, `a: {type: integer}`), invalid: "undefined field 'b'"},
	"mixed types":        {schema: withRules(`{rule: "self.a == 'x'"}`, `a: {type: integer}`), invalid: "no matching overload"},
	"no bool":            {schema: withRules(`{rule: "self.a"}`, `a: {type: integer}`), invalid: "must evaluate to a bool"},
	"no rule":            {schema: withRules(`{message: a}`, `a: {type: integer}`), invalid: "rule is required"},
	"no string":          {schema: withRules(`{rule: "true", messageExpression: "1"}`, `a: {type: integer}`), invalid: "to a string"},
	"an unknown reason":  {schema: withRules(`{rule: "true", reason: Bad}`, `a: {type: integer}`), invalid: "reason must be one of"},
	"an unknown path":    {schema: withRules(`{rule: "true", fieldPath: .b}`, `a: {type: integer}`), invalid: "does not declare"},
	"a needless option":  {schema: withRules(`{rule: "true", optionalOldSelf: true}`, `a: {type: integer}`), invalid: "does not use oldSelf"},
	"items without keys": {schema: portsWith(`"self == oldSelf"`, ""), invalid: "oldSelf cannot be used within a list"},
	"a rule in a branch": {
		schema:  `properties: {a: {type: integer, anyOf: [{x-kubernetes-validations: [{rule: "self > 1"}]}]}}`,
		invalid: "a branch of anyOf or oneOf",
	},
	"an unlimited loop": {
		schema:  withRules(`{rule: "self.l.all(a, self.l.all(b, a <= b))"}`, `l: {type: array, items: {type: integer}}`),
		invalid: "the estimated cost exceeds",
	},
	"a limited loop": {
		schema: withRules(`{rule: "self.l.all(a, self.l.all(b, a <= b))"}`, `l: {type: array, maxItems: 100, items: {type: integer}}`),
		writes: []write{{now: `{l: [1, 1]}`}},
	},
	"a rule for unlimited items": {
		schema:  `properties: {l: {type: array, items: {type: string, x-kubernetes-validations: [{rule: "self.contains('a')"}]}}}`,
		invalid: "the estimated cost exceeds",
	},
}
