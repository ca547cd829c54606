package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// GetRead returns the read that [Client.Get] sends on behalf of a namespace.
func GetRead(n core.Namespace, id core.ID, apiVersion string) arm.BatchRead {
	return arm.BatchRead{Method: http.MethodGet, Path: id.String(), APIVersion: apiVersion, Namespace: n.String()}
}

// SecretsRead returns the read that [Client.Action] sends for listSecrets on behalf of a namespace.
func SecretsRead(n core.Namespace, id core.ID, apiVersion string) arm.BatchRead {
	return arm.BatchRead{Method: http.MethodPost, Path: id.String() + "/listSecrets", APIVersion: apiVersion, Namespace: n.String()}
}

// TypeRead returns the read that [Client.Type] sends. Its response is the same for all namespaces.
func TypeRead(resourceType string) arm.BatchRead {
	namespace, _, _ := strings.Cut(resourceType, "/")
	return arm.BatchRead{Method: http.MethodGet, Path: summariesPath + namespace, APIVersion: apiVersionUCP}
}

// Prefetch sends lists of reads in one request, and returns the responses to each list. Equal reads are sent once, and at most
// [arm.MaxBatchReads] may differ.
func (c *Client) Prefetch(ctx context.Context, lists [][]arm.BatchRead) ([]*Prefetched, error) {
	var batch arm.Batch
	position := map[arm.BatchRead]int{}
	for _, reads := range lists {
		for _, read := range reads {
			if _, ok := position[read]; !ok {
				position[read], batch.Reads = len(batch.Reads), append(batch.Reads, read)
			}
		}
	}
	a, err := c.call(ctx, http.MethodPost, arm.BatchPath, nil, nil, batch)
	if err != nil {
		return nil, err
	}
	var results arm.BatchResponse
	if json.Unmarshal(a.body, &results) != nil || len(results.Value) != len(batch.Reads) {
		return nil, core.Errorf(core.CodeInternal, "cannot decode the response to a batch: unexpected JSON structure")
	}
	all := make([]*Prefetched, len(lists))
	for i, reads := range lists {
		all[i] = &Prefetched{results: map[arm.BatchRead]arm.BatchResult{}}
		hash := sha256.New()
		for _, read := range reads {
			result := results.Value[position[read]]
			if result.Status == http.StatusOK || result.Status == http.StatusNotFound {
				all[i].results[readKey(read.Method, read.Path, read.APIVersion)] = result
			}
			fmt.Fprintf(hash, "%d %q %d %s", result.Status, result.ETag, len(result.Body), result.Body)
		}
		all[i].version = string(hash.Sum(nil))
	}
	return all, nil
}

func readKey(method, path, apiVersion string) arm.BatchRead {
	return arm.BatchRead{Method: method, Path: strings.ToLower(path), APIVersion: apiVersion}
}

// Prefetched holds the responses to the reads of one piece of work. They may be stale, so that work must change nothing.
// They may contain secrets.
type Prefetched struct {
	results map[arm.BatchRead]arm.BatchResult
	version string
	refused atomic.Bool
}

// Version identifies the responses. Two batches give the same list of reads the same version only if all responses are equal.
func (p *Prefetched) Version() string { return p.version }

type prefetchedKey struct{}

// WithPrefetched returns a context in which a client sends no request. It answers the reads that p has, and fails all other
// requests with [core.CodeUnavailable].
func WithPrefetched(ctx context.Context, p *Prefetched) context.Context {
	return context.WithValue(ctx, prefetchedKey{}, p)
}

// PrefetchedFrom returns the responses of a context from [WithPrefetched], or nil.
func PrefetchedFrom(ctx context.Context) *Prefetched {
	p, _ := ctx.Value(prefetchedKey{}).(*Prefetched)
	return p
}

// Refuse records that the work needs more than the prefetched responses, and returns the error for that step.
func (p *Prefetched) Refuse() error {
	p.refused.Store(true)
	return core.Errorf(core.CodeUnavailable, "this step needs current data from the Radial server")
}

// Refused reports whether the work must be repeated without the prefetched responses.
func (p *Prefetched) Refused() bool { return p.refused.Load() }

// respond returns the prefetched response to a request whose path begins with base.
func (p *Prefetched) respond(r *http.Request, base string) (*http.Response, error) {
	result, ok := p.results[readKey(r.Method, strings.TrimPrefix(r.URL.Path, base), r.URL.Query().Get("api-version"))]
	if !ok {
		return nil, p.Refuse()
	}
	return &http.Response{
		Request: r, StatusCode: result.Status, Header: http.Header{"Etag": {result.ETag}}, Body: io.NopCloser(bytes.NewReader(result.Body)),
	}, nil
}
