package gcp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"golang.org/x/oauth2"
	cloudkms "google.golang.org/api/cloudkms/v1"
	cloudresourcemanager "google.golang.org/api/cloudresourcemanager/v3"
	iam "google.golang.org/api/iam/v1"
	"google.golang.org/api/option"
	secretmanager "google.golang.org/api/secretmanager/v1"
	storage "google.golang.org/api/storage/v1"

	"github.com/radial-project/radial/provider"
)

// defaultKeySettles is the time that a new HMAC key may need to become usable, according to Google's
// documentation.
const defaultKeySettles = time.Minute

// Options holds the Google-specific settings of an installation.
type Options struct {
	// Endpoint, if set, replaces the addresses of all Google APIs, including Cloud Storage's S3 API. Use it for
	// a private endpoint or a fake.
	Endpoint string
	// WorkloadPool is the cluster's workload identity pool. It defaults to <project>.svc.id.goog for the
	// cluster's project, which may differ from the account.
	WorkloadPool string
	// CreatorRole and KeeperRole are the custom roles that let services create and manage their secrets. Each
	// is a full role name or a role ID in the account.
	CreatorRole, KeeperRole string
	// KeySettles is the age at which a key is assumed to work if it cannot be probed because the provider
	// restarted and no longer has its secret. It defaults to one minute.
	KeySettles time.Duration
	// Now returns the current time. It defaults to time.Now.
	Now func() time.Time
}

// These are the default IDs of the custom roles. docs/services/enable.md shows how to create the roles.
const (
	DefaultCreatorRole = "radialSecretCreator"
	DefaultKeeperRole  = "radialSecretKeeper"
)

// Cloud manages resources in one Google Cloud project. It implements provider.Cloud and the interfaces of all
// six request kinds.
type Cloud struct {
	version string
	account string
	options Options
	pool    string
	// s3Endpoint is the address of Cloud Storage's S3 API.
	s3Endpoint string
	http       *http.Client

	storage  *storage.Service
	iam      *iam.Service
	projects *cloudresourcemanager.Service
	secrets  *secretmanager.Service
	kms      *cloudkms.Service

	// mu guards number, the cached project number of the account.
	mu     sync.Mutex
	number uint64
	// policyMu serializes this process's updates of the project's IAM policy, which is one document shared by
	// all services.
	policyMu sync.Mutex
}

var (
	_ provider.Identities   = (*Cloud)(nil)
	_ provider.SecretAccess = (*Cloud)(nil)
	_ provider.SecretValues = (*Cloud)(nil)
	_ provider.Buckets      = (*Cloud)(nil)
	_ provider.Credentials  = (*Cloud)(nil)
	_ provider.WrappingKeys = (*Cloud)(nil)
)

// Connect returns a Cloud that authenticates with Workload Identity tokens from the metadata server. It
// contacts only that server; no Google API is called until a request needs it.
func Connect(ctx context.Context, s provider.Settings, version string, o Options) (*Cloud, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.KeySettles <= 0 {
		o.KeySettles = defaultKeySettles
	}
	o.CreatorRole = cmp.Or(o.CreatorRole, DefaultCreatorRole)
	o.KeeperRole = cmp.Or(o.KeeperRole, DefaultKeeperRole)
	for _, r := range []*string{&o.CreatorRole, &o.KeeperRole} {
		if !strings.Contains(*r, "/") {
			*r = "projects/" + s.Account + "/roles/" + *r
		}
	}
	c := &Cloud{version: version, account: s.Account, options: o, pool: o.WorkloadPool, s3Endpoint: "https://storage.googleapis.com"}
	if err := checkEndpoint(o.Endpoint); err != nil {
		return nil, err
	}
	identity, err := workloadIdentity(ctx)
	if err != nil {
		return nil, err
	}
	c.pool = cmp.Or(c.pool, identity.project+".svc.id.goog")
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = 32
	c.http = &http.Client{
		Transport: &oauth2.Transport{Base: transport, Source: oauth2.ReuseTokenSourceWithExpiry(nil, identity, tokenRefreshMargin)},
		// None of the APIs redirects, and the token must not be sent to another address.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	clientOptions := func(path string) []option.ClientOption {
		opts := []option.ClientOption{option.WithHTTPClient(c.http)}
		if o.Endpoint != "" {
			opts = append(opts, option.WithEndpoint(strings.TrimSuffix(o.Endpoint, "/")+path))
		}
		return opts
	}
	if o.Endpoint != "" {
		c.s3Endpoint = strings.TrimSuffix(o.Endpoint, "/")
	}
	var errs [5]error
	c.storage, errs[0] = storage.NewService(ctx, clientOptions("/storage/v1/")...)
	c.iam, errs[1] = iam.NewService(ctx, clientOptions("/")...)
	c.projects, errs[2] = cloudresourcemanager.NewService(ctx, clientOptions("/")...)
	c.secrets, errs[3] = secretmanager.NewService(ctx, clientOptions("/")...)
	c.kms, errs[4] = cloudkms.NewService(ctx, clientOptions("/")...)
	return c, errors.Join(errs[:]...)
}

// checkEndpoint rejects an address to which tokens and keys would be sent unencrypted, unless it is a loopback
// address.
func checkEndpoint(endpoint string) error {
	if endpoint == "" {
		return nil
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.User != nil {
		return errors.New("invalid --endpoint: expected a URL such as https://google.internal")
	}
	ip := net.ParseIP(u.Hostname())
	if u.Scheme != "https" && (u.Scheme != "http" || u.Hostname() != "localhost" && (ip == nil || !ip.IsLoopback())) {
		return errors.New("invalid --endpoint: https is required to protect the provider's token")
	}
	return nil
}

// Version returns the provider's version.
func (c *Cloud) Version() string { return c.version }

// projectNumber returns the account's project number, which identifies the project in buckets and IAM
// conditions.
func (c *Cloud) projectNumber(ctx context.Context) (uint64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.number != 0 {
		return c.number, nil
	}
	p, err := c.projects.Projects.Get("projects/" + c.account).Context(ctx).Do()
	if err != nil {
		switch statusCode(err) {
		case http.StatusNotFound:
			return 0, provider.Refused("project %s does not exist in Google Cloud", c.account)
		case http.StatusForbidden:
			if !isTransient(err) && !isAPIDisabled(err) {
				return 0, provider.Refused("cannot read Google Cloud project %s: it does not exist, "+
					"or permission resourcemanager.projects.get is missing", c.account)
			}
		}
		return 0, c.classify(err, resourceManager, "resourcemanager.projects.get")
	}
	var n uint64
	if _, err := fmt.Sscanf(p.Name, "projects/%d", &n); err != nil || n == 0 {
		return 0, errors.New("the Resource Manager response has no project number")
	}
	if p.State != "" && p.State != "ACTIVE" {
		return 0, provider.Refused("Google Cloud project %s is not active", c.account)
	}
	c.number = n
	return n, nil
}
