package helm

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestValuesAreSecretsByTheirNames(t *testing.T) {
	for values, want := range map[string]bool{
		`{"auth": {"password": "x1-y2-z3"}}`:                           true,
		`{"key": "x1-y2-z3", "name": "a"}`:                             true,
		`{"tls": {"cert": "a", "key": "x1-y2-z3"}}`:                    true,
		`{"licenses": [{"Key": "x1-y2-z3"}]}`:                          true,
		`{"s3": {"secretKey": "x1-y2-z3"}}`:                            true,
		`{"site": {"name": "a", "key": {"token": "x1-y2-z3"}}}`:        true,
		`{"host": "x1-y2-z3"}`:                                         false,
		`{"auth": {"existingSecret": "x1-y2-z3"}}`:                     false,
		`{"existingSecret": {"key": "x1-y2-z3"}}`:                      false,
		`{"from": {"name": "a", "key": "x1-y2-z3"}}`:                   false,
		`{"tolerations": [{"key": "x1-y2-z3", "operator": "Exists"}]}`: false,
		`{"spread": {"topologyKey": "x1-y2-z3"}}`:                      false,
	} {
		var decoded map[string]any
		if err := json.Unmarshal([]byte(values), &decoded); err != nil {
			t.Fatal(err)
		}
		ctx, secrets := redact.With(t.Context())
		registerSecrets(ctx, decoded, secrecy.Marks{})
		if got := secrets.Reveals("user:x1-y2-z3"); got != want {
			t.Errorf("%s: the value is a secret: got %t, want %t", values, got, want)
		}
	}
}
