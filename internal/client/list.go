package client

import (
	"bytes"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// List returns the resources on all pages of a collection. The path is the collection's id, which is a resource
// id without the name.
func (c *Client) List(ctx context.Context, path, apiVersion string) ([]arm.Resource, error) {
	return collect[arm.Resource](ctx, c, path, versionQuery(apiVersion), 0)
}

// Named returns the resources of a collection that have the given name, ignoring case. The server finds them in an index.
func (c *Client) Named(ctx context.Context, path, apiVersion, name string) ([]arm.Resource, error) {
	query := versionQuery(apiVersion)
	query.Set("name", name)
	return collect[arm.Resource](ctx, c, path, query, 0)
}

// Sample returns up to a thousand resources of a collection, from which to suggest names.
func (c *Client) Sample(ctx context.Context, path, apiVersion string) ([]arm.Resource, error) {
	return collect[arm.Resource](ctx, c, path, versionQuery(apiVersion), 1000)
}

// Members lists the id, name and type of the resources in a scope. A non-zero application or environment
// filters the list.
func (c *Client) Members(ctx context.Context, scope, application, environment core.ID) ([]arm.Resource, error) {
	query := versionQuery(apiVersionUCP)
	for name, id := range map[string]core.ID{"application": application, "environment": environment} {
		if !id.IsZero() {
			query.Set(name, id.String())
		}
	}
	return collect[arm.Resource](ctx, c, scope.String()+"/resources", query, 0)
}

// MembersNear is like [Client.Members]. Unless namespace is empty, the server may leave out what belongs to other namespaces.
func (c *Client) MembersNear(ctx context.Context, scope core.ID, namespace string) ([]arm.Resource, error) {
	return collect[arm.Resource](ctx, c, scope.String()+"/resources", namespaceQuery(namespace), 0)
}

func namespaceQuery(namespace string) url.Values {
	query := versionQuery(apiVersionUCP)
	if namespace != "" {
		query.Set("namespace", namespace)
	}
	return query
}

// collect reads the pages of a list until it has limit items. A limit of zero reads all pages, and requests each
// while the previous one is decoded.
func collect[T any](ctx context.Context, c *Client, path string, query url.Values, limit int) ([]T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var pages [][]T
	count := 0
	a, err := c.call(ctx, http.MethodGet, path, query, nil, nil)
	for err == nil {
		expected := finalNextLink(a.body)
		next := sync.OnceValues(func() (*response, error) { return c.followLink(ctx, path, expected) })
		if expected != "" && limit == 0 {
			go func() { _, _ = next() }() // The call below receives the result.
		}
		var page arm.Page[T]
		if err := document.Unmarshal(a.body, &page); err != nil {
			return nil, core.Errorf(core.CodeInternal, "cannot decode the list at %s: %w; is it a Radial server?", path, err)
		}
		pages, count = append(pages, page.Value), count+len(page.Value)
		switch {
		case limit > 0 && count >= limit:
			return slices.Concat(pages...)[:limit], nil
		case page.NextLink == "":
			return slices.Concat(pages...), nil
		case page.NextLink == expected:
			a, err = next()
		default:
			a, err = c.followLink(ctx, path, page.NextLink)
		}
	}
	return nil, err
}

// finalNextLink returns the nextLink of a page if it is the last field, where the server writes it, and "" otherwise.
func finalNextLink(body []byte) string {
	const key, maxBytes = `"nextLink":`, 8 << 10
	end := body[max(0, len(body)-maxBytes):]
	i := bytes.LastIndex(end, []byte(key))
	var page arm.Page[struct{}]
	if i < 0 || document.Unmarshal(append([]byte("{"), end[i:]...), &page) != nil {
		return ""
	}
	return page.NextLink
}

// followLink requests a further page of the list at path. It ignores the host in the link.
func (c *Client) followLink(ctx context.Context, path, link string) (*response, error) {
	next, err := url.Parse(link)
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "the list at %s has an invalid link to its next page: %w", path, err)
	}
	return c.call(ctx, http.MethodGet, strings.TrimPrefix(next.Path, c.base.Path), next.Query(), nil, nil)
}
