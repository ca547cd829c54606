package helmstorage

import (
	"cmp"
	"context"
	"iter"
	"time"
)

const (
	// defaultHistory is the number of revisions that Helm keeps by default. It also limits the gap after the deployed revision, where
	// Helm has pruned failed ones.
	defaultHistory = 10
	// A search finds any history that begins within maxScan revisions of its start, and one of the default length within maxStride.
	maxScan   = 1000
	maxStride = 5000
	// unknownRecheck is how long a release that was not found is not searched in full again.
	unknownRecheck = 10 * time.Minute
)

// Position returns the number of the newest revision that is known without a request, or 0. Store it for [History.Resume].
func (h *History) Position() int32 { return cmp.Or(h.found.Load(), h.hinted.Load()) }

// Resume makes the first search start at the position of an earlier process. A wrong position only costs requests.
func (h *History) Resume(position int32) {
	for old := h.hinted.Load(); position > old; old = h.hinted.Load() {
		h.hinted.CompareAndSwap(old, position)
	}
}

// Latest returns the newest revision, which may be unknown. Its cost depends only on the revisions since the history's position.
func (h *History) Latest(ctx context.Context, now time.Time) (Revision, error) {
	h.searching.Lock()
	defer h.searching.Unlock()

	inFull := !now.Before(h.unknownUntil)
	for number := range candidates(int(h.Position()), inFull) {
		v, err := h.Revision(ctx, number)
		if v.Known() {
			v, err = h.newestFrom(ctx, v)
		}
		if err != nil {
			return Revision{}, err
		}
		if v.Known() {
			h.found.Store(int32(v.Number))
			h.unknownUntil = time.Time{}
			return v, nil
		}
	}

	if inFull {
		h.unknownUntil = now.Add(unknownRecheck)
	}
	return Revision{}, nil
}

// candidates yields the numbers that a revision may have, each once and the likely ones first. The release may have been installed
// again, so they also start over at 1.
func candidates(position int, inFull bool) iter.Seq[int] {
	return func(yield func(int) bool) {
		tried := map[int]bool{0: true}
		try := func(number int) bool {
			repeated := tried[number]
			tried[number] = true
			return repeated || yield(number)
		}

		if !try(position) || !try(1) || !inFull {
			return
		}
		for _, start := range []int{position, 0} {
			for i := 1; i <= maxScan; i++ {
				if !try(start+i) || !try(start+min(i*defaultHistory, maxStride)) {
					return
				}
			}
		}
	}
}

// newestFrom follows the history from a revision to its end. Its steps double while the revisions are superseded.
func (h *History) newestFrom(ctx context.Context, v Revision) (Revision, error) {
	for step := 1; ; {
		next, err := h.Revision(ctx, v.Number+step)
		switch {
		case err != nil:
			return Revision{}, err
		case next.Status() == "superseded":
			v, step = next, 2*step
		case next.Known():
			v, step = next, 1
		case v.Status() == "superseded" && step > 1:
			step = 1
		case v.Status() == "deployed" && step < defaultHistory:
			step++
		default:
			return v, nil
		}
	}
}
