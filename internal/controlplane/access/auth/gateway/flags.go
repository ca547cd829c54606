// Package gateway builds the server's TLS, authentication, authorization, audit log and aggregation layer
// registration from its flags. Developer mode uses none of these.
package gateway

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/auth/aggregation"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/config"
	"github.com/radial-project/radial/internal/platform/serving"
	"github.com/radial-project/radial/internal/text/document"
)

// Flags holds the gateway's command-line settings.
type Flags struct {
	CertFile, KeyFile string
	// SelfMade is where generated certificates are stored: "secret:NAMESPACE/NAME" or a directory.
	SelfMade string
	Names    []string

	// ReviewTokens delegates token review, client certificate trust and the check for root to the cluster.
	ReviewTokens bool
	Audiences    []string
	TokenTTL     time.Duration

	Issuer     auth.IssuerOptions
	issuerCA   string
	IssuerFile string

	ClientCA    string
	ProxyCA     string
	ProxyNames  []string
	Roots       []string
	Controllers []string
	AuditFile   string
	Aggregate   string

	// BackupAccounts may take backups without a role.
	BackupAccounts []string

	// AuditMaxSize limits the size of the audit log in the store. Zero means no limit.
	AuditMaxSize config.Size
}

// Add registers the flags.
func (f *Flags) Add(flags *pflag.FlagSet) {
	flags.StringVar(&f.CertFile, "tls-cert-file", "",
		"`file` with the serving certificate, followed by its chain; reloaded when it changes")
	flags.StringVar(&f.KeyFile, "tls-key-file", "", "`file` with the private key for --tls-cert-file")
	flags.StringVar(&f.SelfMade, "tls-self-made", "",
		"generate certificates and store them in this `location`: secret:NAMESPACE/NAME or a directory; clients trust its ca.crt")
	flags.StringSliceVar(&f.Names, "tls-names", []string{"radial-server.radial-system.svc", "localhost", "127.0.0.1"},
		"DNS `names` and IP addresses of the generated certificates")
	flags.BoolVar(&f.ReviewTokens, "authenticate-by-cluster", true,
		"trust the cluster of --kubeconfig (or the pod's own) for tokens, client certificates, its front proxy and root access")
	flags.StringSliceVar(&f.Audiences, "token-audiences", []string{auth.DefaultAudience},
		"accepted `audiences` of the tokens that the cluster reviews")
	flags.DurationVar(&f.TokenTTL, "token-cache", auth.DefaultTokenTTL, "`duration` for which token reviews are cached")
	flags.StringVar(&f.Issuer.URL, "oidc-issuer", "", "`URL` of an OIDC issuer whose tokens are accepted")
	flags.StringVar(&f.Issuer.Audience, "oidc-audience", "", "`audience` (client id) that OIDC tokens must have")
	flags.StringVar(&f.Issuer.UsernameClaim, "oidc-username-claim", "sub", "OIDC `claim` to use as the user name")
	flags.StringVar(&f.Issuer.GroupsClaim, "oidc-groups-claim", "groups", "OIDC `claim` to use as the user's groups")
	flags.StringVar(&f.Issuer.Prefix, "oidc-prefix", "oidc:", "`prefix` for the names of OIDC users and groups")
	flags.BoolVar(&f.Issuer.SharedWithCluster, "oidc-shared-with-cluster", false,
		"the cluster uses the same issuer, prefix and claims, so it may authenticate the issuer's users and grant them root")
	flags.StringVar(&f.issuerCA, "oidc-ca-file", "", "`file` with CAs for the issuer's TLS certificate, in addition to the system's")
	flags.StringVar(&f.IssuerFile, "oidc-file", "",
		"`file` with a list of issuers, in YAML: issuer, audiences, dashboard, usernameClaim, groupsClaim, prefix, sharedWithCluster, ca")
	flags.StringVar(&f.ClientCA, "client-ca-file", "",
		"`file` with CAs for client certificates; the common name is the user, the organizations are the groups")
	flags.StringVar(&f.ProxyCA, "front-proxy-ca-file", "", "`file` with CAs of a front proxy whose X-Remote-* headers are trusted")
	flags.StringSliceVar(&f.ProxyNames, "front-proxy-names", nil, "allowed common `names` of the front proxy's certificate")
	flags.StringSliceVar(&f.Roots, "roots", nil,
		"`principals` with root access, in addition to the cluster's: user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME")
	flags.StringSliceVar(&f.Controllers, "controllers", nil, "`accounts` that get the role Controller for a cluster in all resource groups, "+
		"each as CLUSTER=PRINCIPAL, such as local=serviceAccount:radial-system/radial-controller")
	flags.StringSliceVar(&f.BackupAccounts, "backup-accounts", nil, "`principals` that may back up Radial's database without a role")
	flags.StringVar(&f.AuditFile, "audit-file", "", "`file` to append the audit log to as JSON lines, in addition to Radial's database")
	f.AuditMaxSize = audit.DefaultMaxBytes
	flags.Var(&f.AuditMaxSize, "audit-max-size",
		"maximum `size` of the audit log in the store; the busiest callers' oldest records are deleted first; 0 means no limit")
	flags.StringVar(&f.Aggregate, "aggregate", "", "register this `Service` with the Kubernetes aggregation layer, "+
		"as NAMESPACE/NAME:PORT (only for clients that need it, such as rad)")
}

// Check validates the flags, and names the offending flag in its error. listen is the server's listen address,
// and cluster is true if a cluster is configured.
func (f *Flags) Check(listen string, developerMode, cluster bool) error {
	if developerMode {
		return serving.CheckPlain(listen, true)
	}
	files := f.CertFile != "" || f.KeyFile != ""
	switch {
	case files && f.SelfMade != "":
		return errors.New("--tls-cert-file and --tls-self-made are mutually exclusive: specify only one")
	case files && (f.CertFile == "" || f.KeyFile == ""):
		return errors.New("--tls-cert-file and --tls-key-file must be specified together")
	case !files && f.SelfMade == "":
		return serving.CheckPlain(listen, false)
	}
	if strings.HasPrefix(f.SelfMade, "secret:") {
		if _, _, err := parseObjectName(strings.TrimPrefix(f.SelfMade, "secret:")); err != nil {
			return fmt.Errorf("invalid --tls-self-made %q: %w", f.SelfMade, err)
		}
	}
	for flag, names := range map[string][]string{"--roots": f.Roots, "--backup-accounts": f.BackupAccounts} {
		for _, name := range names {
			if _, err := parsePrincipal(name); err != nil {
				return fmt.Errorf("%s: %w", flag, err)
			}
		}
	}
	if _, err := f.controllers(); err != nil {
		return err
	}
	if f.Aggregate != "" {
		if _, err := parseService(f.Aggregate); err != nil {
			return fmt.Errorf("invalid --aggregate %q: %w", f.Aggregate, err)
		}
		if f.SelfMade == "" {
			return errors.New("--aggregate needs --tls-self-made, whose CA is registered with the API server")
		}
	}
	needs := map[string]bool{"--aggregate": f.Aggregate != "", "--tls-self-made " + f.SelfMade: strings.HasPrefix(f.SelfMade, "secret:")}
	for flag, needed := range needs {
		if needed && !cluster {
			return fmt.Errorf("%s needs a cluster: specify --kubeconfig", flag)
		}
	}
	return f.checkAuthentication(cluster)
}

// checkAuthentication refuses settings under which nobody could sign in or be root.
func (f *Flags) checkAuthentication(cluster bool) error {
	if len(f.Audiences) == 0 {
		return errors.New("--token-audiences must not be empty, or tokens for other services would be accepted")
	}
	if f.TokenTTL < 0 {
		return fmt.Errorf("invalid --token-cache %s: it cannot be negative", f.TokenTTL)
	}
	if f.IssuerFile == "" && f.Issuer.URL == "" && f.ClientCA == "" && f.ProxyCA == "" && !(cluster && f.ReviewTokens) {
		return errors.New("no authentication method is configured: specify --kubeconfig (with --authenticate-by-cluster), --oidc-issuer, " +
			"--client-ca-file or --front-proxy-ca-file")
	}
	if !(cluster && f.ReviewTokens) && len(f.Roots) == 0 {
		return errors.New("no root user is configured: without authentication by a cluster, list at least one principal in --roots")
	}
	return nil
}

func parseObjectName(s string) (namespace, name string, err error) {
	namespace, name, ok := strings.Cut(s, "/")
	if !ok || namespace == "" || name == "" || strings.Contains(name, "/") {
		return "", "", errors.New("expected NAMESPACE/NAME")
	}
	return namespace, name, nil
}

func parseService(s string) (aggregation.Service, error) {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return aggregation.Service{}, errors.New("expected NAMESPACE/NAME:PORT")
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || n == 0 {
		return aggregation.Service{}, fmt.Errorf("%q is not a valid port", port)
	}
	namespace, name, err := parseObjectName(host)
	return aggregation.Service{Namespace: namespace, Name: name, Port: int64(n)}, err
}

func parsePrincipal(s string) (auth.Principal, error) {
	kind, name, ok := strings.Cut(s, ":")
	p := auth.Principal{Kind: auth.PrincipalKind(kind), Name: name}
	switch {
	case !ok || name == "":
	case p.Kind == auth.KindUser, p.Kind == auth.KindGroup:
		return p, nil
	case p.Kind == auth.KindServiceAccount:
		if _, _, err := parseObjectName(name); err == nil {
			return p, nil
		}
	}
	return p, fmt.Errorf("%q is not a principal: use user:NAME, group:NAME or serviceAccount:NAMESPACE/NAME", s)
}

func principals(names []string) (out []auth.Principal) {
	for _, r := range names {
		if p, err := parsePrincipal(r); err == nil {
			out = append(out, p)
		}
	}
	return out
}

// controllers returns the assignments that --controllers defines.
func (f *Flags) controllers() (out []auth.Assignment, err error) {
	for _, c := range f.Controllers {
		cluster, who, ok := strings.Cut(c, "=")
		p, err := parsePrincipal(who)
		if !ok || cluster == "" || err != nil {
			return nil, fmt.Errorf("--controllers: %q must be CLUSTER=PRINCIPAL, such as local=serviceAccount:radial-system/radial-controller", c)
		}
		out = append(out, auth.Assignment{Principal: p, Role: auth.Controller, Cluster: cluster, Scope: core.MustParseID("/planes/radius/local")})
	}
	return out, nil
}

func (f *Flags) issuers() (out []auth.IssuerOptions, err error) {
	if f.Issuer.URL != "" {
		issuer := f.Issuer
		if f.issuerCA != "" {
			ca, err := os.ReadFile(f.issuerCA)
			if err != nil {
				return nil, fmt.Errorf("--oidc-ca-file: %w", err)
			}
			issuer.CA = string(ca)
		}
		out = append(out, issuer)
	}
	if f.IssuerFile != "" {
		raw, err := os.ReadFile(f.IssuerFile)
		if err != nil {
			return nil, fmt.Errorf("--oidc-file: %w", err)
		}
		var list []auth.IssuerOptions
		if err := document.Decode(raw, &list); err != nil && !errors.Is(err, document.ErrEmpty) {
			return nil, fmt.Errorf("--oidc-file %s is not a list of issuers: %w", f.IssuerFile, err)
		}
		out = append(out, list...)
	}
	seen := map[string]bool{}
	for i, o := range out {
		if o.Prefix == "" {
			out[i].Prefix = "oidc:"
		}
		if seen[o.URL] {
			return nil, fmt.Errorf("the OIDC issuer %s is given twice: give it once, and list its clients in audiences", o.URL)
		}
		seen[o.URL] = true
		for _, first := range out[:i] {
			if a, b := first.Prefix, out[i].Prefix; strings.HasPrefix(a, b) || strings.HasPrefix(b, a) {
				return nil, fmt.Errorf("the OIDC issuers %s and %s have the prefixes %q and %q, so their user names could collide: "+
					"choose prefixes of which neither begins with the other", first.URL, o.URL, a, b)
			}
		}
	}
	return out, nil
}
