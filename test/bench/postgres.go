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

// river compares operations with no-op jobs of the River job queue on the same PostgreSQL server.
func (b *bench) river() error {
	program := filepath.Join(b.bin, "bench-river")
	if _, err := os.Stat(program); err != nil {
		fmt.Fprintln(os.Stderr, "  skipped: run 'make bench' to build", program)
		return nil
	}
	if err := b.startSharedPostgres(); err != nil {
		return err
	}
	rate, err := b.compareWithRiver(program, b.pg, "PostgreSQL", 3)
	if err != nil {
		return err
	}
	b.add(rate.ratioAtLeast(1))
	slow, err := b.startPostgres(slowDelay)
	if err != nil {
		return err
	}
	defer slow.Shutdown()
	if rate, err = b.compareWithRiver(program, slow, "PostgreSQL, "+slowDelay.String()+" fsync delay", 1); err != nil {
		return err
	}
	b.add(rate)
	return nil
}

// compareWithRiver returns the medians of some rounds, in which the two sides take turns with the same number of jobs and operations.
func (b *bench) compareWithRiver(program string, pg *pgtest.Server, name string, rounds int) (rate result, err error) {
	riverURL, err1 := pg.CreateDatabase("river")
	url, err2 := pg.CreateDatabase("operations")
	if err := errors.Join(err1, err2); err != nil {
		return rate, err
	}
	p, err := b.startServer(url)
	if err != nil {
		return rate, err
	}
	defer p.Terminate()
	var rates [2][]float64
	for i := range rounds {
		out, err := exec.CommandContext(b.ctx, program, "-url", riverURL, "-n", strconv.Itoa(b.n*6), "-clients", "16").Output()
		if err != nil {
			return rate, fmt.Errorf("bench-river: %w", err)
		}
		var river struct{ Rate float64 }
		err1 := json.Unmarshal(out, &river)
		_, _, err2 := p.load(b.ctx, fmt.Sprintf("warm%d-", i), 60, 16)
		_, together, err3 := p.load(b.ctx, fmt.Sprintf("sixteen%d-", i), b.n*3, 16)
		if err := errors.Join(err1, err2, err3); err != nil {
			return rate, err
		}
		rates[0], rates[1] = append(rates[0], together), append(rates[1], river.Rate)
	}
	rate = result{Name: name + ": operations of 16 waiting clients", Value: quantile(rates[0], .5), Unit: "/s",
		Baseline: quantile(rates[1], .5), BaselineName: "River's no-op jobs, from 16 clients that do not wait"}
	return rate, nil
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
