// Command river benchmarks the River job queue (riverqueue.com) on PostgreSQL as a reference for bench. It runs no-op
// jobs, each inserted in its own transaction, which is the queueing work of a PUT without the rest of a control plane.
// Its clients do not wait for their jobs.
//
//	river -url postgres://… -n 2000 -clients 16
//
// It prints one JSON object: {"rate": jobs per second}.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivermigrate"
)

type noop struct {
	N int `json:"n"`
}

func (noop) Kind() string { return "noop" }

type worker struct{ river.WorkerDefaults[noop] }

func (worker) Work(context.Context, *river.Job[noop]) error { return nil }

func main() {
	url := flag.String("url", "", "PostgreSQL connection URL")
	n := flag.Int("n", 2000, "number of jobs")
	clients := flag.Int("clients", 16, "number of concurrent clients")
	flag.Parse()
	if err := run(context.Background(), *url, *n, *clients); err != nil {
		fmt.Fprintln(os.Stderr, "river:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, url string, n, clients int) error {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return err
	}
	config.MaxConns = 32
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return err
	}
	defer pool.Close()
	driver := riverpgxv5.New(pool)
	migrator, err := rivermigrate.New(driver, &rivermigrate.Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	if _, err := migrator.Migrate(ctx, rivermigrate.DirectionUp, nil); err != nil {
		return err
	}
	workers := river.NewWorkers()
	river.AddWorker(workers, &worker{})
	client, err := river.NewClient(driver, &river.Config{
		Logger: slog.New(slog.DiscardHandler), Workers: workers,
		Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 32}},
		// Use the shortest fetch intervals that River allows.
		FetchCooldown: river.FetchCooldownMin, FetchPollInterval: river.FetchPollIntervalMin,
	})
	if err != nil {
		return err
	}
	events, cancel := client.SubscribeConfig(&river.SubscribeConfig{Kinds: []river.EventKind{river.EventKindJobCompleted}, ChanSize: n + 1000})
	defer cancel()
	if err := client.Start(ctx); err != nil {
		return err
	}
	if _, err := measure(ctx, client, events, 120, clients); err != nil { // The first jobs warm up connections and query plans.
		return err
	}
	rate, err := measure(ctx, client, events, n, clients)
	if err != nil {
		return err
	}
	if err := json.NewEncoder(os.Stdout).Encode(map[string]float64{"rate": rate}); err != nil {
		return err
	}
	return client.Stop(ctx)
}

// measure returns the jobs per second, from the first insert to the last completion. events reports each completed job.
func measure(ctx context.Context, client *river.Client[pgx.Tx], events <-chan *river.Event, n, clients int) (float64, error) {
	var next atomic.Int64
	var running sync.WaitGroup
	failed := make(chan error, clients)
	start := time.Now()
	for range clients {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
				if _, err := client.Insert(ctx, noop{N: i}, nil); err != nil {
					failed <- err
					return
				}
			}
		})
	}
	running.Wait()
	select {
	case err := <-failed:
		return 0, err
	default:
	}
	for range n {
		<-events
	}
	return float64(n) / time.Since(start).Seconds(), nil
}
