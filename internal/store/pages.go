package store

import (
	"cmp"
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
)

// PageBytes is the size at which a page with a limit ends, even with fewer rows.
const PageBytes = 2 << 20

const (
	// batchBytes is how much of a page [VisitPage] reads at a time.
	batchBytes = 128 << 10
	// firstBatch is the number of rows that [VisitPage] requests before it knows their size.
	firstBatch = 50
)

// Lister is the part of [Reader] that [VisitPage] needs.
type Lister interface {
	List(ctx context.Context, q Query) (Page, error)
}

// VisitPage calls visit for each resource of a page and returns the token of the next page. q.Limit must be
// positive, and visit receives outputs only for [ShownFields].
//
// The page is read in small batches, each while the previous one is visited, so memory does not grow with its size.
// No statement waits for visit, so visit may wait for a slow client. Like consecutive pages, the batches can see
// different commits.
func VisitPage(ctx context.Context, from Lister, q Query, visit func(core.Resource, []core.Output) error) (next string, err error) {
	rowsLeft, bytesLeft := q.Limit, PageBytes
	q.Limit, q.MaxBytes = min(rowsLeft, firstBatch), batchBytes
	batch, err := from.List(ctx, q)
	for err == nil {
		rowsLeft, bytesLeft = rowsLeft-len(batch.Resources), bytesLeft-batch.Bytes
		if batch.Next == "" || rowsLeft <= 0 || bytesLeft <= 0 {
			return batch.Next, batch.each(visit)
		}
		// PostgreSQL works on every requested row, so the next batch requests only as many as are likely to fit.
		q.After, q.Limit = batch.Next, min(rowsLeft, 1+len(batch.Resources)*batchBytes/max(batch.Bytes, 1))
		batch, err = listDuring(ctx, from, q, func() error { return batch.each(visit) })
	}
	return "", err
}

// listDuring reads a page on another goroutine while work runs, and waits for both.
func listDuring(ctx context.Context, from Lister, q Query, work func() error) (Page, error) {
	var page Page
	var listErr error
	var wg task.Group
	wg.Go(func() { page, listErr = from.List(ctx, q) })
	err := work()
	wg.Wait()
	return page, cmp.Or(err, listErr)
}

func (p Page) each(visit func(core.Resource, []core.Output) error) error {
	for i, r := range p.Resources {
		var outputs []core.Output
		if p.Outputs != nil {
			outputs = p.Outputs[i]
		}
		if err := visit(r, outputs); err != nil {
			return err
		}
	}
	return nil
}
