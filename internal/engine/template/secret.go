package template

import (
	"encoding/json"
	"strings"
)

// An expression is secret if a secret was read while it was evaluated. The plan counts such reads, so functions
// do not have to propagate a flag to their results. External objects mark individual fields instead, so that a
// database's secret password does not make its host secret too.

// Secret marks a map value returned by a [Runtime] as secret.
type Secret struct{ Value any }

// minSecretMatchLength is the minimum length at which a string that equals a known secret is treated as that
// secret. Shorter strings match by chance too often.
const minSecretMatchLength = 8

// noteSecret records a secret read in the current evaluation if read is true.
func (p *Plan) noteSecret(read bool) {
	if read {
		p.secretReads++
	}
}

func (o *orderedMap) markSecret(key string) {
	if o.secret == nil {
		o.secret = map[string]bool{}
	}
	o.secret[foldCase(key)] = true
}

func (o *orderedMap) isSecret(key string) bool { return o.secret != nil && o.secret[foldCase(key)] }

// secretFields returns the paths of the marked fields of an object's fields.
func secretFields(v any) (paths []string) {
	outer, ok := v.(*orderedMap)
	if !ok {
		return nil
	}
	for _, name := range outer.keys {
		if inner, ok := outer.values[name].(*orderedMap); ok {
			for _, key := range inner.keys {
				if inner.isSecret(key) {
					paths = append(paths, name+"."+key)
				}
			}
		}
	}
	return paths
}

// foldCase maps all spellings that orderedMap.Get treats as equal to one.
func foldCase(key string) string { return strings.ToLower(strings.ToUpper(key)) }

// markKnownSecrets marks the fields of a newly imported value that hold a known
// secret. It reports whether v holds one outside of any object.
func markKnownSecrets(v any, known func(string) bool) (secret bool) {
	switch v := v.(type) {
	case string:
		return len(v) >= minSecretMatchLength && known(v)
	case []any:
		for _, item := range v {
			secret = markKnownSecrets(item, known) || secret
		}
	case *orderedMap:
		for key, field := range v.values {
			if markKnownSecrets(field, known) {
				v.markSecret(key)
			}
		}
	}
	return secret
}

// exposesArgument reports whether an argument can be displayed without being a
// value in the result: as a key, or in the error of a request.
func (e *call) exposesArgument(i int) bool {
	return e.fn.name == "createObject" && i%2 == 0 || e.fn.name == "reference" || e.fn.name == "list" ||
		e.fn.name == "invokeResourceMethod"
}

// registerSecret registers a value to be redacted from messages and previews.
func (p *Plan) registerSecret(v any) {
	v = Export(v)
	p.secrets.Add(v)
	if p.options.Redact != nil {
		p.options.Redact(v)
	}
}

// registerComputedSecret is like registerSecret for a value that the template computed. It charges for the
// encodings of each new secret, which stay in memory until the run ends.
func (e *evaluator) registerComputedSecret(v any) error {
	s, err := e.measure(v)
	if err == nil {
		err = e.step(s.bytes / bytesPerStep)
	}
	if err != nil {
		return err
	}
	return eachScalar(v, func(v any) error {
		text := toString(v)
		if _, isString := v.(string); text == "" || !isString && len(text) < 4 || e.p.secrets.Has(text) {
			return nil
		}
		err := e.p.budget.allocate(12*len(text) + 512*(1+strings.Count(text, "\n")))
		if err == nil {
			e.p.registerSecret(deepCopy(v))
		}
		return err
	})
}

// eachScalar visits the strings and numbers in v.
func eachScalar(v any, visit func(any) error) error {
	switch v := v.(type) {
	case string, int64, float64, json.Number:
		return visit(v)
	case []any:
		for _, item := range v {
			if err := eachScalar(item, visit); err != nil {
				return err
			}
		}
	case *orderedMap:
		for _, field := range v.values {
			if err := eachScalar(field, visit); err != nil {
				return err
			}
		}
	}
	return nil
}
