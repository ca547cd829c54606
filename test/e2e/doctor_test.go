//go:build integration

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

// testDoctor requires a healthy installation. It sets no kubeconfig, so radial doctor must find the development cluster.
func (i installation) testDoctor(t *testing.T) {
	environment := []string{"RADIAL_DIR=" + i.dir, "RADIAL_SERVER=", "KUBECONFIG=", "HOME=" + t.TempDir()}
	expect := func(args string, code int, text string) {
		t.Helper()
		waitFor(t, func() string {
			a := execute(t, filepath.Join(i.bin, "radial"), environment, strings.Fields(args)...)
			if a.code == code && strings.Contains(a.out, text) {
				return ""
			}
			return fmt.Sprintf("radial %s exited with %d, want %d and %q:\n%s%s", args, a.code, code, text, a.out, a.err)
		})
	}
	expect("doctor -A --strict", 0, "No problems found.")
	i.deploy(t, "typo", "web", "radap.io/enabled: 'true'")
	expect("doctor --strict", 0, "namespace default")
	expect("doctor -n typo", 0, "warning: Deployment typo/web")
	expect("doctor -A --strict", 1, "warning: Deployment typo/web")

	i.kubectl(t, "", "cordon", "fake-0")
	defer i.kubectl(t, "", "uncordon", "fake-0")
	i.applyRecipe(t, "typo", "db")
	expect("doctor -n typo --stuck-after 0", 1, "As a result:\n  - Recipe typo/db: unfinished")
}
