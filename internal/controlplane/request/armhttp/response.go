package armhttp

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// writeTimeout is how long a client may take to read a response.
const writeTimeout = 30 * time.Second

// WriteJSON writes v as a JSON response with the given status.
func WriteJSON(w http.ResponseWriter, status int, v any) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	h := w.Header()
	h.Set("Content-Type", "application/json; charset=utf-8")
	h.Set("Content-Length", strconv.Itoa(len(body)+1))
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
	w.WriteHeader(status)
	_, _ = w.Write(append(body, '\n')) // A disconnected client is not a server error.
	return nil
}

// WriteText writes a successful plain text response that browsers do not interpret.
func WriteText(w http.ResponseWriter, text string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
	w.WriteHeader(http.StatusOK)
	_, _ = io.WriteString(w, text) // A disconnected client is not a server error.
}

// WriteResource writes a resource and its ETag.
func WriteResource(w http.ResponseWriter, status int, r wire.Resource, etag string) error {
	if etag != "" {
		w.Header().Set("ETag", `"`+etag+`"`)
	}
	return WriteJSON(w, status, r)
}

// WriteError writes err in the ARM error envelope. Any error other than a [core.Error] is reported as an
// internal error with its message, so the caller must replace messages that clients should not see.
func WriteError(w http.ResponseWriter, err error) {
	e := core.AsError(err)
	if e.Code == core.CodeUnavailable || e.Code == core.CodeTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	if err := WriteJSON(w, e.Code.Status(), struct {
		Error *core.Error `json:"error"`
	}{e}); err != nil { // The additionalInfo field could not be encoded.
		w.WriteHeader(http.StatusInternalServerError)
	}
}

// WriteFlatError writes err in the format of the organization, project and service routes: {"status": 409,
// "error": "<message>"}, plus the error code and a list of individual problems.
func WriteFlatError(w http.ResponseWriter, err error) {
	e := core.AsError(err)
	if e.Code == core.CodeUnavailable || e.Code == core.CodeTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	out := wire.FlatError{Status: e.Code.Status(), Message: e.Message, Code: string(e.Code), Target: e.Target}
	for _, d := range e.Details {
		out.Problems = append(out.Problems, wire.Problem{Message: d.Message, Target: d.Target})
	}
	_ = WriteJSON(w, out.Status, out) // Strings and integers always encode.
}

// operationPath returns the ID of an operation's status (kind "operationStatuses") or result
// ("operationResults"). The ID is under the resource's plane and provider namespace.
func operationPath(resource core.ID, kind, operation string) string {
	plane := core.ID{Plane: resource.Plane}
	namespace := resource.Provider
	if namespace == "" {
		namespace = "System.Resources"
	}
	return plane.String() + "/providers/" + namespace + "/locations/global/" + kind + "/" + operation
}

// SetAsync sets the headers that a client uses to poll an operation.
func SetAsync(w http.ResponseWriter, r *Request, resource core.ID, operation string) {
	version := "?api-version=" + url.QueryEscape(r.APIVersion)
	h := w.Header()
	h.Set("Azure-AsyncOperation", r.URLOf(operationPath(resource, "operationStatuses", operation))+version)
	h.Set("Location", r.URLOf(operationPath(resource, "operationResults", operation))+version)
	h.Set("Retry-After", "1")
}

// OperationStatus converts an operation to its ARM status.
func OperationStatus(op core.Operation) wire.OperationStatus {
	s := wire.OperationStatus{
		ID:        operationPath(op.ResourceID, "operationStatuses", op.ID),
		Name:      op.ID,
		Status:    string(op.State),
		StartTime: op.Created.UTC(),
		Error:     op.Error.Wire(),
	}
	if op.State.Terminal() {
		end := op.Ended.UTC()
		s.EndTime = &end
	}
	return s
}

// maxPageSize is the maximum and the default value of the `top` query parameter.
const maxPageSize = 1000

// PageRequest is the size and position of the page that a client requested.
type PageRequest struct {
	Limit int
	After string
}

// Page parses the `top` and `skipToken` query parameters.
func (r *Request) Page() (PageRequest, error) {
	p := PageRequest{Limit: maxPageSize}
	if top := r.Query("top"); top != "" {
		n, err := strconv.Atoi(top)
		if err != nil || n < 1 || n > maxPageSize {
			return p, core.Errorf(core.CodeBadRequest, "invalid value %q for top: must be a number from 1 to %d", top, maxPageSize)
		}
		p.Limit = n
	}
	if token := r.Query("skipToken"); token != "" {
		raw, err := base64.RawURLEncoding.DecodeString(token)
		if err != nil || len(raw) <= tokenChecksumSize ||
			!bytes.Equal(raw[:tokenChecksumSize], r.tokenChecksum(string(raw[tokenChecksumSize:]))) {
			return p, core.Errorf(core.CodeBadRequest, "invalid skipToken for this list: "+
				"use the nextLink of the previous page unchanged").WithTarget("skipToken")
		}
		p.After = string(raw[tokenChecksumSize:])
	}
	return p, nil
}

// tokenChecksumSize is the length in bytes of the checksum at the start of a skipToken.
const tokenChecksumSize = 8

// tokenChecksum binds a list position to the list's path and filters. It detects a token that was truncated,
// modified or taken from another list, so that no page is silently skipped. It is not a security measure,
// because every page request is authorized separately. It uses no key, so any replica can verify it.
func (r *Request) tokenChecksum(after string) []byte {
	h := sha256.New()
	fmt.Fprintf(h, "%s\x00", strings.ToLower(strings.Join(r.Segments, "/")))
	for _, name := range slices.Sorted(maps.Keys(r.query)) {
		switch name {
		case "top", "skiptoken", "api-version":
		default:
			fmt.Fprintf(h, "%s=%s\x00", name, strings.ToLower(r.query.Get(name)))
		}
	}
	h.Write([]byte("\x00" + after))
	return h.Sum(nil)[:tokenChecksumSize]
}

// NextLink returns the URL of the page at position next, or "" if next is empty.
func (r *Request) NextLink(next string) string {
	if next == "" {
		return ""
	}
	q := url.Values{}
	maps.Copy(q, r.query)
	q.Del("skiptoken")
	q.Set("skipToken", base64.RawURLEncoding.EncodeToString(append(r.tokenChecksum(next), next...)))
	path := ""
	for _, s := range r.Segments {
		path += "/" + url.PathEscape(s)
	}
	return r.URLOf(path) + "?" + q.Encode()
}

// WriteDeleteResult responds to a synchronous deletion with 200, or with 204 if nothing was found. It passes an error on.
func WriteDeleteResult(w http.ResponseWriter, found bool, err error) error {
	switch {
	case err != nil:
		return err
	case found:
		w.WriteHeader(http.StatusOK)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
	return nil
}

// SetStreamHeaders marks a response as a stream, which proxies must pass on as it arrives. By default, nginx would buffer it.
func SetStreamHeaders(w http.ResponseWriter, mediaType string) {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no")
}
