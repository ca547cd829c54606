package s3

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/provider"
)

const canary = "Canary9of8the7own6key5in4the3file"

func writeTempFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "credentials")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const validKeyFile = "# provider key\n[default]\naws_access_key_id = AKIDOFTHEPROVIDER\naws_secret_access_key = " + canary + "\n"

func TestConfigErrorsNameFlagWithoutLeakingKey(t *testing.T) {
	valid := Config{Endpoint: "https://s3.example", Region: "cellar-1", CredentialsFile: writeTempFile(t, validKeyFile)}
	if _, err := New(valid); err != nil {
		t.Fatal(err)
	}
	for name, x := range map[string]struct {
		change func(*Config)
		substr string
	}{
		"no endpoint":              {func(c *Config) { c.Endpoint = "" }, "--endpoint: is not set"},
		"endpoint with a path":     {func(c *Config) { c.Endpoint = "https://s3.example/data" }, "--endpoint"},
		"endpoint with a password": {func(c *Config) { c.IAMEndpoint = "https://user:" + canary + "@iam.example" }, "--iam-endpoint"},
		"plain HTTP":               {func(c *Config) { c.Endpoint = "http://s3.example" }, "unencrypted"},
		"no region":                {func(c *Config) { c.Region = "" }, "--region"},
		"no key":                   {func(c *Config) { c.CredentialsFile = "" }, "--credentials-file"},
		"missing key file":         {func(c *Config) { c.CredentialsFile = filepath.Join(t.TempDir(), "none") }, "--credentials-file"},
		"incomplete key": {func(c *Config) {
			c.CredentialsFile = writeTempFile(t, "aws_secret_access_key = "+canary)
		}, "aws_access_key_id"},
		"malformed key file": {func(c *Config) { c.CredentialsFile = writeTempFile(t, canary+"\n") }, "line 1"},
		"invalid CA file":    {func(c *Config) { c.CAFile = writeTempFile(t, canary) }, "--ca-file"},
	} {
		t.Run(name, func(t *testing.T) {
			c := valid
			x.change(&c)
			_, err := New(c)
			if err == nil || !strings.Contains(err.Error(), x.substr) {
				t.Errorf("got error %v, want it to contain %q", err, x.substr)
			}
			if err != nil && strings.Contains(err.Error(), canary) {
				t.Errorf("the error contains the key: %v", err)
			}
		})
	}
	for _, ok := range []Config{{Endpoint: "http://127.0.0.1:9000"}, {Endpoint: "http://s3.example", AllowHTTP: true}} {
		ok.Region, ok.CredentialsFile = valid.Region, valid.CredentialsFile
		if _, err := New(ok); err != nil {
			t.Error(err)
		}
	}
}

func TestReplacedKeyFileIsUsedWithoutRestart(t *testing.T) {
	k := &keyFile{path: writeTempFile(t, validKeyFile)}
	a, err := k.Retrieve(t.Context())
	if err != nil || a.SecretAccessKey != canary {
		t.Fatal(err)
	}
	if err := os.WriteFile(k.path, []byte(strings.Replace(validKeyFile, canary, "another", 1)), 0o600); err != nil {
		t.Fatal(err)
	}
	if b, err := k.Retrieve(t.Context()); err != nil || b.SecretAccessKey != "another" {
		t.Errorf("Retrieve did not return the new key (error: %v)", err)
	}
}

// The other settings and the kubeconfig are valid, so the key is the only reason to fail.
func TestKeyInEnvironmentIsRejected(t *testing.T) {
	kubeconfig := writeTempFile(t, "apiVersion: v1\nkind: Config\ncurrent-context: x\ncontexts: [{name: x, context: {cluster: c}}]\n"+
		"clusters: [{name: c, cluster: {server: '"+clustertest.RejectingURL(t)+"'}}]\n")
	vars := map[string]string{"ANKKA_CLOUD_PROVIDER": Name, "ANKKA_CLOUD_ACCOUNT": "cellar", "ANKKA_CLOUD_LOCATION": "Rack 4",
		"ANKKA_CLOUD_KMS_KEY": "", "ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND": "2m",
		"ANKKA_CLOUD_ROTATION_GRACE": "1h", provider.EnvInstallation: "one", "RADIAL_PROVIDER_ENDPOINT": "https://s3.example",
		"RADIAL_PROVIDER_REGION":           "cellar-1",
		"RADIAL_PROVIDER_CREDENTIALS_FILE": writeTempFile(t, validKeyFile)}
	for _, v := range keyVariables {
		var out, errs bytes.Buffer
		code := Main(context.Background(), []string{"--kubeconfig", kubeconfig}, func(n string) (string, bool) {
			if n == v {
				return canary, true
			}
			value, ok := vars[n]
			return value, ok
		}, &out, &errs)
		if code == 0 || !strings.Contains(errs.String(), v) || strings.Contains(out.String()+errs.String(), canary) {
			t.Errorf("%s: got exit code %d, want a failure that names the variable but not its value: %s", v, code, errs.String())
		}
	}
}
