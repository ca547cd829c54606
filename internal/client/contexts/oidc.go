package contexts

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/oidcclient"
	"github.com/radial-project/radial/internal/platform/process"
)

// signIn is a session with an OIDC issuer. Its tokens are stored in a separate file that only its owner can
// read.
type signIn struct {
	options OIDC
	name    string
	path    string
}

type storedTokens struct {
	arm.SignInTokens
	ClientSecret string `json:"clientSecret,omitempty"`
}

// lockSuffix names the lock of a file of tokens. The file itself cannot be locked, because a write replaces it.
const lockSuffix = ".lock"

func (f *File) signInPath(name string) string {
	return filepath.Join(filepath.Dir(f.path), "sign-ins", name+".json")
}

func (f *File) signIn(c Context) *signIn {
	return &signIn{options: *c.OIDC, name: c.Name, path: f.signInPath(c.Name)}
}

// SignIn saves the tokens that flow obtains from the issuer of a context. The client's secret, which may be empty, is saved with them.
func (f *File) SignIn(ctx context.Context, c Context, secret string, flow func(*oidcclient.Client) (arm.SignInTokens, error)) error {
	s := f.signIn(c)
	client, err := s.client(ctx, secret)
	if err != nil {
		return err
	}
	tokens, err := flow(client)
	if err != nil {
		return err
	}

	lock, err := lockTokens(s.path)
	if err != nil {
		return err
	}
	defer lock.Close()
	return s.save(storedTokens{tokens, secret})
}

// lockTokens waits until no other goroutine or process is changing a file of tokens. Closing the result releases the lock, and so
// does the end of the process.
func lockTokens(path string) (io.Closer, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return nil, err
	}
	lock, err := process.WaitLock(path+lockSuffix, time.Minute)
	if err != nil {
		return nil, fmt.Errorf("cannot lock the saved tokens: %w", err)
	}
	return lock, nil
}

// removeTokens deletes a file of tokens, after any renewal that would write it again.
func removeTokens(path string) error {
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	lock, err := lockTokens(path)
	if err != nil {
		return err
	}
	return errors.Join(os.Remove(path), os.Remove(path+lockSuffix), lock.Close())
}

func (s *signIn) client(ctx context.Context, secret string) (*oidcclient.Client, error) {
	var ca []byte
	if s.options.CAFile != "" {
		var err error
		if ca, err = os.ReadFile(s.options.CAFile); err != nil {
			return nil, fmt.Errorf("cannot read the CA bundle of the OIDC issuer: %w", err)
		}
	}
	client, err := httpclient.ForIssuer(ca)
	if err != nil {
		return nil, err
	}
	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, client), s.options.Issuer)
	if err != nil {
		return nil, fmt.Errorf("discovery of the OIDC issuer %s failed: %w", s.options.Issuer, err)
	}
	return oidcclient.New(provider, client, oidcclient.Registration{ID: s.options.ClientID, Secret: secret, Scopes: s.options.Scopes}), nil
}

func (s *signIn) save(stored storedTokens) error {
	raw, err := json.Marshal(stored)
	if err != nil {
		return err
	}
	return writePrivateFile(s.path, raw)
}

// token returns the stored ID token, renewing it first if it is about to expire. All commands share one renewal, because an issuer that
// sees a refresh token twice may take it for stolen, and end the session.
func (s *signIn) token(ctx context.Context) (string, error) {
	seen, err := s.load()
	if err != nil {
		return "", s.errExpired()
	}
	if time.Until(expiry(seen.IDToken)) > 30*time.Second {
		return seen.IDToken, nil
	}

	lock, err := lockTokens(s.path)
	if err != nil {
		return "", err
	}
	defer lock.Close()

	stored, err := s.load()
	switch {
	case err == nil && stored != seen:
		return stored.IDToken, nil
	case err != nil, stored.RefreshToken == "":
		return "", s.errExpired()
	}
	return s.renew(ctx, stored)
}

func (s *signIn) renew(ctx context.Context, stored storedTokens) (string, error) {
	client, err := s.client(ctx, stored.ClientSecret)
	if err != nil {
		return "", err
	}

	// An interrupted command must still save the new refresh token, because the old one is used up.
	stored.SignInTokens, err = client.Exchange(context.WithoutCancel(ctx), arm.SignInGrant{RefreshToken: stored.RefreshToken})
	switch {
	case oidcclient.CodeOf(err) != "":
		return "", s.errExpired()
	case errors.Is(err, oidcclient.ErrNoIDToken):
		return "", fmt.Errorf("the OIDC issuer %s does not renew ID tokens, so %w", s.options.Issuer, s.errExpired())
	case err != nil:
		return "", fmt.Errorf("cannot renew the token of context %s: %w", s.name, err)
	}
	return stored.IDToken, s.save(stored)
}

func (s *signIn) errExpired() error {
	return fmt.Errorf("the session of context %s has expired; use radial login again", s.name)
}

func (s *signIn) load() (stored storedTokens, err error) {
	raw, err := os.ReadFile(s.path)
	if err != nil {
		return stored, err
	}
	return stored, json.Unmarshal(raw, &stored)
}

// expiry returns the unverified exp claim of a JWT, or a time in the past if it has none.
func expiry(token string) time.Time {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return time.Time{}
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	var c struct {
		Expires float64 `json:"exp"`
	}
	if err != nil || json.Unmarshal(raw, &c) != nil {
		return time.Time{}
	}
	return time.Unix(int64(c.Expires), 0)
}
