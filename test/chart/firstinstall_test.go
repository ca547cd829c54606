//go:build integration

package chart

import (
	"fmt"
	"strings"
	"testing"
)

func TestIssuersReachTheServerAndRestartIt(t *testing.T) {
	t.Parallel()
	const issuers = `server: {oidcIssuers: [{issuer: "https://east.test", audience: %s}]}`
	one, other := render(t, "a", fmt.Sprintf(issuers, "one")), render(t, "a", fmt.Sprintf(issuers, "other"))
	data := find(t, one, "ConfigMap", "radial-server").Object["data"].(map[string]any)
	if !strings.Contains(fmt.Sprint(data["config.yaml"]), "oidcFile: /etc/radial/config/issuers.yaml") ||
		data["issuers.yaml"] != "- audience: one\n  issuer: https://east.test" {
		t.Errorf("configuration = %q, want oidcFile and the issuer", data)
	}
	if fmt.Sprint(find(t, one, "Deployment", "radial-server")) == fmt.Sprint(find(t, other, "Deployment", "radial-server")) {
		t.Error("a changed issuer does not change the pods")
	}
}
