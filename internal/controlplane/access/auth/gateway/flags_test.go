package gateway

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestCheckRejectsInsecureOrUnusableFlags(t *testing.T) {
	tests := map[string]struct {
		args      string
		developer bool
		cluster   bool
		want      string
	}{
		"plain on every address":     {"", false, true, "--tls-cert-file"},
		"plain on loopback":          {"", false, true, "--developer-mode"},
		"self-made in a Secret":      {"--tls-self-made=secret:radial-system/tls", false, true, ""},
		"self-made in a directory":   {"--tls-self-made=/d", false, true, ""},
		"files":                      {"--tls-cert-file=c --tls-key-file=k", false, true, ""},
		"certificate without a key":  {"--tls-cert-file=c", false, true, "specified together"},
		"both":                       {"--tls-cert-file=c --tls-key-file=k --tls-self-made=d", false, true, "mutually exclusive"},
		"Secret without a name":      {"--tls-self-made=secret:tls", false, true, "NAMESPACE/NAME"},
		"Secret without a cluster":   {"--tls-self-made=secret:a/b --oidc-issuer=https://i --roots=user:a", false, false, "needs a cluster"},
		"no source of identity":      {"--tls-self-made=d", false, false, "no authentication method"},
		"no root":                    {"--tls-self-made=d --oidc-issuer=https://i", false, false, "no root user"},
		"cluster not trusted":        {"--tls-self-made=d --authenticate-by-cluster=false", false, true, "no authentication method"},
		"OIDC alone":                 {"--tls-self-made=d --oidc-issuer=https://i --roots=group:oidc:ops", false, false, ""},
		"invalid root":               {"--tls-self-made=d --roots=alice", false, true, "user:NAME"},
		"invalid account":            {"--tls-self-made=d --roots=serviceAccount:alice", false, true, "NAMESPACE/NAME"},
		"a controller":               {"--tls-self-made=d --controllers=local=serviceAccount:a/b,east=user:oidc:x", false, true, ""},
		"controller without cluster": {"--tls-self-made=d --controllers=serviceAccount:a/b", false, true, "CLUSTER=PRINCIPAL"},
		"aggregated":                 {"--tls-self-made=secret:a/b --aggregate=radial-system/radial-server:443", false, true, ""},
		"aggregated without a CA":    {"--tls-cert-file=c --tls-key-file=k --aggregate=a/b:1", false, true, "--tls-self-made"},
		"invalid Service":            {"--tls-self-made=d --aggregate=b:1", false, true, "NAMESPACE/NAME"},
		"invalid port":               {"--tls-self-made=d --aggregate=a/b:x", false, true, "not a valid port"},
		"empty audiences":            {"--tls-self-made=d --token-audiences=", false, true, "--token-audiences"},
		"developer mode":             {"", true, false, ""},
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
			if (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("got error %v, want %q", err, tc.want)
			}
		})
	}
}

func TestIssuerFileRejectsInvalidOrOverlappingIssuers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "issuers.yaml")
	read := func(content string) error {
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		f := Flags{IssuerFile: path}
		_, err := f.issuers()
		return err
	}
	for content, want := range map[string]string{
		"- {issuer: https://a, audience: x, prefix: 'a:'}\n- {issuer: https://b, audience: x, prefix: 'b:'}":   "",
		"- {issuer: https://a, audience: x}\n- {issuer: https://b, audience: x}":                               "could collide",
		"- {issuer: https://a, audience: x, prefix: 'a:'}\n- {issuer: https://a, audience: y, prefix: 'b:'}":   "twice",
		"- {issuer: https://a, clientIds: x}":                                                                  "unknown field",
		"- {issuer: https://a, audience: x, prefix: 'a:'}\n- {issuer: https://b, audience: x, prefix: 'a:b:'}": "neither begins",
		"- {issuer: https://a, audience: x, prefix: 'oidc:a:'}\n- {issuer: https://b, audience: x}":            "neither begins",
		"issuer: https://a": "not a list",
	} {
		err := read(content)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q", content, err, want)
		}
	}
}
