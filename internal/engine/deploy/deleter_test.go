package deploy

import (
	"cmp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
)

// nestingTarget says that the object "a-b" is inside "a", and that "a-lock" protects "a".
type nestingTarget struct{ extension.Target }

func (nestingTarget) Relations(ref extension.Ref) (r extension.Relations) {
	r.Name, r.Lock = ref.ID.Name(), strings.HasSuffix(ref.ID.Name(), "-lock")
	for name := r.Name; strings.Contains(name, "-"); {
		name = name[:strings.LastIndexByte(name, '-')]
		r.Containers = append(r.Containers, core.KubernetesID("main", "ns", "core", "ConfigMap", name))
	}
	return r
}

func TestTargetTellsWhatContainsAResource(t *testing.T) {
	for name, c := range map[string]struct {
		kept, deletions, left string
	}{
		"a lock goes first, and content before its container": {deletions: "a-lock a-b-c a-b a z"},
		"content that is kept keeps all that contains it":     {kept: "a-b-c", deletions: "a-lock z", left: "a a-b a-b-c"},
		"a container that is kept does not keep its content":  {kept: "a", deletions: "a-lock a-b-c a-b z", left: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.base.Owner = owner
			s.e.useResolver(resolverFunc(func(scope extension.Scope, _ extension.Secrets) (extension.Target, error) {
				target, err := s.backend.Resolve(t.Context(), nil, scope, nil)
				return nestingTarget{target}, err
			}))
			// The declared dependencies of the container contradict what it contains.
			_, err := s.applyItems(givenConfigMap("a", "", "a-b", "z"), givenConfigMap("a-b", "", "a-lock"), givenConfigMap("a-b-c", ""),
				givenConfigMap("a-lock", ""), givenConfigMap("z", ""))
			if err != nil {
				t.Fatal(err)
			}
			q := applier.RemoveRequest{Outputs: s.j.previous(), Record: s.j.record, Cause: deletion.OwnerDeleted, Keep: map[string]deletion.Keep{
				core.KubernetesID("main", "ns", "core", "ConfigMap", c.kept).Key(): deletion.Existing,
			}}
			if _, err := s.e.Remove(t.Context(), q); err != nil {
				t.Fatal(err)
			}
			if got := strings.ReplaceAll(strings.Join(s.backend.calls("delete"), " "), "delete main/ns/", ""); got != c.deletions {
				t.Errorf("deleted %q, want %q", got, c.deletions)
			}
			if got := strings.ReplaceAll(s.backend.names(), "main/ns/", ""); got != c.left || len(s.j.previous()) > 0 {
				t.Errorf("left %q and %d entries, want %q and none", got, len(s.j.previous()), c.left)
			}
		})
	}
}

// planWithoutDeletions is the binding of an operation whose plan lists no deletion.
type planWithoutDeletions struct{ plancheck.Checker }

func (planWithoutDeletions) CheckDeletion(plancheck.Object) error {
	return core.Errorf(core.CodePlanRefused, "not approved")
}

func TestOnlyTheStoredInventoryExemptsADeletion(t *testing.T) {
	const deleted, unapproved, retained, refused = "deleted", "not approved", "retained", "without the stored inventory"
	const hook = deletion.HookPolicy
	for name, c := range map[string]struct {
		cause deletion.Cause
		// localID and stored describe the entry before the attempt. There is none without a localID.
		localID   string
		stored    applier.Handle
		retention string
		noAttempt bool
		want      string
	}{
		"a hook":                            {cause: hook, localID: "hook_a", want: deleted},
		"a hook under Retain":               {cause: hook, localID: "hook_a", retention: "Retain", want: deleted},
		"a hook of this attempt":            {cause: hook, want: deleted},
		"an ordinary object":                {cause: hook, localID: "a", want: unapproved},
		"an ordinary object under Retain":   {cause: hook, localID: "a", retention: "Retain", want: retained},
		"a hook that was ordinary":          {cause: hook, localID: "hook_a", stored: applier.Handle{WasOrdinary: true}, want: unapproved},
		"a template's symbol like a hook's": {cause: hook, localID: "hook_a", stored: applier.Handle{Kind: "bicep"}, want: unapproved},
		"a hook without the attempt":        {cause: hook, localID: "hook_a", noAttempt: true, want: refused},
		"a hook for another cause":          {cause: deletion.Removed, localID: "hook_a", want: unapproved},
		"a withdrawal of what is no role":   {cause: deletion.Withdrawn, localID: "a", want: unapproved},
		"an object of this run":             {cause: deletion.Interrupted, localID: "a", stored: applier.Handle{CreatedBy: "run"}, want: deleted},
		"an object of another run": {
			cause: deletion.Interrupted, localID: "a", stored: applier.Handle{CreatedBy: "old"}, want: unapproved,
		},
		"an object of no known run": {cause: deletion.Interrupted, localID: "a", noAttempt: true, want: unapproved},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t)
			s.base.Owner = owner
			if _, err := s.applyItems(givenConfigMap("a", "")); err != nil {
				t.Fatal(err)
			}
			entry := s.j.previous()[0]
			h, _ := applier.ReadHandle(entry)
			h.Kind, h.WasOrdinary, h.CreatedBy = cmp.Or(c.stored.Kind, "helm"), c.stored.WasOrdinary, c.stored.CreatedBy
			entry.LocalID, entry.Handle = c.localID, mustJSON(h)
			q := applier.RemoveRequest{Outputs: []core.Output{entry}, Record: s.j.record, Cause: c.cause}
			if !c.noAttempt {
				q.During = &applier.Attempt{Kind: "helm", Run: "run", Retention: c.retention}
				if c.localID != "" {
					q.During.Previous = q.Outputs
				}
			}
			s.e = New(authoritytest.Bound(t, planWithoutDeletions{}), s.e.opts)
			_, err := s.e.Remove(t.Context(), q)
			got := retained
			if err != nil {
				got = err.Error()
			} else if s.backend.names() == "" {
				got = deleted
			}
			stays := c.want != deleted
			if !strings.Contains(got, c.want) || stays != (len(s.j.previous()) == 1) || stays != (s.backend.names() != "") {
				t.Errorf("got %q with the objects %q and %d entries, want %q", got, s.backend.names(), len(s.j.previous()), c.want)
			}
		})
	}
}
