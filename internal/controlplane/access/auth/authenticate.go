package auth

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authentication/request/headerrequest"
	x509request "k8s.io/apiserver/pkg/authentication/request/x509"
	"k8s.io/apiserver/pkg/authentication/token/cache"
	webhooktoken "k8s.io/apiserver/plugin/pkg/authenticator/token/webhook"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
)

// DefaultAudience is the audience that tokens for the control plane must have by default.
const DefaultAudience = "radial"

// DefaultTokenTTL is how long the result of a token review is cached. The cache saves the cluster one review
// per request, but the token of a deleted ServiceAccount may be accepted for this long.
const DefaultTokenTTL = 10 * time.Second

// reviewTimeout limits one TokenReview or SubjectAccessReview.
const reviewTimeout = 10 * time.Second

// reviewBackoff repeats a failed review only once, because the caller is waiting.
var reviewBackoff = wait.Backoff{Duration: 200 * time.Millisecond, Factor: 1.5, Jitter: 0.2, Steps: 2}

// VerifyOptions returns the current CAs for client certificates, or false if there are none.
type VerifyOptions = x509request.VerifyOptionFunc

// Proxy describes a front proxy whose identity headers are trusted.
type Proxy struct {
	Verify VerifyOptions
	// Cluster is true for the cluster's own front proxy.
	Cluster bool
	// AllowedNames returns the common names that the proxy's certificate may have. An empty list allows every
	// certificate that the CA signed.
	AllowedNames func() []string
	// These functions return the names of the headers that carry the caller's identity.
	UsernameHeaders, UIDHeaders, GroupHeaders, ExtraPrefixes func() []string
}

// CertificateAuthority verifies client certificates.
type CertificateAuthority struct {
	Verify VerifyOptions
	// Cluster is true for the cluster's own CA, the only one that may certify system: users and groups.
	Cluster bool
}

// AuthenticatorOptions lists the trusted sources of identity. At least one is required.
type AuthenticatorOptions struct {
	// Cluster reviews bearer tokens. If it is nil, no tokens are reviewed.
	Cluster kubernetes.Interface
	// Audiences lists the accepted audiences of reviewed tokens. The default is DefaultAudience.
	Audiences []string
	// TokenTTL is how long a review is cached. The default is DefaultTokenTTL.
	TokenTTL time.Duration
	// Issuers are the OIDC issuers whose tokens are verified locally.
	Issuers []*Issuer
	Proxies []Proxy
	// Authorities are the CAs for client certificates.
	Authorities []CertificateAuthority
	Log         *slog.Logger
}

// Authenticator identifies the sender of a request. It is safe for concurrent use.
type Authenticator struct {
	opts    AuthenticatorOptions
	review  authenticator.Token
	proxies []authenticator.Request
	certs   []authenticator.Request
}

// NewAuthenticator returns an authenticator.
func NewAuthenticator(o AuthenticatorOptions) (*Authenticator, error) {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if len(o.Audiences) == 0 {
		o.Audiences = []string{DefaultAudience}
	}
	o.TokenTTL = cmp.Or(o.TokenTTL, DefaultTokenTTL)
	if o.Cluster == nil && len(o.Issuers) == 0 && len(o.Proxies) == 0 && len(o.Authorities) == 0 {
		return nil, errors.New("no authentication method is configured: specify a cluster that reviews tokens (--kubeconfig), an OIDC issuer, " +
			"or a CA for client certificates")
	}
	a := &Authenticator{opts: o}
	if o.Cluster != nil {
		webhook, err := webhooktoken.NewFromInterface(o.Cluster.AuthenticationV1(), nil, reviewBackoff, reviewTimeout,
			webhooktoken.AuthenticatorMetrics{
				RecordRequestTotal:   func(context.Context, string) {},
				RecordRequestLatency: func(context.Context, string, float64) {},
			})
		if err != nil {
			return nil, err
		}
		a.review = cache.New(cacheableRejections{webhook}, false, o.TokenTTL, o.TokenTTL)
	}
	for _, p := range o.Proxies {
		a.proxies = append(a.proxies, headerrequest.NewDynamicVerifyOptionsSecure(p.Verify, stringSliceProvider(p.AllowedNames),
			stringSliceProvider(p.UsernameHeaders), stringSliceProvider(p.UIDHeaders), stringSliceProvider(p.GroupHeaders),
			stringSliceProvider(p.ExtraPrefixes)))
	}
	for _, c := range o.Authorities {
		a.certs = append(a.certs, x509request.NewDynamic(c.Verify, x509request.CommonNameUserConversion))
	}
	return a, nil
}

func stringSliceProvider(f func() []string) headerrequest.StringSliceProvider {
	if f == nil {
		f = func() []string { return nil }
	}
	return headerrequest.StringSliceProviderFunc(f)
}

// cacheableRejections turns the error with which the cluster rejects a token into a negative result, so that it
// is cached. A failure of the review request itself remains an error.
type cacheableRejections struct{ authenticator.Token }

func (t cacheableRejections) AuthenticateToken(ctx context.Context, token string) (*authenticator.Response, bool, error) {
	resp, ok, err := t.Token.AuthenticateToken(ctx, token)
	if err != nil && !isRequestFailure(err) {
		return nil, false, nil
	}
	return resp, ok, err
}

// isRequestFailure distinguishes an outage or a missing RBAC permission from the rejection of a token, which is
// an untyped error.
func isRequestFailure(err error) bool {
	var status apierrors.APIStatus
	var timeout interface{ Timeout() bool }
	return errors.As(err, &status) || errors.As(err, &timeout) ||
		errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
}

// Authenticate returns the identity of a request's sender. It returns InvalidAuthenticationInfo, with advice,
// if the credentials are missing or invalid, and ServiceUnavailable if they cannot be verified now.
func (a *Authenticator) Authenticate(r *http.Request) (Identity, error) {
	certRejected := false
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		for i, p := range a.proxies {
			if resp, ok, err := p.AuthenticateRequest(r); err == nil && ok {
				return a.checkReservedNames(identityOf(resp.User, MethodFrontProxy), a.opts.Proxies[i].Cluster)
			}
		}
		for i, c := range a.certs {
			resp, ok, err := c.AuthenticateRequest(r)
			if err != nil || !ok {
				certRejected = true
				continue
			}
			return a.checkReservedNames(identityOf(resp.User, MethodCertificate), a.opts.Authorities[i].Cluster)
		}
	}
	token, ok := bearerToken(r)
	switch {
	case ok:
		return a.authenticateToken(r.Context(), token)
	case certRejected:
		return Identity{}, unauthorized("the client certificate is not accepted: it is expired, not valid for client authentication, " +
			"or not signed by a CA that this server trusts")
	default:
		return Identity{}, unauthorized("the request has no credentials: send a bearer token (radial login) or a client certificate")
	}
}

func unauthorized(format string, args ...any) error {
	return core.Errorf(core.CodeUnauthorized, format, args...)
}

func bearerToken(r *http.Request) (string, bool) {
	scheme, token, _ := strings.Cut(strings.TrimSpace(r.Header.Get("Authorization")), " ")
	token = strings.TrimSpace(token)
	return token, strings.EqualFold(scheme, "Bearer") && token != ""
}

func (a *Authenticator) authenticateToken(ctx context.Context, token string) (Identity, error) {
	claims := unverifiedClaims(token)
	for _, issuer := range a.opts.Issuers {
		if claims.Issuer == issuer.opts.URL {
			// The token of a configured issuer is never disclosed to the cluster.
			return issuer.verify(ctx, token)
		}
	}
	if a.review == nil {
		return Identity{}, unauthorized("the bearer token is not from a trusted issuer; this server accepts %s", a.issuerList())
	}
	resp, ok, err := a.review.AuthenticateToken(authenticator.WithAudiences(ctx, authenticator.Audiences(a.opts.Audiences)), token)
	switch {
	case err != nil && ctx.Err() != nil:
		return Identity{}, core.Errorf(core.CodeUnavailable, "the request was canceled before its token was reviewed")
	case err != nil:
		a.opts.Log.Error("token review failed", "error", err.Error())
		return Identity{}, core.Errorf(core.CodeUnavailable,
			"cannot reach the cluster to review the token: try again; see the server's log for details")
	case !ok:
		return Identity{}, a.explainRejection(claims)
	}
	return a.checkReservedNames(identityOf(resp.User, MethodToken), true)
}

func (a *Authenticator) issuerList() string {
	var names []string
	for _, i := range a.opts.Issuers {
		names = append(names, i.opts.URL)
	}
	if len(names) == 0 {
		return "client certificates only"
	}
	return strings.Join(names, ", ")
}

// explainRejection explains why a token was rejected. It uses only the claims of the caller's own token, so it
// discloses nothing.
func (a *Authenticator) explainRejection(c claims) error {
	switch {
	case c.Expires != 0 && !time.Now().Before(time.Unix(int64(c.Expires), 0)):
		return unauthorized("the bearer token expired at %s: get a new one (radial login)",
			time.Unix(int64(c.Expires), 0).UTC().Format(time.RFC3339))
	case len(c.Audience) > 0 && !slices.ContainsFunc(a.opts.Audiences, func(want string) bool { return slices.Contains(c.Audience, want) }):
		return unauthorized("the bearer token is for %q, but this server requires audience %s: request a new token, "+
			"for example with kubectl create token <account> --audience %s",
			[]string(c.Audience), strings.Join(a.opts.Audiences, " or "), a.opts.Audiences[0])
	case c.Issuer == "kubernetes/serviceaccount":
		return unauthorized("the bearer token is from a Secret of type service-account-token, which has no audience: "+
			"request a token with kubectl create token <account> --audience %s",
			a.opts.Audiences[0])
	default:
		return unauthorized("the bearer token is not accepted: the cluster does not recognize its issuer, " +
			"its signature or its account (which may have been deleted); get a new one (radial login)")
	}
}

// claims are the unverified claims of a token. They may only be used to choose the verifier and to explain a
// rejection.
type claims struct {
	Issuer   string   `json:"iss"`
	Audience audience `json:"aud"`
	Expires  float64  `json:"exp"`
}

type audience []string

func (a *audience) UnmarshalJSON(b []byte) error {
	var one string
	if json.Unmarshal(b, &one) == nil {
		*a = audience{one}
		return nil
	}
	return json.Unmarshal(b, (*[]string)(a))
}

func unverifiedClaims(token string) (c claims) {
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return c
	}
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil || json.Unmarshal(raw, &c) != nil {
		return claims{}
	}
	return c
}

// staticAuthorities returns the VerifyOptions for a PEM bundle.
func staticAuthorities(bundle []byte) (VerifyOptions, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(bundle) {
		return nil, fmt.Errorf("the CA bundle contains no PEM certificate")
	}
	return func() (x509.VerifyOptions, bool) {
		o := x509request.DefaultVerifyOptions()
		o.Roots = pool
		return o, true
	}, nil
}

// staticList returns a function that always returns list.
func staticList(list ...string) func() []string { return func() []string { return list } }
