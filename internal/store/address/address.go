// Package address parses the address of a store and opens the store. An address is a file path, sqlite:FILE or
// a postgres:// URL.
package address

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/text/document"
)

// Address identifies a store. Exactly one of its fields is set.
type Address struct {
	// File is the path of a SQLite database.
	File string
	// URL is a PostgreSQL connection URL. It may contain a password.
	URL string
}

// Parse parses a store address. One that a Secret has from a file may have a byte order mark and a line ending.
func Parse(s string) (Address, error) {
	s, err := document.Line([]byte(s))
	if err != nil {
		return Address{}, fmt.Errorf("cannot read the store's address: %w", err)
	}
	scheme, rest, ok := strings.Cut(s, ":")
	switch {
	case ok && scheme == "sqlite":
		if rest = strings.TrimPrefix(rest, "//"); rest == "" {
			return Address{}, fmt.Errorf("store address %q has no file name: use, for example, sqlite:radial.db", s)
		}
		return Address{File: rest}, nil
	case ok && (scheme == "postgres" || scheme == "postgresql"):
		return Address{URL: s}, nil
	case ok && strings.HasPrefix(rest, "//"):
		return Address{}, fmt.Errorf("unsupported store scheme %q: use a file path, sqlite:FILE or postgres://…", scheme+"://")
	case s == "":
		return Address{}, fmt.Errorf("the store address is empty: use sqlite:FILE or postgres://…")
	}
	return Address{File: s}, nil
}

// String returns the address without credentials or query parameters.
func (a Address) String() string {
	if a.URL == "" {
		return a.File
	}
	scheme, rest, _ := strings.Cut(a.URL, ":")
	rest, query, _ := strings.Cut(strings.TrimPrefix(rest, "//"), "?")
	if strings.Contains(query, "@") {
		// Either the "?" or the "@" may be part of a password, so neither side of them is safe to print.
		return scheme + "://…"
	}
	return scheme + "://" + rest[strings.LastIndexByte(rest, '@')+1:]
}

// Absolute is like [Address.String], but does not depend on the working directory.
func (a Address) Absolute() string {
	if path, err := filepath.Abs(a.File); a.File != "" && err == nil {
		return path
	}
	return a.String()
}

// BackupBeforeUpgrade returns the file in which a server saves a SQLite store before it upgrades it, or "" for PostgreSQL.
func (a Address) BackupBeforeUpgrade() string {
	if a.File == "" {
		return ""
	}
	return a.File + ".before-upgrade.backup"
}

// Options configures a store. All fields are optional.
type Options struct {
	// Listener receives committed changes.
	Listener store.Listener
	// Hint is [postgres.Options.Hint]; SQLite does not call it.
	Hint func([]store.Change)
	// Committed is [sqlite.Options.Committed]; PostgreSQL does not call it.
	Committed func(writes int, took time.Duration)
	// Lease is [postgres.Options.Lease]; SQLite has no replicas.
	Lease time.Duration
	// Log, when not nil, receives warnings while the store is opened.
	Log *slog.Logger
}

// Open opens the store. It creates a missing SQLite file and migrates an older schema.
func (a Address) Open(ctx context.Context, o Options) (store.Store, error) {
	if a.URL != "" {
		return postgres.Open(ctx, a.URL, postgres.Options{Listener: o.Listener, Hint: o.Hint, Lease: o.Lease, Log: o.Log})
	}
	return sqlite.Open(ctx, a.File, sqlite.Options{Listener: o.Listener, Committed: o.Committed, Log: o.Log})
}

// OpenReadOnly opens an existing store of this or an earlier release, and changes nothing in it.
func (a Address) OpenReadOnly(ctx context.Context) (rows.ReadOnly, error) {
	if a.URL != "" {
		return postgres.OpenReadOnly(ctx, a.URL)
	}
	return sqlite.OpenReadOnly(ctx, a.File)
}

// CheckEmpty returns Conflict if the store exists and has a record. It changes nothing.
func (a Address) CheckEmpty(ctx context.Context) error {
	s, err := a.OpenReadOnly(ctx)
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer s.Close() // Nothing was written, so the error can be ignored.

	check := func(c store.Contents) error { return rules.CheckEmpty("the store in "+a.String(), c.Records) }
	return s.Export(ctx, check, func(store.Record) error { return nil })
}

// Fill opens the store for an import by fill. A SQLite file that it has created is removed if that fails.
func (a Address) Fill(ctx context.Context, fill func(store.Portable) error) error {
	if err := a.CheckEmpty(ctx); err != nil { // Opening the store of an earlier release would lock out its servers.
		return err
	}

	created := a.isMissingFile()
	s, err := a.Open(ctx, Options{})
	if err != nil {
		return err
	}

	err = errors.Join(fill(s), s.Close())
	if err != nil && created {
		for _, suffix := range []string{"", "-wal", "-shm", ".lock"} {
			_ = os.Remove(a.File + suffix)
		}
	}
	return err
}

// Replace is like [Address.Fill], but sets an existing SQLite file aside, and returns its new path.
func (a Address) Replace(ctx context.Context, fill func(store.Portable) error) (kept string, _ error) {
	if a.URL != "" || a.isMissingFile() {
		return "", a.Fill(ctx, fill)
	}
	return sqlite.Replace(ctx, a.File, fill)
}

func (a Address) isMissingFile() bool {
	_, err := os.Stat(a.File)
	return a.File != "" && errors.Is(err, fs.ErrNotExist)
}

// LockOf returns the open file whose lock keeps other processes out of a store, or nil if the store can be shared. A child
// process that inherits the file keeps them out even after this process was killed.
func LockOf(s store.Store) *os.File {
	if exclusive, ok := s.(*sqlite.Store); ok {
		return exclusive.LockFile()
	}
	return nil
}
