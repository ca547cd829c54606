package arm

import (
	"crypto/sha256"
	"weak"

	"k8s.io/utils/lru"

	lang "github.com/radial-project/radial/internal/engine/template"
)

const (
	maxSharedTemplates = 64
	// maxRetainedTemplates and maxRetainedBytes, the size of each text, bound the memory of the templates that no run uses.
	maxRetainedTemplates = 4
	maxRetainedBytes     = 256 << 10
)

// templates lets the runs of one recipe share its parsed template, which holds no evaluated value. It finds a template by its text, which
// each run has fetched with its own credentials.
type templates struct {
	// byHash has weak pointers, so it keeps no template in memory.
	byHash *lru.Cache
	// retained keeps the templates that were used last, so that the next run need not parse one again after a garbage collection.
	retained *lru.Cache
}

func newTemplates() templates {
	return templates{byHash: lru.New(maxSharedTemplates), retained: lru.New(maxRetainedTemplates)}
}

func (s templates) parse(text []byte) (t *lang.Template, err error) {
	hash := sha256.Sum256(text)
	if shared, found := s.byHash.Get(hash); found {
		t = shared.(weak.Pointer[lang.Template]).Value()
	}

	if t == nil {
		t, err = lang.Parse(text)
		if err != nil {
			return nil, err
		}
		s.byHash.Add(hash, weak.Make(t))
	}

	if len(text) <= maxRetainedBytes {
		s.retained.Add(hash, t)
	}
	return t, nil
}
