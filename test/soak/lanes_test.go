//go:build integration && slow

package soak

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/internal/core"
)

const (
	// maxParts is the size of the largest state.
	maxParts = 3
	// maxSubjects is how many subjects of one lane exist at once.
	maxSubjects = 3
	// maxRepairs stays below the number of repairs after which Radial stops fighting for an object.
	maxRepairs = 3
)

// work is the mix of each tenant. The pauses leave room for it on two cores.
var work = []struct {
	name    string
	kind    *kind
	drivers []string
	pause   time.Duration
}{
	{"bicep", resourceKind, []string{bicep}, 3 * time.Second},
	{"helm", resourceKind, []string{helm}, 5 * time.Second},
	{"terraform", resourceKind, []string{terraform}, 20 * time.Second},
	{"connected", connectedKind, []string{bicep, helm}, 6 * time.Second},
	{"stack", stackKind, []string{bicep, helm}, 6 * time.Second},
	{"planned", plannedKind, []string{terraform, helm, bicep}, 10 * time.Second},
	{"adopted", adoptedKind, []string{bicep, helm, bicep, terraform}, 6 * time.Second},
	{"inline", inlineKind, []string{helm, bicep}, 8 * time.Second},
	{"git", gitKind, []string{bicep, helm, bicep, terraform}, 8 * time.Second},
}

// lane is one user's sequence of changes to subjects of one kind. It checks each change against the ledger before it makes the next.
// Every subject has a new name, so that whatever remembers a deleted one grows.
type lane struct {
	*system
	tenant  *tenant
	name    string
	kind    *kind
	drivers []string
	pause   time.Duration
	random  *rand.Rand

	created int
	live    []*subject
	counts  map[string]int
}

func newLanes(s *system, seed uint64) (lanes []*lane) {
	for i, n := range s.tenants {
		for _, w := range work {
			lanes = append(lanes, &lane{
				system: s, tenant: n, name: n.name + w.name, kind: w.kind, drivers: w.drivers, pause: w.pause,
				random: rand.New(rand.NewPCG(seed, uint64(len(lanes)+1))), created: i, counts: map[string]int{},
			})
		}
	}
	return lanes
}

// warmUp takes one subject through its whole life.
func (l *lane) warmUp() {
	s := l.add()
	_ = l.write(s, maxParts) && l.drift(s) && l.delete(s)
}

// run makes random changes until ctx is done, and then creates a last subject without any fault.
func (l *lane) run(ctx context.Context) {
	l.write(l.add(), l.size())
	for core.Sleep(ctx, around(l.random, l.pause)) == nil {
		choice := l.random.IntN(10)
		if len(l.live) == 0 || choice < 2 && len(l.live) < maxSubjects {
			l.write(l.add(), l.size())
			continue
		}
		// The oldest subject is chosen least often, so that some outlive many faults.
		s := l.live[max(l.random.IntN(len(l.live)), l.random.IntN(len(l.live)))]
		switch now, certain := s.certain(); {
		case choice == 2:
			l.delete(s)
		case choice < 5 && certain && now.exists() && s.repairs < maxRepairs:
			l.drift(s)
		default:
			l.write(s, l.size())
		}
	}
	l.write(l.add(), 1)
}

func (l *lane) size() int { return 1 + l.random.IntN(maxParts) }

func (l *lane) add() *subject {
	s := &subject{
		system: l.system, kind: l.kind, tenant: l.tenant, name: fmt.Sprint(l.name, l.created), driver: l.drivers[l.created%len(l.drivers)],
	}
	s.ledger = newLedger(s.expect)
	l.created, l.live = l.created+1, append(l.live, s)
	return s
}

func (l *lane) forget(s *subject) {
	l.live = slices.DeleteFunc(l.live, func(other *subject) bool { return other == s })
}

// passed fails the test if there is an error. The subject is then left as it is, for the logs and the search for orphans.
func (l *lane) passed(s *subject, step string, err error) bool {
	if err != nil {
		l.t.Errorf("%s: %s (%s), %s: %v", time.Now().Format(time.TimeOnly), s.name, s.driver, step, err)
		l.forget(s)
	}
	return err == nil
}

func (l *lane) write(s *subject, parts int) bool {
	s.writes++
	want := state{serial: s.writes, parts: parts}
	return l.passed(s, fmt.Sprintf("writing %+v", want), l.change(s, want))
}

// delete repeats the deletion until it is acknowledged.
func (l *lane) delete(s *subject) bool {
	for certain := false; !certain; _, certain = s.certain() {
		if !l.passed(s, "deleting", l.change(s, state{})) {
			return false
		}
	}
	l.forget(s)
	return true
}

// change sends a write or a deletion until it is not refused, records it in the ledger, and checks what follows.
func (l *lane) change(s *subject, want state) (err error) {
	ctx, operation := l.t.Context(), ""
	_ = eventually(ctx, func() error {
		if want.exists() {
			operation, err = s.write(s, ctx, want)
		} else {
			operation, err = s.remove(s, ctx)
		}
		if isBusy(err) {
			return err
		}
		return nil
	})
	if err != nil && !core.IsCode(err, core.CodeUnavailable) {
		return err
	}
	if s.record(want, err == nil); err != nil {
		l.counts["unacknowledged changes"]++
		return eventually(ctx, s.verify)
	}
	l.counts["acknowledged changes"]++
	if err := s.await(ctx, operation); err != nil {
		return err
	}
	if s.converges {
		return eventually(ctx, s.verify)
	}
	return s.verifyNow()
}

// drift changes or deletes one of the subject's ConfigMaps, and waits for its repair.
func (l *lane) drift(s *subject) bool {
	ctx := l.t.Context()
	keys := slices.DeleteFunc(slices.Sorted(maps.Keys(s.identities)), func(key string) bool { return !strings.HasPrefix(key, "ConfigMap ") })
	key := keys[l.random.IntN(len(keys))]
	target := object("v1", "ConfigMap", l.tenant.name, strings.TrimPrefix(key, "ConfigMap "))
	err := eventually(ctx, s.idle) // An operation that still runs would see the change as a conflict, or never at all.
	if err == nil && l.random.IntN(2) == 0 {
		err = l.kube.Patch(ctx, target, kube.RawPatch(types.MergePatchType, toJSON("data: {serial: drifted}")), kube.FieldOwner("vandal"))
	} else if err == nil {
		delete(s.identities, key)
		err = l.kube.Delete(ctx, target)
	}
	if err == nil {
		s.repairs++
		l.counts["repairs of drift"]++
		err = eventually(ctx, func() error { return errors.Join(s.verify(), s.idle()) })
	}
	return l.passed(s, "repairing "+key, err)
}

func (l *lane) checkAll() {
	for _, s := range l.live {
		l.counts["subjects at the end"]++
		if err := s.verifyNow(); err != nil {
			l.t.Errorf("%s (%s), at the end: %v", s.name, s.driver, err)
		}
	}
}

func (l *lane) deleteAll() {
	for _, s := range slices.Clone(l.live) {
		l.delete(s)
	}
}

// idle returns an error while an operation of the subject is active.
func (s *subject) idle() error {
	active, err := s.query("SELECT resource_id FROM operations WHERE ended = 0 AND resource_id ~ $1", "[/-]"+s.name+"(-[^/]*)?$")
	if err == nil && len(active) > 0 {
		err = fmt.Errorf("the operations %q are active", active)
	}
	return err
}

// verify compares the subject with its ledger.
func (s *subject) verify() error {
	o, err := s.observe(s.t.Context())
	if err != nil {
		return err
	}
	return s.check(o)
}

// verifyNow is for a subject whose operations have ended, so that its objects must be as they have asked.
// Only the states of its resources may still change, because a refresh can follow.
func (s *subject) verifyNow() error {
	o, err := s.observe(s.t.Context())
	if err != nil {
		return err
	}
	refreshing := false
	for key, value := range o.values {
		if strings.HasPrefix(key, "containers ") && (value == string(core.StateAccepted) || value == string(core.StateUpdating)) {
			o.values[key], refreshing = succeeded, true
		}
	}
	if err = s.check(o); err != nil || !refreshing {
		return err
	}
	return eventually(s.t.Context(), s.verify)
}
