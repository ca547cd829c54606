package deploy

import (
	"crypto/sha256"
	"fmt"

	"github.com/radial-project/radial/internal/engine/template"
)

// maxFetchedBytes limits what [Fetched] adds to the stored inputs of a run.
const maxFetchedBytes = 4 << 20

// Fetched holds the linked files that were read to admit a request, so that its run deploys those and need not wait for them again.
// The keys are hashes, because a link may contain a token.
type Fetched map[string][]byte

// Get returns the file of a link, or nil.
func (f Fetched) Get(l template.Link) []byte { return f[linkKey(l)] }

// Add keeps the file of a link if there is room for it.
func (f Fetched) Add(l template.Link, text []byte) {
	size := len(text)
	for _, kept := range f {
		size += len(kept)
	}
	if size <= maxFetchedBytes {
		f[linkKey(l)] = text
	}
}

func linkKey(l template.Link) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %q %q", l.URI, l.ID, l.QueryString)))
}
