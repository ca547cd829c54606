package auth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// IssuerOptions describes an OIDC issuer. A member cluster is an issuer too: its ServiceAccount tokens are OIDC
// tokens, with which its controller authenticates to a central server.
type IssuerOptions struct {
	// URL is the issuer's URL, as it appears in the iss claim.
	URL string `json:"issuer"`
	// A token must be for Audience, one of Audiences, or the client of Dashboard. An audience is usually a client id.
	Audience  string   `json:"audience,omitempty"`
	Audiences []string `json:"audiences,omitempty"`
	// Dashboard, if set, gives the dashboard a button to sign in with this issuer.
	Dashboard *DashboardClient `json:"dashboard,omitempty"`
	// UsernameClaim defaults to "sub". If it is "email", the claim email_verified must be true.
	UsernameClaim string `json:"usernameClaim,omitempty"`
	// GroupsClaim defaults to "groups". The claim is a string or a list of strings.
	GroupsClaim string `json:"groupsClaim,omitempty"`
	// Prefix is prepended to every user and group name, so that an issuer cannot impersonate users of the
	// cluster or of another issuer. It defaults to "oidc:".
	Prefix string `json:"prefix,omitempty"`
	// SharedWithCluster is true if the cluster uses this issuer with the same prefix and claims, so that a name
	// means the same person in both.
	SharedWithCluster bool `json:"sharedWithCluster,omitempty"`
	// CA is a PEM bundle that verifies the issuer's TLS certificate. The default is the system's roots.
	CA string `json:"ca,omitempty"`
	// Algorithms lists the accepted signing algorithms. The default is those that the issuer advertises.
	Algorithms []string `json:"algorithms,omitempty"`

	Log *slog.Logger     `json:"-"`
	Now func() time.Time `json:"-"`
}

// Issuer verifies the tokens of one OIDC issuer. It fetches the discovery document and the keys when the first
// token arrives, so that the server can start while the issuer is down.
type Issuer struct {
	opts      IssuerOptions
	client    *http.Client
	audiences []string
	// warnOfGroups logs only the first token whose groups are left out.
	warnOfGroups sync.Once

	mu       sync.Mutex
	provider *oidc.Provider
	// lastErr is returned until retryAt, so that not every request contacts an unavailable issuer.
	lastErr error
	retryAt time.Time
}

// issuerRetryDelay is the delay before a failed discovery is retried.
const issuerRetryDelay = 5 * time.Second

// NewIssuer validates the options and returns an issuer. It sends no request.
func NewIssuer(o IssuerOptions) (*Issuer, error) {
	u, err := url.Parse(o.URL)
	if err != nil || u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("invalid OIDC issuer %q: it must be an https URL", o.URL)
	}
	audiences := slices.DeleteFunc(append([]string{o.Audience}, o.Audiences...), func(a string) bool { return a == "" })
	if d := o.Dashboard; d != nil && !slices.Contains(audiences, d.ClientID) {
		if d.ClientID == "" {
			return nil, fmt.Errorf("the OIDC issuer %s has dashboard settings without a clientId", o.URL)
		}
		audiences = append(audiences, d.ClientID)
	}
	if len(audiences) == 0 {
		return nil, fmt.Errorf("the OIDC issuer %s has no audience: specify the audience of its tokens for Radial", o.URL)
	}
	o.Prefix = cmp.Or(o.Prefix, "oidc:")
	if strings.HasPrefix(o.Prefix, systemPrefix) || strings.HasPrefix(systemPrefix, o.Prefix) {
		return nil, fmt.Errorf("OIDC issuer %s has the invalid prefix %q: it overlaps with the reserved prefix %q", o.URL, o.Prefix, systemPrefix)
	}
	o.UsernameClaim = cmp.Or(o.UsernameClaim, "sub")
	o.GroupsClaim = cmp.Or(o.GroupsClaim, "groups")
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Now == nil {
		o.Now = time.Now
	}
	client, err := httpclient.ForIssuer([]byte(o.CA))
	if err != nil {
		return nil, fmt.Errorf("OIDC issuer %s: %w", o.URL, err)
	}
	return &Issuer{opts: o, client: client, audiences: audiences}, nil
}

func (i *Issuer) discover() (*oidc.Provider, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.provider != nil {
		return i.provider, nil
	}
	if i.lastErr != nil && i.opts.Now().Before(i.retryAt) {
		return nil, i.lastErr
	}
	// The provider outlives the request, so it must not use the request's context.
	provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), i.client), i.opts.URL)
	if err != nil {
		i.opts.Log.Error("OIDC discovery failed", "issuer", i.opts.URL, "error", describeIssuerError(err))
		i.lastErr, i.retryAt = err, i.opts.Now().Add(issuerRetryDelay)
		return nil, err
	}
	i.provider, i.lastErr = provider, nil
	return provider, nil
}

// issuerStatus finds the HTTP status in the errors of go-oidc, which have no type.
var issuerStatus = regexp.MustCompile(`(?:^|get keys failed: )([1-5][0-9]{2})\b`)

// describeIssuerError explains why a request to an issuer failed. The errors of go-oidc quote whole responses,
// so their text is not logged.
func describeIssuerError(err error) string {
	if mismatch, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return fmt.Sprintf("its discovery document names the issuer %.200q", mismatch.Discovered)
	}
	if status := issuerStatus.FindStringSubmatch(err.Error()); status != nil {
		return "it responded with status " + status[1]
	}
	if strings.Contains(err.Error(), "get keys failed") {
		return "its jwks_uri cannot be reached, has an untrusted certificate or redirects to another server"
	}
	return httpclient.Explain(err).Error()
}

// anonymousAccessError explains an issuer's 401 or 403, which is the default response of a Kubernetes API
// server. It returns nil for any other outcome.
func (i *Issuer) anonymousAccessError(err error) error {
	if err == nil {
		return nil
	}
	status := issuerStatus.FindStringSubmatch(err.Error())
	if status == nil || status[1] != "401" && status[1] != "403" {
		return nil
	}
	return core.Errorf(core.CodeUnavailable, "the OIDC issuer %s refused (%s) an anonymous request for its discovery document or keys, "+
		"so its tokens cannot be verified: if it is a Kubernetes cluster, allow anonymous requests and bind the ClusterRole "+
		"system:service-account-issuer-discovery to the group system:unauthenticated", i.opts.URL, status[1])
}

func (i *Issuer) verify(ctx context.Context, raw string) (Identity, error) {
	provider, err := i.discover()
	if refusal := i.anonymousAccessError(err); refusal != nil {
		return Identity{}, refusal
	}
	if err != nil {
		return Identity{}, core.Errorf(core.CodeUnavailable,
			"cannot reach the OIDC issuer %s, so its tokens cannot be verified: try again", i.opts.URL)
	}
	// The library compares only one audience, so they are checked below.
	config := &oidc.Config{SkipClientIDCheck: true, SupportedSigningAlgs: i.opts.Algorithms, Now: i.opts.Now}
	token, err := provider.Verifier(config).Verify(ctx, raw)
	var expired *oidc.TokenExpiredError
	switch {
	case errors.As(err, &expired):
		return Identity{}, unauthorized("the bearer token expired at %s: get a new one (radial login)", expired.Expiry.UTC().Format(time.RFC3339))
	case err != nil && strings.Contains(err.Error(), "fetching keys"):
		i.opts.Log.Error("cannot fetch the keys of an OIDC issuer", "issuer", i.opts.URL, "error", describeIssuerError(err))
		if refusal := i.anonymousAccessError(err); refusal != nil {
			return Identity{}, refusal
		}
		return Identity{}, core.Errorf(core.CodeUnavailable,
			"cannot fetch the keys of the OIDC issuer %s, so its tokens cannot be verified: try again", i.opts.URL)
	case err != nil:
		// The error may quote the token, so it is neither returned nor logged.
		return Identity{}, unauthorized("the bearer token is not a valid token from %s: get a new one (radial login)", i.opts.URL)
	case !slices.ContainsFunc(token.Audience, func(a string) bool { return slices.Contains(i.audiences, a) }):
		return Identity{}, unauthorized(`the bearer token from %s does not have the audience "%s", which this server requires`,
			i.opts.URL, strings.Join(i.audiences, `" or "`))
	}
	return i.identity(token)
}

// omittedGroups explains why a user lacks the roles of their groups.
const omittedGroups = "no role of a group applies, because the issuer has left the groups out of the token (_claim_names), " +
	"as Entra ID does above 200 groups: have it send only the groups that are assigned to the application"

// identity returns the user and the groups that a verified token names.
func (i *Issuer) identity(token *oidc.IDToken) (Identity, error) {
	var c map[string]any
	if err := token.Claims(&c); err != nil {
		return Identity{}, unauthorized("cannot decode the claims of the bearer token")
	}
	name, _ := c[i.opts.UsernameClaim].(string)
	if name == "" {
		return Identity{}, unauthorized("the bearer token has no claim %q, which this server uses as the user name", i.opts.UsernameClaim)
	}
	if i.opts.UsernameClaim == "email" {
		switch c["email_verified"] {
		case true, "true": // Some issuers send the claim as a string.
		case nil: // Issuers that omit the claim may let users choose any address.
			return Identity{}, unauthorized("the bearer token from %s has no claim email_verified, "+
				"so its email address is treated as not verified: "+
				"have the issuer send that claim, or configure another username claim, such as sub", i.opts.URL)
		default:
			return Identity{}, unauthorized("the email address in the bearer token is not verified by %s (email_verified)", i.opts.URL)
		}
	}
	identity := Identity{Name: i.opts.Prefix + name, UID: token.Subject, Method: MethodOIDC, external: !i.opts.SharedWithCluster}
	switch groups := c[i.opts.GroupsClaim].(type) {
	case nil:
		// Entra ID refers to its own API in place of a long list. The user's own roles still apply.
		if elsewhere, _ := c["_claim_names"].(map[string]any); elsewhere[i.opts.GroupsClaim] != nil || c["hasgroups"] == true {
			identity.groupsOmitted = true
			i.warnOfGroups.Do(func() { i.opts.Log.Warn(omittedGroups, "issuer", i.opts.URL, "user", identity.Name) })
		}
	case string:
		identity.Groups = []string{i.opts.Prefix + groups}
	case []any:
		for _, g := range groups {
			if s, ok := g.(string); ok && s != "" {
				identity.Groups = append(identity.Groups, i.opts.Prefix+s)
			}
		}
	}
	identity.Groups = append(identity.Groups, "system:authenticated")
	return identity, nil
}
