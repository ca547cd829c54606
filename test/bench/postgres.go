package main

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib" // the driver "pgx"

	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func (b *bench) postgres() error {
	url, err := b.database("wire")
	if err != nil {
		return err
	}
	return b.measurePostgresWrites(b.pg, url, goals{name: "PostgreSQL", hasRatioGoal: true,
		baseline: "two commits of the same rows, synchronous_commit=on, and two loopback requests"})
}

func (b *bench) measurePostgresWrites(pg *pgtest.Server, url string, g goals) error {
	baselineURL, err := pg.CreateDatabase("floor")
	if err != nil {
		return err
	}
	db, err := sql.Open("pgx", baselineURL)
	if err != nil {
		return err
	}
	db.SetMaxOpenConns(1)
	f, err := newSQLBaseline(b.ctx, db)
	if err != nil {
		return err
	}
	defer f.close()
	return b.measureWrites(url, f, g)
}

// slowDelay is the latency added to each fsync to simulate a slow disk.
const slowDelay = 2 * time.Millisecond

// slowDisk measures PostgreSQL on a disk whose every fsync takes longer.
func (b *bench) slowDisk() error {
	pg, err := b.startPostgres(slowDelay)
	if err != nil {
		return err
	}
	defer pg.Shutdown()
	url, err := pg.CreateDatabase("wire")
	if err != nil {
		return err
	}
	return b.measurePostgresWrites(pg, url, goals{name: "PostgreSQL, " + slowDelay.String() + " fsync delay",
		baseline: "two commits on the same disk and two loopback requests"})
}

// river measures no-op jobs of the River job queue on the same PostgreSQL server, for comparison.
func (b *bench) river() error {
	url, err := b.database("river")
	if err != nil {
		return err
	}
	program := filepath.Join(b.bin, "bench-river")
	if _, err := os.Stat(program); err != nil {
		fmt.Fprintln(os.Stderr, "  skipped: run 'make bench' to build", program)
		return nil
	}
	measure := func(url, where string) error {
		out, err := exec.CommandContext(b.ctx, program, "-url", url, "-n", strconv.Itoa(b.n*6), "-clients", "16").Output()
		if err != nil {
			return fmt.Errorf("bench-river: %w", err)
		}
		var got struct{ Rate, P50 float64 }
		if err := json.Unmarshal(out, &got); err != nil {
			return err
		}
		b.add(result{Name: "River, no-op jobs, 16 asynchronous clients" + where, Value: got.Rate, Unit: "/s"})
		b.add(result{Name: "River, insert to completed, one client, p50" + where, Value: got.P50, Unit: "ms"})
		return nil
	}
	if err := measure(url, ""); err != nil {
		return err
	}
	slow, err := b.startPostgres(slowDelay)
	if err != nil {
		return err
	}
	defer slow.Shutdown()
	if url, err = slow.CreateDatabase("river"); err != nil {
		return err
	}
	return measure(url, ", "+slowDelay.String()+" fsync delay")
}

// statements counts the transactions and statements of one PUT in PostgreSQL's statement log.
func (b *bench) statements() error {
	url, err := b.database("statements")
	if err != nil {
		return err
	}
	db, err := sql.Open("pgx", url)
	if err != nil {
		return err
	}
	_, err = db.ExecContext(b.ctx, `ALTER DATABASE statements SET log_statement = 'all'`)
	if err = errors.Join(err, db.Close()); err != nil {
		return err
	}
	p, err := b.startServer(url, "--workers=false") // Exclude the workers' statements.
	if err != nil {
		return err
	}
	defer p.Terminate()
	before, err := os.ReadFile(b.pg.Log())
	if err != nil {
		return err
	}
	if r, err := p.Send(b.ctx, http.MethodPut, notePath("counted", 0), body); err != nil || r.Status >= 300 {
		return fmt.Errorf("PUT: %w: %s", err, r.Raw)
	}
	after, err := os.ReadFile(b.pg.Log())
	if err != nil {
		return err
	}
	transactions, most := countStatements(after[len(before):])
	b.add(result{Name: "PostgreSQL: write transactions per PUT", Value: float64(transactions)}.atMost(1))
	b.add(result{Name: "PostgreSQL: statements per PUT transaction", Value: float64(most)}.atMost(6))
	return nil
}

var logged = regexp.MustCompile(`(?m)^.*\[(\d+)\].*LOG:  (?:statement|execute [^:]*): *(.*)$`)

// countStatements parses a statement log. It returns the number of write transactions and the number of
// statements in the longest of them, excluding BEGIN and COMMIT.
func countStatements(log []byte) (transactions, most int) {
	open := map[string][]string{}
	for _, m := range logged.FindAllSubmatch(log, -1) {
		pid, text := string(m[1]), strings.ToLower(string(bytes.TrimSpace(m[2])))
		switch {
		case strings.HasPrefix(text, "begin"):
			open[pid] = []string{}
		case strings.HasPrefix(text, "commit"), strings.HasPrefix(text, "rollback"):
			writes := false
			for _, s := range open[pid] {
				writes = writes || strings.Contains(s, "insert") || strings.Contains(s, "update") || strings.Contains(s, "delete")
			}
			if writes {
				transactions++
				most = max(most, len(open[pid]))
			}
			delete(open, pid)
		default:
			if s, ok := open[pid]; ok {
				open[pid] = append(s, text)
			}
		}
	}
	return transactions, most
}
