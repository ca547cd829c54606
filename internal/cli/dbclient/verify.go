package dbclient

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"
)

// Verification is the result of comparing a copy with its source.
type Verification struct {
	// Tables is the number of tables that have as many rows as in the source, and Rows is the sum of those.
	Tables int   `json:"tables"`
	Rows   int64 `json:"rows"`
	// Differences describes the other tables. Only a copy that allows writers succeeds with any.
	Differences []string `json:"differences,omitempty"`
}

// Verify compares the objects of both databases and their numbers of rows. It reads the source again, to notice writes during the copy.
func (c *Copy) Verify(ctx context.Context) (Verification, error) {
	var source, target, writers report
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		source, err = c.ask(ctx, c.Source, "count")
		if err == nil && !c.AllowWriters {
			writers, err = c.ask(ctx, c.Source, "writers")
		}
		return err
	})
	group.Go(func() (err error) {
		target, err = c.ask(ctx, c.Target, "count")
		return err
	})
	if err := group.Wait(); err != nil {
		return Verification{}, fmt.Errorf("the data was copied, but is not verified: %w", err)
	}

	const remedy = "stop all writers, and repeat the copy with --overwrite"
	switch v, missing := compare(source, target); {
	case len(missing) > 0:
		return v, fmt.Errorf("the copy in %s lacks %s: %s", c.Target.Name, some(missing), remedy)
	case len(v.Differences) > 0 && !c.AllowWriters:
		return v, fmt.Errorf("the copy in %s differs from its source (%s): %s", c.Target.Name, some(v.Differences), remedy)
	case len(writers["session"]) > 0:
		return v, fmt.Errorf("a writer has connected to %s during the copy (%s): %s", c.Source.Name, some(sessions(writers)), remedy)
	default:
		return v, nil
	}
}

// uncounted is the row count of an object that must only exist.
const uncounted = -1

// rows returns the numbers of rows in the report of the step count, by the names of their objects.
func (r report) rows() map[string]int64 {
	all := map[string]int64{}
	for _, name := range r["object"] {
		all[name] = uncounted
	}
	for _, line := range r["table"] {
		number, name, _ := strings.Cut(line, " ")
		all[name], _ = strconv.ParseInt(number, 10, 64) // The scripts print a count.
	}
	return all
}

func compare(source, target report) (v Verification, missing []string) {
	want, have := source.rows(), target.rows()
	for _, name := range slices.Sorted(maps.Keys(want)) {
		switch rows, exists := have[name]; {
		case !exists:
			missing = append(missing, name)
		case rows != want[name]:
			v.Differences = append(v.Differences, fmt.Sprintf("%s has %d in the source and %d in the copy", name, want[name], rows))
		case rows != uncounted:
			v.Tables++
			v.Rows += rows
		}
	}
	return v, missing
}
