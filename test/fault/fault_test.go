//go:build integration && slow

// Package fault tests the real control plane under crashes and concurrent requests. By default a test runs a
// random sample of its cases and prints the seed. Set RADIAL_FAULT=all (make fault) to run every case.
package fault

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/test/fault/plane"
)

func TestMain(m *testing.M) {
	plane.Main()
	code := m.Run()
	pgtest.Stop()
	if err := clustertest.Stop(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = max(code, 1)
	}
	os.Exit(code)
}

func exhaustive() bool { return os.Getenv("RADIAL_FAULT") == "all" }

// testStore is a store and its key file.
type testStore struct {
	config plane.Config
	// clone copies the store, which must not be in use.
	clone func(t *testing.T) testStore
}

// storeKind is a store implementation under test.
type storeKind struct {
	name string
	// replicas reports whether several processes can share one store.
	replicas bool
	fresh    func(t *testing.T) testStore
}

func storeKinds() []storeKind {
	return []storeKind{{name: "SQLite", fresh: freshSQLite}, {name: "PostgreSQL", replicas: true, fresh: freshPostgres}}
}

func freshSQLite(t *testing.T) testStore { return sqliteIn(t.TempDir()) }

func sqliteIn(dir string) testStore {
	return testStore{
		config: plane.Config{Store: filepath.Join(dir, "radial.db"), KeyFile: filepath.Join(dir, "key")},
		clone: func(t *testing.T) testStore {
			to := t.TempDir()
			for _, name := range []string{"radial.db", "key"} {
				copyFile(t, filepath.Join(dir, name), filepath.Join(to, name))
			}
			return sqliteIn(to)
		},
	}
}

func freshPostgres(t *testing.T) testStore {
	return postgresIn(pgtest.Database(t), filepath.Join(t.TempDir(), "key"))
}

func postgresIn(dsn, key string) testStore {
	return testStore{
		config: plane.Config{Store: dsn, KeyFile: key},
		clone: func(t *testing.T) testStore {
			// Create an empty database to get a unique name, and replace it with the copy.
			to := pgtest.Database(t)
			source, target := databaseName(t, dsn), databaseName(t, to)
			config, err := pgx.ParseConfig(dsn)
			if err != nil {
				t.Fatal(err)
			}
			config.Database = "postgres"
			conn, err := pgx.ConnectConfig(t.Context(), config)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close(context.WithoutCancel(t.Context()))
			for _, statement := range []string{"DROP DATABASE " + target, "CREATE DATABASE " + target + " TEMPLATE " + source} {
				if _, err := conn.Exec(t.Context(), statement); err != nil {
					t.Fatalf("%s: %v", statement, err)
				}
			}
			return postgresIn(to, key)
		},
	}
}

func databaseName(t *testing.T, dsn string) string {
	t.Helper()
	config, err := pgx.ParseConfig(dsn)
	if err != nil {
		t.Fatal(err)
	}
	return config.Database
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	in, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.Copy(out, in); err != nil {
		t.Fatal(err)
	}
	if err := out.Close(); err != nil {
		t.Fatal(err)
	}
}

// launch starts a control plane in a child process.
func launch(t *testing.T, c plane.Config) (*plane.Process, *plane.Client) {
	t.Helper()
	p, err := plane.Launch(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return p, plane.NewClient(p.URL)
}

// inspect opens a store that no process uses.
func inspect(t *testing.T, h testStore, look func(store.Store)) {
	t.Helper()
	s, err := plane.Open(t.Context(), h.config.Store, func([]store.Change) {})
	if err != nil {
		t.Fatalf("open the store after the crash: %v", err)
	}
	defer s.Close()
	look(s)
}

// prepareStore creates the types, the environment and the application in a store, and closes it.
func prepareStore(t *testing.T, h testStore, template, namespace string) testStore {
	t.Helper()
	p, err := plane.Start(t.Context(), h.config, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Stop()
	if err := plane.NewClient(p.URL).Prepare(wait.Context(t), template, namespace); err != nil {
		t.Fatal(err)
	}
	return h
}
