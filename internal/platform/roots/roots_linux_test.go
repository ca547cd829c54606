//go:debug x509usefallbackroots=1

package roots

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// reportVariable makes the test print what its process trusts, because a process reads its roots only once.
const reportVariable = "RADIAL_TEST_REPORT_ROOTS"

func trusted(c *x509.Certificate) bool {
	_, err := c.Verify(x509.VerifyOptions{CurrentTime: c.NotBefore})
	return err == nil
}

func trustsPublicRoots() bool {
	for root := range bundle.Roots() {
		if c, err := x509.ParseCertificate(root.Certificate); err == nil && root.Constraint == nil {
			return trusted(c)
		}
	}
	return false
}

func TestPrivateCAIsAddedToTheEmbeddedRoots(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	server.Close()
	if os.Getenv(reportVariable) != "" {
		fmt.Printf("public %t, private %t\n", trustsPublicRoots(), trusted(server.Certificate()))
		return
	}
	empty, dir := t.TempDir(), t.TempDir()
	missing, file := filepath.Join(empty, "none"), filepath.Join(dir, "private.crt")
	if err := os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ file, dir, want string }{
		"an empty image has the embedded roots": {missing, empty, "public true, private false"},
		"a directory adds to them":              {missing, dir, "public true, private true"},
		"a bundle replaces them":                {file, empty, "public false, private true"},
	} {
		cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = []string{reportVariable + "=1", "SSL_CERT_FILE=" + c.file, "SSL_CERT_DIR=" + c.dir}
		if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), c.want) {
			t.Errorf("%s: got %s (%v), want %s", name, out, err, c.want)
		}
	}
}
