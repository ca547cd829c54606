package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/cli/dbclient"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// copiedRows of ordersTable take 1 GB without their indexes.
const (
	copiedRows  = 4_700_000
	ordersTable = `CREATE TABLE orders AS SELECT i::bigint id, i %% 50000 customer, now() - i * interval '1s' placed,
		(i %% 9999 / 100.0)::numeric(8, 2) total, repeat(md5(i::text), 5)::varchar(148) note FROM generate_series(1, %d) i;
		ALTER TABLE orders ADD PRIMARY KEY (id); CREATE INDEX ON orders (customer)`
)

// localShell runs the clients of a copy in a directory of this machine, in place of a pod.
type localShell string

// Exec implements [dbclient.Shell].
func (dir localShell) Exec(ctx context.Context, command []string, in io.Reader, out, problems io.Writer) error {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stdin = string(dir), in
	cmd.Stdout, cmd.Stderr = out, problems
	return cmd.Run()
}

// memory returns the megabytes of anonymous memory that the processes in the directory use together.
func (dir localShell) memory() (sum float64) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		if cwd, _ := os.Readlink(process + "/cwd"); cwd == string(dir) {
			used, _ := megabytes(process+"/status", "RssAnon") // The process may have ended.
			sum += used
		}
	}
	return sum
}

// copyCost holds the seconds of a copy and of its baseline, and the peak memory of its clients.
type copyCost struct{ seconds, baseline, memory float64 }

func (b *bench) copyDatabase() error {
	shell := localShell(filepath.Join(b.dir, "copy"))
	if err := os.Mkdir(string(shell), 0o700); err != nil {
		return err
	}
	tenth, err := b.measureCopies(shell, copiedRows/10)
	if err != nil {
		return err
	}
	whole, err := b.measureCopies(shell, copiedRows)
	if err != nil {
		return err
	}

	b.add(result{Name: "copy: 1 GB of PostgreSQL, with its checks and verification", Value: whole.seconds, Unit: "s",
		Baseline: whole.baseline, BaselineName: "pg_dump without compression, piped into pg_restore"}.ratioAtMost(1.2))
	b.add(result{Name: "copy: peak memory of the clients", Value: whole.memory, Unit: "MB",
		Baseline: tenth.memory, BaselineName: "a tenth of the data"}.ratioAtMost(1.2))
	return nil
}

// measureCopies returns the medians of three rounds.
func (b *bench) measureCopies(shell localShell, rows int) (cost copyCost, err error) {
	source, err := b.database(fmt.Sprint("source", rows))
	if err != nil {
		return cost, err
	}
	run := func(command ...string) error { return shell.Exec(b.ctx, command, nil, io.Discard, os.Stderr) }
	if err := run("psql", source, "-c", fmt.Sprintf(ordersTable, rows), "-c", "VACUUM ANALYZE", "-c", "CHECKPOINT"); err != nil {
		return cost, err
	}

	ways := []func(target string) error{
		func(target string) error {
			return run("bash", "-o", "pipefail", "-c", `pg_dump -Fc -Z0 "$0" | pg_restore -d "$1"`, source, target)
		},
		func(target string) error {
			defer ui.Background(b.ctx, func(ctx context.Context) {
				for core.Sleep(ctx, 250*time.Millisecond) == nil {
					cost.memory = max(cost.memory, shell.memory())
				}
			})()
			return b.copyOnce(shell, source, target)
		},
	}
	var seconds [2][]float64
	for round := range 3 * len(ways) {
		target, err := b.database("target")
		if err != nil {
			return cost, err
		}
		way, start := round%len(ways), time.Now()
		err = ways[way](target)
		seconds[way] = append(seconds[way], time.Since(start).Seconds())
		if err := errors.Join(err, run("psql", source, "-c", "DROP DATABASE target")); err != nil {
			return cost, err
		}
		slices.Sort(seconds[way])
	}
	cost.baseline, cost.seconds = seconds[0][1], seconds[1][1]
	return cost, nil
}

func (b *bench) copyOnce(shell localShell, source, target string) error {
	from, fromErr := dbclient.NewLogin("", map[string]string{"url": source})
	to, toErr := dbclient.NewLogin("", map[string]string{"url": target})
	if err := errors.Join(fromErr, toErr); err != nil {
		return err
	}

	c := dbclient.Copy{
		Source: dbclient.Side{Name: "source", Login: from, Shell: shell},
		Target: dbclient.Side{Name: "target", Login: to, Shell: shell},
	}
	if _, err := c.Prepare(b.ctx); err != nil {
		return err
	}
	if err := c.Transfer(b.ctx, func(int64) {}); err != nil {
		return err
	}
	_, err := c.Verify(b.ctx)
	return err
}
