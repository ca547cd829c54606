package abandonment

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
)

func TestWhichArrivalSucceedsADeparture(t *testing.T) {
	left := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	db, orders := core.GroupID("g").Resource("Radius.Data/redisCaches", "db"), core.GroupID("g").Resource("Radius.Data/redisCaches", "orders")
	unchanged := func(*Departure, *State) {}

	for name, c := range map[string]struct {
		arrival time.Duration
		change  func(*Departure, *State)
		want    string
	}{
		"a renamed chart":          {-time.Second, unchanged, "from the data of db"},
		"a renamed release":        {3 * time.Hour, func(_ *Departure, s *State) { s.Release = "store" }, "from the data of db"},
		"installed, then removed":  {-time.Second, func(_ *Departure, s *State) { s.Release = "store" }, "from the data of db"},
		"the same without keeping": {-time.Second, func(d *Departure, s *State) { s.Release, d.KeepsData = "store", false }, ""},
		"an older neighbor":        {-2 * time.Hour, func(_ *Departure, s *State) { s.Release = "blog" }, ""},
		"an older Recipe":          {-2 * time.Hour, unchanged, ""},
		"after the window":         {25 * time.Hour, unchanged, ""},
		"installed together":       {-time.Minute, func(d *Departure, _ *State) { d.Data.Since = left.Add(-time.Second) }, ""},
		"never used":               {time.Second, func(d *Departure, _ *State) { d.Data.Unused, d.Data.Since = true, left }, ""},
		"too old to be unused":     {time.Second, func(d *Departure, _ *State) { d.Data.Unused = true }, "from the data of db"},
		"copied":                   {-time.Second, func(_ *Departure, s *State) { s.CopiedFrom = db }, ""},
		"reported by its workload": {-time.Second, func(_ *Departure, s *State) { s.Replaces = db }, ""},
		"a neighbor's return":      {time.Second, func(_ *Departure, s *State) { s.Reused, s.Release = true, "blog" }, ""},
		"a repeated rename":        {-time.Second, func(_ *Departure, s *State) { s.Reused = true }, "moves back"},
		"a quick rollback":         {-2 * time.Hour, func(d *Departure, _ *State) { d.Created, d.Data.Predecessor = left, orders }, "moves back"},
		"a rollback":               {-time.Second, func(d *Departure, s *State) { s.Reused, d.Data.Replaces = true, orders }, "moves back"},
	} {
		d := Departure{Resource: db, Time: left, Window: 24 * time.Hour, KeepsData: true, Data: State{
			Release: "shop", Since: left.AddDate(0, -1, 0), Stores: []Store{{Name: "db", Members: []string{"old"}}},
		}}
		s := State{Release: "shop", Stores: []Store{{Name: "orders", Members: []string{"new"}}}}
		c.change(&d, &s)
		for range 2 {
			s.Succeed(d, orders, left.Add(c.arrival), left)
		}
		if len(s.Moves) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(s.Moves), c.want) {
			t.Errorf("%s: got the moves %v, want %q", name, s.Moves, c.want)
		}
	}
}

func TestAnotherDatabaseIsAMoveUntilItsNameReturns(t *testing.T) {
	stores := []Store{{Name: "db", Members: []string{"volume"}}}
	s, earlier := State{Stores: stores}, "shop"
	for _, step := range []struct {
		database string
		moves    int
	}{{"shop", 0}, {"orders", 1}, {"blog", 2}, {"shop", 0}} {
		s.ObserveRun(Run{Stores: stores, EarlierDatabase: earlier, Database: step.database})
		if len(s.Moves) != step.moves {
			t.Errorf("after %s and %s: got the moves %v, want %d", earlier, step.database, s.Moves, step.moves)
		}
		earlier = step.database
	}
}

func TestAllDataThatAResourceLeavesStaysReportedUntilItIsBack(t *testing.T) {
	var s State
	for i, step := range []struct{ uses, left string }{{"a", ""}, {"b", "a"}, {"c", "a b"}, {"b", "a c"}, {"a", "c b"}} {
		s.ObserveRun(Run{Time: time.Unix(int64(i), 0), KeepsData: true, Stores: []Store{{Name: step.uses, Members: []string{step.uses}}}})
		var left []string
		for _, m := range s.Moves {
			left = append(left, namesOf(m.Left)...)
		}
		if got := strings.Join(left, " "); got != step.left {
			t.Errorf("step %d: got moves from %q, want from %q", i, got, step.left)
		}
	}
}

func TestLeavingUnusedDataWarnsOnceAndAddsNoMove(t *testing.T) {
	run := Run{Unused: true, Stores: []Store{{Name: "new", Members: []string{"new"}}}}
	for name, s := range map[string]State{
		"its own":         {Stores: []Store{{Name: "old", Members: []string{"old"}}}},
		"a predecessor's": {SucceedsUnused: true},
	} {
		if first, second := s.ObserveRun(run), s.ObserveRun(run); !first || second || len(s.Moves) > 0 {
			t.Errorf("%s: two runs warn %t and %t with the moves %v, want one warning and no move", name, first, second, s.Moves)
		}
	}
}
