package stack_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
)

func deny(mode stack.Mode) func(*stack.Update) {
	return func(u *stack.Update) { u.Deny.Mode = mode }
}

func TestPoliciesFollowManagedResources(t *testing.T) {
	b := newFixture(t)
	r := b.must(templateOf("a"), deny(stack.DenyDelete))
	if len(r.Policies) != 4 || managed(r) != "a" || r.Resources[0].DenyStatus != "denyDelete" {
		t.Fatalf("got %d policies, managed %q and status %q, want 4, a and denyDelete", len(r.Policies), managed(r), r.Resources[0].DenyStatus)
	}
	for _, p := range r.Policies {
		if p.Identity == nil || p.Identity.UID == "" || p.Identity.ConfigID != "cluster-0" {
			t.Errorf("%s has identity %+v, want a uid and cluster-0", p.ID, p.Identity)
		}
	}
	// When the resources move to another cluster, the policies move too.
	r = b.must(templateWithImport("k", scoped, "a"), deny(stack.DenyWriteAndDelete))
	if got := b.objects(); strings.Contains(got, " radial-stack") || strings.Count(got, "cluster-1/radial-stack") != 2 ||
		r.Resources[0].DenyStatus != "denyWriteAndDelete" {
		t.Errorf("objects = %q, want two denyWriteAndDelete policies, in cluster-1 only", got) // A policy and its binding share a name.
	}
	r = b.must(templateWithImport("k", scoped, "a"))
	if b.objects() != "cluster-1/a" || len(r.Policies) != 0 || r.Resources[0].DenyStatus != "none" {
		t.Errorf("got objects %q, %d policies and status %q, want cluster-1/a, 0 and none", b.objects(), len(r.Policies),
			r.Resources[0].DenyStatus)
	}
}

func TestPoliciesAreRemovedAfterDeleteAndBeforeDetach(t *testing.T) {
	for action, want := range map[stack.Action][2]string{
		stack.Delete: {"delete a", "delete radial-stack"}, stack.Detach: {"delete radial-stack", "release a"},
	} {
		b := newFixture(t)
		b.must(templateOf("a"), deny(stack.DenyDelete))
		b.resetCalls()
		out, err := b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: action})
		if err != nil || !out.Removed {
			t.Fatalf("Remove = %+v, %v, want the stack removed", out, err)
		}
		first, last := -1, -1
		for i, c := range b.w.calls {
			if strings.HasPrefix(c, want[0]) {
				first = i
			}
			if last < 0 && strings.HasPrefix(c, want[1]) {
				last = i
			}
		}
		if first < 0 || last < 0 || first > last {
			t.Errorf("%s: calls = %v, want the order %q", action, b.w.calls, want)
		}
	}
}

// A killed run may not have recorded the uids of its policies.
func TestRemoveDeletesPoliciesWithoutRecordedUID(t *testing.T) {
	b := newFixture(t)
	b.s.saveFails = func(r stack.Record) error {
		if len(r.Policies) > 0 && r.Policies[0].Identity.UID != "" {
			return errKilled
		}
		b.s.record = r
		return nil
	}
	if _, err := b.try(templateOf("a"), deny(stack.DenyDelete)); err == nil {
		t.Fatal("the update succeeded, want it killed")
	}
	b.s.saveFails = nil
	out, err := b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Delete})
	if err != nil || !out.Removed || b.objects() != "" {
		t.Errorf("Remove = %+v, %v with objects %q, want everything removed", out, err, b.objects())
	}
}

func TestStackRemainsUsableWhenPoliciesAreForbidden(t *testing.T) {
	b := newFixture(t)
	b.w.refuse = func(call string) error {
		if strings.HasPrefix(call, "apply radial-stack") {
			return core.Errorf(core.CodeForbidden, "policies are forbidden")
		}
		return nil
	}
	out := b.update(templateOf("a"), deny(stack.DenyDelete))
	if out.Failure == nil || !strings.Contains(out.Failure.Error(), "may be unprotected") || out.Record.Resources[0].DenyStatus != "none" ||
		b.objects() != "a" {
		t.Errorf("got failure %v and resources %+v, want a reported as unprotected", out.Failure, out.Record.Resources)
	}
	// The stack can still be updated without deny settings, and deleted.
	b.w.refuse = func(call string) error {
		if strings.Contains(call, "radial-stack") {
			return core.Errorf(core.CodeForbidden, "policies are forbidden")
		}
		return nil
	}
	b.s.record = out.Record
	if out = b.update(templateOf("a", "b")); out.Failure != nil || b.objects() != "a b" {
		t.Errorf("update without deny settings = %v with objects %q, want success and a b", out.Failure, b.objects())
	}
	if out = b.update(templateOf("a"), deny(stack.DenyDelete)); out.Failure == nil {
		t.Error("the update with deny settings succeeded, want a failure")
	}
	b.s.record = out.Record
	if out, err := b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Delete}); err != nil || !out.Removed ||
		b.objects() != "" {
		t.Errorf("Remove = %+v, %v with objects %q, want everything removed", out.Failure, err, b.objects())
	}
}

func TestInvalidDenySettingsAreRejected(t *testing.T) {
	for name, c := range map[string]struct {
		d    stack.DenySettings
		want string
	}{
		"mode":       {stack.DenySettings{Mode: "all"}, "denyWriteAndDelete"},
		"principals": {stack.DenySettings{Mode: stack.DenyDelete, Principals: make([]string, 6)}, "at most 5"},
		"action":     {stack.DenySettings{Mode: stack.DenyDelete, Actions: []string{"apps/Deployment/read"}}, "write or delete"},
		"actions":    {stack.DenySettings{Mode: stack.DenyDelete, Actions: make([]string, 201)}, "at most 200"},
	} {
		b := newFixture(t)
		out := b.update(templateOf("a"), func(u *stack.Update) { u.Deny = c.d })
		if out.Failure == nil || !strings.Contains(out.Failure.Error(), c.want) || b.objects() != "" {
			t.Errorf("%s: got failure %v and objects %q, want a validation error and none", name, out.Failure, b.objects())
		}
	}
}
