package tfstate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/httpbinding"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/oauth2/jwt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// blobAttempts limits the attempts of a request that the service cannot handle at the moment.
const blobAttempts = 3

// blob is a state in S3, Azure Blob Storage or Google Cloud Storage. It uses the secret in the settings or the
// environment's identity, never the server's own.
type blob struct {
	client       *http.Client
	backend      string
	url, lockURL string
	authorize    authorizer
	encryption   recipeconfig.Encryption
	// current holds the headers that describe the object, or nil if it does not exist.
	current http.Header
}

// authorizer adds credentials to a request with the given body.
type authorizer func(r *http.Request, body []byte) error

// credentials holds the values of a backend's secret.
type credentials map[string]string

func (c credentials) get(key string) string { return strings.TrimSpace(c[key]) }

func (m *Manager) openBlob(ctx context.Context, b recipeconfig.BackendAccess, workspace string) (_ *blob, err error) {
	o := &blob{client: m.client, backend: b.Type, encryption: b.Encryption}
	locate := func(defaultEndpoint, bucket string) string {
		return strings.TrimRight(cmp.Or(b.Endpoint, defaultEndpoint), "/") +
			httpbinding.EscapePath("/"+bucket+"/"+objectKey(b.Backend, workspace), false)
	}
	// A canceled run needs a token for its last write.
	ctx = context.WithValue(context.WithoutCancel(ctx), oauth2.HTTPClient, m.client)
	switch b.Type {
	case "s3":
		o.url = locate(cloudauth.AWSEndpoint("s3", b.Region), b.Bucket)
		o.lockURL = o.url + ".tflock"
		o.authorize, err = s3Authorizer(b.Credentials, b.Identity, b.Region)
	case "gcs":
		o.url = locate("https://storage.googleapis.com", b.Bucket)
		o.lockURL = strings.TrimSuffix(o.url, ".tfstate") + ".tflock"
		o.authorize, err = googleAuthorizer(ctx, b.Credentials, b.Identity)
	default:
		authority := cmp.Or(credentials(b.Credentials).get("authorityHost"), m.azureAuthority)
		o.url = locate("https://"+b.StorageAccount+".blob."+cloudauth.AzureStorageDomain(authority), b.Container)
		o.authorize, err = azureAuthorizer(ctx, b.Credentials, b.Identity, authority)
	}
	return o, err
}

func s3Authorizer(c credentials, identity cloudauth.Tokens, region string) (authorizer, error) {
	key := aws.Credentials{AccessKeyID: c.get("accessKeyId"), SecretAccessKey: c.get("secretAccessKey"), SessionToken: c.get("sessionToken")}
	if identity == nil && !key.HasKeys() {
		return nil, errors.New("its secret needs the keys accessKeyId and secretAccessKey")
	}
	s := signer.NewSigner(func(o *signer.SignerOptions) { o.DisableURIPathEscaping = true })
	return func(r *http.Request, body []byte) error {
		key := key
		if identity != nil {
			current, err := identity.AWSKey(r.Context(), region)
			if err != nil {
				return err
			}
			key = aws.Credentials{AccessKeyID: current.ID, SecretAccessKey: current.Secret, SessionToken: current.SessionToken}
		}
		hash := fmt.Sprintf("%x", sha256.Sum256(body))
		r.Header.Set("X-Amz-Content-Sha256", hash)
		return s.SignHTTP(r.Context(), key, r, hash, "s3", region, time.Now())
	}, nil
}

func googleAuthorizer(ctx context.Context, c credentials, identity cloudauth.Tokens) (authorizer, error) {
	const scope = "https://www.googleapis.com/auth/devstorage.read_write"
	if identity != nil {
		return identityBearer(identity, scope), nil
	}
	var key struct {
		Email    string `json:"client_email"`
		Key      string `json:"private_key"`
		TokenURL string `json:"token_uri"`
	}
	if json.Unmarshal([]byte(c["credentials"]), &key) != nil || key.Key == "" || key.TokenURL == "" {
		return nil, errors.New("its secret needs the key credentials, with the JSON key of a service account")
	}
	config := jwt.Config{Email: key.Email, PrivateKey: []byte(key.Key), TokenURL: key.TokenURL, Scopes: []string{scope}}
	return bearer(config.TokenSource(ctx)), nil
}

func azureAuthorizer(ctx context.Context, c credentials, identity cloudauth.Tokens, authority string) (authorizer, error) {
	const scope = "https://storage.azure.com/.default"
	if identity != nil {
		return identityBearer(identity, scope), nil
	}
	if signature := strings.TrimPrefix(c.get("sasToken"), "?"); signature != "" {
		return func(r *http.Request, _ []byte) error {
			r.URL.RawQuery = signature
			return nil
		}, nil
	}
	if c.get("tenantId") == "" || c.get("clientId") == "" || c.get("clientSecret") == "" {
		return nil, errors.New("its secret needs the key sasToken, or the keys tenantId, clientId and clientSecret")
	}
	config := clientcredentials.Config{
		ClientID: c.get("clientId"), ClientSecret: c.get("clientSecret"), AuthStyle: oauth2.AuthStyleInParams,
		TokenURL: strings.TrimRight(authority, "/") + "/" + url.PathEscape(c.get("tenantId")) + "/oauth2/v2.0/token",
		Scopes:   []string{scope},
	}
	return bearer(config.TokenSource(ctx)), nil
}

func identityBearer(identity cloudauth.Tokens, scope string) authorizer {
	return func(r *http.Request, _ []byte) error {
		token, err := identity.AccessToken(r.Context(), scope)
		r.Header.Set("Authorization", "Bearer "+token)
		return err
	}
}

func bearer(source oauth2.TokenSource) authorizer {
	return func(r *http.Request, _ []byte) error {
		token, err := source.Token()
		if refused := new(oauth2.RetrieveError); errors.As(err, &refused) {
			return fmt.Errorf("signing in failed with %s", httpclient.Status(refused.Response.StatusCode))
		} else if err != nil {
			return fmt.Errorf("signing in failed: %w", httpclient.Explain(err))
		}
		token.SetAuthHeader(r)
		return nil
	}
}

// request builds a request. A write is conditional on the version that was last seen.
func (o *blob) request(ctx context.Context, method, address string, body []byte) (*http.Request, error) {
	r, err := http.NewRequestWithContext(ctx, method, address, bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("its endpoint is not a valid URL")
	}
	if o.backend == "azurerm" {
		r.Header.Set("X-Ms-Version", "2023-11-03")
		r.Header.Set("X-Ms-Date", time.Now().UTC().Format(http.TimeFormat))
	}
	if method != http.MethodPut {
		return r, o.authorize(r, body)
	}
	sum := md5.Sum(body)
	r.Header.Set("Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	r.Header.Set("Content-Type", "application/json")
	if o.backend == "azurerm" {
		r.Header.Set("X-Ms-Blob-Type", "BlockBlob")
	}
	if key := o.encryption.KMSKeyID; key != "" {
		r.Header.Set("X-Amz-Server-Side-Encryption", "aws:kms")
		r.Header.Set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", key)
	} else if o.encryption.Encrypt {
		r.Header.Set("X-Amz-Server-Side-Encryption", "AES256")
	}
	switch {
	case o.backend == "gcs":
		r.Header.Set("X-Goog-If-Generation-Match", cmp.Or(o.current.Get("X-Goog-Generation"), "0"))
	case o.current == nil:
		r.Header.Set("If-None-Match", "*")
	default:
		// A proxy that compresses a response marks its ETag as weak, and a weak one never satisfies If-Match.
		r.Header.Set("If-Match", strings.TrimPrefix(o.current.Get("ETag"), "W/"))
	}
	return r, o.authorize(r, body)
}

// send returns the headers and the body of the response, or nil for both if the object does not exist.
func (o *blob) send(ctx context.Context, method, address string, body []byte) (http.Header, []byte, error) {
	backoff := core.Backoff{Initial: 100 * time.Millisecond, Max: time.Second}
	for attempt := 1; ; attempt++ {
		r, err := o.request(ctx, method, address, body)
		if err != nil {
			return nil, nil, err
		}
		r.Header.Set("Accept-Encoding", "identity") // It is not signed, because proxies change it.
		response, err := o.client.Do(r)
		if err != nil {
			return nil, nil, httpclient.Explain(err)
		}
		data, err := io.ReadAll(response.Body)
		_ = response.Body.Close()
		switch status := response.StatusCode; {
		case err != nil:
			return nil, nil, httpclient.Explain(err)
		case status < http.StatusMultipleChoices:
			return response.Header, data, nil
		case bytes.Contains(data, []byte("NoSuchBucket")), bytes.Contains(data, []byte("ContainerNotFound")):
			return nil, nil, errors.New("the bucket or container does not exist")
		case status == http.StatusNotFound && method != http.MethodPut:
			return nil, nil, nil
		case status == http.StatusPreconditionFailed, status == http.StatusConflict:
			return nil, nil, errors.New("another program has changed or locked it")
		case status == http.StatusForbidden && method == http.MethodPut && o.backend == "s3":
			return nil, nil, fmt.Errorf("the service responded with %s: allow the key to write, and set backend.encrypt or "+
				"backend.kmsKeyId as the bucket's policy requires", httpclient.Status(status))
		case status < http.StatusInternalServerError && status != http.StatusTooManyRequests,
			attempt == blobAttempts, core.Sleep(ctx, backoff.Delay(attempt-1)) != nil:
			return nil, nil, fmt.Errorf("the service responded with %s", httpclient.Status(status))
		}
	}
}

func (o *blob) get(ctx context.Context) (state []byte, err error) {
	o.current, state, err = o.send(ctx, http.MethodGet, o.url, nil)
	return state, err
}

func (o *blob) put(ctx context.Context, state []byte) error {
	header, _, err := o.send(ctx, http.MethodPut, o.url, state)
	if err == nil {
		o.current = header
	}
	return err
}

func (o *blob) delete(ctx context.Context) error {
	_, _, err := o.send(ctx, http.MethodDelete, o.url, nil)
	return err
}

func (o *blob) locked(ctx context.Context) (bool, error) {
	if o.lockURL == "" {
		return o.current.Get("X-Ms-Lease-Status") == "locked", nil
	}
	header, _, err := o.send(ctx, http.MethodGet, o.lockURL, nil)
	return header != nil, err
}
