// Package armhttp implements the HTTP conventions of Azure Resource Manager (ARM). It parses paths, API
// versions, preconditions and bodies, and writes resources, pages, errors and the headers of asynchronous
// operations. It is independent of resource types.
//
// Paths are case-insensitive and may start with [Prefix], under which the Kubernetes aggregation layer forwards
// requests. Links in responses use the same prefix as the request.
package armhttp

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/google/uuid"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Prefix is the optional base path of every route.
const Prefix = "/apis/api.ucp.dev/v1alpha3"

// maxWait is the longest wait that `Prefer: wait=<seconds>` can request.
const maxWait = 60 * time.Second

// maxSegment is the maximum length of a path segment in bytes.
const maxSegment = 260

// Request is an HTTP request with a parsed path and query.
type Request struct {
	*http.Request
	// Base is Prefix as the client spelled it, or "" if the path has no prefix.
	Base string
	// Segments are the unescaped path segments after Base, in their original case.
	Segments []string
	// APIVersion is the api-version query parameter, if any.
	APIVersion string
	// Vars are the values of a route's {names}; see [Routes].
	Vars map[string]string
	// Author is the authenticated caller as resources record it. It is nil in developer mode.
	Author *core.SystemData

	query url.Values
	// body is the result of the first call of ReadPut or ReadPatch.
	body *resourceBody
}

// Parse parses the path and query of r. It returns BadRequest if a segment is not valid in an ID or the path is
// longer than [core.MaxIDBytes].
func Parse(r *http.Request) (*Request, error) {
	req := &Request{Request: r}
	path := r.URL.EscapedPath()
	if len(path) >= len(Prefix) && strings.EqualFold(path[:len(Prefix)], Prefix) &&
		(len(path) == len(Prefix) || path[len(Prefix)] == '/') {
		req.Base, path = path[:len(Prefix)], path[len(Prefix):]
	}
	path = strings.Trim(path, "/")
	for part := range strings.SplitSeq(path, "/") {
		if path == "" { // The path is the root or just the prefix.
			break
		}
		s, err := url.PathUnescape(part)
		if err != nil {
			return nil, core.Errorf(core.CodeBadRequest, "the path segment %q contains an invalid escape sequence", part)
		}
		if err := checkSegment(s); err != nil {
			return nil, err
		}
		req.Segments = append(req.Segments, s)
	}
	if len(path) >= core.MaxIDBytes { // Unescaping only shortens a path.
		if err := core.CheckIDLength("/" + strings.Join(req.Segments, "/")); err != nil {
			return nil, err
		}
	}
	if r.URL.RawQuery != "" {
		req.query = parseQuery(r)
		req.APIVersion = req.query.Get("api-version")
	}
	return req, nil
}

// parseQuery returns the query parameters under their names in lower case.
func parseQuery(r *http.Request) url.Values {
	values := r.URL.Query()
	// Sorting decides which value comes first when a parameter is sent in several spellings.
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if lower := strings.ToLower(name); lower != name {
			values[lower] = append(values[lower], values[name]...)
			delete(values, name)
		}
	}
	return values
}

// Query returns the first value of a query parameter. Names are case-insensitive.
func (r *Request) Query(name string) string {
	return r.query.Get(strings.ToLower(name))
}

// QueryID returns the id in a query parameter. If it is malformed or not valid, the error says what the parameter must be.
func (r *Request) QueryID(name, mustBe string, valid func(core.ID) bool) (core.ID, error) {
	text := r.Query(name)
	id, err := core.ParseID(text)
	if err != nil || core.CheckIDLength(text) != nil || !valid(id) {
		return core.ID{}, core.Errorf(core.CodeBadRequest, "invalid value %.200q for %s: must be %s", text, name, mustBe).WithTarget(name)
	}
	return id, nil
}

// ForceConflicts reports whether a write asks to take the fields of Kubernetes objects that other clients have changed.
func (r *Request) ForceConflicts() bool { return strings.EqualFold(r.Query("forceConflicts"), "true") }

// Move reports whether a write asks to move stored resources to another environment, application or namespace.
func (r *Request) Move() bool { return strings.EqualFold(r.Query("move"), "true") }

func checkSegment(s string) error {
	if s == "" {
		return core.Errorf(core.CodeBadRequest, "the path has an empty segment")
	}
	if len(s) > maxSegment {
		return core.Errorf(core.CodeBadRequest, "the path has a segment of %d bytes; the limit is %d", len(s), maxSegment)
	}
	if s == "." || s == ".." {
		return core.Errorf(core.CodeBadRequest, "%q is not a valid name", s)
	}
	for _, c := range s {
		if unicode.IsControl(c) || unicode.IsSpace(c) || c == unicode.ReplacementChar || core.FoldsToASCII(c) ||
			strings.ContainsRune(`/\?#<>"`, c) {
			return core.Errorf(core.CodeBadRequest, "the path segment %q contains the invalid character %q", s, c)
		}
	}
	return nil
}

// ID parses the path as the id of a scope, a resource or a collection.
func (r *Request) ID() (core.ID, error) {
	return core.ParseID("/" + strings.Join(r.Segments, "/"))
}

// ParentID parses the path without its last segment, which names an action or a list.
func (r *Request) ParentID() (core.ID, error) {
	return core.ParseID("/" + strings.Join(r.Segments[:len(r.Segments)-1], "/"))
}

// URLOf returns the absolute URL of a path on this server, using the scheme, host and prefix of the request.
func (r *Request) URLOf(path string) string {
	scheme := "http"
	if r.TLS != nil {
		scheme = "https"
	}
	return scheme + "://" + r.Host + r.Base + path
}

// SystemData returns the author of a write. ARM's system data header is used only if authentication is
// disabled.
func (r *Request) SystemData() core.SystemData {
	d := r.author()
	d.RequestID = r.RequestID(r.Header.Get(wire.HeaderRequestKey))
	return d
}

// RequestID returns the server's id for a request key of the caller, or "" if the key is not a UUID. It depends on the caller, so that
// nobody can find or occupy the id of another. It keeps the time of a version 7 key, because it also names the request's operation.
func (r *Request) RequestID(key string) string {
	id, err := uuid.Parse(key)
	if err != nil {
		return ""
	}
	hash := uuid.NewHash(sha256.New(), id, []byte(r.author().LastModifiedBy), 7)
	copy(id[6:], hash[6:])
	return id.String()
}

func (r *Request) author() core.SystemData {
	if r.Author != nil {
		return *r.Author
	}
	var d core.SystemData
	if header := r.Header.Get("x-ms-arm-resource-system-data"); header != "" && json.Unmarshal([]byte(header), &d) != nil {
		return core.SystemData{}
	}
	return d
}

// Wait returns how long the client is willing to wait according to `Prefer: wait=<seconds>` (RFC 7240), capped
// at one minute. It returns 0 if the header is missing or invalid.
func (r *Request) Wait() time.Duration {
	for _, header := range r.Header.Values("Prefer") {
		for part := range strings.FieldsFuncSeq(header, func(c rune) bool { return c == ',' || c == ';' }) {
			name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
			if !strings.EqualFold(strings.TrimSpace(name), "wait") {
				continue
			}
			seconds, err := strconv.Atoi(strings.Trim(strings.TrimSpace(value), `"`))
			if err != nil || seconds <= 0 {
				return 0
			}
			return min(time.Duration(min(seconds, 3600))*time.Second, maxWait)
		}
	}
	return 0
}

// Preconditions are the conditional headers of a request.
type Preconditions struct {
	// IfMatch is a comma-separated list of ETags, one of which the resource must have. "*" matches any ETag,
	// and "" means no condition.
	IfMatch string
	// IfNoneMatch is "*" when the resource must not exist, or lists tags that it
	// must not have.
	IfNoneMatch string
}

// Preconditions reads If-Match and If-None-Match. A header that is present is
// always a condition: an empty or malformed tag matches nothing.
func (r *Request) Preconditions() Preconditions {
	return Preconditions{IfMatch: tagList(r.Header.Values("If-Match")), IfNoneMatch: tagList(r.Header.Values("If-None-Match"))}
}

// tagList joins the tags of a header's lines, without their quotes.
func tagList(lines []string) string {
	var tags []string
	for _, line := range lines {
		for tag := range strings.SplitSeq(line, ",") {
			tag = strings.TrimPrefix(strings.TrimSpace(tag), "W/")
			if len(tag) > 2 && tag[0] == '"' && tag[len(tag)-1] == '"' && tag != `"*"` {
				tag = tag[1 : len(tag)-1]
			}
			tags = append(tags, cmp.Or(tag, `""`))
		}
	}
	if slices.Contains(tags, "*") {
		return "*"
	}
	return strings.Join(tags, ",")
}

func containsETag(list, etag string) bool {
	return list != "" && slices.Contains(strings.Split(list, ","), etag)
}

// Check returns PreconditionFailed if a resource with the given ETag does not meet the preconditions. An empty
// etag means that the resource does not exist.
func (p Preconditions) Check(id core.ID, etag string) error {
	sameWrite := func(tag string) bool { return store.SameWrite(tag, etag) }
	switch {
	case p.IfMatch == "*" && etag == "":
		return core.Errorf(core.CodePrecondition, "%s does not exist, but the request requires an existing resource (If-Match: *)", id).
			WithTarget(id.String())
	case p.IfMatch != "" && p.IfMatch != "*" && !slices.ContainsFunc(strings.Split(p.IfMatch, ","), sameWrite):
		return core.Errorf(core.CodePrecondition, "%s has changed since it was read (If-Match does not match its ETag): "+
			"read it again and retry the change", id).WithTarget(id.String())
	case p.IfNoneMatch == "*" && etag != "":
		return core.Errorf(core.CodePrecondition, "%s already exists, but the request requires a new resource (If-None-Match: *)", id).
			WithTarget(id.String())
	case containsETag(p.IfNoneMatch, etag):
		return core.Errorf(core.CodePrecondition, "%s still has the ETag that If-None-Match excludes", id).WithTarget(id.String())
	}
	return nil
}

// UncanceledContext returns the context for short single-row store calls. They finish quickly, so watching for
// cancellation would cost more than it saves, and a write that has started should complete even if the client
// disconnects.
func (r *Request) UncanceledContext() context.Context { return context.WithoutCancel(r.Context()) }
