package signin

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"unicode"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"pgregory.net/rapid"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

const (
	poolProvider = "projects/1/locations/global/workloadIdentityPools/p/providers/k"
	ecr          = "123456789012.dkr.ecr.eu-west-1.amazonaws.com"
	roleARN      = "arn:aws:iam::123456789012:role/"
)

var subject = Subject{
	Environment: core.GroupID("g").Resource("Applications.Core/environments", "e"), Name: "system:serviceaccount:n:account",
	Token: func(_ context.Context, audience string) (string, error) { return "assertion-for-" + audience, nil },
}

// services answers the requests of AWS, Google Cloud and ACR that have the expected proofs, and refuses the others.
func services(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	switch authorization := r.Header.Get("Authorization"); {
	case r.FormValue("RoleArn") == roleARN+"untrusting":
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, `<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not for %s</Message></Error></ErrorResponse>`,
			r.FormValue("WebIdentityToken"))
	case r.FormValue("WebIdentityToken") == "assertion-for-sts.amazonaws.com" && r.FormValue("RoleSessionName") == "account":
		fmt.Fprint(w, `<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>ID</AccessKeyId>`+
			`<SecretAccessKey>temporary-key</SecretAccessKey><SessionToken>session-token</SessionToken>`+
			`<Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>`)
	case strings.Contains(authorization, "Credential=ID/") && strings.Contains(authorization, "/eu-west-1/ecr/"):
		_ = json.NewEncoder(w).Encode(map[string]any{"authorizationData": []any{map[string]any{"authorizationToken": []byte("AWS:pull-secret")}}})
	case r.FormValue("subject_token") == "assertion-for-https://iam.googleapis.com/"+poolProvider &&
		r.FormValue("audience") == "//iam.googleapis.com/"+poolProvider:
		fmt.Fprint(w, `{"access_token":"federated-secret","token_type":"Bearer","expires_in":3600}`)
	case authorization == "Bearer federated-secret" && r.URL.Path == "/v1/projects/-/serviceAccounts/a@b:generateAccessToken":
		fmt.Fprint(w, `{"accessToken":"pull-secret","expireTime":"2999-01-01T00:00:00Z"}`)
	case r.URL.Path == "/token" && r.FormValue("assertion") != "":
		fmt.Fprint(w, `{"access_token":"pull-secret","token_type":"Bearer"}`)
	case r.URL.Path == "/oauth2/exchange" && r.FormValue("service") == r.Host && r.FormValue("access_token") != "":
		fmt.Fprint(w, `{"refresh_token":"pull-secret"}`)
	default:
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprint(w, `{"error":"invalid_grant","error_description":"The audience does not match."}`)
	}
}

func googleKey(t *testing.T) string {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	raw, _ := json.Marshal(GoogleKey{Type: "service_account", Email: "a@b", PrivateKey: string(text)})
	return string(raw)
}

func TestEveryKindOfCredentialSignsInToItsRegistryOrSaysWhyNot(t *testing.T) {
	entra, server := armtest.Start(t), httptest.NewTLSServer(http.HandlerFunc(services))
	defer server.Close()
	entra.AddApplication("expired", "old-secret")
	entra.ExpireSecret("expired")
	client := New(Options{Azure: entra.Cloud(), STS: server.URL, ECR: server.URL, Google: server.URL, HTTP: server.Client()})
	azure := func(kind, id, key string) cloudauth.Credential {
		return cloudauth.Credential{Cloud: cloudauth.InAzure, Kind: kind, TenantID: armtest.Tenant, ClientID: id, Key: key}
	}
	aws := cloudauth.Credential{Cloud: cloudauth.InAWS, Kind: arm.CredentialIRSA, RoleARN: roleARN + "r"}
	awsKey := cloudauth.Credential{Cloud: cloudauth.InAWS, Kind: arm.CredentialAccessKey, AccessKeyID: "ID", Key: "stored-secret"}
	google := func(provider, account string) cloudauth.Credential {
		kind := arm.CredentialWorkloadIdentityFederation
		return cloudauth.Credential{Cloud: cloudauth.InGoogle, Kind: kind, Provider: provider, ServiceAccount: account}
	}
	untrusting := cloudauth.Principal{RoleARN: roleARN + "untrusting"}
	for name, c := range map[string]struct {
		credential cloudauth.Credential
		as         cloudauth.Principal
		want       string
	}{
		"workload identity": {credential: azure(arm.CredentialWorkloadIdentity, armtest.Application, ""), want: acrUser + ":[secret]"},
		"service principal": {credential: azure(arm.CredentialServicePrincipal, armtest.Application, armtest.Password), want: acrUser + ":"},
		"expired secret": {credential: azure(arm.CredentialServicePrincipal, "expired", "old-secret"),
			want: "AADSTS7000222: The provided client secret keys for app 'expired' are expired. If its key"},
		"role":                   {credential: aws, want: "AWS:[secret]"},
		"access key":             {credential: awsKey, want: "AWS:[secret]"},
		"role without trust":     {credential: aws, as: untrusting, want: "AccessDenied: Not for [secret]. Check that AWS trusts the subject"},
		"another role and a key": {credential: awsKey, as: untrusting, want: "which has a key"},
		"federation":             {credential: google(poolProvider, ""), want: "oauth2accesstoken:[secret]"},
		"impersonation":          {credential: google(poolProvider, "a@b"), want: "oauth2accesstoken:[secret]"},
		"wrong provider":         {credential: google("other", ""), want: "invalid_grant: The audience does not match. Check"},
		"Google key": {credential: cloudauth.Credential{Cloud: cloudauth.InGoogle, Kind: arm.CredentialServiceAccountKey, Key: googleKey(t)},
			want: "oauth2accesstoken:[secret]"},
	} {
		host := server.Listener.Addr().String()
		if c.credential.Cloud == cloudauth.InAWS {
			host = ecr
		}
		ctx, secrets := redact.With(t.Context())
		username, password, err := client.Session(c.credential, subject).RegistryLogin(ctx, host, c.as)
		got := secrets.Text(username + ":" + password)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) || err != nil && !core.IsCode(err, core.CodeForbidden) {
			t.Errorf("%s: got %q (%s), want %q", name, got, core.CodeOf(err), c.want)
		}
	}
}

func TestAzureRootsVerifyEntraAndResourceManager(t *testing.T) {
	azure, roots := armtest.Start(t), x509.NewCertPool()
	roots.AppendCertsFromPEM(azure.Certificate())
	session := New(Options{Azure: azure.Cloud(), AzureRoots: roots}).Session(cloudauth.Credential{
		Cloud: cloudauth.InAzure, Kind: arm.CredentialServicePrincipal,
		TenantID: armtest.Tenant, ClientID: armtest.Application, Key: armtest.Password,
	}, subject)

	if _, err := session.GetToken(t.Context(), policy.TokenRequestOptions{Scopes: []string{azure.URL + "/.default"}}); err != nil {
		t.Errorf("cannot sign in: %v", err)
	}

	response, err := session.client.resourceManager.Get(azure.URL)
	if err != nil {
		t.Fatalf("cannot reach Azure Resource Manager: %v", err)
	}
	response.Body.Close()
}

func TestRegistryOfAWSMustBeInTheDomainOfItsRegion(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(services))
	defer server.Close()
	role := cloudauth.Credential{Cloud: cloudauth.InAWS, Kind: arm.CredentialIRSA, RoleARN: roleARN + "r"}
	for host, accepted := range map[string]bool{
		"eusc-de-east-1.amazonaws.eu": true, "cn-north-1.amazonaws.com.cn": true, "eu-west-1.on.aws": true,
		"eu-west-1.amazonaws.eu": false, "eu-west-1.amazonaws.com.example.test": false,
	} {
		session := New(Options{STS: server.URL, ECR: server.URL}).Session(role, subject)
		_, _, err := session.RegistryLogin(t.Context(), "123456789012.dkr.ecr."+host, cloudauth.Principal{})
		if refused := err != nil && strings.Contains(err.Error(), "is not a registry of AWS"); refused == accepted {
			t.Errorf("%s: got %v, want it accepted: %t", host, err, accepted)
		}
	}
}

func TestRegionCannotChangeTheHostOfSTS(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(services))
	defer server.Close()
	session := New(Options{STS: server.URL}).Session(cloudauth.Credential{Cloud: cloudauth.InAWS, Kind: arm.CredentialIRSA}, subject)
	if _, err := session.AWSKey(t.Context(), "eu-west-1.example/"); !core.IsCode(err, core.CodeBadRequest) {
		t.Errorf("got %v, want a refusal of the region", err)
	}
}

func isOneLine(reason string) bool {
	return !strings.ContainsFunc(reason, func(c rune) bool { return !unicode.IsPrint(c) })
}

func TestReasonIsOnePrintableLine(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		body, _ := json.Marshal(map[string]string{"error": "code", "error_description": rapid.String().Draw(t, "message")})
		if reason := reasonIn(body); !strings.HasPrefix(reason, "code") || !isOneLine(reason) {
			t.Fatalf("got %q", reason)
		}
	})
}

func FuzzReasonIn(f *testing.F) {
	f.Add([]byte(`{"error":{"status":"PERMISSION_DENIED","message":"a\nb"}}`))
	f.Add([]byte(`<ErrorResponse><Error><Code>ExpiredToken</Code></Error></ErrorResponse>`))
	f.Fuzz(func(t *testing.T, body []byte) {
		if reason := reasonIn(body); !isOneLine(reason) {
			t.Errorf("got %q", reason)
		}
	})
}
