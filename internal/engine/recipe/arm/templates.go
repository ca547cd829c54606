package arm

import (
	"crypto/sha256"
	"weak"

	"k8s.io/utils/lru"

	lang "github.com/radial-project/radial/internal/engine/template"
)

const maxSharedTemplates = 64

// templates lets the runs of one recipe share its parsed template. It finds a template by its text, which each run has fetched
// with its own credentials, and keeps none in memory that no run uses.
type templates struct{ byHash *lru.Cache }

func newTemplates() templates { return templates{lru.New(maxSharedTemplates)} }

func (s templates) parse(text []byte) (*lang.Template, error) {
	hash := sha256.Sum256(text)
	if shared, found := s.byHash.Get(hash); found {
		if t := shared.(weak.Pointer[lang.Template]).Value(); t != nil {
			return t, nil
		}
	}

	t, err := lang.Parse(text)
	if err != nil {
		return nil, err
	}
	s.byHash.Add(hash, weak.Make(t))
	return t, nil
}
