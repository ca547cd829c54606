package source

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// fromRepository fetches https://HOST/PATH/CHART through the index at https://HOST/PATH/index.yaml, or an archive by its URL.
func (f *Fetcher) fromRepository(ctx context.Context, r oci.Reference) (oci.Content, error) {
	a := parseAddress(r)
	u, err := url.Parse(strings.TrimSuffix(a.location, "/"))
	if err != nil || u.User != nil || u.Host == "" || u.Path == "" || u.RawQuery != "" { // The path is not quoted, since it may have a login.
		return oci.Content{}, downloadError("the template path is not the address of a chart: " +
			"use https://HOST/REPOSITORY/CHART[?version=RANGE], and store credentials in a secret")
	}
	u.Path, u.RawPath = path.Clean(u.Path), "" // The settings for one path must not be used for another.
	repo := repository{Fetcher: f, origin: u, plainHTTP: r.PlainHTTP}
	if r.Settings != nil {
		if repo.access, err = r.Settings.Access(ctx, u.Host+u.Path); err != nil {
			return oci.Content{}, err
		}
	}
	if len(repo.access.Keys) > 0 {
		return oci.Content{}, downloadError("the environment requires a signature for %s, and only charts in OCI registries have one "+
			"(provenance files are not supported): copy the chart to a registry, and sign it there", a.location)
	}
	archive, listed := u, ""
	if !strings.HasSuffix(u.Path, ".tgz") {
		if archive, listed, err = repo.locate(ctx, a); err != nil {
			return oci.Content{}, err
		}
	}
	data, err := repo.get(ctx, archive, readArchive)
	if err != nil {
		return oci.Content{}, err
	}
	switch got := digest.FromBytes(data).String(); {
	case listed != "" && got != listed:
		return oci.Content{}, downloadError("the archive of the chart %s does not match the digest in the index: publish it again", a.location)
	case a.digest != "" && got != a.digest:
		return oci.Content{}, downloadError("the repository has no chart %s with the digest %s: correct the reference", a.location, a.digest)
	default:
		return oci.Content{Data: data, Digest: got}, nil
	}
}

// repository is a chart repository with the login of one environment.
type repository struct {
	*Fetcher
	// origin is the chart's address. Only its scheme and host get the login.
	origin    *url.URL
	access    oci.Access
	plainHTTP bool
}

// locate returns the URL and the digest that the index has for the selected version.
func (r repository) locate(ctx context.Context, a address) (archive *url.URL, digest string, _ error) {
	name, index := path.Base(r.origin.Path), r.origin.ResolveReference(&url.URL{Path: "index.yaml"})
	text, err := r.get(ctx, index, func(body io.Reader) ([]byte, error) { return readIndex(body, name, maxSmallIndex) })
	if err != nil {
		return nil, "", err
	}
	selected, err := r.selectVersion(ctx, a, wire.Selection{Index: text, Chart: name, Range: a.version, Digest: a.digest})
	if err != nil {
		return nil, "", err
	}
	if strings.HasPrefix(selected.URL, "oci://") {
		return nil, "", downloadError("the repository keeps the chart %s in an OCI registry: register it as %.200q", a.location, selected.URL)
	}
	if archive, err = index.Parse(selected.URL); err != nil || selected.URL == "" || archive.User != nil {
		return nil, "", downloadError("the index has no valid URL for the chart %s", a.location)
	}
	return archive, selected.Digest, nil
}

func (r repository) get(ctx context.Context, u *url.URL, read func(io.Reader) ([]byte, error)) ([]byte, error) {
	what := "the archive of the chart " + r.origin.String() // Its own URL is text of the server, and may have a token.
	if path.Base(u.Path) == "index.yaml" {
		what = "the index of the chart " + r.origin.String()
	}
	if u.Scheme != "https" && (u.Scheme != "http" || !r.plainHTTP) {
		return nil, downloadError("%s is not served with TLS: register the recipe with plainHttp (--plain-http) to read it", what)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, downloadError("cannot fetch %s: %w", what, httpclient.Explain(err))
	}
	if r.access.Password != "" && httpclient.SameOrigin(r.origin, u) == nil {
		request.SetBasicAuth(r.access.Username, r.access.Password)
	}
	response, err := r.http.Do(request)
	if err == nil {
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return nil, r.statusError(what, response.StatusCode)
		}
		var data []byte
		if data, err = read(response.Body); err == nil {
			return data, nil
		}
	}
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !errors.Is(err, errTooLarge):
		err = httpclient.Explain(err)
	}
	return nil, downloadError("cannot fetch %s: %w", what, err)
}

func (r repository) statusError(what string, status int) error {
	advice := "check the address of the repository"
	switch denied := status == http.StatusUnauthorized || status == http.StatusForbidden; {
	case denied && r.access.LoginError != nil:
		return r.access.LoginError
	case denied && r.access.Password != "":
		advice = "check that the environment's credentials are valid"
	case denied:
		advice = "add credentials with `radial env update <environment> --registry-secret " + r.origin.Host + "=<secret>`"
	}
	return downloadError("cannot fetch %s: the server returned %s: %s", what, httpclient.Status(status), advice)
}

// maxSmallIndex is the size of the largest index that is decoded whole.
const maxSmallIndex = 1 << 20

// readIndex returns an index with at least the entries of one chart. From an index of more than small bytes, it cuts them out by
// their indentation, as Helm writes it. Public indexes have tens of megabytes.
func readIndex(body io.Reader, chart string, small int) ([]byte, error) {
	var whole, entries []byte
	// blocks reports that the index has that form, listing that the line is among its entries, and inside that it is one of the chart.
	var blocks, listing, inside bool
	lines, size := bufio.NewScanner(body), 0
	lines.Buffer(nil, MaxArchive)
	for lines.Scan() {
		line := lines.Bytes()
		if size += len(line) + 1; size <= small || !blocks && size <= MaxArchive {
			whole = append(append(whole, line...), '\n')
		}
		switch rest := bytes.TrimLeft(line, " "); {
		case len(rest) == 0 || rest[0] == '-' || rest[0] == '#':
		case len(rest) == len(line):
			listing, inside = string(line) == "entries:", false
			blocks = blocks || listing
		case len(line)-len(rest) == 2:
			name, _, _ := bytes.Cut(rest, []byte(":"))
			inside = listing && string(bytes.Trim(name, `"'`)) == chart
		}
		if inside {
			if entries = append(append(entries, line...), '\n'); len(entries) > MaxArchive {
				return nil, errTooLarge
			}
		}
	}
	switch {
	case errors.Is(lines.Err(), bufio.ErrTooLong):
		return nil, errTooLarge
	case lines.Err() != nil || len(whole) == size:
		return whole, lines.Err()
	case !blocks:
		return nil, errTooLarge
	case entries == nil:
		return []byte("entries: {}"), nil
	}
	return append([]byte("entries:\n"), entries...), nil
}
