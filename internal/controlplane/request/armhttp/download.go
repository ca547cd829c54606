package armhttp

import (
	"fmt"
	"io"
	"net/http"
	"time"
)

// WriteDownload streams what write produces, for as long as the client keeps reading. An error after the first byte aborts the
// connection, so that a client cannot take a part for the whole.
func WriteDownload(w http.ResponseWriter, contentType string, write func(io.Writer) error) error {
	w.Header().Set("Content-Type", contentType)
	w.Header().Set("Cache-Control", "no-store")

	body := &download{w: w}
	err := write(body)
	if err != nil && body.started {
		panic(fmt.Errorf("%w: %w", http.ErrAbortHandler, err))
	}
	return err
}

type download struct {
	w       http.ResponseWriter
	started bool
}

// Write implements [io.Writer].
func (d *download) Write(b []byte) (int, error) {
	d.started = true
	_ = http.NewResponseController(d.w).SetWriteDeadline(time.Now().Add(writeTimeout))
	return d.w.Write(b)
}
