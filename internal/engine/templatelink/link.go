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
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxDownload limits the size of a linked file in bytes, including whitespace.
const maxDownload = 8 << 20

// Options configures where linked templates may be fetched from.
type Options struct {
	// Hosts lists the allowed registries (oci://, br:) and web servers (https://); "*" allows all. The list
	// prevents template authors from using links to reach the server's internal network.
	Hosts []string
	// Developer allows every host, as well as http:// and file:// links.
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

// New returns a function that fetches a linked template or parameter file.
func New(o Options) func(ctx context.Context, l template.Link) ([]byte, error) {
	o.client = httpclient.New(httpclient.Options{
		Addresses: o.Addresses, Roots: o.Roots, MaxBytes: maxDownload, Redirects: o.checkRedirect,
	})
	return o.fetch
}

// checkRedirect allows a redirect to another server only over TLS, and only if the link could have named that
// server directly.
func (o *Options) checkRedirect(first, next *url.URL) error {
	if next.Scheme != "https" {
		return httpclient.SameOrigin(first, next)
	}
	return o.checkHost(next.Host)
}

func (o *Options) checkHost(host string) error {
	name := host
	if u, err := url.Parse("//" + host); err == nil {
		name = u.Hostname()
	}
	if o.Developer || slices.ContainsFunc(o.Hosts, func(h string) bool {
		return h == "*" || strings.EqualFold(h, host) || strings.EqualFold(h, name)
	}) {
		return nil
	}
	return fmt.Errorf("host %.260q is not an allowed template host (--template-hosts): send the template inline, "+
		"or ask an administrator to add the host", host)
}

func (o *Options) fetch(ctx context.Context, l template.Link) ([]byte, error) {
	fail := func(err error) ([]byte, error) {
		return nil, core.Errorf(core.CodeInvalidLink, "cannot fetch the template at %s: %w", template.RedactURI(l.URI), err).
			WithTarget(template.RedactURI(l.URI))
	}
	if l.ID != "" {
		return nil, core.Errorf(core.CodeInvalidLink,
			"cannot link to template spec %s: template specs are not supported; use uri instead", l.ID).WithTarget(l.ID)
	}
	scheme, rest, ok := strings.Cut(l.URI, ":")
	if !ok {
		return fail(errors.New("not an absolute URI: use https://…, oci://… or br:…"))
	}
	switch scheme = strings.ToLower(scheme); scheme {
	case "oci", "br":
		host, _, _ := strings.Cut(strings.TrimLeft(rest, "/"), "/")
		if err := o.checkHost(host); err != nil {
			return fail(err)
		}
		return o.fetchArtifact(ctx, l.URI, fail)
	case "file":
		if !o.Developer {
			return fail(errors.New("file:// links are only allowed in developer mode"))
		}
		return o.fetchArtifact(ctx, l.URI, fail)
	case "https", "http":
		if scheme == "http" && !o.Developer {
			return fail(errors.New("http:// is insecure: use https://"))
		}
	default:
		return fail(fmt.Errorf("scheme %q is not one of https, oci, br, file", scheme))
	}
	u, err := url.Parse(l.URI)
	if err != nil || u.Host == "" {
		return fail(errors.New("invalid URL"))
	}
	if err := o.checkHost(u.Host); err != nil {
		return fail(err)
	}
	if l.QueryString != "" {
		u.RawQuery = strings.TrimPrefix(l.QueryString, "?")
	}
	return o.fetchHTTP(ctx, u, fail)
}

func (o *Options) fetchArtifact(ctx context.Context, uri string, fail func(error) ([]byte, error)) ([]byte, error) {
	if o.Fetcher == nil {
		return fail(errors.New("this server is not configured to fetch artifacts"))
	}
	c, err := o.Fetcher.Fetch(ctx, oci.Reference{Path: uri, PlainHTTP: false})
	if err != nil {
		if ctx.Err() != nil {
			return nil, err
		}
		return fail(err)
	}
	return c.Data, nil
}

func (o *Options) fetchHTTP(ctx context.Context, u *url.URL, fail func(error) ([]byte, error)) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return fail(errors.New("invalid URL"))
	}
	resp, err := o.client.Do(r)
	if err != nil {
		return fail(httpclient.Explain(err))
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fail(fmt.Errorf("the server returned %s", httpclient.Status(resp.StatusCode)))
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return fail(httpclient.Explain(err))
	}
	if decoded, err := document.Text(text); err == nil { // The template's parser reports the error.
		text = decoded
	}
	if !isTemplateOrParameters(text) {
		return fail(errors.New("the response is neither a template nor a parameter file"))
	}
	return text, nil
}

// isTemplateOrParameters reports whether text looks like a template or a parameter file. Other content must not
// reach the parsers, whose errors quote their input.
func isTemplateOrParameters(text []byte) bool {
	var fields map[string]json.RawMessage
	if json.Unmarshal(text, &fields) != nil {
		// Templates may have comments, and their authors need to see syntax errors.
		return templateField().Match(text) || bareParameter().Match(text)
	}
	bareParameters := true
	for name, raw := range fields {
		if templateField().MatchString(strconv.Quote(name) + ":") {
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
	templateField = lazyregexp.New(`(?i)"(contentVersion|resources|parameters)"\s*:`)
	bareParameter = lazyregexp.New(`(?i):\s*\{\s*"(value|reference)"\s*:`)
)
