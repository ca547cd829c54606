package main

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/test/why"
)

// explain injects the faults of test/why into a stack of its own, and measures the answer for each: through the command,
// from its start to its exit, and through the dashboard's route.
func (b *bench) explain() (err error) {
	if err := b.stopCluster(); err != nil {
		return err
	}
	s, err := why.Start(b.ctx, b.bin, filepath.Join(b.dir, "why"))
	defer func() { err = errors.Join(err, s.Stop()) }()
	if err != nil {
		return err
	}
	faults := why.Faults()
	if err := s.Inject(b.ctx, faults); err != nil {
		return err
	}
	route := func(f why.Fault) (arm.Explanation, error) { return s.Route(b.ctx, f.ID()) }
	if _, err := b.timeAnswers(faults, route); err != nil { // This waits until every fault has taken effect.
		return err
	}
	commands, err := b.timeAnswers(faults, func(f why.Fault) (arm.Explanation, error) { return s.Command(b.ctx, f.Args()...) })
	if err != nil {
		return err
	}
	routes, err := b.timeAnswers(faults, route)
	if err != nil {
		return err
	}
	b.add(result{Name: "injected faults whose root cause radial why names", Value: float64(len(faults))}.atLeast(40))
	b.add(result{Name: "radial why, slowest answer", Value: slices.Max(commands), Unit: "ms"})
	b.add(result{Name: "radial why, median", Value: quantile(commands, .5), Unit: "ms"})
	b.add(result{Name: "explanation route, slowest answer", Value: slices.Max(routes), Unit: "ms"})
	return nil
}

// timeAnswers asks about each fault until the answer names it, and returns the milliseconds of every answer.
func (b *bench) timeAnswers(faults []why.Fault, ask func(why.Fault) (arm.Explanation, error)) (took []float64, _ error) {
	for _, f := range faults {
		err := why.Eventually(b.ctx, func() error {
			start := time.Now()
			e, err := ask(f)
			if took = append(took, milliseconds(time.Since(start))); err != nil {
				return err
			}
			return f.Check(e)
		})
		if err != nil {
			return nil, fmt.Errorf("fault %s: %w", f.Name, err)
		}
	}
	return took, nil
}
