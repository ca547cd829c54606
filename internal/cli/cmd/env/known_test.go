package env

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

func TestNewContradictionNeedsAConfirmationInATerminal(t *testing.T) {
	const right, wrong = `{}`, `{"oidcIssuers":{"local":"https://other"}}`
	for name, c := range map[string]struct {
		before, answer           string
		interactive, yes, writes bool
	}{
		"declined":            {before: right, answer: "n", interactive: true},
		"confirmed":           {before: right, answer: "y", interactive: true, writes: true},
		"with --yes":          {before: right, interactive: true, yes: true, writes: true},
		"in a script":         {before: right, writes: true},
		"one that was stored": {before: wrong, interactive: true, writes: true},
	} {
		var said strings.Builder
		term := &ui.Terminal{IOStreams: ui.IOStreams{In: strings.NewReader(c.answer + "\n"), Err: &said, Interactive: c.interactive}}
		k := knownValues{Known: cloudauth.Known{Cluster: "local", Issuer: "https://own"}}
		err := k.confirm(term, c.yes, []byte(c.before), map[string]any{"oidcIssuers": map[string]any{"local": "https://other"}})
		if (err == nil) != c.writes || !strings.HasPrefix(said.String(), `Warning: the environment names the OIDC issuer "https://other"`) {
			t.Errorf("%s: got %v after %q, want a warning and a write: %t", name, err, said.String(), c.writes)
		}
	}
}
