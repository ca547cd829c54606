package gcp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"cloud.google.com/go/compute/metadata"
	"golang.org/x/oauth2"
)

// tokenRefreshMargin is how long before its expiry a token is refreshed. The metadata server caches a token
// until shortly before it expires.
const tokenRefreshMargin = 225 * time.Second

// oauthScope covers all of Google Cloud. IAM roles limit what the provider can do.
const oauthScope = "https://www.googleapis.com/auth/cloud-platform"

// workload is the Google identity that the Pod gets through its ServiceAccount.
type workload struct {
	client *metadata.Client
	// email is the Google service account, and project is the cluster's project.
	email, project string
}

// nodeAccount matches the default service account of Compute Engine nodes.
var nodeAccount = regexp.MustCompile(`^[0-9]+-compute@developer\.gserviceaccount\.com$`)

// workloadIdentity reads the process's identity from the metadata server. It rejects the node's default service
// account.
func workloadIdentity(ctx context.Context) (*workload, error) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	w := &workload{client: metadata.NewClient(&http.Client{Timeout: 10 * time.Second})}
	var err, err2 error
	w.email, err = w.client.GetWithContext(ctx, "instance/service-accounts/default/email")
	w.project, err2 = w.client.GetWithContext(ctx, "project/project-id")
	w.email, w.project = strings.TrimSpace(w.email), strings.TrimSpace(w.project)
	if err := errors.Join(err, err2); err != nil {
		return nil, fmt.Errorf("read the provider's identity from the metadata server (Workload Identity is required, "+
			"see docs/services/enable.md): %w", err)
	}
	switch {
	case nodeAccount.MatchString(w.email):
		return nil, fmt.Errorf("the provider runs as the node's service account %s: "+
			"enable Workload Identity in the cluster and annotate ServiceAccount ankka-cloud-provider with the provider's service "+
			"account (see docs/services/enable.md)", w.email)
	case !strings.Contains(w.email, "@"):
		return nil, fmt.Errorf("ServiceAccount ankka-cloud-provider is not bound to a Google service account (the metadata server "+
			"returned %q): annotate it (see docs/services/enable.md)", w.email)
	}
	return w, nil
}

// tokenError is a failure to get a token from the metadata server.
type tokenError struct{ err error }

func (e *tokenError) Error() string { return "get a token from the metadata server: " + e.err.Error() }
func (e *tokenError) Unwrap() error { return e.err }

// Token implements oauth2.TokenSource.
func (w *workload) Token() (*oauth2.Token, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	text, err := w.client.GetWithContext(ctx, "instance/service-accounts/default/token?scopes="+oauthScope)
	if err != nil {
		var status *metadata.Error
		if errors.As(err, &status) {
			// The response body may be sensitive, so report only the status.
			err = fmt.Errorf("unexpected status %d", status.Code)
		}
		return nil, &tokenError{err}
	}
	var t struct {
		AccessToken string `json:"access_token"`
		ExpiresIn   int64  `json:"expires_in"`
		TokenType   string `json:"token_type"`
	}
	if err := json.Unmarshal([]byte(text), &t); err != nil || t.AccessToken == "" || t.ExpiresIn <= 0 {
		return nil, &tokenError{errors.New("the response contains no token")}
	}
	return &oauth2.Token{
		AccessToken: t.AccessToken, TokenType: t.TokenType, Expiry: time.Now().Add(time.Duration(t.ExpiresIn) * time.Second),
	}, nil
}

// keyVariables lists the environment variables that give Google's libraries and tools credentials other than
// Workload Identity.
var keyVariables = []string{
	"GOOGLE_APPLICATION_CREDENTIALS", "GOOGLE_CREDENTIALS", "GOOGLE_CLOUD_KEYFILE_JSON", "GCLOUD_KEYFILE_JSON",
	"CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE", "CLOUDSDK_AUTH_ACCESS_TOKEN", "GOOGLE_OAUTH_ACCESS_TOKEN",
}

// keyFileLimit exceeds the size of any key file.
const keyFileLimit = 64 << 10

// RefuseKeyFiles returns an error if the process was given a service account key, even one that it would not
// use. Unlike Workload Identity, a key does not expire and can be copied. environ is the result of os.Environ,
// and home is the home directory.
func RefuseKeyFiles(environ []string, home string) error {
	const why = "the provider supports only Workload Identity and must not be given a key; remove it"
	for _, kv := range environ {
		name, value, _ := strings.Cut(kv, "=")
		if slices.Contains(keyVariables, name) && value != "" {
			return fmt.Errorf("%s is set: %s", name, why)
		}
		if isKey([]byte(value)) {
			return fmt.Errorf("variable %s contains a service account key: %s", name, why)
		}
		if strings.HasPrefix(value, "/") && isKeyFile(value) {
			return fmt.Errorf("variable %s points to a service account key file: %s", name, why)
		}
	}
	if home != "" {
		if path := filepath.Join(home, ".config", "gcloud", "application_default_credentials.json"); exists(path) {
			return fmt.Errorf("%s exists: %s", path, why)
		}
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func isKeyFile(path string) bool {
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || info.Size() > keyFileLimit {
		return false
	}
	raw, err := os.ReadFile(path)
	return err == nil && isKey(raw)
}

func isKey(raw []byte) bool {
	var k struct {
		Type       string `json:"type"`
		PrivateKey string `json:"private_key"`
	}
	return json.Unmarshal(raw, &k) == nil && (k.Type == "service_account" || k.Type == "authorized_user" || k.PrivateKey != "")
}
