package promises

import (
	"sync"

	"github.com/radial-project/radial/test/promises/oracle"
)

// upgradeBarrier lets the histories of an installation share its one upgrade.
type upgradeBarrier struct {
	// earlier is held by each history until it reaches its step upgrade, or ends.
	earlier sync.RWMutex
	once    sync.Once
}

// join delays the upgrade until the returned function is called.
func (b *upgradeBarrier) join() (arrive func()) {
	b.earlier.RLock()
	return sync.OnceFunc(b.earlier.RUnlock)
}

// awaitUpgrade replaces the programs and the manifests with this tree's, once no history needs the earlier ones.
func (s *Suite) awaitUpgrade() {
	s.barrier.once.Do(func() {
		s.barrier.earlier.Lock()
		defer s.barrier.earlier.Unlock()

		s.Upgrade(s.t)
		s.radialProgram = s.Executable(s.t, "radial")
	})
}

// checkUpgrade checks that the upgrade has changed nothing, that earlier plans can be approved, and that every owner can release.
func (r *run) checkUpgrade(p place) {
	for _, s := range []*site{r.sites["a"], r.sites["b"]} {
		if !s.exists {
			continue
		}

		p.site = s
		r.enter(p)
		before := r.judge(s, nil)
		if s.restless() == "" {
			r.report(oracle.Unchanged(oracle.Repetition, before, s.seen, "the upgrade")...)
		}

		r.approveAll(s)
		for _, o := range s.sortedOwners() {
			if len(o.design.items) > 0 {
				r.place.owner, r.approving = o, true
				r.release(o)
			}
		}
	}
}
