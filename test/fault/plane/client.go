package plane

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
)

// Client is a minimal HTTP client for the API. It never retries.
type Client struct {
	Base string
	HTTP *http.Client
}

// NewClient returns a client with its own connection pool.
func NewClient(base string) *Client {
	return &Client{Base: base, HTTP: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 128}}}
}

// Reply is a decoded HTTP response.
type Reply struct {
	Status int
	Header http.Header
	Raw    string
	Body   struct {
		Status     string         `json:"status"` // set for an operation status
		Properties map[string]any `json:"properties"`
		Error      struct {
			Code    string `json:"code"`
			Message string `json:"message"`
		} `json:"error"`
	}
}

// Operation returns the status path of a write's operation, or "" if the write completed synchronously. The
// host is omitted so that the path can be sent to another process.
func (r Reply) Operation() string {
	link := r.Header.Get("Azure-AsyncOperation")
	if i := strings.Index(link, "/planes/"); i >= 0 {
		return link[i:]
	}
	return ""
}

// Send sends one request. header holds alternating names and values.
func (c *Client) Send(ctx context.Context, method, path, body string, header ...string) (Reply, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.Base+path, strings.NewReader(body))
	if err != nil {
		return Reply{}, err
	}
	// Prevent transport retries, which would send a request twice but record it once.
	req.GetBody = nil
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return Reply{}, err
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil {
		return Reply{}, err
	}
	r := Reply{Status: resp.StatusCode, Header: resp.Header, Raw: string(raw)}
	_ = json.Unmarshal(raw, &r.Body) // Body stays empty if the response is not JSON.
	return r, nil
}

// Size sends a request, discards the response body and returns its length.
func (c *Client) Size(ctx context.Context, method, path, body string) (int64, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.Base+path, strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	n, err := io.Copy(io.Discard, resp.Body)
	if err == nil && resp.StatusCode >= 300 {
		err = fmt.Errorf("%s %s: status %d", method, path, resp.StatusCode)
	}
	return n, err
}

// Await waits until an operation completes and returns its final status response.
func (c *Client) Await(ctx context.Context, operation string) (Reply, error) {
	for {
		r, err := c.Send(ctx, http.MethodGet, operation, "", "Prefer", "wait=20")
		if err != nil {
			return r, err
		}
		if r.Status != http.StatusOK {
			return r, fmt.Errorf("operation %s: status %d: %s", operation, r.Status, r.Raw)
		}
		switch r.Body.Status {
		case "Succeeded", "Failed", "Canceled":
			return r, nil
		}
	}
}

// Do sends a write request and waits for its operation to succeed.
func (c *Client) Do(ctx context.Context, method, path, body string, header ...string) error {
	r, err := c.Send(ctx, method, path, body, header...)
	if err != nil {
		return err
	}
	if r.Status >= 300 {
		return fmt.Errorf("%s %s: status %d: %s", method, path, r.Status, r.Raw)
	}
	if link := r.Operation(); link != "" {
		if r, err = c.Await(ctx, link); err != nil {
			return err
		}
		if r.Body.Status != "Succeeded" {
			return fmt.Errorf("%s %s: %s", method, path, r.Raw)
		}
	}
	return nil
}

// Paths and API versions used by the tests. Inert is a type without a recipe, and Provisioned is a type with
// one.
const (
	Group        = "/planes/radius/local/resourceGroups/g"
	Env          = Group + "/providers/Applications.Core/environments/env"
	App          = Group + "/providers/Applications.Core/applications/app"
	Inert        = Group + "/providers/Fault.Tests/inert/"
	Provisioned  = Group + "/providers/Fault.Tests/made/"
	UCP          = "?api-version=2023-10-01-preview"
	Version      = "?api-version=2026-01-01"
	typeManifest = `{"namespace":"Fault.Tests","types":{` +
		`"inert":{"capabilities":["ManualResourceProvisioning"],"apiVersions":{"2026-01-01":{"schema":` + schema + `}}},` +
		`"made":{"apiVersions":{"2026-01-01":{"schema":` + schema + `}}}}}`
	schema = `{"type":"object","properties":{"n":{"type":"integer"},"text":{"type":"string"},` +
		`"password":{"type":"string","x-radius-sensitive":true},"host":{"type":"string","readOnly":true}}}`
)

// Prepare creates the resource group, the types, the environment and the application. template is the recipe
// file for Provisioned, and target is the namespace to deploy to. Both may be empty if a [Gate] replaces the
// recipe engine.
func (c *Client) Prepare(ctx context.Context, template, target string) error {
	if target == "" {
		target = "default"
	}
	recipes := ""
	if template != "" {
		recipes = `,"recipes":{"Fault.Tests/made":{"default":{"templateKind":"template","templatePath":"file://` + template + `"}}}`
	}
	for _, w := range [][2]string{
		{Group + UCP, `{}`},
		{"/planes/radius/local/providers/System.Resources/resourceproviders/Fault.Tests/manifest" + UCP, typeManifest},
		{Env + UCP, `{"location":"global","properties":{"compute":{"kind":"kubernetes","namespace":"` + target + `"}` + recipes + `}}`},
		{App + UCP, `{"location":"global","properties":{"environment":"` + Env + `"}}`},
	} {
		if err := c.Do(ctx, http.MethodPut, w[0], w[1]); err != nil {
			return err
		}
	}
	return nil
}
