package armhttp

import (
	"fmt"
	"net/http"
	"time"

	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// flushBytes is how much of a streamed response is collected before it is sent.
const flushBytes = 64 << 10

// WriteEach streams a JSON object with a single field, the list of values that each yields. Memory use does not
// grow with the size of the response. An error is returned if nothing has been sent yet. A later error aborts the
// response, so that the client cannot mistake it for a complete one: WriteEach panics with an error that wraps both
// the cause and [http.ErrAbortHandler].
func WriteEach(w http.ResponseWriter, status int, field string, each func(yield func(any) error) error) error {
	return writeEach(w, status, field, func(yield func(any) error) (string, error) { return "", each(yield) })
}

// WritePage streams one page of a list like [WriteEach]. nextLink is empty on the last page.
func WritePage(w http.ResponseWriter, nextLink string, each func(yield func(any) error) error) error {
	return writeEach(w, http.StatusOK, "value", func(yield func(any) error) (string, error) { return nextLink, each(yield) })
}

// StreamPage is [WritePage] for a page whose end is not known in advance. each returns the position of the next page.
func StreamPage(w http.ResponseWriter, r *Request, each func(yield func(any) error) (next string, err error)) error {
	return writeEach(w, http.StatusOK, "value", func(yield func(any) error) (string, error) {
		next, err := each(yield)
		return r.NextLink(next), err
	})
}

func writeEach(w http.ResponseWriter, status int, field string, each func(yield func(any) error) (nextLink string, err error)) error {
	s := &listStream{w: w, status: status, pending: fmt.Appendf(nil, "{%s:[", jsonvalue.MustEncode(field))}
	nextLink, err := each(s.add)
	switch {
	case err != nil && s.started:
		panic(fmt.Errorf("%w: %w", http.ErrAbortHandler, err))
	case err != nil:
		return err
	}
	s.pending = append(s.pending, ']')
	if nextLink != "" {
		s.pending = fmt.Appendf(s.pending, `,"nextLink":%s`, jsonvalue.MustEncode(nextLink))
	}
	s.pending = append(s.pending, "}\n"...)
	_ = s.flush() // A disconnected client is not a server error.
	return nil
}

// listStream encodes the items of a response and sends them in pieces.
type listStream struct {
	w       http.ResponseWriter
	status  int
	pending []byte
	items   int
	started bool // The header has been sent.
}

func (s *listStream) add(v any) error {
	if s.items++; s.items > 1 {
		s.pending = append(s.pending, ',')
	}
	encoded, err := jsonvalue.Encode(v)
	if err != nil {
		return err
	}
	s.pending = append(s.pending, limitDepth(encoded)...)
	if s.items%1024 == 0 { // Extend the deadline while the client keeps reading.
		s.extendDeadline()
	}
	if len(s.pending) < flushBytes {
		return nil
	}
	return s.flush()
}

func (s *listStream) extendDeadline() {
	_ = http.NewResponseController(s.w).SetWriteDeadline(time.Now().Add(writeTimeout))
}

func (s *listStream) flush() error {
	if !s.started {
		s.started = true
		s.w.Header().Set("Content-Type", "application/json; charset=utf-8")
		s.extendDeadline()
		s.w.WriteHeader(s.status)
	}
	_, err := s.w.Write(s.pending)
	s.pending = s.pending[:0]
	return err
}

// WriteList writes an unpaginated list, encoding one item at a time.
func WriteList[T any](w http.ResponseWriter, items []T) error { return WriteListPage(w, items, "") }

// WriteListPage is [WriteList] for one page of a list.
func WriteListPage[T any](w http.ResponseWriter, items []T, nextLink string) error {
	return WritePage(w, nextLink, func(yield func(any) error) error {
		for _, item := range items {
			if err := yield(item); err != nil {
				return err
			}
		}
		return nil
	})
}
