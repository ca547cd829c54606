package realbicep

import "testing"

func TestOnlyOrderAndGeneratorAreIgnored(t *testing.T) {
	for _, c := range []struct{ got, want, difference string }{
		{`{"a": 1, "b": [null]}`, `{"b": [null], "a": 1}`, ""},
		{`{"$schema": "s", "metadata": {"_generator": 1}}`, `{"$schema": "s", "metadata": {"_generator": 2}}`, ""},
		{`{"metadata": {"_generator": 1}}`, `{"metadata": {"_generator": 2}}`, ".metadata._generator: got 1, want 2"},
		{`{"a": [1, "2"]}`, `{"a": [1, 2]}`, `.a[1]: got "2", want 2`},
		{`[9007199254740993]`, `[9007199254740992]`, "[0]: got 9007199254740993, want 9007199254740992"},
		{`{}`, `{"a": null}`, ".a: missing, want null"},
		{`{"a": {}}`, `{}`, ".a: unexpected {}"},
		{`[1]`, `[1, 1]`, ": got [1], want [1,1]"},
		{``, `{}`, "invalid JSON: EOF"},
	} {
		if got := Difference([]byte(c.got), []byte(c.want)); got != c.difference {
			t.Errorf("%s and %s: got %q, want %q", c.got, c.want, got, c.difference)
		}
	}
}

func TestAChangeOfBicepIsNamedAndHidesNothingElse(t *testing.T) {
	const older = `{"imports": {"Radius": {"provider": "Radius"}}, "resources": {"r": {"import": "Radius"}}}`
	for alias, equal := range map[string]bool{"radius": true, "other": false} {
		got := `{"imports": {"radius": {"provider": "Radius"}}, "resources": {"r": {"import": "` + alias + `"}}}`
		if difference, changes := DifferenceFromOlder([]byte(got), []byte(older)); (difference == "") != equal || len(changes) != 1 {
			t.Errorf("import %s: got %q with the changes %q", alias, difference, changes)
		}
	}
}
