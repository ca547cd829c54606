package builtins

import "testing"

// The wanted values are those of Bicep 0.29.47, except for the numbers that a template cannot hold.
func TestYAMLNumbersAreDecimalUnlessTheyHaveAPrefix(t *testing.T) {
	for text, want := range map[string]any{
		"012345670123": int64(12345670123), "0644": int64(644), "-010": int64(-10), "089": int64(89), "+7": int64(7), "1_000": int64(1000),
		"0o17": int64(15), "0x1F": int64(31), "-0x1F": "-0x1F", "0X1F": "0X1F", "0b101": "0b101", "1_0.5": "1_0.5", ".5": 0.5, "1e3": 1000.0,
		"'010'": "010", "yes": "yes", "True": true, "~": nil, "2024-01-02": "2024-01-02",
		".inf": ".inf", "1e400": "1e400", "123456789012345678901234567890": "123456789012345678901234567890",
	} {
		if got, err := ParseYAML(text); err != nil || got != want {
			t.Errorf("%s was read as %#v, %v; want %#v", text, got, err, want)
		}
	}
}

func TestRepeatedYAMLKeyHidesNoEntries(t *testing.T) {
	for text, refused := range map[string]bool{
		"databases: [a]\ndatabases: [b]":     true,
		"all:\n  db: {a: 1}\n  db:":          true,
		"a: &x [1]\nb: *x\nb: []":            true,
		"size: 1\nsize: 2":                   false,
		"databases: []\ndatabases: [b]":      false,
		"a: &x {v: [1]}\nb: {<<: *x, v: []}": false,
	} {
		if got, err := ParseYAML(text); (err != nil) != refused {
			t.Errorf("%q gives %v, %v; want it refused: %t", text, got, err, refused)
		}
	}
}
