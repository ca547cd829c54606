// Package source fetches Helm charts from OCI registries, chart repositories and folders, as the archives that Helm reads.
package source

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const (
	// MaxArchive is the size of the largest packed chart.
	MaxArchive = 8 << 20
	// maxIndex is the size of the largest index of a repository, and timeout the time in which it must arrive.
	maxIndex = 128 << 20
	timeout  = 2 * time.Minute
)

// Options configures a Fetcher.
type Options struct {
	OCI *oci.Fetcher
	// AllowFiles and Addresses are as in [oci.Options].
	AllowFiles bool
	Addresses  *httpclient.Policy
	// Select selects a version. It runs in another process, because an index is costly to decode.
	Select func(context.Context, wire.Selection) (wire.Response, error)
}

// Fetcher fetches charts. It is safe for concurrent use.
type Fetcher struct {
	o    Options
	http *http.Client
}

// New returns a Fetcher.
func New(o Options) *Fetcher {
	anywhere := func(_, _ *url.URL) error { return nil } // Many repositories keep their archives in a content delivery network.
	return &Fetcher{o, httpclient.New(httpclient.Options{Addresses: o.Addresses, Timeout: timeout, MaxBytes: maxIndex, Redirects: anywhere})}
}

// address is a template path of the form LOCATION[?version=RANGE][@DIGEST].
type address struct{ location, version, digest string }

func parseAddress(r oci.Reference) (a address) {
	a.location = r.Path
	if at := strings.LastIndex(r.Path, "@sha256:"); at >= 0 {
		a.location, a.digest = r.Path[:at], r.Path[at+1:]
	}
	a.location, a.version, _ = strings.Cut(a.location, "?version=")
	a.version = cmp.Or(a.version, r.Version)
	return a
}

// InRepository reports whether a template path names a chart of a chart repository, or the URL of an archive.
func InRepository(path string) bool {
	return strings.HasPrefix(path, "https://") || strings.HasPrefix(path, "http://")
}

// Fetch returns the archive of a chart. Its errors have the code [core.CodeRecipeDownload], unless they are those of the settings.
func (f *Fetcher) Fetch(ctx context.Context, r oci.Reference) (oci.Content, error) {
	switch {
	case strings.HasPrefix(strings.ToLower(r.Path), "file:"):
		return f.read(r.Path)
	case InRepository(r.Path):
		return f.fromRepository(ctx, r)
	}
	return f.fromRegistry(ctx, r)
}

func downloadError(format string, args ...any) error {
	return core.Errorf(core.CodeRecipeDownload, format, args...)
}

var (
	exactVersion = lazyregexp.New(`^v?\d+\.\d+\.\d+([-+][\w.+-]+)?$`)
	hasTag       = lazyregexp.New(`/[^/]+:[^/]+$|\?(tag|digest)=`)
)

// fromRegistry fetches the chart that a tag, a digest or a range selects. A tag has _ where its version has +.
func (f *Fetcher) fromRegistry(ctx context.Context, r oci.Reference) (oci.Content, error) {
	a := parseAddress(r)
	r.Path, r.Version = strings.ReplaceAll(a.location, "+", "_"), ""
	switch {
	case a.digest != "":
		r.Path += "@" + a.digest
	case hasTag().MatchString(a.location):
	case exactVersion().MatchString(a.version):
		r.Version = strings.ReplaceAll(a.version, "+", "_")
	default:
		tags, err := f.o.OCI.Tags(ctx, r)
		if err != nil {
			return oci.Content{}, err
		}
		for i := range tags {
			tags[i] = strings.ReplaceAll(tags[i], "_", "+")
		}
		selected, err := f.selectVersion(ctx, a, wire.Selection{Versions: tags, Range: a.version})
		if err != nil {
			return oci.Content{}, err
		}
		r.Version = strings.ReplaceAll(selected.Version, "+", "_")
	}
	return f.o.OCI.FetchChart(ctx, r)
}

func (f *Fetcher) selectVersion(ctx context.Context, a address, s wire.Selection) (wire.Selected, error) {
	r, err := f.o.Select(ctx, s)
	switch {
	case err != nil:
		return wire.Selected{}, err
	case r.Error != "":
		return wire.Selected{}, downloadError("cannot fetch the chart %s: %s", a.location, r.Error)
	case r.Selected != nil:
		return *r.Selected, nil
	case len(r.Versions) == 0:
		return wire.Selected{}, downloadError("the chart %s does not exist: publish it, or correct its name", a.location)
	}
	return wire.Selected{}, downloadError("the chart %s has no %s: its highest versions are %.200s",
		a.location, cmp.Or(versionText(a.version), "stable version"), strings.Join(r.Versions, ", "))
}

func versionText(version string) string {
	if version == "" {
		return ""
	}
	return "version " + version
}

// read packs the folder, or reads the archive, that a file:// URL names.
func (f *Fetcher) read(path string) (oci.Content, error) {
	if !f.o.AllowFiles {
		return oci.Content{}, downloadError("the template path %q is a file: files are read only in developer mode; "+
			"publish the chart to a registry", path)
	}
	u, err := url.Parse(path)
	if err != nil || u.Host != "" && u.Host != "localhost" || u.Path == "" {
		return oci.Content{}, downloadError("%q is not a file:// URL with an absolute path", path)
	}
	data, err := Read(u.Path)
	if err != nil {
		return oci.Content{}, downloadError("cannot read the chart %s: %w", path, err)
	}
	return oci.Content{Data: data, Digest: digest.FromBytes(data).String()}, nil
}

// IsChart reports whether a local path is the folder of a chart, or a file whose name is that of a packed one.
func IsChart(path string) bool {
	if strings.HasSuffix(path, ".tgz") {
		info, err := os.Stat(path)
		return err == nil && info.Mode().IsRegular()
	}
	_, err := os.Stat(path + "/" + metadataFile)
	return err == nil && path != ""
}
