package auth

import (
	"context"
	"errors"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// countingLister returns a list of assignments and counts how often it is read.
type countingLister struct {
	Store
	list  []core.Resource
	reads int
	err   error
}

func (s *countingLister) List(_ context.Context, q store.Query) (store.Page, error) {
	if q.Type != TypeRoleAssignment {
		return store.Page{}, nil
	}
	s.reads++
	return store.Page{Resources: s.list}, s.err
}

func TestAssignmentsReloadOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	assignment := func(name, properties string) core.Resource {
		return core.Resource{ID: id(group + "/providers/System.Authorization/roleAssignments/" + name), Properties: []byte(properties)}
	}
	s, b := &countingLister{}, changefeed.New()
	invalid := 0
	a := NewAssignments(s, b, func(core.ID, error) { invalid++ }, newAssignment("user:fixed", Reader, plane))
	may := func(name string) bool {
		t.Helper()
		g, err := a.Grants(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return g.Decide(Identity{Name: name}, Access{Read, id(redis)}).Allowed
	}
	if may("alice") || !may("fixed") || s.reads != 1 {
		t.Fatalf("got %d reads at the start, want 1 with only the static assignment in effect", s.reads)
	}
	s.list = []core.Resource{
		assignment("a", `{"principal":{"kind":"user","name":"alice"},"role":"Reader"}`), assignment("broken", `{"role":"Reader"}`),
	}
	b.Publish([]store.Change{{Seq: 1, ID: id(redis)}})
	if may("alice") || s.reads != 1 {
		t.Errorf("got %d reads after an unrelated change, want 1 and alice still denied", s.reads)
	}
	b.Publish([]store.Change{{Seq: 2, ID: s.list[0].ID}})
	if !may("alice") || s.reads != 2 || invalid != 1 {
		t.Errorf("got %d reads and %d invalid assignments after a change, want 2 and 1, and alice allowed", s.reads, invalid)
	}
	s.list, s.err = nil, errors.New("disk failure")
	b.Publish([]store.Change{{Seq: 3, ID: id(assign), Deleted: true}})
	if _, err := a.Grants(t.Context()); !core.IsCode(err, core.CodeUnavailable) {
		t.Errorf("got %v from a failing store, want ServiceUnavailable", err)
	}
	s.err = nil
	if may("alice") || !may("fixed") {
		t.Error("after the deletion, want alice denied and the static assignment still in effect")
	}
	// A subscriber that has missed changes reloads the assignments.
	reads := s.reads
	flood := make([]store.Change, 10000)
	for n := range flood {
		flood[n] = store.Change{Seq: int64(10 + n), ID: id(redis)}
	}
	b.Publish(flood)
	if may("alice"); s.reads != reads+1 {
		t.Errorf("got %d reads after a gap in the feed, want 1", s.reads-reads)
	}
}

func BenchmarkDecide(b *testing.B) {
	var list []Assignment
	for n := range 10000 {
		list = append(list, newAssignment("user:u"+string(rune('a'+n%26))+string(rune('a'+n/26%26)), Reader, group))
	}
	list = append(list, newAssignment("group:team", Contributor, group))
	g := newGrants(list)
	identity := Identity{Name: "alice", Groups: []string{"a", "b", "c", "team"}}
	a := Access{Write, id(redis)}
	for b.Loop() {
		if !g.Decide(identity, a).Allowed {
			b.Fatal("denied")
		}
	}
}
