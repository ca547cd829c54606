package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/provider"
)

func TestStartRejectsKeyFilesAndMissingSettings(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key.json")
	if err := os.WriteFile(path, []byte(`{"type":"service_account","private_key":"canary"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		key, value, substr string
		code               int
	}{
		"KeyFile":      {"GOOGLE_APPLICATION_CREDENTIALS", path, "GOOGLE_APPLICATION_CREDENTIALS is set", 2},
		"AnyVariable":  {"SOME_FILE", path, "SOME_FILE points to a service account key file", 2},
		"Installation": {provider.EnvInstallation, "", provider.EnvInstallation, 2},
		"Account":      {"ANKKA_CLOUD_ACCOUNT", "", "ANKKA_CLOUD_ACCOUNT", 2},
	} {
		t.Run(name, func(t *testing.T) {
			vars := map[string]string{"ANKKA_CLOUD_PROVIDER": "gcp", "ANKKA_CLOUD_ACCOUNT": account, "ANKKA_CLOUD_LOCATION": location,
				"ANKKA_CLOUD_KMS_KEY":               "",
				"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND": "2m", "ANKKA_CLOUD_ROTATION_GRACE": "1h", provider.EnvInstallation: "x", "HOME": t.TempDir()}
			vars[c.key] = c.value
			var env []string
			for k, v := range vars {
				t.Setenv(k, v)
				env = append(env, k+"="+v)
			}
			var out proctest.Buffer
			code := run(t.Context(), "gcp", nil, env, &out, &out)
			if text := out.String(); code != c.code || !strings.Contains(text, c.substr) || strings.Contains(text, "canary") {
				t.Errorf("got exit code %d, want 2 and a message that names the variable but not the key: %s", code, text)
			}
		})
	}
}
