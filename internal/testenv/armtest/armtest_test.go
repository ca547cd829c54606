package armtest

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/arm"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

const (
	accountType = "Microsoft.Storage/storageAccounts"
	located     = `{"location":"westeurope"}`
)

func (s *Server) clientOptions() policy.ClientOptions {
	return policy.ClientOptions{Cloud: s.Cloud(), Transport: s.Client(), Retry: policy.RetryOptions{MaxRetries: -1}}
}

// send sends a request with Microsoft's SDK and waits for its long operation. It returns the result or the error's code.
func send(t *testing.T, s *Server, credential azcore.TokenCredential, method, id, body string) (object, string) {
	t.Helper()
	client, err := arm.NewClient("test", "v1.0.0", credential, &arm.ClientOptions{ClientOptions: s.clientOptions()})
	if err != nil {
		t.Error(err)
		return nil, ""
	}
	r, _ := runtime.NewRequest(t.Context(), method, s.URL+id+"?api-version=2024-01-01")
	if body != "" {
		_ = runtime.MarshalAsJSON(r, json.RawMessage(body))
	}
	var result object
	var poller *runtime.Poller[object]
	resp, err := client.Pipeline().Do(r)
	switch {
	case err != nil:
	case resp.StatusCode >= http.StatusBadRequest:
		err = runtime.NewResponseError(resp)
	case !isWrite(method), strings.HasPrefix(resp.Header.Get("Location"), "/"): // The SDK cannot poll a path.
		err = runtime.UnmarshalAsJSON(resp, &result)
	default:
		if poller, err = runtime.NewPoller[object](resp, client.Pipeline(), nil); err == nil {
			result, err = poller.PollUntilDone(t.Context(), &runtime.PollUntilDoneOptions{Frequency: time.Millisecond})
		}
	}
	var refusal *azcore.ResponseError
	if errors.As(err, &refusal) {
		return nil, refusal.ErrorCode
	} else if err != nil {
		return nil, err.Error()
	}
	return result, ""
}

func TestSDKFollowsEveryStyleOfOperation(t *testing.T) {
	s := Start(t)
	id := ResourceID("Contoso.Shop/carts", "a")
	for _, style := range []Style{Immediate, AsyncOperation, LocationHeader, BothHeaders, ProvisioningState} {
		kind := Type{Create: style, Delete: style % ProvisioningState, Defaults: `{"properties":{"host":"{name}.shop"}}`}
		kind.WriteOnly = []string{"properties.password"}
		s.Define("Contoso.Shop/carts", kind)
		got, code := send(t, s, s.Credential(), "PUT", id, `{"location":"West Europe","properties":{"password":"p"}}`)
		if code != "" || got["location"] != Location || at(got, "properties.host") != "a.shop" || at(got, "properties.password") != nil ||
			at(got, "properties.provisioningState") != "Succeeded" {
			t.Errorf("style %d: got %v and %q, want the finished resource", style, got, code)
		}
		if _, code := send(t, s, s.Credential(), "DELETE", id, ""); code != "" || len(s.Resources()) != 0 {
			t.Errorf("style %d: got %q and %v, want the resource deleted", style, code, s.Resources())
		}
	}
	s.FailOperation(id, "OutOfCarts", "None is left.")
	s.Define("Contoso.Shop/carts", Type{})
	_, code := send(t, s, s.Credential(), "PUT", id, located)
	if code != "OutOfCarts" || at(s.Resource(id), "properties.provisioningState") != "Failed" {
		t.Errorf("got %q and %v, want the error and a failed resource", code, s.Resource(id))
	}
}

// refusal is a request that the server refuses after an arrangement.
type refusal struct {
	arrange          func(*Server)
	method, id, body string
}

// refusals returns requests by the error codes that they provoke.
func refusals() map[string]refusal {
	network := ResourceID("Microsoft.Network/virtualNetworks", "net")
	account, identity := ResourceID(accountType, "files"), ResourceID(typeIdentity, "web")
	grant := "/providers/" + typeRoleAssignment + "/" + Tenant
	reader := func(principal string) string {
		return `{"properties":{"roleDefinitionId":"` + RoleID("Reader") + `","principalId":"` + principal + `"}}`
	}
	return map[string]refusal{
		"AccountNameInvalid": {func(*Server) {}, "PUT", account + "-", located},
		"InUseSubnetCannotBeDeleted": {func(s *Server) {
			s.AddResource(network)
			s.Put(account, object{"properties": object{"subnet": object{"id": network + "/subnets/a"}}})
		}, "DELETE", network, ""},
		"AnotherOperationInProgress": {func(s *Server) {
			s.Hold(network)
			s.exchange("PUT", network, located)
		}, "PUT", network, located},
		"StorageAccountAlreadyTaken":    {func(s *Server) { s.TakeName(accountType, "files") }, "PUT", account, located},
		"QuotaExceeded":                 {func(s *Server) { s.SetQuota(accountType, 0) }, "PUT", account, located},
		"ScopeLocked":                   {func(s *Server) { s.Lock(account, "CanNotDelete") }, "DELETE", GroupID(Group), ""},
		"SubscriptionRequestsThrottled": {func(s *Server) { s.Throttle(0, time.Hour) }, "PUT", account, located},
		"ResourceGroupNotFound":         {func(s *Server) { s.Remove(GroupID(Group)) }, "DELETE", account, ""},
		"ResourceNotFound":              {func(*Server) {}, "DELETE", account + grant, ""},
		"ParentResourceNotFound":        {func(*Server) {}, "PUT", identity + "/federatedIdentityCredentials/a", "{}"},
		"PrincipalNotFound":             {func(*Server) {}, "PUT", GroupID(Group) + grant, reader(Subscription)},
		"InvalidResourceLocation":       {func(s *Server) { s.AddResource(account) }, "PUT", account, `{"location":"westus"}`},
		"RoleAssignmentExists": {func(s *Server) {
			s.Put(GroupID(Group)+"/providers/"+typeRoleAssignment+"/"+Subscription, expand(reader(Principal), path{}, ""))
		}, "PUT", GroupID(Group) + grant, reader(Principal)},
		"AuthorizationFailed": {func(s *Server) {
			s.Unassign(Application)
			s.Assign(Application, "Contributor", GroupID(Group))
		}, "PUT", GroupID(Group) + grant, reader(Principal)},
	}
}

// exchange sends one request as Application, without the SDK and the network.
func (s *Server) exchange(method, id, body string) *httptest.ResponseRecorder {
	target := url.URL{Path: id, RawQuery: "api-version=1"}
	w, r := httptest.NewRecorder(), httptest.NewRequest(method, target.String(), strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+s.Token(Application))
	s.ServeHTTP(w, r)
	return w
}

func TestRefusals(t *testing.T) {
	for code, c := range refusals() {
		s := Start(t)
		c.arrange(s)
		if _, got := send(t, s, s.Credential(), c.method, c.id, c.body); got != code {
			t.Errorf("got %q, want %s", got, code)
		}
	}
}

func TestOverlappingFederationsConflict(t *testing.T) {
	s, identity := Start(t), ResourceID(typeIdentity, "web")
	s.AddResource(identity)
	var arrived, done sync.WaitGroup
	arrived.Add(2)
	s.Before(func(c Call) {
		if c.Method == "PUT" {
			arrived.Done()
			arrived.Wait()
		}
	})
	codes := make([]string, 2)
	for i, name := range []string{"a", "b"} {
		done.Go(func() {
			_, codes[i] = send(t, s, s.Credential(), "PUT", identity+"/federatedIdentityCredentials/"+name,
				`{"properties":{"issuer":"https://issuer.invalid","subject":"`+name+`","audiences":["`+Audience+`"]}}`)
		})
	}
	done.Wait()
	if slices.Sort(codes); codes[0] != "" || !strings.HasPrefix(codes[1], "Concurrent") {
		t.Errorf("got the codes %q, want one success and one conflict", codes)
	}
}

func TestSignInWithAzidentity(t *testing.T) {
	const issuer = "https://issuer.invalid"
	s := Start(t)
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	other, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	jwks, _ := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public()}}})
	if err := s.TrustKeys(issuer, jwks); err != nil {
		t.Fatal(err)
	}
	s.Federate(Application, issuer, "prod")
	federated := func(key *ecdsa.PrivateKey, subject string, life time.Duration) azcore.TokenCredential {
		signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
		claims := jwt.Claims{Issuer: issuer, Subject: subject, Audience: jwt.Audience{Audience}, Expiry: jwt.NewNumericDate(time.Now().Add(life))}
		c, _ := azidentity.NewClientAssertionCredential(Tenant, Application,
			func(context.Context) (string, error) { return jwt.Signed(signer).Claims(claims).Serialize() },
			&azidentity.ClientAssertionCredentialOptions{ClientOptions: s.clientOptions(), DisableInstanceDiscovery: true})
		return c
	}
	secret := func(text string) azcore.TokenCredential {
		c, _ := azidentity.NewClientSecretCredential(Tenant, Application, text,
			&azidentity.ClientSecretCredentialOptions{ClientOptions: s.clientOptions(), DisableInstanceDiscovery: true})
		return c
	}
	check := func(c azcore.TokenCredential, want string) {
		t.Helper()
		if _, got := send(t, s, c, "GET", GroupID(Group), ""); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	check(federated(key, "prod", time.Hour), "")
	check(federated(key, "test", time.Hour), "AADSTS700213")
	check(federated(key, "prod", -time.Hour), "AADSTS700024")
	check(federated(other, "prod", time.Hour), "AADSTS700027")
	check(secret(Password), "")
	check(secret("wrong"), "AADSTS7000215")
	s.ExpireSecret(Application)
	check(secret(Password), "AADSTS7000222")
	s.Revoke(Application)
	check(federated(key, "prod", time.Hour), "AADSTS7000112")
}
