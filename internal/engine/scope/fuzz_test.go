package scope_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// FuzzReadKubeconfig checks that no accepted kubeconfig uses a plug-in, a file, a proxy or plain HTTP.
func FuzzReadKubeconfig(f *testing.F) {
	const whole = `{"apiVersion":"v1","kind":"Config","current-context":"c",
		"contexts":[{"name":"c","context":{"cluster":"k","user":"u"}}],
		"clusters":[{"name":"k","cluster":{"server":"https://h"}}],"users":[{"name":"u","user":{"token":"t"}}]}`
	f.Add([]byte(whole), "")
	f.Add([]byte(strings.Replace(whole, `"token":"t"`,
		`"token":"t","exec":{"apiVersion":"client.authentication.k8s.io/v1","command":"/bin/x"}`, 1)), "c")
	f.Add([]byte(strings.Replace(whole, `"token":"t"`,
		`"token":"t","tokenFile":"/etc/passwd","client-certificate":"/x","client-key":"/y","auth-provider":{"name":"p"}`, 1)), "")
	f.Add([]byte(strings.Replace(whole, `"server":"https://h"`,
		`"server":"http://h","certificate-authority":"/z","proxy-url":"socks5://p"`, 1)), "d")
	f.Add([]byte("YXBpVmVyc2lvbjogdjEK"), "")
	f.Add([]byte("apiVersion: v1\nkind: Config\nusers: &a [*a]\n"), "")
	f.Fuzz(func(t *testing.T, text []byte, context string) {
		fuzztest.LimitAllocations(t, len(text), func() {
			c, err := scope.ReadKubeconfig(text, context)
			if err != nil {
				return
			}
			if c.ExecProvider != nil || c.AuthProvider != nil {
				t.Error("a plug-in was accepted")
			}
			if c.BearerTokenFile+c.CAFile+c.CertFile+c.KeyFile != "" {
				t.Error("a file path was accepted")
			}
			if c.Proxy != nil || !strings.HasPrefix(strings.ToLower(c.Host), "https://") {
				t.Errorf("a proxy or plain HTTP was accepted for %q", c.Host)
			}
		})
	})
}
