package armhttp

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// MaxBody is the largest body that a request may have, in bytes.
const MaxBody = 1 << 20

// BodyTimeout is how long a client may take to send its body, so that a slow
// one does not hold a connection for ever.
const BodyTimeout = 30 * time.Second

// Media types of request bodies.
const (
	MediaJSON       = "application/json"
	MediaMergePatch = "application/merge-patch+json"
	MediaYAML       = "application/yaml"
)

// ReadBody reads the whole body: 413 above MaxBody, 415 for a media type that is
// not among those accepted. No Content-Type at all reads as the first.
func ReadBody(w http.ResponseWriter, r *Request, accepted ...string) ([]byte, error) {
	return ReadLarge(w, r, MaxBody, accepted...)
}

// ReadLarge is ReadBody with another bound, in bytes, for routes whose bodies are
// documents.
func ReadLarge(w http.ResponseWriter, r *Request, most int64, accepted ...string) ([]byte, error) {
	if err := checkMedia(r.Header.Get("Content-Type"), accepted); err != nil {
		return nil, err
	}
	if r.ContentLength > most {
		return nil, tooLarge(most)
	}
	// Not every writer knows deadlines (a test's recorder): then there is none.
	control := http.NewResponseController(w)
	_ = control.SetReadDeadline(time.Now().Add(BodyTimeout))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, most))
	var limit *http.MaxBytesError
	switch {
	case errors.As(err, &limit):
		return nil, tooLarge(most)
	case err != nil:
		return nil, core.Errorf(core.CodeBadRequest, "the request's body could not be read to its end: %v", err)
	}
	// After a failure the deadline stays: net/http reads the rest of the body before it answers.
	_ = control.SetReadDeadline(time.Time{})
	return body, nil
}

func tooLarge(most int64) error {
	return core.Errorf(core.CodeTooLarge, "the request's body is larger than %d bytes", most)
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
	body, err := ReadBody(w, r, accepted...)
	if err != nil {
		return nil, err
	}
	object := map[string]any{}
	if len(bytes.TrimSpace(body)) == 0 {
		return object, nil
	}
	if r.Method == http.MethodPatch {
		return DecodePatch(body)
	}
	if err := Decode(body, &object); err != nil {
		return nil, err
	}
	return object, nil
}
