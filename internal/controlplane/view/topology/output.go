package topology

import (
	"bufio"
	"net/http"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
)

const (
	// heartbeat is the interval between the empty events of a stream, and the time within which a write must succeed.
	heartbeat = 15 * time.Second
	// nodesPerEvent keeps the lines of a large snapshot short enough for any client.
	nodesPerEvent = 500
)

// buffers are held only while a stream is writing.
var buffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 4<<10) }}

// output is the response of a stream.
type output struct {
	w       http.ResponseWriter
	control *http.ResponseController
}

func newOutput(w http.ResponseWriter) output {
	armhttp.SetStreamHeaders(w, "application/x-ndjson")
	return output{w, http.NewResponseController(w)}
}

// send calls write and flushes its output. A client that stops reading is disconnected.
func (o *output) send(write func(*bufio.Writer)) error {
	out := buffers.Get().(*bufio.Writer)
	defer func() {
		out.Reset(nil)
		buffers.Put(out)
		_ = o.control.SetWriteDeadline(time.Time{}) // In HTTP/2 an expired deadline resets the stream, even an idle one.
	}()
	out.Reset(o)
	write(out)
	if err := out.Flush(); err != nil {
		return err
	}
	return o.control.Flush()
}

// Write gives each write its own deadline, so that a large snapshot survives a slow network.
func (o *output) Write(p []byte) (int, error) {
	_ = o.control.SetWriteDeadline(time.Now().Add(heartbeat))
	return o.w.Write(p)
}
