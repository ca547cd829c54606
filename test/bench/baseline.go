package main

import (
	"context"
	"database/sql"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	_ "modernc.org/sqlite"

	"github.com/radial-project/radial/test/fault/plane"
)

// writeBaseline measures the minimum cost of a write that is accepted and completed: two sequential
// commits of equivalent rows on the same disk, and two loopback requests.
type writeBaseline struct {
	db    *sql.DB
	stmts [2][]*sql.Stmt
}

// baselineTables defines tables that approximate a resource and its operation.
const baselineTables = `CREATE TABLE resources (
	key TEXT PRIMARY KEY, id TEXT NOT NULL, properties TEXT NOT NULL, state TEXT NOT NULL, etag TEXT NOT NULL);
CREATE TABLE operations (id TEXT PRIMARY KEY, resource TEXT NOT NULL, state TEXT NOT NULL, worker TEXT, fence BIGINT NOT NULL)`

// baselineCommits lists the statements of the two commits. $1 is the row's key and $2 its content.
var baselineCommits = [2][]string{
	{`INSERT INTO resources VALUES ($1, $1, $2, 'Accepted', '1')`, `INSERT INTO operations VALUES ($1, $1, 'Accepted', 'w', 1)`},
	{`UPDATE resources SET state = 'Succeeded', etag = '2' WHERE key = $1`,
		`UPDATE operations SET state = 'Succeeded', worker = NULL WHERE id = $1`},
}

var baselineContent = strings.Repeat("x", 600)

func newSQLiteBaseline(ctx context.Context, path string) (*writeBaseline, error) {
	db, err := sql.Open("sqlite", path+"?_pragma=journal_mode(WAL)&_pragma=synchronous(FULL)")
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1)
	return newSQLBaseline(ctx, db)
}

func newSQLBaseline(ctx context.Context, db *sql.DB) (*writeBaseline, error) {
	f := &writeBaseline{db: db}
	for _, table := range strings.Split(baselineTables, ";") {
		if _, err := db.ExecContext(ctx, table); err != nil {
			return nil, err
		}
	}
	for i, commit := range baselineCommits {
		for _, text := range commit {
			s, err := db.PrepareContext(ctx, text)
			if err != nil {
				return nil, err
			}
			f.stmts[i] = append(f.stmts[i], s)
		}
	}
	return f, nil
}

// write performs the two commits of one write.
func (f *writeBaseline) write(ctx context.Context, name string) error {
	for i, commit := range f.stmts {
		tx, err := f.db.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		for j, s := range commit {
			args := []any{name}
			if strings.Contains(baselineCommits[i][j], "$2") {
				args = append(args, baselineContent)
			}
			if _, err := tx.StmtContext(ctx, s).ExecContext(ctx, args...); err != nil {
				return err
			}
		}
		if err := tx.Commit(); err != nil {
			return err
		}
	}
	return nil
}

func (f *writeBaseline) close() { _ = f.db.Close() }

// timeBaseline performs n baseline writes and returns the milliseconds of each.
func timeBaseline(ctx context.Context, f *writeBaseline, from, n int) ([]float64, error) {
	srv := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		_, _ = io.WriteString(rw, `{"status":"Succeeded"}`)
	}))
	defer srv.Close()
	w := plane.NewClient(srv.URL)
	if _, err := w.Send(ctx, http.MethodPut, "/", body); err != nil { // Open the connection before timing.
		return nil, err
	}
	times := make([]float64, n)
	for i := range times {
		t := time.Now()
		for _, m := range []string{http.MethodPut, http.MethodGet} {
			if _, err := w.Send(ctx, m, "/", body); err != nil {
				return nil, err
			}
		}
		if err := f.write(ctx, fmt.Sprintf("row-%d", from+i)); err != nil {
			return nil, err
		}
		times[i] = milliseconds(time.Since(t))
	}
	return times, nil
}
