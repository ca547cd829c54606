// Package templatelink fetches linked templates and parameter files from web servers and registries.
package templatelink

import (
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

// maxDownload bounds a linked file with its white space, in bytes.
const maxDownload = 8 << 20

// Options say from where linked templates are fetched.
type Options struct {
	// Hosts are those of registries (oci://, br:) and web servers (https://) that
	// may be asked: a template names them, and whoever may deploy one must not
	// reach into the server's network by it. "*" is any.
	Hosts []string
	// Developer allows every host, http:// too, and file:// of this machine.
	Developer bool
	Fetcher   interface {
		Fetch(ctx context.Context, r oci.Reference) (oci.Content, error)
	}
	// Addresses restricts the addresses of web servers; nil allows every address.
	Addresses *httpclient.Policy
	// Roots are the certificate authorities of web servers; nil means the system's.
	Roots *x509.CertPool

	client *http.Client
}

// New returns a function that fetches what templates link to.
func New(o Options) func(ctx context.Context, l template.Link) ([]byte, error) {
	o.client = httpclient.New(httpclient.Options{
		Addresses: o.Addresses, Roots: o.Roots, MaxBytes: maxDownload, Redirects: o.redirects,
	})
	return o.fetch
}

// redirects follows a link to another server only over TLS, and only if the link
// could have named that server itself.
func (o *Options) redirects(first, next *url.URL) error {
	if next.Scheme != "https" {
		return httpclient.SameOrigin(first, next)
	}
	return o.allowed(next.Host)
}

func (o *Options) allowed(host string) error {
	name := host
	if u, err := url.Parse("//" + host); err == nil {
		name = u.Hostname()
	}
	if o.Developer || slices.ContainsFunc(o.Hosts, func(h string) bool { return h == "*" || strings.EqualFold(h, host) || strings.EqualFold(h, name) }) {
		return nil
	}
	return fmt.Errorf("host %.260q is not among those that this server fetches templates from (--template-hosts): send the template itself, or have the host added", host)
}

func (o *Options) fetch(ctx context.Context, l template.Link) ([]byte, error) {
	bad := func(err error) ([]byte, error) {
		return nil, core.Errorf(core.CodeInvalidLink, "the template at %s cannot be fetched: %w", RedactURI(l.URI), err).WithTarget(RedactURI(l.URI))
	}
	if l.ID != "" {
		return nil, core.Errorf(core.CodeInvalidLink, "the template link names the template spec %s, which is not offered: link a uri", l.ID).WithTarget(l.ID)
	}
	scheme, rest, ok := strings.Cut(l.URI, ":")
	if !ok {
		return bad(errors.New("it is no absolute URI: write https://…, oci://… or br:…"))
	}
	switch scheme = strings.ToLower(scheme); scheme {
	case "oci", "br":
		host, _, _ := strings.Cut(strings.TrimLeft(rest, "/"), "/")
		if err := o.allowed(host); err != nil {
			return bad(err)
		}
		return o.artifact(ctx, l.URI, bad)
	case "file":
		if !o.Developer {
			return bad(errors.New("files of the server are read in developer mode only"))
		}
		return o.artifact(ctx, l.URI, bad)
	case "https", "http":
		if scheme == "http" && !o.Developer {
			return bad(errors.New("http:// is not safe from change on the way: use https://"))
		}
	default:
		return bad(fmt.Errorf("scheme %q is not one of https, oci, br, file", scheme))
	}
	u, err := url.Parse(l.URI)
	if err != nil || u.Host == "" {
		return bad(errors.New("it is no URL"))
	}
	if err := o.allowed(u.Host); err != nil {
		return bad(err)
	}
	if l.QueryString != "" {
		u.RawQuery = strings.TrimPrefix(l.QueryString, "?")
	}
	return o.web(ctx, u, bad)
}

func (o *Options) artifact(ctx context.Context, uri string, bad func(error) ([]byte, error)) ([]byte, error) {
	if o.Fetcher == nil {
		return bad(errors.New("this server has no fetcher of artifacts"))
	}
	c, err := o.Fetcher.Fetch(ctx, oci.Reference{Path: uri, PlainHTTP: false})
	if err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		return bad(err)
	}
	return c.Data, nil
}

func (o *Options) web(ctx context.Context, u *url.URL, bad func(error) ([]byte, error)) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return bad(errors.New("it is no URL"))
	}
	resp, err := o.client.Do(r)
	if err != nil {
		return bad(httpclient.Explain(err))
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return bad(fmt.Errorf("the answer is %s", httpclient.Status(resp.StatusCode)))
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return bad(httpclient.Explain(err))
	}
	if decoded, err := document.Text(text); err == nil { // The template's parser reports the error.
		text = decoded
	}
	if !templateOrParameters(text) {
		return bad(errors.New("its response is neither a template nor a parameter file"))
	}
	return text, nil
}

// templateOrParameters reports whether text is meant to be a template or a
// parameter file. Other text must not reach their parsers, whose errors quote it.
func templateOrParameters(text []byte) bool {
	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil {
		// Templates may have comments, and their authors need to see syntax errors.
		return templateMember.Match(text) || bareParameter.Match(text)
	}
	bareParameters := true
	for name, raw := range members {
		if templateMember.MatchString(strconv.Quote(name) + ":") {
			return true
		}
		var parameter struct{ Value, Reference json.RawMessage }
		if json.Unmarshal(raw, &parameter) != nil || parameter.Value == nil && parameter.Reference == nil {
			bareParameters = false
		}
	}
	return bareParameters
}

var (
	templateMember = regexp.MustCompile(`(?i)"(contentVersion|resources|parameters)"\s*:`)
	bareParameter  = regexp.MustCompile(`(?i):\s*\{\s*"(value|reference)"\s*:`)
)

// RedactURI removes the user and the query of a URI, which may contain credentials.
func RedactURI(uri string) string {
	if i := strings.IndexByte(uri, '?'); i >= 0 {
		uri = uri[:i]
	}
	if u, err := url.Parse(uri); err == nil && u.User != nil {
		u.User = nil
		return u.String()
	}
	return uri
}
