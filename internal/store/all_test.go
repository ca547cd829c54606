package store

import (
	"context"
	"errors"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

// letters lists a group for each letter from a to e. The read with the number failAt fails.
type letters struct{ reads, failAt int }

func (l *letters) List(_ context.Context, q Query) (page Page, _ error) {
	l.reads++
	if l.reads == l.failAt {
		return Page{}, errors.New("disk failure")
	}

	for _, name := range []string{"a", "b", "c", "d", "e"} {
		if len(page.Resources) == q.Limit {
			page.Next = page.Resources[q.Limit-1].ID.Name()
			break
		}
		if name > q.After {
			page.Resources = append(page.Resources, core.Resource{ID: core.GroupID(name)})
		}
	}
	return page, nil
}

func TestAllReadsOnlyThePagesThatItNeeds(t *testing.T) {
	for name, c := range map[string]struct {
		query     Query
		failAt    int
		stopAt    string
		want      string // An error appears as "!".
		wantReads int
	}{
		"without a limit":  {want: "abcde", wantReads: 1},
		"in pages":         {query: Query{Limit: 2}, want: "abcde", wantReads: 3},
		"after a token":    {query: Query{Limit: 2, After: "a"}, want: "bcde", wantReads: 2},
		"the caller stops": {query: Query{Limit: 2}, stopAt: "b", want: "ab", wantReads: 1},
		"a page fails":     {query: Query{Limit: 2}, failAt: 2, want: "ab!", wantReads: 2},
	} {
		from := &letters{failAt: c.failAt}
		all := All(t.Context(), from, c.query)

		for pass := range 2 {
			from.reads = 0
			got := ""
			for r, err := range all {
				if err != nil {
					got += "!"
					continue
				}

				got += r.ID.Name()
				if r.ID.Name() == c.stopAt {
					break
				}
			}
			if got != c.want || from.reads != c.wantReads {
				t.Errorf("%s, pass %d: got %q in %d reads, want %q in %d", name, pass, got, from.reads, c.want, c.wantReads)
			}
		}
	}
}

func TestVisitAllVisitsEveryPageUntilAnError(t *testing.T) {
	for failAt, want := range []string{"abcde", "", "ab"} {
		got := ""
		err := VisitAll(t.Context(), &letters{failAt: failAt}, Query{Limit: 2}, func(r core.Resource, _ []core.Output) error {
			got += r.ID.Name()
			return nil
		})
		if got != want || (err != nil) != (failAt > 0) {
			t.Errorf("failure at read %d: got %q and %v, want %q", failAt, got, err, want)
		}
	}
}
