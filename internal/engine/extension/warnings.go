package extension

import (
	"context"
	"slices"
	"sync"
)

type warningsKey struct{}

// CollectWarnings returns a context for a recipe's run, and a function that returns the distinct texts given to [Warn], in order.
func CollectWarnings(ctx context.Context) (_ context.Context, collected func() []string) {
	set := new(sync.Map)
	return context.WithValue(ctx, warningsKey{}, set), func() (texts []string) {
		for text := range set.Range {
			texts = append(texts, text.(string))
		}
		slices.Sort(texts)
		return texts
	}
}

// Warn reports a sentence that stays true after the run, and so belongs in the resource's status. It ignores an empty text.
func Warn(ctx context.Context, text string) {
	if set, ok := ctx.Value(warningsKey{}).(*sync.Map); ok && text != "" {
		set.Store(text, nil)
	}
}
