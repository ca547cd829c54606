package armhttp

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// maxBodyBytes is the default size limit of a request body.
const maxBodyBytes = 1 << 20

// BodyTimeout is how long a client may take to send a request body, so that a slow client cannot occupy a
// connection indefinitely.
const BodyTimeout = 30 * time.Second

// Media types of request bodies.
const (
	MediaJSON       = "application/json"
	MediaMergePatch = "application/merge-patch+json"
	MediaYAML       = "application/yaml"
)

// ReadBody reads the whole request body. It fails with 413 if the body exceeds 1 MiB and with 415 if its media
// type is not accepted. A request without a Content-Type is accepted.
func ReadBody(w http.ResponseWriter, r *Request, accepted ...string) ([]byte, error) {
	return ReadLarge(w, r, maxBodyBytes, accepted...)
}

// ReadLarge is like [ReadBody] with a custom size limit in bytes, for routes that accept large documents.
func ReadLarge(w http.ResponseWriter, r *Request, maxBytes int64, accepted ...string) ([]byte, error) {
	if err := checkMedia(r.Header.Get("Content-Type"), accepted); err != nil {
		return nil, err
	}
	if r.ContentLength > maxBytes {
		return nil, tooLargeError(maxBytes)
	}
	// Some writers, such as httptest's recorder, do not support deadlines.
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Now().Add(BodyTimeout))
	workBudget := budget.From(r.Context())
	source := &chargedBody{Reader: http.MaxBytesReader(w, r.Body, maxBytes), workBudget: workBudget, control: control}
	body, err := io.ReadAll(source)
	var limit *http.MaxBytesError
	switch {
	case source.refusal != nil:
		return nil, source.refusal
	case errors.As(err, &limit):
		return nil, tooLargeError(maxBytes)
	case err != nil:
		return nil, core.Errorf(core.CodeBadRequest, "cannot read the request body: %v", err)
	}
	// The deadline is cleared only on success, because net/http drains the rest of the body before it responds.
	_ = control.SetReadDeadline(time.Time{})
	if err := workBudget.Charge(decodedBytes(body, accepted)); err != nil {
		return nil, err
	}
	return body, nil
}

// chargedBody charges a body to the budget of its request as it arrives, so that a slow client holds no more than it has sent.
type chargedBody struct {
	io.Reader
	workBudget *budget.Budget
	control    *http.ResponseController
	uncharged  int
	refusal    error
}

func (b *chargedBody) Read(p []byte) (int, error) {
	const unit, copies = 64 << 10, 3
	if b.uncharged >= unit {
		if errors.Is(b.workBudget.TryNeed(copies*b.uncharged), budget.ErrMustWait) {
			// The wait for memory does not count against the client.
			_ = b.control.SetReadDeadline(time.Time{})
			defer func() { _ = b.control.SetReadDeadline(time.Now().Add(BodyTimeout)) }()
		}
		if b.refusal = b.workBudget.Charge(copies * b.uncharged); b.refusal != nil {
			return 0, b.refusal
		}
		b.uncharged = 0
		return 0, nil // The deadline applies again before the next read.
	}
	n, err := b.Reader.Read(p)
	b.uncharged += n
	return n, err
}

// decodedBytes estimates the memory of decoding a body. The decoders of JSON stop at a number of values, but YAML is parsed
// whole before its values are counted.
func decodedBytes(body []byte, accepted []string) int {
	if !slices.Contains(accepted, MediaYAML) || json.Valid(body) {
		return min(budget.OfJSON(body), budget.MaxStructure)
	}
	const nodeBytes = 200
	nodes := 2 * bytes.Count(body, []byte(","))
	for _, start := range []string{"\n", "\r", ":", "- ", "-\t", "?", "[", "{"} {
		nodes += bytes.Count(body, []byte(start))
	}
	return nodes * nodeBytes
}

func tooLargeError(maxBytes int64) error {
	return core.Errorf(core.CodeTooLarge, "the request body is larger than %d bytes", maxBytes)
}

func checkMedia(header string, accepted []string) error {
	if header == "" {
		return nil
	}
	media, params, err := mime.ParseMediaType(header)
	if charset := params["charset"]; err == nil && (charset == "" || strings.EqualFold(charset, "utf-8")) && slices.Contains(accepted, media) {
		return nil
	}
	return core.Errorf(core.CodeMediaType, "the Content-Type %q is not supported: send %s in UTF-8", header, strings.Join(accepted, " or "))
}

// ReadObject reads a JSON object; an empty body is an empty object.
func ReadObject(w http.ResponseWriter, r *Request, accepted ...string) (map[string]any, error) {
	read := ReadBody
	if r.Method == http.MethodPatch {
		read = readResource
	}
	body, err := read(w, r, accepted...)
	if err != nil {
		return nil, err
	}
	object := map[string]any{}
	if len(bytes.TrimSpace(body)) == 0 {
		return object, nil
	}
	if r.Method == http.MethodPatch {
		return decodePatch(body)
	}
	if err := Decode(body, &object); err != nil {
		return nil, err
	}
	return object, nil
}
