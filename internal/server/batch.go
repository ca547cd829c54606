package server

import (
	"bytes"
	"cmp"
	"net/http"
	"net/url"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
	"github.com/radial-project/radial/internal/controlplane/request/quota"
	"github.com/radial-project/radial/internal/controlplane/routes/resourceapi"
	"github.com/radial-project/radial/internal/controlplane/routes/resourcetype"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// maxBatchBytes is the size of the results after which a batch serves no more reads.
const maxBatchBytes = 16 << 20

func (s *Server) batchRoutes(add auth.AddRoute) {
	add(strings.TrimPrefix(wire.BatchPath, "/"), auth.Methods{
		"POST": auth.AnyRole.To(s.serveBatch).As(quota.Lists).Within(boundary.Exempt),
	})
}

// serveBatch serves the reads of a batch in order, each through the permission and the handler of its own route.
func (s *Server) serveBatch(w http.ResponseWriter, r *armhttp.Request) error {
	body, err := armhttp.ReadBody(w, r, armhttp.MediaJSON)
	if err != nil {
		return err
	}
	var batch wire.Batch
	if err := armhttp.Decode(body, &batch); err != nil {
		return err
	}
	if batch.Reads == nil {
		return core.Errorf(core.CodeInvalidContent, `the batch lacks "reads": send a list of objects with a method, a path and an apiVersion`)
	}
	if len(batch.Reads) > wire.MaxBatchReads {
		return core.Errorf(core.CodeTooLarge, "the batch has %d reads, and the limit is %d: split it", len(batch.Reads), wire.MaxBatchReads)
	}
	w.Header().Set("Cache-Control", "no-store")
	id, size := w.Header().Get("x-ms-request-id"), 0
	return armhttp.WriteEach(w, http.StatusOK, "value", func(yield func(any) error) error {
		for _, read := range batch.Reads {
			out := &bufferedResponse{header: http.Header{}}
			if size >= maxBatchBytes {
				armhttp.WriteError(out, core.Errorf(core.CodeTooLarge, "the response to the batch is full: send this read again"))
			} else if err := s.serveRead(out, r, read); err != nil {
				out = &bufferedResponse{header: http.Header{}}
				armhttp.WriteError(out, s.publicError(err, r.Request, id))
			}
			size += out.body.Len()
			if err := cmp.Or(r.Context().Err(), budget.From(r.Context()).Need(out.body.Len())); err != nil {
				return err
			}
			if err := yield(wire.BatchResult{Status: out.status, ETag: out.header.Get("ETag"), Body: out.body.Bytes()}); err != nil {
				return err
			}
		}
		return nil
	})
}

// serveRead serves one read of a batch.
func (s *Server) serveRead(w http.ResponseWriter, batch *armhttp.Request, read wire.BatchRead) error {
	if read.Method != http.MethodGet && read.Method != http.MethodPost || read.Path == "" || strings.Contains(read.Path, "?") {
		return core.Errorf(core.CodeBadRequest, `a read needs the "method" GET or POST, and a "path" without a query`)
	}
	workBudget := budget.Part(batch.Context(), budget.Limits{})
	defer workBudget.End()
	inner := &http.Request{
		Method: read.Method, URL: &url.URL{Path: read.Path, RawQuery: "api-version=" + url.QueryEscape(read.APIVersion)},
		Header: http.Header{wire.HeaderOwnerNamespace: {read.Namespace}}, Body: http.NoBody,
	}
	r, endpoint := s.Route(inner.WithContext(workBudget))
	if !isBatchable(r) {
		return core.Errorf(core.CodeBadRequest,
			"a batch can only get a resource, list its secrets, or get the summary of a namespace: send this request separately")
	}
	if err := s.pause.CheckController(r); err != nil {
		return err
	}
	if caller := auth.From(workBudget); caller != nil {
		if err := caller.AdmitPart(w, r, endpoint.Permission); err != nil {
			return err
		}
	}
	return endpoint.Serve(w, r)
}

// isBatchable reports whether a routed request is a read of one thing, which neither waits nor streams.
func isBatchable(r *armhttp.Request) bool {
	getsSummary := r.Pattern == resourcetype.SummaryPattern && r.Method == http.MethodGet
	return getsSummary || resourceapi.ReadsOneResource(r)
}

// bufferedResponse is the response to one read of a batch.
type bufferedResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (b *bufferedResponse) Header() http.Header         { return b.header }
func (b *bufferedResponse) Write(p []byte) (int, error) { return b.body.Write(p) }
func (b *bufferedResponse) WriteHeader(status int)      { b.status = status }
