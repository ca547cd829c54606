package client

import (
	"context"
	"net/http"
	"net/url"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// Findings returns what needs attention in some resources, stacks, applications or environments, or without any, in all that the caller may
// read. Unless source is empty, it asks only that one.
func (c *Client) Findings(ctx context.Context, source string, subjects ...core.ID) (arm.FindingList, error) {
	query := url.Values{}
	if source != "" {
		query.Set("source", source)
	}
	var ids []string
	for _, id := range subjects {
		ids = append(ids, id.String())
	}
	fitsInQuery := len(ids) <= arm.MaxFindingSubjects
	if fitsInQuery {
		query["id"] = ids
	}

	var list arm.FindingList
	_, err := c.callJSON(ctx, http.MethodGet, arm.FindingsPath, query, nil, nil, &list)
	if !fitsInQuery {
		list.Value = slices.DeleteFunc(list.Value, func(f arm.Finding) bool { return !f.Subject.IsWithin(ids...) })
	}
	return list, err
}

// FindingsNear returns what needs attention in all that the caller may read. namespace is as for [Client.MembersNear].
func (c *Client) FindingsNear(ctx context.Context, namespace string) (list arm.FindingList, err error) {
	_, err = c.callJSON(ctx, http.MethodGet, arm.FindingsPath, namespaceQuery(namespace), nil, nil, &list)
	return list, err
}
