package signin

import (
	"cmp"
	"context"
	"encoding/json"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google/externalaccount"
	"golang.org/x/oauth2/jwt"

	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

const googleCloudScope = "https://www.googleapis.com/auth/cloud-platform"

// GoogleKey holds the fields of a service account's JSON key that signing in needs.
type GoogleKey struct {
	Type       string `json:"type"`
	Email      string `json:"client_email"`
	PrivateKey string `json:"private_key"`
}

// ParseGoogleKey reads the JSON key of a service account. It rejects the other types of Google's credential files, which can
// name files, programs and addresses.
func ParseGoogleKey(text string) (key GoogleKey, ok bool) {
	err := json.Unmarshal([]byte(text), &key)
	return key, err == nil && key.Type == "service_account" && key.Email != "" && key.PrivateKey != ""
}

func (s *Session) googleToken(ctx context.Context, scope string) (accessToken string, err error) {
	err = s.signIn(ctx, func() error {
		if !s.google[scope].Valid() {
			source, err := s.googleSource(context.WithValue(ctx, oauth2.HTTPClient, s.recording(s.client.services)), scope)
			if err != nil {
				return err
			}
			token, err := source.Token()
			if err != nil || token.AccessToken == "" {
				return cmp.Or(err, httpclient.ErrNotUnderstood)
			}
			s.google[scope] = token
		}
		accessToken = s.google[scope].AccessToken
		s.hide(ctx, accessToken)
		return nil
	})
	return accessToken, err
}

func (s *Session) googleSource(ctx context.Context, scope string) (oauth2.TokenSource, error) {
	endpoint := s.client.o.Google
	if !s.credential.Federated() {
		key, _ := ParseGoogleKey(s.credential.Key) // It was checked when it was registered.
		config := jwt.Config{
			Email: key.Email, PrivateKey: []byte(key.PrivateKey), Scopes: []string{scope},
			TokenURL: cmp.Or(endpoint, "https://oauth2.googleapis.com") + "/token",
		}
		return config.TokenSource(ctx), nil
	}
	account := s.credential.ExternalAccount(endpoint)
	return externalaccount.NewTokenSource(ctx, externalaccount.Config{
		Audience: account.Audience, SubjectTokenType: account.SubjectTokenType, TokenURL: account.TokenURL,
		ServiceAccountImpersonationURL: account.ImpersonationURL, Scopes: []string{scope}, SubjectTokenSupplier: subjectTokens{s},
	})
}

type subjectTokens struct{ session *Session }

// SubjectToken implements [externalaccount.SubjectTokenSupplier].
func (t subjectTokens) SubjectToken(ctx context.Context, _ externalaccount.SupplierOptions) (string, error) {
	return t.session.assertion(ctx)
}

var _ cloudauth.Tokens = (*Session)(nil)
