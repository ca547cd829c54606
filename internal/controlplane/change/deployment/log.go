package deployment

import (
	"context"
	"iter"

	"github.com/radial-project/radial/internal/store"
)

// LogBatch is how many messages of an operation's log are in memory at a time.
const LogBatch = 64

// ReadLog yields first, a batch that was read with the limit [LogBatch], and then
// the rest of the operation's log. An error ends the sequence.
func ReadLog(ctx context.Context, history store.History, operation string, first []store.Message) iter.Seq2[store.Message, error] {
	return func(yield func(store.Message, error) bool) {
		for batch := first; ; {
			for _, m := range batch {
				if !yield(m, nil) {
					return
				}
			}
			if len(batch) < LogBatch {
				return
			}
			var err error
			if batch, err = history.Messages(ctx, operation, batch[len(batch)-1].Seq, LogBatch); err != nil {
				yield(store.Message{}, err)
				return
			}
		}
	}
}
