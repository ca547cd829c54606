package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/test/fault/plane"
)

const (
	inFlight = 1000
	// gateTime is the simulated duration of each operation's external work.
	gateTime = 20 * time.Millisecond
)

// startOperations starts operations whose recipes block at the gate, and returns their status URLs.
func (b *bench) startOperations(c *plane.Client) ([]string, error) {
	if err := c.Prepare(b.ctx, "", ""); err != nil {
		return nil, err
	}
	links := make([]string, inFlight)
	err := parallel(inFlight, 16, func(i int) error {
		r, err := c.Send(b.ctx, http.MethodPut, fmt.Sprintf("%sr%d%s", plane.Provisioned, i, plane.Version),
			fmt.Sprintf(`{"properties":{"n":%d,"environment":%q}}`, i, plane.Env))
		if err == nil && r.Operation() == "" {
			err = fmt.Errorf("PUT returned %d: %s", r.Status, r.Raw)
		}
		links[i] = r.Operation()
		return err
	})
	return links, err
}

// awaitOperations waits until all operations have succeeded.
func (b *bench) awaitOperations(c *plane.Client, links []string) error {
	return parallel(len(links), 16, func(i int) error {
		r, err := c.Await(b.ctx, links[i])
		if err == nil && r.Body.Status != "Succeeded" {
			err = fmt.Errorf("operation did not succeed: %s", r.Raw)
		}
		return err
	})
}

// recovery measures how long 1,000 accepted operations take to complete, both undisturbed and after their
// server is killed. On SQLite the server is restarted; on PostgreSQL another replica takes over.
func (b *bench) recovery() error {
	key := filepath.Join(b.dir, "recovery.key")
	plain, err := b.timeRecovery(plane.Config{Store: filepath.Join(b.dir, "plain.db"), KeyFile: key, GateTime: gateTime}, undisturbed)
	if err != nil {
		return err
	}
	killed, err := b.timeRecovery(plane.Config{Store: filepath.Join(b.dir, "killed.db"), KeyFile: key, GateTime: gateTime}, restarted)
	if err != nil {
		return err
	}
	b.add(result{Name: fmt.Sprintf("SQLite: complete %d in-flight operations after a kill and restart", inFlight), Value: killed, Unit: "ms",
		Baseline: plain, BaselineName: fmt.Sprintf("without a kill; %s per operation", gateTime)})
	url, err := b.database("recovery")
	if err != nil {
		return err
	}
	killed, err = b.timeRecovery(plane.Config{Store: url, KeyFile: key, GateTime: gateTime}, takenOver)
	if err != nil {
		return err
	}
	b.add(result{
		Name:  fmt.Sprintf("PostgreSQL: complete %d in-flight operations after a kill and failover", inFlight),
		Value: killed, Unit: "ms",
	})
	return nil
}

type recoveryScenario int

const (
	undisturbed recoveryScenario = iota
	restarted
	takenOver
)

func (b *bench) timeRecovery(c plane.Config, f recoveryScenario) (float64, error) {
	p, err := plane.Launch(c)
	if err != nil {
		return 0, err
	}
	defer p.Kill()
	client := plane.NewClient(p.URL)
	links, err := b.startOperations(client)
	if err != nil {
		return 0, err
	}
	next := p
	if f == takenOver {
		if next, err = plane.Launch(c); err != nil {
			return 0, err
		}
		defer next.Kill()
	}
	start := time.Now()
	if f != undisturbed {
		p.Kill()
	}
	if f == restarted {
		if next, err = plane.Launch(c); err != nil {
			return 0, err
		}
		defer next.Kill()
	}
	if err := next.Open(); err != nil {
		return 0, err
	}
	err = b.awaitOperations(plane.NewClient(next.URL), links)
	return milliseconds(time.Since(start)), err
}
