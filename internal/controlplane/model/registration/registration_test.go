package registration

import (
	"encoding/json"
	"testing"
)

func TestChangeOfARegistration(t *testing.T) {
	const registered = `"source":"a","connectionSecrets":true,"parameters":{"auth":{"password":"p"}}}`
	for name, c := range map[string]struct{ kind, proposal, want string }{
		"a chart's values are merged": {"helm", `{"current":true,"change":{"parameters":{"auth":{"method":"m"}}}}`,
			`{"connectionSecrets":true,"parameters":{"auth":{"method":"m","password":"p"}},"source":"a"}`},
		"a template's parameter is replaced": {"bicep", `{"current":true,"change":{"parameters":{"Auth":{"method":"m"}}}}`,
			`{"connectionSecrets":true,"parameters":{"Auth":{"method":"m"}},"source":"a"}`},
		"a null unsets a value": {"helm", `{"current":true,"change":{"parameters":{"auth":null}}}`,
			`{"connectionSecrets":true,"parameters":{},"source":"a"}`},
		"another source does not ask": {"bicep", `{"current":true,"change":{"templatePath":"b"}}`,
			`{"parameters":{"auth":{"password":"p"}},"source":"b"}`},
		"a rollout of an earlier release stays as it is": {"helm", `{"change":{"templatePath":"b","parameters":{"auth":{"method":"m"}}}}`,
			`{"connectionSecrets":true,"parameters":{"auth":{"method":"m"}},"source":"b"}`},
	} {
		r, proposal := entry{kind: "kind", path: "source"}, Proposal{}
		if json.Unmarshal([]byte(`{"kind":"`+c.kind+`",`+registered), &r.fields) != nil || json.Unmarshal([]byte(c.proposal), &proposal) != nil {
			t.Fatalf("%s: invalid JSON", name)
		}
		r.apply(proposal)
		delete(r.fields, "kind")
		if got, _ := json.Marshal(r.fields); string(got) != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
