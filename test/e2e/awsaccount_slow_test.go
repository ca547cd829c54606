//go:build integration && slow

package e2e

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"strings"
	"sync"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/radial-project/radial/internal/testenv/mototest"
)

const iamPrefix = "arn:aws:iam::" + mototest.Account + ":"

// awsAccount is moto behind a proxy. The proxy checks each token against the stored trust of its role, which moto does not, and has
// moto enforce the policies of the workloads' roles.
type awsAccount struct {
	*mototest.Server
	t     *testing.T
	proxy string

	mu   sync.Mutex
	keys jose.JSONWebKeySet
	// roles has the role of each session token.
	roles map[string]string
	// traps has the actions whose next request is carried out, but never answered.
	traps map[string]bool
}

func startAWSAccount(t *testing.T) *awsAccount {
	a := &awsAccount{Server: mototest.Start(t), t: t, roles: map[string]string{}, traps: map[string]bool{}}
	proxy := httptest.NewServer(a)
	t.Cleanup(func() {
		proxy.CloseClientConnections()
		proxy.Close()
	})
	a.proxy = proxy.URL
	return a
}

// trap sets traps, and returns the number of those that no request has sprung yet.
func (a *awsAccount) trap(actions ...string) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, action := range actions {
		a.traps[action] = true
	}
	return len(a.traps)
}

func (a *awsAccount) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer, trapped := a.answer(r)
	if trapped {
		<-r.Context().Done()
		return
	}
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w)
}

func (a *awsAccount) answer(r *http.Request) (answer *httptest.ResponseRecorder, trapped bool) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	r.Header.Del("Expect") // The recorder would take the interim status for the answer.
	form, _ := url.ParseQuery(string(body))
	action := form.Get("Action")
	if bytes.Contains(body, []byte("<CreateBucketConfiguration")) {
		action = "CreateBucket"
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	answer = httptest.NewRecorder()
	role, allowed := a.roles[r.Header.Get("X-Amz-Security-Token")]
	if action == "AssumeRoleWithWebIdentity" {
		allowed = a.trusts(form.Get("RoleArn"), form.Get("WebIdentityToken"))
	}
	if !allowed {
		http.Error(answer, `<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>`, http.StatusForbidden)
		return answer, false
	}

	if strings.Contains(role, ":role/radial/") {
		a.post("/moto-api/reset-auth", "text/plain", "0")
		defer a.post("/moto-api/reset-auth", "text/plain", "inf")
	}
	target, _ := url.Parse(a.URL)
	httputil.NewSingleHostReverseProxy(target).ServeHTTP(answer, r)

	var session struct {
		Token string `xml:"AssumeRoleWithWebIdentityResult>Credentials>SessionToken"`
	}
	if xml.Unmarshal(answer.Body.Bytes(), &session) == nil && session.Token != "" {
		a.roles[session.Token] = form.Get("RoleArn")
	}
	trapped = a.traps[action]
	delete(a.traps, action)
	return answer, trapped
}

// post sends a request to moto's own API or to its IAM.
func (a *awsAccount) post(route, contentType, body string) []byte {
	r, _ := http.NewRequest(http.MethodPost, a.URL+route, strings.NewReader(body))
	r.Header.Set("Content-Type", contentType)
	r.Header.Set("Authorization", "AWS4-HMAC-SHA256 Credential=test/20260101/us-east-1/iam/aws4_request")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		a.t.Error(err)
		return nil
	}
	defer response.Body.Close()
	answer, _ := io.ReadAll(response.Body)
	return answer
}

// trusts reports whether the cluster has signed a token, and a role trusts exactly its issuer, subject and audience.
func (a *awsAccount) trusts(role, token string) bool {
	var claims jwt.Claims
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.RS256, jose.ES256})
	if err != nil || parsed.Claims(a.keys, &claims) != nil || !claims.Audience.Contains("sts.amazonaws.com") {
		return false
	}

	var stored struct {
		Trust string `xml:"GetRoleResult>Role>AssumeRolePolicyDocument"`
	}
	_ = xml.Unmarshal(a.post("/", "application/x-www-form-urlencoded", "Action=GetRole&RoleName="+path.Base(role)), &stored)
	text, _ := url.PathUnescape(stored.Trust)
	var got, want any
	_ = json.Unmarshal([]byte(trustOf(claims.Issuer, claims.Subject)), &want)
	return json.Unmarshal([]byte(text), &got) == nil && fmt.Sprint(got) == fmt.Sprint(want)
}

func trustOf(issuer, subject string) string {
	return fmt.Sprintf(`{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity",
		"Principal": {"Federated": "%soidc-provider/%s"},
		"Condition": {"StringEquals": {"%[2]s:aud": "sts.amazonaws.com", "%[2]s:sub": %q}}}]}`,
		iamPrefix, strings.TrimPrefix(issuer, "https://"), subject)
}
