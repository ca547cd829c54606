package module

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/sandbox"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/text/lazyregexp"
	"github.com/radial-project/radial/recipes"
)

const (
	fetchTimeout = 2 * time.Minute
	cacheBytes   = maxBytes
	// maxDownloads limits the clones and downloads at one time, each of which may hold twice maxBytes.
	maxDownloads = 6
)

// Options configures a Fetcher.
type Options struct {
	Program Program
	// Registry is the host for registry addresses that name none. The default is the registry of Program.
	Registry string
	// AllowFiles permits file:// addresses, which read the server's file system.
	AllowFiles bool
	// Addresses restricts the hosts of registries and archives; nil allows all.
	Addresses *httpclient.Policy
	OCI       *oci.Fetcher
	// Sandbox runs git in a new directory in Dir.
	Sandbox sandbox.Sandbox
	Dir     string
}

// Request names a module.
type Request struct {
	Address, Version string
	// PlainHTTP connects to a registry without TLS.
	PlainHTTP bool
	// Settings holds the logins for registries, archives and git, and Access those for OCI registries.
	Settings recipeconfig.Terraform
	Access   oci.Settings
}

// Fetcher fetches modules. It is safe for concurrent use.
type Fetcher struct {
	o         Options
	client    *http.Client
	downloads *share.Pool

	mu sync.Mutex
	// cache holds the modules whose address always means the same content. The key covers the credentials.
	cache map[[sha256.Size]byte]*Module
	size  int64
}

// NewFetcher returns a Fetcher.
func NewFetcher(o Options) *Fetcher {
	o.Registry = cmp.Or(o.Registry, o.Program.Registry())
	downloads := share.NewPool("downloads of modules", maxDownloads)
	return &Fetcher{o: o, downloads: downloads, cache: map[[sha256.Size]byte]*Module{}, client: httpclient.New(httpclient.Options{
		Addresses: o.Addresses, Timeout: fetchTimeout, MaxBytes: maxBytes, Redirects: func(_, _ *url.URL) error { return nil },
	})}
}

// Fetch returns a module. Its errors have the code RecipeDownloadFailed, or RecipeValidationFailed for invalid content.
func (f *Fetcher) Fetch(ctx context.Context, r Request) (*Module, error) {
	s, err := parseSource(r.Address, r.Version)
	if err != nil {
		return nil, core.Errorf(core.CodeRecipeDownload, "cannot fetch the module: %w", err)
	}
	key := sha256.Sum256(fmt.Appendf(nil, "%q %q %t %q %q %q",
		r.Address, r.Version, r.PlainHTTP, r.Settings.Tokens, r.Settings.Git, r.Settings.Env))
	m := f.cached(key)
	if m != nil {
		return m, nil
	}
	leave, err := f.downloads.Enter(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer leave()
	if m = f.cached(key); m != nil { // An earlier waiter may have fetched it.
		return m, nil
	}
	p, err := f.download(ctx, s, r)
	if err == nil && s.digest != "" {
		err = p.checkDigest(s.digest)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	} else if err != nil {
		return nil, core.Errorf(core.CodeRecipeDownload, "cannot fetch the module %s: %w", r.Address, err).WithTarget(r.Address)
	}
	if unused := s.unusedVersion(r.Version); unused != "" {
		p.tree.notes = append(p.tree.notes, unused)
	}
	if s.wasSSH {
		p.tree.notes = append(p.tree.notes, "the module was fetched over HTTPS, because Radial has no SSH keys")
	}
	if m, err = f.o.Program.inspect(p.tree, p.dir); err != nil {
		return nil, core.Errorf(core.CodeRecipeInvalid, "the module %s is invalid: %w", r.Address, err).WithTarget(r.Address)
	}
	if m.Digest, m.Version = p.digest, p.version; s.cacheable() && !p.artifact {
		f.remember(key, m)
	}
	return m, nil
}

var (
	commitID     = lazyregexp.New(`^[0-9a-f]{40}$`)
	exactVersion = lazyregexp.New(`^\d+\.\d+\.\d+$`)
)

// cacheable reports whether the address is pinned.
func (s source) cacheable() bool {
	return s.kind != local && (s.digest != "" || s.checksum != "" ||
		s.kind == git && commitID().MatchString(s.version) || s.kind == registry && exactVersion().MatchString(s.version))
}

func (f *Fetcher) cached(key [sha256.Size]byte) *Module {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.cache[key]
}

func (f *Fetcher) remember(key [sha256.Size]byte, m *Module) {
	f.mu.Lock()
	defer f.mu.Unlock()
	size := m.Size()
	if f.size += size; f.size > cacheBytes {
		clear(f.cache)
		f.size = size
	}
	f.cache[key] = m
}

// downloaded is a package with the directory of the module.
type downloaded struct {
	tree                 *tree
	dir, digest, version string
	// artifact is true for an OCI artifact. These have their own cache, which checks signatures.
	artifact bool
}

// checkDigest compares the package with a pinned digest. One that an earlier version of Radial pinned remains valid for the
// files that it covers.
func (p *downloaded) checkDigest(pinned string) error {
	if pinned == p.digest {
		return nil
	}
	if covered := p.tree.withoutRecent(); !p.artifact && covered.digest() == pinned {
		p.tree, p.digest = covered, pinned
		return nil
	}
	return fmt.Errorf("its digest is %s: restore the pinned content, or register the recipe with the new digest", p.digest)
}

func (f *Fetcher) download(ctx context.Context, s source, r Request) (p downloaded, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	if s.kind == registry {
		if s, p.version, err = f.locate(ctx, s, r); err != nil {
			return p, err
		}
	}
	for forwards := 0; s.kind == archive && p.tree == nil; forwards++ {
		var next source
		if forwards > maxForwards {
			return p, errors.New("its address leads to another one too many times: register the final address")
		}
		if p.tree, next, err = f.downloadArchive(ctx, s, r); err != nil {
			return p, err
		} else if p.tree == nil {
			s = next
		}
	}
	switch p.dir = s.dir; {
	case s.kind == archive:
	case s.kind == git:
		p.tree, err = f.clone(ctx, s, r.Settings)
	case s.kind == artifact:
		var c oci.Content
		c, err = f.o.OCI.FetchModule(ctx, oci.Reference{Path: s.reference, Version: s.version, PlainHTTP: r.PlainHTTP, Settings: r.Access})
		if p.artifact = true; err == nil {
			p.dir, p.digest = path.Join(c.Subdir, s.dir), c.Digest
			p.tree, err = readArchive(c.Data)
		}
	case s.kind == bundled:
		var c oci.Content
		if c, err = f.o.OCI.Fetch(ctx, oci.Reference{Path: s.reference}); err == nil {
			p.tree, p.digest = newTree(), c.Digest
			err = p.tree.put(recipes.ModuleFile, file{data: c.Data, mode: 0o644})
		}
	case f.o.AllowFiles:
		p.tree, err = readDir(s.url.Path)
	default:
		err = errors.New("directories are read only in developer mode: publish the module to a registry")
	}
	if err == nil {
		p.digest = cmp.Or(p.digest, p.tree.digest())
	}
	return p, err
}

func (r Request) token(host string) string {
	for name, token := range r.Settings.Tokens {
		if strings.EqualFold(name, host) {
			return token
		}
	}
	return ""
}

var errNotFound = errors.New("it was not found")

// get reads a URL with the token of a host, or else with its git login. A token is sent without TLS only if the recipe asks for
// plain HTTP.
func (f *Fetcher) get(ctx context.Context, u *url.URL, r Request, tokenHost string) ([]byte, http.Header, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, nil, errAddress
	}
	if token := r.token(tokenHost); token != "" && (u.Scheme == "https" || r.PlainHTTP) {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := f.client.Do(request)
	// GitLab's packages take only basic authentication. It hides private ones behind 404.
	if login, found := r.Settings.Git[u.Scheme+"://"+u.Host]; found && err == nil &&
		slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}, response.StatusCode) {
		_ = response.Body.Close()
		request.SetBasicAuth(login.Username, login.Password)
		response, err = f.client.Do(request)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("cannot reach %s: %w", u.Host, httpclient.Explain(err))
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK, http.StatusNoContent:
		data, err := io.ReadAll(response.Body)
		return data, response.Header, err
	case http.StatusUnauthorized, http.StatusForbidden:
		return nil, nil, fmt.Errorf("%s requires authentication: add a valid token for %s to the environment's credentials", u.Host, tokenHost)
	case http.StatusNotFound:
		return nil, nil, fmt.Errorf("%w at %s: publish it, or correct the recipe's template path", errNotFound, u.Host)
	}
	return nil, nil, fmt.Errorf("%s returned %s", u.Host, httpclient.Status(response.StatusCode))
}
