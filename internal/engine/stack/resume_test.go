package stack_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

var errKilled = core.Errorf(core.CodeFenced, "simulated kill")

// The process is killed after deploying but before saving the record.
func TestUpdateRecoversResourcesFromJournal(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a"))
	b.s.saveFails = func(stack.Record) error { return errKilled }
	if _, err := b.try(templateOf("a", "b")); !errors.Is(err, errKilled) {
		t.Fatalf("error = %v, want the simulated kill", err)
	}
	if b.objects() != "a b" || managed(b.s.record) != "a" {
		t.Fatalf("got objects %q and managed %q, want a b and a", b.objects(), managed(b.s.record))
	}
	b.s.saveFails = nil
	r := b.must(templateOf("a"))
	if b.objects() != "a" || managed(r) != "a" || affected(r.Deleted) != "b" {
		t.Errorf("got objects %q, managed %q, deleted %q, want a, a and b", b.objects(), managed(r), affected(r.Deleted))
	}
	// A recreated object has a different uid than the one in the record.
	b.s.saveFails = func(stack.Record) error { return errKilled }
	delete(b.w.objects, "cluster-0/a")
	if _, err := b.try(templateOf("a")); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	b.s.saveFails = nil
	if b.must(templateOf()); b.objects() != "" {
		t.Errorf("objects = %q, want none", b.objects())
	}
}

// Both a resumed run and a new run must reach the result of an uninterrupted update.
func TestUpdateConvergesAfterKillAtAnyWrite(t *testing.T) {
	simulate := func(t *testing.T, kill int, resume bool) (writes int, end string) {
		b := newFixture(t)
		b.must(templateOf("a", "b:a", "c:b", "d"))
		die := func() error {
			if writes++; writes == kill {
				return errKilled
			}
			return nil
		}
		b.s.noteFails = die
		b.s.saveFails = func(stack.Record) error { return die() }
		b.run = "the-run"
		_, err := b.try(templateOf("d", "e", "f:e"), deny(stack.DenyDelete))
		if killed := errors.Is(err, errKilled); killed != (kill <= writes && kill > 0) || err != nil && !killed {
			t.Fatalf("kill at write %d of %d: unexpected result %v", kill, writes, err)
		}
		b.s.noteFails, b.s.saveFails = nil, nil
		if err != nil {
			if !resume {
				b.run = "another-run"
			}
			b.must(templateOf("d", "e", "f:e"), deny(stack.DenyDelete))
		}
		raw, err := json.Marshal(b.s.record.Policies)
		if err != nil {
			t.Fatal(err)
		}
		return writes, fmt.Sprint(b.objects(), "; ", managed(b.s.record), "; ", len(b.s.journal), b.s.record.State,
			strings.Count(string(raw), `"uid"`))
	}
	total, want := simulate(t, 0, true)
	if total < 5 || !strings.Contains(want, "d e f radial-stack-") {
		t.Fatalf("got %d writes and state %s, want at least 5 and d e f with policies", total, want)
	}
	for kill := 1; kill <= total; kill++ {
		for _, resume := range []bool{true, false} {
			if _, got := simulate(t, kill, resume); got != want {
				t.Errorf("killed at write %d (resumed: %t): got %s, want %s", kill, resume, got, want)
			}
		}
	}
}

func TestRemoveConvergesAfterKillAtAnyWrite(t *testing.T) {
	simulate := func(t *testing.T, kill int) int {
		b := newFixture(t)
		b.must(templateOf("a", "b:a", "c:b"), deny(stack.DenyDelete))
		writes := 0
		die := func() error {
			if writes++; writes == kill {
				return errKilled
			}
			return nil
		}
		b.s.noteFails = die
		b.s.saveFails = func(stack.Record) error { return die() }
		out, err := b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Delete})
		if err != nil {
			b.s.noteFails, b.s.saveFails = nil, nil
			out, err = b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Delete})
		}
		if err != nil || !out.Removed || b.objects() != "" {
			t.Errorf("killed at write %d: Remove = %+v, %v with objects %q, want everything removed", kill, out, err, b.objects())
		}
		return writes
	}
	total := simulate(t, 0)
	if total < 2 {
		t.Fatalf("got %d writes, want at least 2", total)
	}
	for kill := 1; kill <= total; kill++ {
		simulate(t, kill)
	}
}

func TestResumedRunDoesNotReapplyResources(t *testing.T) {
	b := newFixture(t)
	b.run = "one"
	b.s.saveFails = func(stack.Record) error { return errKilled }
	if _, err := b.try(templateOf("a", "b")); !errors.Is(err, errKilled) {
		t.Fatal(err)
	}
	b.s.saveFails = nil
	b.must(templateOf("a", "b"))
	if got := b.calls("apply"); len(strings.Fields(got)) != 2 {
		t.Errorf("applied %q, want a and b once each", got)
	}
}
