package outgoing

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/controllers/flux"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/engine/extension"
	azuretarget "github.com/radial-project/radial/internal/engine/extension/azure"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/extension/remote"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe/helm/render"
	"github.com/radial-project/radial/internal/engine/recipe/helm/source"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/engine/scope/azure"
	"github.com/radial-project/radial/internal/engine/signin"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/engine/templatelink"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/testenv/armtest"
)

// destinations has every kind of server that the control plane connects to. visit
// uses the real client on the server at url and returns what users or logs would show.
var destinations = map[string]struct {
	namedByUsers bool
	visit        func(t *testing.T, url string, p *httpclient.Policy) error
}{
	"user's cluster": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		finder := scope.UserOwned{Kubernetes: kubernetes.Options{Addresses: p}}
		return connect(t.Context(), finder, extension.Secrets{"kubeConfig": kubeconfig(url)})
	}},
	"member cluster": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		cluster, err := kubernetes.New("east", &rest.Config{Host: url}, kubernetes.Options{})
		if err == nil {
			_, err = cluster.ConfigID(t.Context())
		}
		return err
	}},
	"Azure cluster": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		return visitAzure(t, serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"kubeconfigs":[{"value":%q}]}`, base64.StdEncoding.EncodeToString([]byte(kubeconfig(url))))
		}), p)
	}},
	"Azure Resource Manager": {false, visitAzure},
	"Azure sign-in": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		t.Setenv("AZURE_TENANT_ID", armtest.Tenant)
		t.Setenv("AZURE_CLIENT_ID", armtest.Application)
		t.Setenv("AZURE_CLIENT_SECRET", armtest.Password)
		return connect(t.Context(), azure.New(azure.Options{Cloud: azure.Endpoint(url, url), Retry: policy.RetryOptions{MaxRetries: -1}}), nil)
	}},
	"an environment's sign-in to Azure": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		o := signin.Options{Azure: azure.Endpoint(url, url), AzureRetry: policy.RetryOptions{MaxRetries: -1}}
		_, err := session(o, cloudauth.InAzure, arm.CredentialWorkloadIdentity).AccessToken(t.Context(), url+"/.default")
		return err
	}},
	"an environment's sign-in to AWS": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		_, err := session(signin.Options{STS: url}, cloudauth.InAWS, arm.CredentialIRSA).AWSKey(t.Context(), "eu-west-1")
		return err
	}},
	"an environment's sign-in to Google Cloud": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		_, err := session(signin.Options{Google: url}, cloudauth.InGoogle, arm.CredentialWorkloadIdentityFederation).AccessToken(t.Context(), "s")
		return err
	}},
	"login of ECR": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		_, _, err := session(signin.Options{ECR: url}, cloudauth.InAWS, arm.CredentialAccessKey).
			RegistryLogin(t.Context(), "123456789012.dkr.ecr.eu-west-1.amazonaws.com", cloudauth.Principal{})
		return err
	}},
	"login of ACR": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		_, _, err := session(signin.Options{Azure: armtest.Start(t).Cloud(), Addresses: p}, cloudauth.InAzure, arm.CredentialServicePrincipal).
			RegistryLogin(t.Context(), strings.TrimPrefix(url, "https://"), cloudauth.Principal{})
		return err
	}},
	"key vault": {true, visitVault},
	"registry":  {true, fetch},
	"registry's token service": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		return fetchFromRegistry(t, url, "", p)
	}},
	"registry's blob storage": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		return fetchFromRegistry(t, "", url, p)
	}},
	"chart repository": {true, fetchChart},
	"chart repository's archives": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		index := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintf(w, `{"entries":{"a":[{"version":"1.0.0","digest":"00","urls":[%q]}]}}`, url)
		})
		return fetchChart(t, index, allow(p, index))
	}},
	"linked template": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		get := templatelink.New(templatelink.Options{Hosts: []string{"*"}, Addresses: p})
		text, err := get(t.Context(), template.Link{URI: url})
		if err == nil {
			_, err = template.Parse(text)
		}
		return err
	}},
	"artifact of a Flux source": {true, func(t *testing.T, url string, p *httpclient.Policy) error {
		artifact := &flux.Artifact{URL: url, Digest: digest.FromString("").String()}
		_, err := flux.NewDownloader(p).Files(t.Context(), &flux.Source{Artifact: artifact})
		return err
	}},
	"OIDC discovery": {false, visitIssuer},
	"OIDC keys": {false, func(t *testing.T, url string, p *httpclient.Policy) error {
		return visitIssuer(t, serve(t, func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer":"https://%s","jwks_uri":%q}`, r.Host, url)
		}), p)
	}},
	"extension": {false, func(t *testing.T, url string, _ *httpclient.Policy) error {
		client, err := remote.New(remote.Options{Name: "x", URL: url, Sleep: func(context.Context, time.Duration) error { return nil }})
		if err == nil {
			_, err = client.Version("1").Get(t.Context(), sdk.Reference{})
		}
		return err
	}},
}

func session(o signin.Options, cloud cloudauth.Cloud, kind string) *signin.Session {
	c := cloudauth.Credential{
		Cloud: cloud, Kind: kind, TenantID: armtest.Tenant, ClientID: armtest.Application, AccessKeyID: "id", Key: armtest.Password,
	}
	return signin.New(o).Session(c, signin.Subject{Token: func(context.Context, string) (string, error) { return "assertion", nil }})
}

func fetchChart(t *testing.T, url string, p *httpclient.Policy) error {
	_, err := source.New(source.Options{Addresses: p, Select: func(_ context.Context, s wire.Selection) (wire.Response, error) {
		return render.Answer(wire.Request{Selection: &s}, nil), nil
	}}).Fetch(t.Context(), oci.Reference{Path: url + "/a"})
	return err
}

func kubeconfig(url string) string {
	return fmt.Sprintf(`{"current-context":"c","contexts":[{"name":"c","context":{"cluster":"k","user":"u"}}],
		"clusters":[{"name":"k","cluster":{"server":%q}}],"users":[{"name":"u","user":{"token":"t"}}]}`, url)
}

func connect(ctx context.Context, finder scope.Finder, secrets extension.Secrets) error {
	target, err := finder.Find(ctx, extension.Scope{ID: armtest.ClusterID("c")}, secrets)
	if err != nil {
		return err
	}
	cluster, err := target.Connect(ctx)
	if err == nil {
		_, err = cluster.ConfigID(ctx)
	}
	return err
}

func visitAzure(t *testing.T, url string, p *httpclient.Policy) error {
	return connect(t.Context(), azure.New(azure.Options{
		Cloud: azure.Endpoint(url, url), Credential: armtest.Start(t).Credential(),
		Retry: policy.RetryOptions{MaxRetries: -1}, Kubernetes: kubernetes.Options{Addresses: p},
	}), nil)
}

// movedTransport sends requests to another server, as if their host had resolved to it.
type movedTransport struct {
	next policy.Transporter
	host string
}

func (m movedTransport) Do(r *http.Request) (*http.Response, error) {
	r.URL.Host = m.host
	return m.next.Do(r)
}

func visitVault(t *testing.T, url string, p *httpclient.Policy) error {
	cloud, id := armtest.Start(t), armtest.ResourceID("Microsoft.KeyVault/vaults", "keys")
	cloud.Put(id, map[string]any{"properties": map[string]any{
		"enabledForTemplateDeployment": true, "vaultUri": "https://keys.vault.azure.net/",
	}})
	o := signin.Options{Azure: cloud.Cloud(), Addresses: p}
	identity := session(o, cloudauth.InAzure, arm.CredentialServicePrincipal).Azure(cloudauth.Providers{})
	identity.VaultTransport = movedTransport{identity.VaultTransport, strings.TrimPrefix(url, "https://")}
	target, err := azuretarget.New(identity)
	if err != nil {
		t.Fatal(err)
	}
	vault, _ := azureid.Parse(id)
	_, err = target.Invoke(t.Context(), extension.Ref{ID: vault, APIVersion: "1"}, azureid.GetSecret,
		map[string]any{azureid.SecretName: "a"})
	return err
}

func visitIssuer(t *testing.T, url string, _ *httpclient.Policy) error {
	var log bytes.Buffer
	issuer, err := auth.NewIssuer(auth.IssuerOptions{URL: url, Audience: "a", Log: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	encode := base64.RawURLEncoding.EncodeToString
	claims := fmt.Appendf(nil, `{"iss":%q,"aud":"a","sub":"u","exp":%d}`, url, time.Now().Add(time.Hour).Unix())
	r := httptest.NewRequest(http.MethodGet, url, nil)
	r.Header.Set("Authorization", "Bearer "+encode([]byte(`{"alg":"RS256"}`))+"."+encode(claims)+".AAAA")
	authenticator, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Issuers: []*auth.Issuer{issuer}})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := authenticator.Authenticate(r); err != nil {
		return fmt.Errorf("%w; the log has: %s", err, &log)
	}
	return nil
}

const recipe = `{"contentVersion":"1.0.0.0","resources":[]}`

func fetch(t *testing.T, url string, p *httpclient.Policy) error {
	content, err := oci.New(oci.Options{Addresses: p}).Fetch(t.Context(), oci.Reference{Path: url + "/r:1"})
	if err == nil && string(content.Data) != recipe {
		t.Errorf("fetched %q, want the recipe", content.Data)
	}
	return err
}

func fetchFromRegistry(t *testing.T, realm, storage string, p *httpclient.Policy) error {
	registry := serveRegistry(t, realm, storage)
	return fetch(t, registry, allow(p, registry))
}

// serveRegistry starts a registry that redirects blob requests to storage. Unless realm is empty, it requires a
// token from realm.
func serveRegistry(t *testing.T, realm, storage string) string {
	manifest := fmt.Sprintf(`{"layers":[{"mediaType":%q,"digest":%q,"size":%d}]}`, oci.LayerType, digest.FromString(recipe), len(recipe))
	return serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case realm != "" && r.Header.Get("Authorization") != "Bearer pull":
			w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm=%q,service="r"`, realm))
			w.WriteHeader(http.StatusUnauthorized)
		case strings.Contains(r.URL.Path, "/blobs/"):
			http.Redirect(w, r, storage+"/blob?signature="+marker, http.StatusTemporaryRedirect)
		default:
			w.Header().Set("Content-Type", ocispec.MediaTypeImageManifest)
			w.Header().Set("Docker-Content-Digest", digest.FromString(manifest).String())
			fmt.Fprint(w, manifest)
		}
	})
}
