package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

const (
	// feedWrites is the number of writes of each side, and feedPause the time between them. Together they last longer than two
	// of the periods after which the store takes its feed for stalled.
	feedWrites = 50
	feedPause  = 100 * time.Millisecond
)

// feedCost is what a change stream has received for feedWrites writes.
type feedCost struct {
	// delays holds the milliseconds from each PUT to its first line.
	delays        []float64
	lines, resets float64
}

// feed measures the change stream while another application has a transaction open, first in another database of the server
// and then in the store's own. After a reset, the server and the controllers read everything again.
func (b *bench) feed() error {
	own, err1 := b.database("feed")
	other, err2 := b.database("neighbor")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	p, err := b.startServer(own)
	if err != nil {
		return err
	}
	defer p.Terminate()
	usual, err := b.measureFeed(p, "usual", "")
	if err != nil {
		return err
	}
	for i, side := range [][2]string{{"another database", other}, {"the store's database", own}} {
		got, err := b.measureFeed(p, fmt.Sprint("beside", i), side[1])
		if err != nil {
			return err
		}
		const without = "without it"
		name := "open transaction in " + side[0] + ": "
		delay := result{Name: name + "PUT to the stream, p50", Value: quantile(got.delays, .5), Unit: "ms",
			Baseline: quantile(usual.delays, .5), BaselineName: without}
		if side[1] == other {
			delay = delay.ratioAtMost(1.25)
		}
		b.add(delay)
		b.add(result{Name: name + "the same, slowest", Value: quantile(got.delays, 1), Unit: "ms",
			Baseline: quantile(usual.delays, 1), BaselineName: without})
		// A change that was delivered early comes again at the end of the transaction.
		b.add(result{Name: name + "changes streamed", Value: got.lines, Baseline: usual.lines, BaselineName: without}.ratioAtMost(float64(i + 1)))
		b.add(result{Name: name + "resets", Value: got.resets}.atMost(0))
	}
	return nil
}

// measureFeed makes the writes of one side. Unless database is empty, a transaction is open in it until the last of them.
func (b *bench) measureFeed(p *process, prefix, database string) (cost feedCost, err error) {
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.Base+"/watch/changes", nil)
	if err != nil {
		return cost, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return cost, err
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	lines.Scan() // The first line is a reset.
	end, err := openTransaction(ctx, database)
	if err != nil {
		return cost, err
	}
	defer end()
	started, written := make(chan time.Time, feedWrites), make(chan error, 1)
	go func() {
		var err error
		for i := 0; i < feedWrites && err == nil; i++ {
			started <- time.Now()
			err = p.Do(ctx, http.MethodPut, notePath(prefix, i), body)
			time.Sleep(feedPause)
		}
		if end(); err == nil {
			err = p.Do(ctx, http.MethodPut, notePath(prefix+"end", 0), body)
		}
		written <- err
	}()
	for lines.Scan() && !strings.Contains(lines.Text(), "/"+prefix+"end") {
		if strings.Contains(lines.Text(), `"reset"`) {
			cost.resets++
		} else if strings.Contains(lines.Text(), "/"+prefix) {
			cost.lines++
		}
		if strings.Contains(lines.Text(), fmt.Sprintf(`/%s%d"`, prefix, len(cost.delays))) {
			cost.delays = append(cost.delays, milliseconds(time.Since(<-started)))
		}
	}
	return cost, errors.Join(<-written, lines.Err())
}

// openTransaction begins a write transaction in a database, unless its address is empty.
func openTransaction(ctx context.Context, database string) (end func(), err error) {
	if database == "" {
		return func() {}, nil
	}
	conn, err := pgx.Connect(ctx, database)
	if err != nil {
		return nil, err
	}
	end = sync.OnceFunc(func() { _ = conn.Close(ctx) })
	if _, err := conn.Exec(ctx, `BEGIN; SELECT pg_current_xact_id()`); err != nil {
		end()
		return nil, err
	}
	return end, nil
}
