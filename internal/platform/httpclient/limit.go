package httpclient

import (
	"context"
	"io"
	"net/http"

	"github.com/radial-project/radial/internal/runtime/budget"
)

// sizeLimit is a transport whose response bodies fail after maxBytes.
type sizeLimit struct {
	next     http.RoundTripper
	maxBytes int64
}

func (t sizeLimit) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusSwitchingProtocols {
		// The body would be the bare connection, which no deadline interrupts.
		_ = response.Body.Close()
		return nil, refuse("it switches to a protocol other than HTTP")
	}
	response.Body = limitedBody{http.MaxBytesReader(nil, response.Body, t.maxBytes)}
	return response, nil
}

// CloseIdleConnections is called by [http.Client.CloseIdleConnections].
func (t sizeLimit) CloseIdleConnections() {
	if next, ok := t.next.(interface{ CloseIdleConnections() }); ok {
		next.CloseIdleConnections()
	}
}

// limitedBody replaces the error of [http.MaxBytesReader], whose message refers to a request.
type limitedBody struct{ io.ReadCloser }

func (b limitedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if tooLarge, ok := err.(*http.MaxBytesError); ok {
		err = refuse("its response has more than %d bytes", tooLarge.Limit)
	}
	return n, err
}

// BoundJSON returns the body of a JSON response so that it fails before it has delivered more objects and arrays than may
// be decoded. It charges the budget of ctx for a large response.
func BoundJSON(ctx context.Context, body io.ReadCloser) io.ReadCloser {
	return &jsonBody{ReadCloser: body, budget: budget.ForAnswers(ctx), uncharged: -budget.SmallAnswer}
}

type jsonBody struct {
	io.ReadCloser
	scanner   budget.Scanner
	budget    *budget.Budget
	uncharged int
	err       error
}

// ErrTooManyValues is the error of a body of [BoundJSON] that cannot be decoded within the limit. It matches [ErrRefused].
var ErrTooManyValues = refuse("its response has too many values")

func (b *jsonBody) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.ReadCloser.Read(p)
	if b.uncharged += 2*n + b.scanner.Scan(p[:n]); b.scanner.Structure() > budget.MaxStructure {
		b.err = ErrTooManyValues
	} else if b.uncharged > 0 {
		if refusal := b.budget.Charge(b.uncharged); refusal != nil {
			b.err = &safeError{refusal.Error(), refusal}
		}
		b.uncharged = 0
	}
	if b.err != nil {
		return 0, b.err
	}
	return n, err
}
