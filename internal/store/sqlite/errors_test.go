package sqlite_test

import (
	"context"
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	lib "modernc.org/sqlite/lib"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

func group(name string) store.Write {
	return store.Write{Resource: core.Resource{ID: core.GroupID(name), State: core.StateSucceeded}, Expect: "*"}
}

func plane() store.Write {
	return store.Write{
		Resource: core.Resource{ID: core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}, State: core.StateSucceeded}, Expect: "*",
	}
}

func mustAccept(t *testing.T, s store.Store, ws ...store.Write) {
	t.Helper()
	for _, w := range ws {
		if _, err := s.Accept(t.Context(), w); err != nil {
			t.Fatalf("accept %s: %v", w.Resource.ID, err)
		}
	}
}

// wantError checks that err has the given code and contains each substring.
func wantError(t *testing.T, err error, code core.Code, substrings ...string) {
	t.Helper()
	if core.CodeOf(err) != code {
		t.Fatalf("got error code %q (%v), want %q", core.CodeOf(err), err, code)
	}
	for _, s := range substrings {
		if !strings.Contains(err.Error(), s) {
			t.Errorf("got error %q, want it to contain %q", err, s)
		}
	}
}

func TestWriteOnFullDiskFailsCleanly(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	var full atomic.Bool
	watchDisk(t, dir, func(e diskOp) int32 {
		if full.Load() && e.kind == "write" {
			return lib.SQLITE_FULL
		}
		return lib.SQLITE_OK
	})
	var notified atomic.Int64
	s := open(t, storetest.Dir(dir), storetest.Listener(func(cs []store.Change) { notified.Add(int64(len(cs))) }))
	mustAccept(t, s, plane(), group("before"))
	before, notifiedBefore := storetest.MustDump(t, s), notified.Load()
	full.Store(true)
	var reported error
	_, err := s.Accept(store.OnOutage(t.Context(), func(err error) { reported = err }), group("during"))
	wantError(t, reported, core.CodeUnavailable)
	wantError(t, store.Explain(err), core.CodeUnavailable, dir, "disk is full", "free space")
	if got := storetest.MustDump(t, s); got != before {
		t.Errorf("after a failed write, the store contains:\n%s\nwant it unchanged:\n%s", got, before)
	}
	if notified.Load() != notifiedBefore {
		t.Error("the listener was notified of a failed write")
	}
	full.Store(false)
	mustAccept(t, s, group("after"))
	if _, _, err := s.Get(t.Context(), core.GroupID("after")); err != nil {
		t.Error(err)
	}
	_, _, err = s.Get(t.Context(), core.GroupID("during"))
	wantError(t, err, core.CodeNotFound)
}

func TestOpenRejectsNewerSchema(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "radial.db")
	s, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	mustAccept(t, s, plane())
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	execSQL(t, path, `INSERT INTO goose_db_version (version_id, is_applied) VALUES (900, 1)`)
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, err = sqlite.Open(t.Context(), path, sqlite.Options{})
	wantError(t, err, core.CodeUnavailable, path, "900", "a newer release has used it", "start that release")
	after, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(before) != string(after) {
		t.Error("Open modified the file that it rejected")
	}
	execSQL(t, path, `DELETE FROM goose_db_version WHERE version_id = 900`)
	s, err = sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatalf("open after resetting the schema version: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// execSQL runs a statement directly on a file that no store has open.
func execSQL(t *testing.T, path, statement string) {
	t.Helper()
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), statement); err != nil {
		t.Fatalf("%s: %v", statement, err)
	}
}

func TestOpenRejectsInvalidFiles(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		prepare func(t *testing.T, path string)
		want    string
	}{
		"a file of another program": {func(t *testing.T, path string) { execSQL(t, path, `CREATE TABLE unrelated (a)`) }, "another program"},
		"a file that is not a database": {func(t *testing.T, path string) {
			if err := os.WriteFile(path, []byte(strings.Repeat("no database\n", 1000)), 0o600); err != nil {
				t.Fatal(err)
			}
		}, "not a SQLite database"},
		"a directory": {func(t *testing.T, path string) {
			if err := os.Mkdir(path, 0o700); err != nil {
				t.Fatal(err)
			}
		}, "is a directory"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "radial.db")
			c.prepare(t, path)
			_, err := sqlite.Open(t.Context(), path, sqlite.Options{})
			wantError(t, err, core.CodeUnavailable, path, c.want)
			// The failed Open must have released the lock.
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
			s, err := sqlite.Open(t.Context(), path, sqlite.Options{})
			if err != nil {
				t.Fatalf("open after removing the invalid file: %v", err)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
	t.Run("a missing directory", func(t *testing.T) {
		t.Parallel()
		path := filepath.Join(t.TempDir(), "none", "radial.db")
		_, err := sqlite.Open(t.Context(), path, sqlite.Options{})
		wantError(t, err, core.CodeUnavailable, path, "its directory exists")
	})
}

func TestOpenCreatesPrivateFilesWithSpecialNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"a b?mode=ro.db", "100%41.db", "#x&_pragma=y.db", "ümläut.db"} {
		path := filepath.Join(t.TempDir(), name)
		s, err := sqlite.Open(t.Context(), path, sqlite.Options{})
		if err != nil {
			t.Fatalf("open %q: %v", name, err)
		}
		mustAccept(t, s, plane())
		for _, f := range []string{path, path + "-wal", path + ".lock"} {
			info, err := os.Stat(f)
			if err != nil {
				t.Fatal(err)
			}
			if info.Mode().Perm() != 0o600 {
				t.Errorf("%s has mode %v, want 0600", f, info.Mode())
			}
		}
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestCanceledWriteIsWithdrawn(t *testing.T) {
	t.Parallel()
	s := open(t)
	mustAccept(t, s, plane())
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := s.Accept(ctx, group("g"))
	if err == nil { // The writer started before the caller noticed the cancellation, so the write must be committed.
		if _, _, err := s.Get(t.Context(), core.GroupID("g")); err != nil {
			t.Errorf("Accept succeeded, but Get returned %v", err)
		}
		return
	}
	wantError(t, err, core.CodeUnavailable, "stopped waiting")
	mustAccept(t, s, group("later"))
	_, _, err = s.Get(t.Context(), core.GroupID("g"))
	wantError(t, err, core.CodeNotFound)
}
