package stack_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

func (b *bench) remove(action stack.Action) stack.Outcome {
	b.Helper()
	out, err := b.m.Remove(b.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: action})
	if err != nil {
		b.Fatal(err)
	}
	return out
}

func refusing(prefix string, code core.Code) func(string) error {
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
			b := newBench(t)
			b.must(of("a", "b:a"), deny(mode))
			b.w.clusters[""] = "new"
			for range 2 {
				out := b.update(of("a", "b:a"), deny(mode))
				if out.Failure == nil || !strings.Contains(out.Failure.Message, "detach") || managed(out.Record) != "a a b b" {
					t.Fatalf("failure %v, managed %q", out.Failure, managed(out.Record))
				}
			}
			if out := b.remove(stack.Delete); out.Removed || managed(out.Record) != "a b" || strings.Contains(b.objects(), "new/a") {
				t.Fatalf("failure %v, managed %q, objects %q", out.Failure, managed(out.Record), b.objects())
			}
			b.w.clusters[""] = "cluster-0"
			if out := b.remove(stack.Delete); !out.Removed || b.objects() != "" {
				t.Errorf("failure %v, objects %q", out.Failure, b.objects())
			}
		})
	}
}

func TestFailedUpdateInAnotherClusterChangesNothing(t *testing.T) {
	b := newBench(t)
	b.must(of("a"), deny(stack.DenyDelete))
	b.w.clusters[""], b.w.refuse = "new", refusing("apply a", core.CodeForbidden)
	b.update(of("a"), deny(stack.DenyDelete))
	b.w.clusters[""] = "cluster-0"
	if out := b.remove(stack.Delete); !out.Removed || b.objects() != "" {
		t.Errorf("failure %v, objects %q", out.Failure, b.objects())
	}
}

func TestDetachGivesUpALostCluster(t *testing.T) {
	for name, lose := range map[string]func(*bench){
		"replaced": func(b *bench) {
			b.must(of("a", "b:a"), deny(stack.DenyDelete))
			b.w.clusters[""] = "new"
		},
		"not answering": func(b *bench) {
			b.must(of("a", "b:a"), deny(stack.DenyDelete))
			b.w.refuse = refusing("", core.CodeTarget)
		},
		"kubeconfig lost": func(b *bench) {
			b.must(userOwned("a", "b:a"), with("config-of-mine"), deny(stack.DenyDelete))
		},
	} {
		t.Run(name+", by deletion", func(t *testing.T) {
			b := newBench(t)
			lose(b)
			before := b.objects()
			if b.remove(stack.Delete).Removed {
				t.Fatal("the stack was deleted without its objects")
			}
			if out := b.remove(stack.Detach); !out.Removed || b.objects() != before {
				t.Errorf("failure %v, objects %q", out.Failure, b.objects())
			}
		})
		t.Run(name+", by update", func(t *testing.T) {
			b := newBench(t)
			lose(b)
			r := b.must(of(), deny(stack.DenyDelete), func(u *stack.Update) { u.Unmanage = stack.Detach })
			if len(r.Resources)+len(r.Policies) != 0 || affected(r.Detached) != "a b" || r.Detached[0].Note == "" {
				t.Errorf("record %+v", r)
			}
		})
	}
}

func TestDetachDoesNotGiveUpWhatIsForbidden(t *testing.T) {
	b := newBench(t)
	b.must(of("a"))
	b.w.refuse = refusing("release", core.CodeForbidden)
	if out := b.remove(stack.Detach); out.Removed || managed(out.Record) != "a" {
		t.Errorf("outcome %+v", out)
	}
}

func TestRefusedObjectsAreNotManaged(t *testing.T) {
	// After a lost answer the object may exist, but its dependants cannot.
	for code, want := range map[core.Code]string{core.CodeInvalidTemplate: "a", core.CodeTarget: "a b"} {
		b := newBench(t)
		b.w.refuse = refusing("apply b", code)
		b.update(of("a", "b", "c:b", "d:c"))
		if got := managed(b.update(of("a", "b", "c:b", "d:c")).Record); got != want {
			t.Errorf("%s: managed %q, want %q", code, got, want)
		}
		if got := affected(b.must(of()).Deleted); got != want {
			t.Errorf("%s: deleted %q, want %q", code, got, want)
		}
	}
}
