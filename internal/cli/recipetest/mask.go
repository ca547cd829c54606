package recipetest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/runtime/redact"
)

// minEmbeddedLength is the length from which a secret is also masked inside other text. Shorter ones occur by chance.
const minEmbeddedLength = 8

// masker hides the secrets of one run in snapshots and messages. [redact.Values.Text] alone would also hide the host
// and the port, which are part of a secure output and of connection strings, although the API shows them to everyone.
type masker struct {
	// registered holds everything that the driver took for a secret or computed from one.
	registered *redact.Values
	// public holds the recipe's values, unless they are also secret outputs.
	public map[string]bool
	// embedded holds the secret outputs and the data of Secrets, longest first.
	embedded []string
}

func newMasker(o outcome, registered *redact.Values) masker {
	m := masker{registered: registered, public: map[string]bool{}}
	secrets := leaves(o.Secrets)
	for _, value := range leaves(o.Values) {
		m.public[value] = !slices.Contains(secrets, value)
	}
	m.public[unknown] = true
	for _, x := range o.Objects {
		if isSecret(x) {
			secrets = append(secrets, leaves(x.Object["data"])...)
		}
	}
	for _, secret := range secrets {
		if registered.Add(secret); !m.public[secret] && len(secret) >= minEmbeddedLength {
			m.embedded = append(m.embedded, secret)
		}
	}
	slices.SortFunc(m.embedded, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	return m
}

// mask returns a copy of a JSON value without secrets.
func (m masker) mask(v any) any {
	return mapLeaves(v, func(leaf any) any {
		if text := fmt.Sprint(leaf); !m.public[text] && m.registered.Has(text) {
			return redact.Mark
		}
		text, ok := leaf.(string)
		if !ok {
			return leaf
		}
		for _, secret := range m.embedded {
			text = strings.ReplaceAll(text, secret, redact.Mark)
		}
		return text
	})
}

// leaves returns the strings and numbers in a JSON value as text.
func leaves(v any) (all []string) {
	mapLeaves(v, func(leaf any) any {
		if leaf != nil && leaf != true && leaf != false {
			all = append(all, fmt.Sprint(leaf))
		}
		return nil
	})
	return all
}
