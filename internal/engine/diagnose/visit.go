package diagnose

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/runtime/task"
)

// visit is the examination of one resource or object. The mutex of the inquiry guards its fields until done is closed.
type visit struct {
	key string
	// parent is the visit that led here, or nil for the subject.
	parent *visit
	// awaits holds the visits that this one has started or waited for.
	awaits []*visit
	// met holds the keys of everything that the examination has reached, directly or not.
	met    map[string]bool
	done   chan struct{}
	result *link
}

// path is the visit in progress, whose parents lead to the subject. It is nil before the subject.
type path = *visit

// contains reports whether a key belongs to the visit or to one of its parents.
func (v *visit) contains(key string) bool {
	for ; v != nil; v = v.parent {
		if v.key == key {
			return true
		}
	}
	return false
}

// holdsFor reports whether a finished visit would have the same result at the end of another path. A reference back into
// the path counts as ready, so the paths must agree in everything that the visit has met.
func (v *visit) holdsFor(p path) bool {
	for _, paths := range [][2]path{{p, v.parent}, {v.parent, p}} {
		for on := paths[0]; on != nil; on = on.parent {
			if v.met[on.key] && !paths[1].contains(on.key) {
				return false
			}
		}
	}
	return v.result != nil
}

// dependsOn reports whether v cannot finish before other has.
func (v *visit) dependsOn(other *visit, seen map[*visit]bool) bool {
	if v == other || seen[v] {
		return v == other
	}
	seen[v] = true
	return slices.ContainsFunc(v.awaits, func(next *visit) bool { return next.dependsOn(other, seen) })
}

// once returns the result of examine for a key. It calls examine again only for a key that is part of a cycle, whose result
// depends on where the cycle was entered. It returns nil for a reference back into the path, and beyond the limit.
func (q *inquiry) once(ctx context.Context, p path, key string, examine func(path) *link) *link {
	if p.contains(key) || ctx.Err() != nil {
		q.meet(p, map[string]bool{key: true})
		return nil
	}
	for i := 0; ; {
		v, isNew := q.nextVisit(p, key, &i)
		if v == nil {
			q.skip(fmt.Sprintf("everything after the first %d resources and objects", maxVisits))
			return nil
		}
		if isNew {
			v.run(examine)
		}
		if <-v.done; isNew || v.holdsFor(p) {
			q.meet(p, v.met)
			return v.result.clone()
		}
	}
}

func (v *visit) run(examine func(path) *link) {
	defer close(v.done)
	v.result = examine(v)
}

// nextVisit returns the first visit of a key from index *i on that p can wait for without a deadlock, and otherwise a new one
// or nil at the limit.
func (q *inquiry) nextVisit(p path, key string, i *int) (v *visit, isNew bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for earlier := q.visits[key]; v == nil && *i < len(earlier); *i++ {
		if !earlier[*i].dependsOn(p, map[*visit]bool{}) {
			v = earlier[*i]
		}
	}
	if isNew = v == nil; isNew {
		if q.visited++; q.visited > maxVisits {
			return nil, false
		}
		v = &visit{key: key, parent: p, met: map[string]bool{key: true}, done: make(chan struct{})}
		q.visits[key] = append(q.visits[key], v)
	}
	if p != nil {
		p.awaits = append(p.awaits, v)
	}
	return v, isNew
}

// meet records that the visit in progress has reached keys.
func (q *inquiry) meet(p path, keys map[string]bool) {
	if p != nil {
		q.mu.Lock()
		defer q.mu.Unlock()
		maps.Copy(p.met, keys)
	}
}

// clone copies a chain, so that its user may change it.
func (l *link) clone() *link {
	if l == nil {
		return nil
	}
	c := *l
	c.cause = l.cause.clone()
	return &c
}

// each calls do with every item, and returns the results in the order of the items. The calls run in parallel while the
// inquiry has goroutines left, and otherwise on that of the caller.
func each[T, R any](q *inquiry, items []T, do func(T) R) []R {
	results := make([]R, len(items))
	var wg task.Group
	for i, item := range items {
		if i == len(items)-1 || !q.takeGoroutine() {
			results[i] = do(item)
			continue
		}
		wg.Go(func() {
			defer q.goroutines.Add(-1)
			results[i] = do(item)
		})
	}
	wg.Wait()
	return results
}

func (q *inquiry) takeGoroutine() bool {
	if q.goroutines.Add(1) <= maxGoroutines {
		return true
	}
	q.goroutines.Add(-1)
	return false
}

// parallel runs functions like [each], and waits for them.
func (q *inquiry) parallel(functions ...func()) {
	each(q, functions, func(f func()) (none struct{}) { f(); return none })
}
