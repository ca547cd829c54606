//go:build integration && slow

package soak

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// state is what one write asks for. The zero value means that the subject does not exist.
type state struct {
	// serial counts the writes of a subject, and parts is its size.
	serial, parts int
}

func (s state) exists() bool { return s != state{} }

// facts describe resources and objects. A key has the form "KIND NAME", or "KIND NAME FIELD" for one of its values.
type facts map[string]string

// differences lists how the facts differ from the wanted ones.
func (f facts) differences(want facts) (found []string) {
	for key, value := range want {
		if got, ok := f[key]; !ok {
			found = append(found, key+" is missing")
		} else if got != value {
			found = append(found, fmt.Sprintf("%s is %q, want %q", key, got, value))
		}
	}
	for key, value := range f {
		if _, ok := want[key]; !ok {
			found = append(found, fmt.Sprintf("%s (%s) should not exist", key, value))
		}
	}
	slices.Sort(found)
	return found
}

// equal returns an error that lists the differences, if there are any.
func (f facts) equal(want facts) error {
	if found := f.differences(want); len(found) > 0 {
		return errors.New(strings.Join(found, "; "))
	}
	return nil
}

// observation is what was read of a subject.
type observation struct {
	values facts
	// identities are the UIDs, creation times and generated passwords, by the key of their resource or object.
	// They change only when that is destroyed.
	identities facts
}

// ledger records the writes of one subject, and so knows what may be observed.
type ledger struct {
	// expected returns the values that a state causes.
	expected func(state) facts
	// possible has the last acknowledged state, and those of the unacknowledged writes since.
	possible []state
	// identities has those that were observed, and that no write since may have deleted.
	identities facts
}

func newLedger(expected func(state) facts) *ledger {
	return &ledger{expected: expected, possible: []state{{}}, identities: facts{}}
}

// record notes a write or a deletion that was not refused.
func (l *ledger) record(s state, acknowledged bool) {
	if acknowledged {
		l.possible = nil
	}
	l.possible = append(l.possible, s)
	remaining := l.expected(s)
	maps.DeleteFunc(l.identities, func(key, _ string) bool { return remaining[key] == "" })
}

// certain returns the state if only one is possible.
func (l *ledger) certain() (state, bool) { return l.possible[0], len(l.possible) == 1 }

// check returns an error unless the observation matches a possible state, and nothing was destroyed that nobody deleted.
func (l *ledger) check(o observation) error {
	var mismatches []error
	for _, s := range l.possible {
		if err := o.values.equal(l.expected(s)); err != nil {
			mismatches = append(mismatches, fmt.Errorf("not in the state %+v: %w", s, err))
		}
	}
	if len(mismatches) == len(l.possible) {
		return errors.Join(mismatches...)
	}
	for key, before := range l.identities {
		if now := o.identities[key]; now != before {
			return fmt.Errorf("%s was destroyed although nobody deleted it: it was %q, and is %q", key, before, now)
		}
	}
	if _, ok := l.certain(); ok {
		l.identities = o.identities
	}
	return nil
}
