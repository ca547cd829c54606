package stack_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

func (b *fixture) remove(action stack.Action) stack.Outcome {
	b.Helper()
	out, err := b.m.Remove(b.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: action})
	if err != nil {
		b.Fatal(err)
	}
	return out
}

func refuseCalls(prefix string, code core.Code) func(string) error {
	return func(call string) error {
		if strings.HasPrefix(call, prefix) {
			return core.Errorf(code, "cannot %s", call)
		}
		return nil
	}
}

func TestObjectsOfAReplacedClusterStayManaged(t *testing.T) {
	for _, mode := range []stack.Mode{stack.DenyNone, stack.DenyDelete} {
		t.Run(string(mode), func(t *testing.T) {
			b := newFixture(t)
			b.must(templateOf("a", "b:a"), deny(mode))
			b.w.clusters[""] = "new"
			for range 2 {
				out := b.update(templateOf("a", "b:a"), deny(mode))
				if out.Failure == nil || !strings.Contains(out.Failure.Message, "detach") || managed(out.Record) != "a a b b" {
					t.Fatalf("got failure %v and managed %q, want advice to detach and a a b b", out.Failure, managed(out.Record))
				}
			}
			if out := b.remove(stack.Delete); out.Removed || managed(out.Record) != "a b" || strings.Contains(b.objects(), "new/a") {
				t.Fatalf("got failure %v, managed %q, objects %q, want only the old cluster's a b to remain", out.Failure,
					managed(out.Record), b.objects())
			}
			b.w.clusters[""] = "cluster-0"
			if out := b.remove(stack.Delete); !out.Removed || b.objects() != "" {
				t.Errorf("got failure %v and objects %q, want everything removed", out.Failure, b.objects())
			}
		})
	}
}

func TestFailedUpdateInAnotherClusterChangesNothing(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a"), deny(stack.DenyDelete))
	b.w.clusters[""], b.w.refuse = "new", refuseCalls("apply a", core.CodeForbidden)
	b.update(templateOf("a"), deny(stack.DenyDelete))
	b.w.clusters[""] = "cluster-0"
	if out := b.remove(stack.Delete); !out.Removed || b.objects() != "" {
		t.Errorf("got failure %v and objects %q, want everything removed", out.Failure, b.objects())
	}
}

func TestDetachAbandonsUnreachableCluster(t *testing.T) {
	for name, lose := range map[string]func(*fixture){
		"replaced": func(b *fixture) {
			b.must(templateOf("a", "b:a"), deny(stack.DenyDelete))
			b.w.clusters[""] = "new"
		},
		"unreachable": func(b *fixture) {
			b.must(templateOf("a", "b:a"), deny(stack.DenyDelete))
			b.w.refuse = refuseCalls("", core.CodeTarget)
		},
		"kubeconfig lost": func(b *fixture) {
			b.must(userOwned("a", "b:a"), withConfigParameter("config-of-own"), deny(stack.DenyDelete))
		},
	} {
		t.Run(name+", by deletion", func(t *testing.T) {
			b := newFixture(t)
			lose(b)
			before := b.objects()
			if b.remove(stack.Delete).Removed {
				t.Fatal("the stack was deleted without its objects")
			}
			if out := b.remove(stack.Detach); !out.Removed || b.objects() != before {
				t.Errorf("got failure %v and objects %q, want the stack removed and the objects unchanged", out.Failure, b.objects())
			}
		})
		t.Run(name+", by update", func(t *testing.T) {
			b := newFixture(t)
			lose(b)
			r := b.must(templateOf(), deny(stack.DenyDelete), func(u *stack.Update) { u.Unmanage = stack.Detach })
			if len(r.Resources)+len(r.Policies) != 0 || affected(r.Detached) != "a b" || r.Detached[0].Note == "" {
				t.Errorf("record = %+v, want a and b detached with a note and nothing managed", r)
			}
		})
	}
}

func TestDetachFailsWhenForbidden(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a"))
	b.w.refuse = refuseCalls("release", core.CodeForbidden)
	if out := b.remove(stack.Detach); out.Removed || managed(out.Record) != "a" {
		t.Errorf("outcome = %+v, want the stack to still manage a", out)
	}
}

func TestRefusedObjectsAreNotManaged(t *testing.T) {
	// After a lost response the object may exist, but its dependants cannot.
	for code, want := range map[core.Code]string{core.CodeInvalidTemplate: "a", core.CodeTarget: "a b"} {
		b := newFixture(t)
		b.w.refuse = refuseCalls("apply b", code)
		b.update(templateOf("a", "b", "c:b", "d:c"))
		if got := managed(b.update(templateOf("a", "b", "c:b", "d:c")).Record); got != want {
			t.Errorf("%s: managed %q, want %q", code, got, want)
		}
		if got := affected(b.must(templateOf()).Deleted); got != want {
			t.Errorf("%s: deleted %q, want %q", code, got, want)
		}
	}
}
