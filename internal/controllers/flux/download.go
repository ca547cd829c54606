package flux

import (
	"context"
	_ "crypto/sha512" // Flux can be set to SHA-384 or SHA-512.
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

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/singleflight"

	"github.com/radial-project/radial/internal/platform/httpclient"
)

const (
	downloadTimeout = time.Minute
	// cacheTime is long enough for the templates of one source to share a download.
	cacheTime = 30 * time.Second
)

// Downloader downloads artifacts, and caches the latest for a short time. It is safe for concurrent use.
type Downloader struct {
	client  *http.Client
	limits  limits
	running singleflight.Group

	mu     sync.Mutex
	cached map[string]*Files
	size   int64
}

// NewDownloader returns a Downloader that connects only to the addresses that a policy allows. Whoever may write the status of a
// source chooses the address.
func NewDownloader(addresses *httpclient.Policy) *Downloader {
	return &Downloader{
		client: httpclient.New(httpclient.Options{Addresses: addresses, Timeout: downloadTimeout, MaxBytes: 2 * defaultLimits.download}),
		limits: defaultLimits, cached: map[string]*Files{},
	}
}

// Files returns the files of a source, which must have an artifact.
func (d *Downloader) Files(ctx context.Context, s *Source) (*Files, error) {
	key := s.String() + " " + s.Artifact.Digest // A digest alone would give a source the files of another.
	files, err, _ := d.running.Do(key, func() (any, error) {
		d.mu.Lock()
		files := d.cached[key]
		d.mu.Unlock()
		if files != nil {
			return files, nil
		}
		files, err := d.download(ctx, s)
		if err == nil {
			d.remember(key, files)
		}
		return files, err
	})
	if err != nil {
		return nil, fmt.Errorf("cannot use the artifact of %s: %w", s, err)
	}
	return files.(*Files), nil
}

func (d *Downloader) remember(key string, files *Files) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.size+files.size > d.limits.held {
		return
	}
	d.cached[key], d.size = files, d.size+files.size
	time.AfterFunc(cacheTime, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.cached, key)
		d.size -= files.size
	})
}

func (d *Downloader) download(ctx context.Context, s *Source) (*Files, error) {
	want, err := digest.Parse(s.Artifact.Digest)
	if err != nil {
		return nil, errors.New("its digest is missing, or is not SHA-256, SHA-384 or SHA-512")
	}
	exceeded := tooLarge("its archive has", d.limits.download)
	if s.Artifact.Size > d.limits.download {
		return nil, exceeded
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Artifact.URL, nil)
	if err != nil || isOfAnotherSource(r.URL, s.Ref) {
		return nil, errors.New("its URL is not valid, or is that of another source")
	}
	resp, err := d.client.Do(r)
	if err != nil {
		return nil, fmt.Errorf("%w; check that a network policy lets radial-controller reach source-controller%s",
			httpclient.Explain(err), proxyAdvice(r.URL))
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("its server responds with %s%s", httpclient.Status(resp.StatusCode), proxyAdvice(r.URL))
	}
	verifier := want.Verifier()
	body := io.TeeReader(http.MaxBytesReader(nil, resp.Body, d.limits.download), verifier)
	files, err := readFiles(body, d.limits)
	if err == nil {
		_, err = io.Copy(io.Discard, body)
	}
	if limit, ok := errors.AsType[*LimitError](err); ok {
		return nil, limit
	} else if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, exceeded
	} else if err != nil { // The errors of decoders may quote what an arbitrary server has sent.
		return nil, errors.New("the download was interrupted, or is not a valid .tar.gz")
	}
	if !verifier.Verified() {
		return nil, errors.New("its content does not have the digest that the source states")
	}
	return files, nil
}

// proxyAdvice returns the sentence to add to a failed request that went to a proxy, which rarely reaches into the cluster.
func proxyAdvice(u *url.URL) string {
	if !httpclient.IsProxied(u) {
		return ""
	}
	return fmt.Sprintf(". The request went to a proxy: add %.253q to NO_PROXY (the chart's proxy.noProxy)", u.Hostname())
}

// storedKinds are the folders in which source-controller stores the artifacts of all namespaces, without authentication.
var storedKinds = []string{"gitrepository", "ocirepository", "bucket", "helmchart", "helmrepository", "externalartifact"}

// isOfAnotherSource reports whether a URL has the form /kind/namespace/name/file, and names a source other than ref.
func isOfAnotherSource(u *url.URL, ref Ref) bool {
	clean := path.Clean("/" + u.Path)
	kind, _, _ := strings.Cut(clean[1:], "/")
	own := path.Join("/", strings.ToLower(ref.Kind), ref.Namespace, ref.Name) + "/"
	return slices.Contains(storedKinds, kind) && !strings.HasPrefix(clean, own)
}
