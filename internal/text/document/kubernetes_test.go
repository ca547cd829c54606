package document

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func aliases(anchored string, n int) string {
	return "a: &a " + anchored + "\nb: [" + strings.Repeat("*a,", n) + "]\n"
}

func TestKubernetesYAMLRefusesWhatAliasesWouldFill(t *testing.T) {
	doubling := "k0: &k0 [x, x]\n"
	for i := 1; i < 80; i++ {
		doubling += fmt.Sprintf("k%d: &k%[1]d [*k%d, *k%[2]d]\n", i, i-1)
	}
	long := strings.Repeat("x", 100_000)
	for name, text := range map[string]string{
		"a long text":  aliases(long, 5000),
		"binary data":  aliases("!!binary "+long, 5000),
		"a long key":   aliases("{? "+long+" : 1}", 5000),
		"many values":  aliases("["+strings.Repeat("1,", 1000)+"]", 1000),
		"merge keys":   "a: &a {k: " + long + "}\nb: [" + strings.Repeat("{<<: *a},", 5000) + "]",
		"each doubles": doubling,
	} {
		if _, err := new(KubernetesYAML).ToJSON([]byte(text)); !errors.As(err, new(*LimitError)) {
			t.Errorf("%s: got %v, want the limit", name, err)
		}
	}
	var r KubernetesYAML
	for i, wantRefusal := range []bool{false, true} {
		if err := r.Unmarshal([]byte(aliases(long, 30)), new(any)); (err != nil) != wantRefusal {
			t.Errorf("document %d: got %v, want the limit to hold for the sum", i, err)
		}
	}
}

func TestKubernetesYAMLNamesCausesAndQuotesNoValue(t *testing.T) {
	for text, want := range map[string]string{
		"password: *hunter2":          "an alias has no anchor",
		"a: &b 1\npassword: *hunter2": "an alias has no anchor",
		"a: &a [*a]":                  "inside its own anchor",
		"a:\u00a01\nb:\n  - c":        "line 1 has a no-break space",
	} {
		if _, err := new(KubernetesYAML).ToJSON([]byte(text)); err == nil || !strings.Contains(err.Error(), want) ||
			strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestNoBreakSpacesAreNamedWhereTheyStandForSpaces(t *testing.T) {
	for text, want := range map[string]string{
		"a:\u00a0b\nc:\n  - d":         "line 1 has a no-break space",
		"a:\n  - b\n  -\u00a0c\n":      "line 3 has a no-break space",
		"a:\n\u00a0\u00a0b: 1\n":       "line 2, column 1: it is indented with a no-break space",
		"a: 1\u00a0km\n'\u00a0b': c\n": "",
	} {
		if _, err := Read([]byte(text), Options{}); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func agreesWithKubernetes(t *testing.T, text []byte) {
	got, err := new(KubernetesYAML).ToJSON(text)
	if errors.As(err, new(*LimitError)) {
		return
	}
	if want, wantErr := yaml.YAMLToJSON(text); (err == nil) != (wantErr == nil) || string(got) != string(want) {
		t.Errorf("%q: got %s and %v, want %s and %v", text, got, err, want, wantErr)
	}
}

func TestKubernetesYAMLReadsWhatKubernetesReads(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	values := []string{"yes", "0644", "1.10", "~", "'*'", "a&b", "&x 1", "&x [1, 2]", "&y {k: v}", "*x", "*y", "{<<: *y}", "[*x, *x]",
		"|\n  *&", "# *&", "1\n---"}
	for range 2000 {
		var text []byte
		for i := range 1 + random.IntN(6) {
			text = fmt.Appendf(text, "k%d: %s\n", i, values[random.IntN(len(values))])
		}
		agreesWithKubernetes(t, text)
	}
}

func FuzzKubernetesYAML(f *testing.F) {
	f.Add([]byte(aliases("{k: [1, on]}", 2)))
	f.Fuzz(func(t *testing.T, text []byte) {
		// JSON needs up to six bytes for a byte, and a few for a value that has none.
		if raw, _ := new(KubernetesYAML).ToJSON(text); len(raw) > 32*(len(text)+1+maxAliasedValues)+6*maxAliasedBytes {
			t.Errorf("%d bytes have become %d", len(text), len(raw))
		}
	})
}

func TestKubernetesYAMLRefusesTooManyValuesBeforeItParses(t *testing.T) {
	for text, refused := range map[string]bool{
		"[" + strings.Repeat("0,", 600_000) + "]":                         true,
		strings.Repeat("- a:\n", 400_000):                                 true,
		"dashboard: |\n  " + strings.Repeat(`{"x":1,"y":"a-b"},`, 58_000): false,
	} {
		parsed := false
		err := new(KubernetesYAML).Parse([]byte(text), func() error { parsed = true; return nil })
		if errors.As(err, new(*LimitError)) != refused || parsed == refused {
			t.Errorf("%.20q: got %v, want it refused: %t", text, err, refused)
		}
	}
}
