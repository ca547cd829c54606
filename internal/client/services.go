package client

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// CallJSON calls one of the non-ARM routes for organizations, projects and services. It decodes the response into
// out, unless out is nil or the response is empty.
func (c *Client) CallJSON(ctx context.Context, method, path string, query url.Values, body, out any) error {
	_, err := c.callJSON(ctx, method, path, query, nil, body, out)
	return err
}

func (c *Client) callJSON(
	ctx context.Context, method, path string, query url.Values, header http.Header, body, out any,
) (*response, error) {
	a, err := c.call(ctx, method, path, query, header, body)
	if err != nil || out == nil || len(a.body) == 0 {
		return a, err
	}
	return a, a.decode("the response to "+method+" "+path, out)
}

// serviceLongPoll is the duration of one long poll for a service. It is shorter than the default timeout of a
// call.
const serviceLongPoll = 20 * time.Second

// FollowService calls onChange with the current state of a service and again after each change, until onChange
// returns true or an error. It uses long polling.
func (c *Client) FollowService(ctx context.Context, project, name string, onChange func(json.RawMessage) (bool, error)) error {
	etag := ""
	for {
		header := http.Header{}
		if etag != "" {
			header.Set("If-None-Match", strconv.Quote(etag))
			header.Set("Prefer", "wait="+strconv.Itoa(int(serviceLongPoll/time.Second)))
		}
		var service json.RawMessage
		pollCtx, cancel := context.WithTimeout(ctx, serviceLongPoll+c.timeout)
		a, err := c.callJSON(pollCtx, http.MethodGet, "/services/"+project+"/"+name, nil, header, nil, &service)
		cancel()
		if err != nil {
			return err
		}
		if a.StatusCode == http.StatusNotModified {
			continue
		}
		etag = strings.Trim(a.Header.Get("ETag"), `"`)
		if done, err := onChange(service); done || err != nil {
			return err
		}
		if etag == "" {
			return core.Errorf(core.CodeInternal,
				"cannot watch the service: the response from %s has no ETag header; is a proxy removing it?", c.URL())
		}
	}
}

// decodeFlatError returns the [arm.FlatError] in a response body, or nil if there is none.
func decodeFlatError(body []byte) *core.Error {
	var e arm.FlatError
	if document.Unmarshal(body, &e) != nil || e.Message == "" || e.Code == "" {
		return nil
	}
	out := &core.Error{Code: core.Code(e.Code), Message: e.Message, Target: e.Target}
	for _, p := range e.Problems {
		out.Details = append(out.Details, core.Error{Code: core.Code(e.Code), Message: p.Message, Target: p.Target})
	}
	return out
}
