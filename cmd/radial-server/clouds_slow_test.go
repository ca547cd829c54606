//go:build integration && slow

package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// awsAccount is moto behind a proxy that does what moto leaves out: it verifies web identity tokens as a role's trust policy
// would, and accepts only the temporary keys that STS has issued.
type awsAccount struct {
	*testing.T
	url, moto string
	keys      jose.JSONWebKeySet

	mu sync.Mutex
	// issuer and subject are trusted.
	issuer, subject string
	// secrets holds the tokens and the keys that have passed, and issued the answers of STS.
	secrets []string
	issued  string
}

func startAWS(t *testing.T, moto string, keys []byte) *awsAccount {
	a := &awsAccount{T: t}
	port := proctest.FreePort(t)
	a.moto = fmt.Sprint("http://127.0.0.1:", port)
	server := exec.CommandContext(t.Context(), moto, "--host", "127.0.0.1", "--port", fmt.Sprint(port))
	server.Env = []string{"AWS_EC2_METADATA_DISABLED=true"}
	if err := errors.Join(json.Unmarshal(keys, &a.keys), server.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })
	wait.Until(t, "moto answers", func() bool { return a.ask("GET", "/") != "" })
	proxy := httptest.NewServer(a)
	t.Cleanup(proxy.Close)
	a.url = proxy.URL
	return a
}

// ask sends a request to moto's S3.
func (a *awsAccount) ask(method, path string) string {
	r, _ := http.NewRequestWithContext(a.Context(), method, a.moto+path, nil)
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/s3/aws4_request")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return ""
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

func (a *awsAccount) trusts(token string) bool {
	var claims jwt.Claims
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.RS256, jose.ES256})
	if err != nil || parsed.Claims(a.keys, &claims) != nil || time.Until(claims.Expiry.Time()) > cloudauth.TokenLifetime {
		a.Errorf("STS got a token that the cluster has not signed, or that lives too long: %v", err)
		return false
	}
	return claims.Issuer == a.issuer && claims.Subject == a.subject && slices.Equal(claims.Audience, jwt.Audience{"sts.amazonaws.com"})
}

func (a *awsAccount) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	defer a.mu.Unlock()
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	form, _ := url.ParseQuery(string(body))
	token, session := form.Get("WebIdentityToken"), r.Header.Get("X-Amz-Security-Token")
	a.secrets = append(a.secrets, token, session)
	if strings.HasPrefix(r.URL.Path, "/latest/") {
		a.Errorf("a run asked the metadata service for %s", r.URL.Path)
	}
	if token != "" && !a.trusts(token) || token == "" && (session == "" || !strings.Contains(a.issued, session)) {
		http.Error(w, `<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized</Message></Error></ErrorResponse>`,
			http.StatusForbidden)
		return
	}
	target, _ := url.Parse(a.moto)
	answer := httptest.NewRecorder()
	httputil.NewSingleHostReverseProxy(target).ServeHTTP(answer, r)
	if _, key, ok := strings.Cut(answer.Body.String(), "<SecretAccessKey>"); ok {
		a.issued, a.secrets = a.issued+answer.Body.String(), append(a.secrets, key[:strings.Index(key, "<")])
	}
	for name, values := range answer.Header() {
		w.Header()[name] = values
	}
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w)
}

// serverKubeconfig installs Radial's manifests, and returns a kubeconfig of the server's account and the cluster's public keys.
func serverKubeconfig(t *testing.T) (path string, keys []byte) {
	cluster := clustertest.Start(t)
	admin := kubernetes.NewForConfigOrDie(cluster.Config)
	_, installErr := setup.Install(t.Context(), cluster.Config, installation.Files)
	token, tokenErr := admin.CoreV1().ServiceAccounts(installation.Namespace).
		CreateToken(t.Context(), installation.ServerAccount, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	keys, err := admin.RESTClient().Get().AbsPath("/openid/v1/jwks").DoRaw(t.Context())
	if err = errors.Join(err, installErr, tokenErr); err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, path, clustertest.WithToken(cluster.Config, token.Status.Token))
	return path, keys
}

const awsCredential = "/planes/aws/aws/providers/System.AWS/credentials/default"

// identityOf returns the issuer and the subject that the API shows for an environment.
func (u user) identityOf(environment string) (issuer, subject string) {
	response, err := u.client.Do(u.request("GET", arm.CloudIdentityPath+ucp+"&environment="+environment, nil))
	if err != nil {
		u.t.Fatal(err)
	}
	defer response.Body.Close()
	var identity arm.CloudIdentity
	if err := json.NewDecoder(response.Body).Decode(&identity); err != nil || len(identity.Credentials) != 1 {
		u.t.Fatalf("got %+v, %v, want one credential", identity, err)
	}
	return identity.Credentials[0].Properties.Issuer, identity.Subject
}

const bucketModule = `
terraform {
  required_providers {
    aws = { source = "hashicorp/aws" }
  }
}
resource "aws_s3_bucket" "b" { bucket = "made-by-the-recipe" }`

// serveModule serves a module with one file as a ZIP archive.
func serveModule(t *testing.T, source string) *httptest.Server {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := zip.NewWriter(w)
		file, _ := archive.Create("main.tf")
		_, _ = fmt.Fprint(file, source)
		_ = archive.Close()
	}))
	t.Cleanup(server.Close)
	return server
}

func TestAWSProviderAndBackendSignInAsTheirOwnEnvironment(t *testing.T) {
	mirror, moto := tofutest.AWS(t)
	kubeconfig, keys := serverKubeconfig(t)
	aws, modules, data := startAWS(t, moto, keys), serveModule(t, bucketModule), filepath.Join(t.TempDir(), "radial.db")
	root, tenant := launchWithRoots(t, "user:ann", "--terraform", "--terraform-program", tofutest.Program(t), "--terraform-mirror", mirror,
		"--allow-private-addresses", "127.0.0.1", "--kubeconfig", kubeconfig, "--aws-sts-endpoint", aws.url, "--store", data,
		"--log-level", "debug")
	aws.ask("PUT", "/state")
	// Every address that the provider may use is the proxy's, that of the metadata service too.
	environment := func(namespace, backend string) string {
		return fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
			"providers":{"aws":{"scope":"/planes/aws/aws/accounts/123456789012/regions/us-east-1"}},
			"recipes":{"Applications.Core/extenders":{"default":{"templateKind":"terraform","templatePath":%q}}},
			"recipeConfig":{"terraform":{%s},"env":{"AWS_ENDPOINT_URL":%[4]q,"HTTP_PROXY":%[4]q,"HTTPS_PROXY":%[4]q,
				"AWS_EC2_METADATA_SERVICE_ENDPOINT":%[4]q}}}}`, namespace, modules.URL+"/m.zip", backend, aws.url)
	}
	backend := `"backend":{"type":"s3","bucket":"state","region":"us-east-1","endpoint":"` + aws.url + `"}`
	ours, theirs, thing := group+environments+"prod", teamGroup+environments+"prod", group+"/providers/Applications.Core/extenders/x"+ucp
	in := func(environment string) string { return `{"properties":{"environment":"` + environment + `"}}` }
	to := func(environment string) string { return `{"environment":"` + environment + `"}` }
	root.expect(200, "", "PUT", group+ucp, `{}`)
	root.expect(200, "", "PUT", teamGroup+ucp, `{}`)
	root.expect(200, "", "PUT", teamGroup+"/providers/System.Authorization/roleAssignments/bob"+ucp,
		`{"properties":{"principal":{"kind":"user","name":"bob"},"role":"Owner"}}`)
	root.expect(200, "", "PUT", ours+ucp, environment("ours", backend))
	tenant.expect(200, "", "PUT", theirs+ucp, environment("team", ""))
	root.expect(200, "", "PUT", awsCredential+ucp, `{"properties":{"kind":"IRSA","roleARN":"arn:aws:iam::123456789012:role/prod"}}`)
	root.expect(200, "", "POST", awsCredential+"/grant"+ucp, to(ours))
	issuer, subject := root.identityOf(ours)
	aws.mu.Lock()
	aws.issuer, aws.subject = issuer, subject
	aws.mu.Unlock()

	root.expect(201, "", "PUT", thing, in(ours))
	if !strings.Contains(aws.ask("GET", "/"), "made-by-the-recipe") || !strings.Contains(aws.ask("GET", "/state"), "default.tfstate") {
		t.Fatal("AWS lacks the recipe's bucket or its state")
	}
	root.expect(200, "/providers/Terraform.AWS/aws_s3_bucket/made-by-the-recipe", "GET", thing, "")

	// The tenant's environment of the same name has no grant, and with one it has another subject.
	tenant.expect(403, "", "POST", awsCredential+"/grant"+ucp, to(theirs))
	tenant.expectFailure("radial credential grant aws -e "+theirs, "PUT", teamThing, in(theirs))
	root.expect(200, "", "POST", awsCredential+"/grant"+ucp, to(theirs))
	tenant.expect(200, "", "PUT", theirs+ucp, environment("team", backend))
	tenant.expectFailure("AccessDenied: Not authorized. Check that AWS trusts the subject", "PUT", teamThing, in(theirs))

	root.expect(200, "", "POST", awsCredential+"/revoke"+ucp, to(ours))
	root.expectFailure("radial credential grant aws -e "+ours, "DELETE", thing, "")
	root.expect(200, "", "POST", awsCredential+"/grant"+ucp, to(ours))
	root.expect(202, "", "DELETE", thing, "")
	if strings.Contains(aws.ask("GET", "/"), "made-by-the-recipe") || strings.Contains(aws.ask("GET", "/state"), "default.tfstate") {
		t.Error("the recipe's bucket or its state remains")
	}

	root.kill()
	aws.wantNoSecretIn(root.log.String(), data, data+"-wal") // The store has the errors, statuses and messages of all operations.
}

func (a *awsAccount) wantNoSecretIn(log string, files ...string) {
	for _, name := range files {
		raw, _ := os.ReadFile(name)
		log += string(raw)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if !strings.Contains(log, "AccessDenied") || a.issued == "" {
		a.Fatal("the store was not read, or STS has issued nothing")
	}
	if slices.ContainsFunc(a.secrets, func(secret string) bool { return secret != "" && strings.Contains(log, secret) }) {
		a.Error("the server's log or its store has a token or a key")
	}
}
