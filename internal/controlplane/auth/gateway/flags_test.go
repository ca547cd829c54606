package gateway

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

// TestCheck: what would leave the server open, or with nobody who could
// use it, ends the start under the flag's name.
func TestCheck(t *testing.T) {
	tests := map[string]struct {
		args      string
		developer bool
		cluster   bool
		says      string
	}{
		"plain on every address":       {"", false, true, "--tls-cert-file"},
		"plain on loopback":            {"", false, true, "--developer-mode"},
		"self-made, by the cluster":    {"--tls-self-made=secret:radial-system/tls", false, true, ""},
		"self-made in a directory":     {"--tls-self-made=/d", false, true, ""},
		"files":                        {"--tls-cert-file=c --tls-key-file=k", false, true, ""},
		"half of the files":            {"--tls-cert-file=c", false, true, "go together"},
		"both":                         {"--tls-cert-file=c --tls-key-file=k --tls-self-made=d", false, true, "two certificates"},
		"Secret without a name":        {"--tls-self-made=secret:tls", false, true, "NAMESPACE/NAME"},
		"Secret without a cluster":     {"--tls-self-made=secret:a/b --oidc-issuer=https://i --roots=user:a", false, false, "needs a cluster"},
		"nobody to ask":                {"--tls-self-made=d", false, false, "nobody could authenticate"},
		"nobody is root":               {"--tls-self-made=d --oidc-issuer=https://i", false, false, "nobody would be root"},
		"not by the cluster":           {"--tls-self-made=d --authenticate-by-cluster=false", false, true, "nobody could authenticate"},
		"OIDC alone":                   {"--tls-self-made=d --oidc-issuer=https://i --roots=group:oidc:ops", false, false, ""},
		"odd root":                     {"--tls-self-made=d --roots=alice", false, true, "user:NAME"},
		"odd account":                  {"--tls-self-made=d --roots=serviceAccount:alice", false, true, "NAMESPACE/NAME"},
		"a controller":                 {"--tls-self-made=d --controllers=local=serviceAccount:a/b,east=user:oidc:x", false, true, ""},
		"a controller of no cluster":   {"--tls-self-made=d --controllers=serviceAccount:a/b", false, true, "CLUSTER=PRINCIPAL"},
		"aggregated":                   {"--tls-self-made=secret:a/b --aggregate=radial-system/radial-server:443", false, true, ""},
		"aggregated without authority": {"--tls-cert-file=c --tls-key-file=k --aggregate=a/b:1", false, true, "--tls-self-made"},
		"odd Service":                  {"--tls-self-made=d --aggregate=b:1", false, true, "NAMESPACE/NAME"},
		"odd port":                     {"--tls-self-made=d --aggregate=a/b:x", false, true, "no port"},
		"every audience":               {"--tls-self-made=d --token-audiences=", false, true, "--token-audiences"},
		"developer mode":               {"", true, false, ""},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			var f Flags
			set := pflag.NewFlagSet("x", pflag.ContinueOnError)
			f.Add(set)
			if err := set.Parse(strings.Fields(tc.args)); err != nil {
				t.Fatal(err)
			}
			listen := "127.0.0.1:0"
			if strings.Contains(name, "every address") {
				listen = ":443"
			}
			err := f.Check(listen, tc.developer, tc.cluster)
			if (err == nil) != (tc.says == "") || err != nil && !strings.Contains(err.Error(), tc.says) {
				t.Errorf("%v, want %q", err, tc.says)
			}
		})
	}
}

func TestIssuers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "issuers.yaml")
	read := func(content string) error {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		f := Flags{IssuerFile: path}
		_, err := f.issuers()
		return err
	}
	for content, says := range map[string]string{
		"- {issuer: https://a, audience: x, prefix: 'a:'}\n- {issuer: https://b, audience: x, prefix: 'b:'}":   "",
		"- {issuer: https://a, audience: x}\n- {issuer: https://b, audience: x}":                               "users of one would be users of the other",
		"- {issuer: https://a, audience: x, prefix: 'a:'}\n- {issuer: https://a, audience: y, prefix: 'b:'}":   "twice",
		"- {issuer: https://a, audiences: x}":                                                                  "unknown field",
		"- {issuer: https://a, audience: x, prefix: 'a:'}\n- {issuer: https://b, audience: x, prefix: 'a:b:'}": "neither begins",
		"- {issuer: https://a, audience: x, prefix: 'oidc:a:'}\n- {issuer: https://b, audience: x}":            "neither begins",
		"issuer: https://a": "no list",
	} {
		err := read(content)
		if (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("%s: %v, want %q", content, err, says)
		}
	}
}
