package httpclient

import (
	"io"
	"net/http"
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
