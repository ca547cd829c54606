package httpclient

import (
	"io"
	"sync"

	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
)

const (
	// maxEventBytes limits the memory that the events of all watches of a process take, beyond a small one for each.
	maxEventBytes = 128 << 20
	// eventCopies is how many times the text of its largest event the decoders of a watch hold. They keep their buffers until it ends.
	eventCopies = 4
)

// processEvents is shared by all clients of clusters, because the number of clusters has no limit.
var processEvents = newEventMemory(maxEventBytes)

// eventMemory divides the memory for events among the clusters that send them.
type eventMemory struct {
	size  int
	mu    sync.Mutex
	usage *share.Usage
}

func newEventMemory(size int) *eventMemory {
	return &eventMemory{size: size, usage: share.NewUsage("bytes of watch events", size)}
}

// limit returns the body of a watch so that it fails if the events of its holder exceed their share.
func (m *eventMemory) limit(holder string, body io.ReadCloser) io.ReadCloser {
	return &eventBody{ReadCloser: body, memory: m, holder: holder}
}

type eventBody struct {
	io.ReadCloser
	memory  *eventMemory
	holder  string
	scanner budget.Scanner
	longest int
	err     error
	// The lock of memory guards held and closed, because a watch is closed while it is read.
	held   int
	closed bool
}

func (b *eventBody) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	n, err := b.ReadCloser.Read(p)
	b.scanner.Scan(p[:n])
	unfinished := b.scanner.Unfinished()
	b.longest = max(b.longest, unfinished)
	need := eventCopies * max(b.longest-budget.SmallAnswer, 0)
	if unfinished > budget.SmallAnswer {
		need += b.scanner.Structure()
	}
	switch fits, crowded := b.hold(need); {
	case b.scanner.Structure() > budget.MaxStructure:
		b.err = ErrTooManyValues
	case !fits:
		b.err = refuse("the events of its watches need more than their share of %d MiB", b.memory.size>>20)
	case crowded && unfinished <= len("\n"): // The client opens the watch again after its last event, with small buffers.
		b.err = io.EOF
		return n, err
	default:
		return n, err
	}
	return 0, b.err
}

// hold changes the bytes that the watch holds, if they fit. crowded means that it holds some, and its holder should give them back.
func (b *eventBody) hold(bytes int) (fits, crowded bool) {
	m := b.memory
	m.mu.Lock()
	defer m.mu.Unlock()
	if b.closed || bytes == 0 && b.held == 0 {
		return true, false
	}
	if bytes-b.held > m.usage.Left(b.holder) {
		return false, true
	}
	m.usage.Add(b.holder, bytes-b.held)
	b.held = bytes
	return true, bytes > 0 && m.usage.Held(b.holder) > m.usage.Left(b.holder)
}

func (b *eventBody) Close() error {
	b.memory.mu.Lock()
	b.memory.usage.Add(b.holder, -b.held)
	b.held, b.closed = 0, true
	b.memory.mu.Unlock()
	return b.ReadCloser.Close()
}
