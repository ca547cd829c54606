//go:build integration && slow

package terraform

import (
	"archive/tar"
	"compress/gzip"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// publicModule returns a fixture for a directory of the checkout that a variable names.
func publicModule(t *testing.T, variable, dir string) *fixture {
	checkout := os.Getenv(variable)
	if checkout == "" {
		t.Skipf("%s is not set", variable)
	}
	f := newFixture(t, "")
	f.run.Definition.Path = "file://" + checkout + "//" + dir
	return f
}

// withMoto sends every request of the AWS provider to a new moto, and returns a function that reads one of moto's answers.
func (f *fixture) withMoto() (ask func(service, query string) string) {
	mirror, moto := tofutest.AWS(f.T)
	port := proctest.FreePort(f.T)
	endpoint := fmt.Sprint("http://127.0.0.1:", port)
	server := exec.CommandContext(f.Context(), moto, "--host", "127.0.0.1", "--port", fmt.Sprint(port))
	server.Env = []string{"AWS_EC2_METADATA_DISABLED=true"}
	check(f.T, server.Start())
	f.Cleanup(func() { _ = server.Wait() })
	ask = func(service, query string) string {
		request, _ := http.NewRequestWithContext(f.Context(), http.MethodPost, endpoint, strings.NewReader(query))
		if query == "" {
			request.Method = http.MethodGet
		}
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		// moto selects the service by this header.
		request.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/"+service+"/aws4_request")
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return ""
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		return string(body)
	}
	wait.Until(f.T, "moto answers", func() bool { return ask("s3", "") != "" })
	f.options.Mirror = mirror
	f.run.Context.AWS = &recipe.ContextAWS{Account: "123456789012", Region: "eu-west-1"}
	// The proxy catches what does not use the endpoint, such as a host name that is derived from it.
	f.configure(object{
		"env": object{
			"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_EC2_METADATA_DISABLED": "true", "AWS_ENDPOINT_URL": endpoint,
			"HTTP_PROXY": endpoint, "HTTPS_PROXY": endpoint,
		},
	})
	return ask
}

func TestPublicModuleForS3(t *testing.T) {
	f := publicModule(t, "AWS_S3_MODULE_CHECKOUT", ".")
	ask := f.withMoto()
	f.run.Parameters = object{"bucket": "{{context.resource.name}}-{{context.aws.region}}", "attach_deny_insecure_transport_policy": true}
	f.run.Definition.Outputs = object{"bucket": "s3_bucket_id", "region": "s3_bucket_region"}
	wantJSON(t, f.apply().Values, object{"bucket": "thing-eu-west-1", "region": "eu-west-1"})
	wantJSON(t, strings.Contains(ask("s3", ""), "thing-eu-west-1"), true)
	f.run.Parameters["versioning"] = object{"enabled": true}
	changes := f.preview()
	wantJSON(t, []any{changes["aws_s3_bucket.this[0]"].Action, changes["aws_s3_bucket_versioning.this[0]"].Action},
		[]any{change.None, change.Create})
	f.apply()
	f.destroy()
	wantJSON(t, strings.Contains(ask("s3", ""), "thing"), false)
}

// The wrappers of the repository call its modules.
func TestPublicModuleForIAM(t *testing.T) {
	f := publicModule(t, "AWS_IAM_MODULE_CHECKOUT", "wrappers/iam-user")
	ask := f.withMoto()
	f.run.Parameters = object{"items": object{"app": object{"name": "{{context.resource.name}}", "create_login_profile": false}}}
	f.run.Definition.Outputs = object{"user": "wrapper.app.name", "key": "wrapper.app.access_key_secret"}
	result := f.apply()
	wantJSON(t, []any{result.Secrets["user"], result.Secrets["key"] != nil}, []any{"thing", true}) // The whole output is sensitive.
	const list = "Action=ListUsers&Version=2010-05-08"
	wantJSON(t, strings.Contains(ask("iam", list), "user/thing"), true)
	f.destroy()
	wantJSON(t, strings.Contains(ask("iam", list), "user/thing"), false)
}

func TestPublicModuleForLabels(t *testing.T) {
	f := publicModule(t, "NULL_LABEL_CHECKOUT", ".")
	f.run.Parameters = object{"namespace": "acme", "name": "{{context.resource.name}}"}
	f.run.Definition.Outputs = object{"name": "id", "namespace": "tags.Namespace"}
	wantJSON(t, f.apply().Values, object{"name": "acme-thing", "namespace": "acme"})
}

func TestPublicModuleForHelm(t *testing.T) {
	f := publicModule(t, "HELM_MODULE_CHECKOUT", ".")
	client := f.withCluster()
	f.withShippedRole()
	namespace := f.run.Scope.Namespace
	f.confine(&tenantGuard{namespaceGuard{namespace}})
	charts := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		compressed := gzip.NewWriter(w)
		files := tar.NewWriter(compressed)
		_, _, _ = files.AddFS(fstest.MapFS{
			"a/Chart.yaml":       {Data: []byte("{apiVersion: v2, name: a, version: 1.0.0}")},
			"a/templates/a.yaml": {Data: []byte("apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {{ tpl .Values.name . }}")},
		}), files.Close(), compressed.Close()
	}))
	defer charts.Close()
	f.run.Parameters["repository"], f.run.Parameters["app"] = "", object{
		"deploy": true, "name": "{{context.resource.name}}", "chart": charts.URL + "/a-1.0.0.tgz", "version": "1.0.0", "create_namespace": true,
	}
	for _, suffix := range []string{"one", "two"} {
		f.run.Parameters["values"] = []any{`name: "{{ .Release.Name }}-` + suffix + `"`}
		f.apply()
		wantJSON(t, f.configMapsIn(client, namespace), []string{"thing-" + suffix + "*"})
	}
	f.destroy()
	wantJSON(t, f.configMapsIn(client, namespace), nil)
}
