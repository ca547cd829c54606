package store

import (
	"cmp"
	"context"
	"iter"

	"github.com/radial-project/radial/internal/core"
)

// The functions in this file read everything that a query selects. The limit of the query is the size of a page, and
// consecutive pages can see different commits. No statement is open while the caller works, so the caller may write.
// An iterator ends after it has yielded an error.

// defaultPageSize applies to a query without a limit.
const defaultPageSize = 500

// All iterates over the resources that q selects, ordered by key.
func All(ctx context.Context, from Lister, q Query) iter.Seq2[core.Resource, error] {
	return flatten(Pages(ctx, from, q), func(page Page) []core.Resource { return page.Resources })
}

// Pages is like [All], for a caller that works on many resources at once.
func Pages(ctx context.Context, from Lister, q Query) iter.Seq2[Page, error] {
	q.Limit = cmp.Or(q.Limit, defaultPageSize)

	return paginate(q.After, func(after string) (Page, string, error) {
		q.After = after
		page, err := from.List(ctx, q)
		return page, page.Next, err
	})
}

// VisitAll is [VisitPage] for every page. Unlike [All], it passes on the outputs and never has a whole page in memory.
func VisitAll(ctx context.Context, from Lister, q Query, visit func(core.Resource, []core.Output) error) error {
	q.Limit = cmp.Or(q.Limit, defaultPageSize)

	for {
		next, err := VisitPage(ctx, from, q, visit)
		if err != nil || next == "" {
			return err
		}
		q.After = next
	}
}

// AllOperations iterates over the operations that q selects, the newest first.
func AllOperations(ctx context.Context, from History, q OperationQuery) iter.Seq2[core.Operation, error] {
	q.Limit = cmp.Or(q.Limit, defaultPageSize)

	pages := paginate(q.After, func(after string) (OperationPage, string, error) {
		q.After = after
		page, err := from.Operations(ctx, q)
		return page, page.Next, err
	})
	return flatten(pages, func(page OperationPage) []core.Operation { return page.Operations })
}

// AuditPages iterates over the pages of audit records that q selects, the newest first.
func AuditPages(ctx context.Context, from Audit, q AuditQuery) iter.Seq2[AuditPage, error] {
	q.Limit = cmp.Or(q.Limit, defaultPageSize)

	return paginate(q.After, func(after string) (AuditPage, string, error) {
		q.After = after
		page, err := from.AuditRecords(ctx, q)
		return page, page.Next, err
	})
}

// paginate iterates over the pages that follow the token start.
func paginate[P any](start string, read func(after string) (page P, next string, err error)) iter.Seq2[P, error] {
	return func(yield func(P, error) bool) {
		after := start
		for {
			page, next, err := read(after)
			if !yield(page, err) || err != nil || next == "" {
				return
			}
			after = next
		}
	}
}

// flatten iterates over the items of all pages.
func flatten[P, T any](pages iter.Seq2[P, error], itemsOf func(P) []T) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for page, err := range pages {
			if err != nil {
				var none T
				yield(none, err)
				return
			}

			for _, item := range itemsOf(page) {
				if !yield(item, nil) {
					return
				}
			}
		}
	}
}
