package telemetry

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	// scrapePatience is how long a scrape waits for a value, and readTimeout how long the read goes on for a later scrape.
	scrapePatience = 500 * time.Millisecond
	readTimeout    = 30 * time.Second
)

// LastKnown returns a function for scrapes that reads a value from the store. While the store is slow or down, it returns the last
// value, so that the alerts stay and the other metrics arrive.
func LastKnown[T any](read func(context.Context) (T, error)) func() T {
	var reading singleflight.Group
	var last atomic.Pointer[T]
	last.Store(new(T))
	refresh := func() (any, error) {
		ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
		defer cancel()
		value, err := read(ctx)
		if err == nil {
			last.Store(&value)
		}
		return nil, err
	}

	return func() T {
		select {
		case <-reading.DoChan("", refresh):
		case <-time.After(scrapePatience):
		}
		return *last.Load()
	}
}
