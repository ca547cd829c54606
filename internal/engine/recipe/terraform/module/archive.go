package module

import (
	"context"
	"errors"
	"fmt"
	"html"
	"net/url"
	"path"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxForwards limits the addresses that name another address for one module.
const maxForwards = 5

var (
	// forwardTag matches the tag in which a web page names the address of a module, and tagContent captures that address.
	forwardTag = lazyregexp.New(`(?i)<meta\s[^>]*\bname=["']?terraform-get\b[^>]*>`)
	tagContent = lazyregexp.New(`(?i)\scontent=["']([^"']+)`)
)

// downloadArchive returns the package at a web address, or else the source that the address names instead, as in Terraform's
// protocol for HTTP addresses.
func (f *Fetcher) downloadArchive(ctx context.Context, s source, r Request) (_ *tree, next source, _ error) {
	data, header, err := f.get(ctx, &s.url, r, s.url.Host)
	if sum := digest.FromBytes(data).String(); err == nil && s.checksum != "" && !strings.EqualFold(s.checksum, sum) {
		return nil, next, fmt.Errorf("its checksum is %s: restore the archive, or correct the address", sum)
	}
	if err == nil {
		var t *tree
		if t, err = readArchive(data); err == nil {
			return t, next, nil
		}
	} else if !errors.Is(err, errNotFound) {
		return nil, next, err
	}
	location := forwardIn(data, header.Get("X-Terraform-Get"))
	if location == "" && s.checksum == "" && !isArchiveName().MatchString(s.url.Path) {
		asked := s.url
		asked.RawQuery = strings.TrimPrefix(asked.RawQuery+"&terraform-get=1", "&")
		data, header, _ = f.get(ctx, &asked, r, s.url.Host) // The first error describes the address that the user wrote.
		location = forwardIn(data, header.Get("X-Terraform-Get"))
	}
	if location == "" || s.checksum != "" {
		return nil, next, err
	}
	next, err = forwarded(&s.url, location, s.dir)
	return nil, next, err
}

var isArchiveName = lazyregexp.New(`\.(zip|tar|tgz|gz|tbz2|bz2)$`)

func forwardIn(page []byte, header string) string {
	if m := tagContent().FindSubmatch(forwardTag().Find(page)); header == "" && m != nil {
		return html.UnescapeString(string(m[1]))
	}
	return header
}

// forwarded returns the source of the directory dir at a location that the server at from has named.
func forwarded(from *url.URL, location, dir string) (source, error) {
	if absolute, err := from.Parse(location); err == nil && strings.IndexAny(location, "/.") == 0 {
		location = absolute.String()
	}
	s, err := parseSource(location, "")
	if err != nil || s.kind == local || s.kind == registry || s.kind == bundled {
		return s, fmt.Errorf("%s stores it at an address that is not git over HTTP, an archive or an OCI artifact", from.Host)
	}
	s.dir = path.Join(s.dir, dir)
	return s, nil
}
