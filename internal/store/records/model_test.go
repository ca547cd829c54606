package records

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// Two replicas share a store, and their feeds lag, overflow and lose changes. A cache may be behind the store, but never behind
// what its replica has written, has been notified of or has returned before.
func TestCachesOfTwoReplicasFollowTheModel(t *testing.T) {
	for name, withoutUpdate := range map[string]bool{"updating what has changed": false, "loading everything": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newModel(t, fuzztest.Rand(t), withoutUpdate)
			for range 500 {
				m.step()
			}

			for _, r := range m.replicas {
				r.deliver(len(r.backlog))
				m.check(r)
			}
		})
	}
}

var (
	names     = []string{"a", "b", "c", "d", "e"}
	errOutage = errors.New("the store does not answer")
)

func versionOf(r Record[note]) int { return r.Summary.Version }

type model struct {
	t        *testing.T
	random   *rand.Rand
	replicas []*replica
	// direct reaches the store without faults, and notifies no replica.
	direct Table[note]
	// history lists the versions that each record has had. 0 means that it did not exist.
	history map[string][]int
	// lastCommit holds the changes of the newest write.
	lastCommit []store.Change
}

// commit is a write, with its position in the history of its record.
type commit struct {
	name     string
	position int
	changes  []store.Change
}

type replica struct {
	store   *faultyStore
	table   Table[note]
	cache   *changefeed.Cache[map[string]int]
	backlog []commit

	// oldest is the first position in each history that the cache may still return.
	oldest map[string]int
	// mayRead is false while nothing has happened that gives the cache a reason to read the store.
	mayRead bool
	// returned is the last value of the cache, and copied is what that contained then.
	returned, copied map[string]int
}

func newModel(t *testing.T, random *rand.Rand, withoutUpdate bool) *model {
	m := &model{t: t, random: random, history: map[string][]int{}}
	m.direct = newTable(t, func(changes []store.Change) { m.lastCommit = changes })
	for _, name := range names {
		m.history[name] = []int{0}
	}

	for range 2 {
		r := &replica{store: &faultyStore{Store: m.direct.Store}, table: m.direct, oldest: map[string]int{}, mayRead: true}
		r.table.Store, r.table.Feed = r.store, changefeed.New()
		if withoutUpdate {
			r.cache = changefeed.NewCache(r.table.Feed, changefeed.Source[map[string]int]{
				Concerns: func(c store.Change) bool { return r.table.contains(c.ID) },
				Load:     source[note, int]{r.table, versionOf}.load,
			})
		} else {
			r.cache = NewCache(r.table, versionOf)
		}
		m.replicas = append(m.replicas, r)
	}
	return m
}

func (m *model) step() {
	r := m.replicas[m.random.IntN(len(m.replicas))]
	unrelated := []store.Change{{ID: target}}

	switch n := m.random.IntN(100); {
	case n < 25:
		m.write(r)
	case n < 40:
		r.deliver(m.random.IntN(len(r.backlog) + 1))
	case n < 45:
		r.reset()
	case n < 46: // The delivered changes leave the ring before the cache has read them.
		r.deliver(len(r.backlog))
		r.table.Feed.Publish(slices.Repeat(unrelated, 10000))
		r.mayRead = true
	case n < 50:
		r.table.Feed.Hint(unrelated)
		r.table.Feed.Publish(unrelated)
	default:
		r.store.afterRead = func() error { return m.disturb(r) }
		m.check(r)
		r.store.afterRead = nil
	}
}

// disturb sometimes fails a read of a cache, or outdates what it has just read.
func (m *model) disturb(r *replica) error {
	switch m.random.IntN(10) {
	case 0:
		return errOutage
	case 1:
		m.write(r)
	case 2:
		m.write(m.replicas[0])
		r.deliver(len(r.backlog))
	case 3:
		m.write(m.replicas[1])
		r.reset()
	}
	return nil
}

// write lets a replica create, update or remove a record. Either the store's hint or the table tells the cache.
func (m *model) write(r *replica) {
	ctx, name := m.t.Context(), names[m.random.IntN(len(names))]
	table, hinted := r.table, m.random.IntN(2) == 0
	if hinted {
		table = m.direct
	}
	r.store.losesAnswers = m.random.IntN(4) == 0

	position := len(m.history[name])
	version := position
	stored, err := m.direct.Get(ctx, name)
	switch {
	case err != nil:
		_, err = table.Put(ctx, table.NewRow(name, owner), note{version})
	case m.random.IntN(3) == 0:
		version = 0
		err = table.Remove(ctx, stored.Row)
	default:
		_, err = table.Put(ctx, stored.Row, note{version})
	}
	if err != nil && !errors.Is(err, errOutage) {
		m.t.Fatal(err)
	}

	c := commit{name, position, m.lastCommit}
	m.history[name] = append(m.history[name], version)
	for _, each := range m.replicas {
		each.backlog = append(each.backlog, c)
	}
	if hinted {
		r.table.Feed.Hint(c.changes)
	}
	r.mustSee(c)
}

// check compares the value of a cache with the model.
func (m *model) check(r *replica) {
	oldest := maps.Clone(r.oldest)
	mayRead, reads := r.mayRead, r.store.reads
	r.mayRead = false

	got, err := r.cache.Get(m.t.Context())
	if !mayRead && r.store.reads > reads {
		m.t.Fatal("the cache has read the store although nothing has changed")
	}
	if !maps.Equal(r.returned, r.copied) {
		m.t.Fatalf("an earlier value has changed from %v to %v", r.copied, r.returned)
	}
	if errors.Is(err, errOutage) {
		r.mayRead = true
		return
	}
	must(0, err)

	for _, name := range names {
		allowed := m.history[name][oldest[name]:]
		i := slices.Index(allowed, got[name])
		if i < 0 {
			m.t.Fatalf("got version %d of %s, want one of %v", got[name], name, allowed)
		}
		r.oldest[name] = max(r.oldest[name], oldest[name]+i)
	}
	r.returned, r.copied = got, maps.Clone(got)
}

func (r *replica) mustSee(c commit) {
	r.oldest[c.name] = max(r.oldest[c.name], c.position)
	r.mayRead = true
}

// deliver publishes the first n commits of the backlog.
func (r *replica) deliver(n int) {
	for _, c := range r.backlog[:n] {
		r.table.Feed.Publish(c.changes)
		r.mustSee(c)
	}
	r.backlog = r.backlog[n:]
}

// reset publishes a reset in place of the backlog.
func (r *replica) reset() {
	for _, c := range r.backlog {
		r.mustSee(c)
	}
	r.backlog = nil
	r.mayRead = true
	r.table.Feed.Publish([]store.Change{{Kind: store.ChangeReset}})
}

// faultyStore counts reads, and fails calls after the store has carried them out.
type faultyStore struct {
	store.Store
	reads        int
	afterRead    func() error
	losesAnswers bool
}

func (s *faultyStore) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	r, op, err := s.Store.Get(ctx, id)
	return r, op, s.endRead(err)
}

func (s *faultyStore) List(ctx context.Context, q store.Query) (store.Page, error) {
	page, err := s.Store.List(ctx, q)
	return page, s.endRead(err)
}

func (s *faultyStore) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	return s.endWrite(s.Store.Accept(ctx, w))
}

func (s *faultyStore) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	return s.endWrite(s.Store.AcceptDelete(ctx, d))
}

func (s *faultyStore) endRead(err error) error {
	s.reads++
	if s.afterRead == nil {
		return err
	}
	if fault := s.afterRead(); fault != nil {
		return fault
	}
	return err
}

func (s *faultyStore) endWrite(r core.Resource, err error) (core.Resource, error) {
	if err == nil && s.losesAnswers {
		return core.Resource{}, errOutage
	}
	return r, err
}
