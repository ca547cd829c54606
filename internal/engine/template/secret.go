package template

import (
	"encoding/json"
	"strings"
)

// An expression is secret if a secret was read while it was evaluated. The plan
// counts such reads, so no function has to pass a mark on to its result. Objects
// that come from outside mark single members instead, so that reading the host of
// a database is not secret because its password is.

// Secret marks the value of a map entry in the answer of a [Runtime] as secret.
type Secret struct{ Value any }

// minRecognized is the length from which a string that equals a known secret is
// taken for that secret. Shorter strings are too often equal by chance.
const minRecognized = 8

// noteSecret records that the current evaluation has read a secret, if it has.
func (p *Plan) noteSecret(read bool) {
	if read {
		p.secretReads++
	}
}

func (o *Object) markSecret(key string) {
	if o.secret == nil {
		o.secret = map[string]bool{}
	}
	o.secret[foldCase(key)] = true
}

func (o *Object) isSecret(key string) bool { return o.secret != nil && o.secret[foldCase(key)] }

// foldCase maps all spellings that [Object.Get] treats as equal to one.
func foldCase(key string) string { return strings.ToLower(strings.ToUpper(key)) }

// markKnownSecrets marks the members of a newly imported value that hold a known
// secret. It reports whether v holds one outside of any object.
func markKnownSecrets(v any, known func(string) bool) (secret bool) {
	switch v := v.(type) {
	case string:
		return len(v) >= minRecognized && known(v)
	case []any:
		for _, item := range v {
			secret = markKnownSecrets(item, known) || secret
		}
	case *Object:
		for key, member := range v.values {
			if markKnownSecrets(member, known) {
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

// conceal registers a value to be redacted from messages and previews.
func (p *Plan) conceal(v any) {
	v = Export(v)
	p.secrets.Add(v)
	if p.options.Conceal != nil {
		p.options.Conceal(v)
	}
}

// concealComputed is conceal for a value that the template made. It charges for
// the encodings of each new secret, which are held until the run ends.
func (e *evaluator) concealComputed(v any) error {
	s, err := e.measure(v)
	if err == nil {
		err = e.step(s.bytes / bytesPerStep)
	}
	if err != nil {
		return err
	}
	return eachScalar(v, func(v any) error {
		text := toText(v)
		if _, isText := v.(string); text == "" || !isText && len(text) < 4 || e.p.secrets.Has(text) {
			return nil
		}
		err := e.p.budget.allocate(12*len(text) + 512*(1+strings.Count(text, "\n")))
		if err == nil {
			e.p.conceal(deepCopy(v))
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
	case *Object:
		for _, member := range v.values {
			if err := eachScalar(member, visit); err != nil {
				return err
			}
		}
	}
	return nil
}
