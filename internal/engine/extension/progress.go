package extension

import "context"

type progressKey struct{}

// WithProgress returns a context whose target calls pass their reasons for waiting
// to report, which must be safe for concurrent use.
func WithProgress(ctx context.Context, report func(text string)) context.Context {
	return context.WithValue(ctx, progressKey{}, report)
}

// Progress reports why a call is waiting, if the caller asked for that.
func Progress(ctx context.Context, text string) {
	if report, ok := ctx.Value(progressKey{}).(func(string)); ok {
		report(text)
	}
}
