package redact

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"
)

func TestRevealsFindsSecretsButNotCoincidences(t *testing.T) {
	var s Values
	s.Add([]any{"Zq7/canary x&", "admin", "orders", "k", 48151623, "-----BEGIN KEY-----\nAAAAC3NzaC1lZDI1\n", "redis://:hunter22@cache"})
	s.Mask("db.example.com")
	s.Public("/groups/team/databases/orders")
	for _, c := range []struct {
		value any
		want  bool
	}{
		{"xZq7/canary x&y", true}, {"ZQ7/CANARY X&", true}, {"Zq7/canary%20x%26", true}, {"hunter22", true}, {"AAAAC3NzaC1lZDI1", true},
		{"user admin", true}, {"k", true}, {json.Number("48151623"), true}, {[]string{"hunter22"}, true},
		{map[string]any{"a": []any{"hunter22"}}, true}, {map[string]any{"hunter22": true}, true},
		{"administrator", false}, {"a k b", false}, {"orders.svc", false}, {"orders", false}, {"db.example.com", false},
		{"-----BEGIN KEY-----\nother", false}, {"redis://cache", false}, {map[string]any{"admin": true}, false}, {nil, false},
	} {
		if got := s.Reveals(c.value); got != c.want {
			t.Errorf("Reveals(%q) = %t, want %t", fmt.Sprint(c.value), got, c.want)
		}
	}
	if got := s.Text("at db.example.com"); got != "at "+Mark {
		t.Errorf("a masked value is not redacted: %s", got)
	}
}

var encoders = []func(string) string{
	func(s string) string { return s }, url.QueryEscape, url.PathEscape,
	func(s string) string { return hex.EncodeToString([]byte(s)) },
	func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) },
	func(s string) string { return base64.RawURLEncoding.EncodeToString([]byte(s)) },
	func(s string) string { raw, _ := json.Marshal(s); return string(raw) },
}

func TestRevealsSeesThroughTwoEncodings(t *testing.T) {
	random, characters := rand.New(rand.NewPCG(1, 2)), []rune(`abcXYZ019 /+%&<"\é-_`)
	word := func(n int) string {
		var b strings.Builder
		for range n {
			b.WriteRune(characters[random.IntN(len(characters))])
		}
		return b.String()
	}
	for range 2000 {
		var s Values
		secret := "s" + word(12) + "t"
		s.Add(secret)
		text, other := secret, word(14)
		for range maxDecodings {
			encode, before := encoders[random.IntN(len(encoders))], "user:x"[:random.IntN(6)]
			text, other = encode(before+text+"@host"), encode(before+other+"@host")
		}
		if !s.Reveals("token"+text) || s.Reveals(other) {
			t.Fatalf("the secret %q: want it found in %q and not in %q", secret, text, other)
		}
	}
}

func FuzzReveals(f *testing.F) {
	f.Add("a%2", `\u12`)
	f.Fuzz(func(t *testing.T, before, after string) {
		var s Values
		if s.Add("canary-4711"); !s.Reveals(before + "canary-4711" + after) {
			t.Error("the secret was not found")
		}
	})
}
