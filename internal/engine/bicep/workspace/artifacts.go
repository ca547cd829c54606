package workspace

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/oci"
)

// Registry downloads modules and extensions. It is implemented by [oci.Fetcher].
type Registry interface {
	Fetch(ctx context.Context, r oci.Reference) (oci.Content, error)
	FetchExtension(ctx context.Context, r oci.Reference) (oci.Content, error)
}

// Artifact is a module or an extension from a registry.
type Artifact struct {
	Reference string `json:"reference"`
	Digest    string `json:"digest"`
	// Pinned is set if a lock file has chosen the digest.
	Pinned bool `json:"-"`
}

type artifactKind string

const (
	moduleKind    artifactKind = "module"
	extensionKind artifactKind = "extension"
)

// artifacts provides the modules and extensions of one compilation. The lock file maps a reference to the digest of
// its content, and the cache stores content by digest, so a pinned reference needs no request.
type artifacts struct {
	o         Options
	findLocks func() []string
	// lockPaths, locked and saved are set on first use. locked holds the pins of all lock files, and saved those of the first.
	lockPaths     []string
	locked, saved map[string]pin
	used          map[string]pin
	loaded        memo[[]byte]
}

// load returns the template of a module or the archive of an extension.
func (a *artifacts) load(ctx context.Context, kind artifactKind, reference string) ([]byte, error) {
	return a.loaded.get(string(kind)+reference, func() ([]byte, error) {
		content, err := a.restore(ctx, kind, reference)
		switch {
		case errors.Is(err, errNotCached):
			return nil, errorf(diag.ArtifactNotRestored, "the %s %s has not been downloaded: run radial bicep restore", kind, reference)
		case err != nil:
			return nil, errorf(diag.RestoreFailed, "cannot restore the %s %s: %v", kind, reference, err)
		}
		return content, nil
	})
}

// extension returns the types of an extension. It does not read a pinned archive that has been repacked.
func (a *artifacts) extension(ctx context.Context, reference string) (*typeindex.Extension, error) {
	if want, pinned, err := a.pinOf(reference); err == nil && pinned {
		if x, err := openRepacked(a.o.CacheDir, want.Content); err == nil {
			a.used[reference] = want
			return x, nil
		}
	}
	content, err := a.load(ctx, extensionKind, reference)
	if err != nil {
		return nil, err
	}
	x, err := a.o.Batch.extensions.get(a.used[reference].Content.String(), func() (*typeindex.Extension, error) {
		return OpenArchive(content, a.o.CacheDir)
	})
	return x, invalidExtension(reference, err)
}

var errNotCached = errors.New("not in the cache")

func (a *artifacts) restore(ctx context.Context, kind artifactKind, reference string) ([]byte, error) {
	want, pinned, err := a.pinOf(reference)
	if err != nil {
		return nil, err
	}
	source := reference
	if pinned {
		if content, ok := a.readCache(want.Content); ok {
			a.used[reference] = want
			return content, nil
		}
		source = oci.Pin(reference, want.Digest.String())
	}
	if a.o.Registry == nil {
		return nil, errNotCached
	}
	got, err := a.o.Batch.downloads.get(string(kind)+source, func() (download, error) { return a.download(ctx, kind, source) })
	if err == nil && pinned && got.pin != want {
		err = errors.New("its content has an unexpected digest")
	}
	if err != nil && pinned {
		return nil, fmt.Errorf("%w (the version is pinned in %s, which radial bicep restore --force updates)", err, lockName)
	}
	if err != nil {
		return nil, err
	}
	a.used[reference] = got.pin
	return got.data, got.cacheErr
}

// download is content from a registry, with the reason why it is not in the cache, if there is one.
type download struct {
	pin      pin
	data     []byte
	cacheErr error
}

func (a *artifacts) download(ctx context.Context, kind artifactKind, source string) (download, error) {
	fetch := a.o.Registry.Fetch
	if kind == extensionKind {
		fetch = a.o.Registry.FetchExtension
	}
	fetched, err := Contact(source, a.o.PlainHTTP, func(r oci.Reference) (oci.Content, error) { return fetch(ctx, r) })
	if err != nil {
		return download{}, err
	}
	got := pin{digest.Digest(fetched.Digest), digest.FromBytes(fetched.Data)}
	return download{got, fetched.Data, a.writeCache(got.Content, fetched.Data)}, nil
}

// pinOf returns the entry of the lock file that applies to a reference.
func (a *artifacts) pinOf(reference string) (p pin, pinned bool, err error) {
	if a.locked == nil {
		a.lockPaths = a.findLocks()
		all := map[string]pin{}
		for _, path := range slices.Backward(a.lockPaths) {
			if a.saved, err = (tree{fsys: a.o.FS}).readLock(path); err != nil {
				return p, false, err
			}
			maps.Copy(all, a.saved)
		}
		a.locked = all
	}
	p, pinned = a.locked[reference]
	if _, named, ok := strings.Cut(reference, "@"); ok && named != p.Digest.String() {
		pinned = false // A digest in the source takes precedence.
	}
	if !pinned && a.o.Lock == LockRequire {
		return p, false, fmt.Errorf("it is not in %s: run radial bicep restore and commit that file", lockName)
	}
	return p, pinned && a.o.Lock != LockUpdate, nil
}

// Contact calls request for a br: reference. It uses TLS unless the registry is listed in plainHTTP, or is on this
// machine and answers without TLS.
func Contact[T any](reference string, plainHTTP []string, request func(oci.Reference) (T, error)) (T, error) {
	address := strings.TrimPrefix(reference, "br:")
	host, _, _ := strings.Cut(address, "/")
	result, err := request(oci.Reference{Path: address, PlainHTTP: slices.Contains(plainHTTP, host)})
	if !errors.Is(err, oci.ErrPlainHTTP) {
		return result, err
	}
	if name := (&url.URL{Host: host}).Hostname(); name == "localhost" || net.ParseIP(name).IsLoopback() {
		return request(oci.Reference{Path: address, PlainHTTP: true})
	}
	return result, fmt.Errorf("the registry %s has no TLS: to use it anyway, add it to RADIAL_BICEP_PLAIN_HTTP", host)
}

// readCache returns cached content. A damaged file counts as absent.
func (a *artifacts) readCache(d digest.Digest) ([]byte, bool) {
	if a.o.CacheDir == "" {
		return nil, false
	}
	if content, ok := a.o.downloads[d]; ok {
		return content, true
	}
	path := filepath.Join(a.o.CacheDir, d.Encoded())
	noteUse(path)
	content, err := os.ReadFile(path)
	ok := err == nil && digest.FromBytes(content) == d
	if ok && a.o.downloads != nil {
		a.o.downloads[d] = content
	}
	return content, ok
}

func (a *artifacts) writeCache(d digest.Digest, content []byte) error {
	if a.o.CacheDir == "" {
		return nil
	}
	if err := writeCached(filepath.Join(a.o.CacheDir, d.Encoded()), content, maxCacheBytes); err != nil {
		return fmt.Errorf("cannot write the cache: %w; set RADIAL_BICEP_CACHE to a writable directory", err)
	}
	return nil
}

// saveLock records the references that are new or have changed.
func (a *artifacts) saveLock() error {
	changes := maps.Clone(a.used)
	maps.DeleteFunc(changes, func(reference string, p pin) bool { return a.saved[reference] == p })
	if len(changes) == 0 || a.o.Lock == LockRead {
		return nil
	}
	if err := updateLock(a.lockPaths[0], changes); err != nil {
		return fmt.Errorf("cannot write %s: %w; run radial bicep restore where the project is writable", a.lockPaths[0], err)
	}
	return nil
}

func (a *artifacts) list() (all []Artifact) {
	for _, reference := range slices.Sorted(maps.Keys(a.used)) {
		all = append(all, Artifact{reference, a.used[reference].Digest.String(), a.locked[reference] == a.used[reference]})
	}
	return all
}
