package replicated

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/jackc/pgx/v5"
)

// Logs returns the log of every program that has run, by the path of its file.
func (i *Installation) Logs() (map[string]string, error) {
	names, failures := filepath.Glob(i.File("logs/*"))
	logs := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		logs[name], failures = string(text), errors.Join(failures, err)
	}
	return logs, failures
}

// Dump returns the values of all tables of the store, or the bytes of SQLite's files.
func (i *Installation) Dump(ctx context.Context) (string, error) {
	if i.options.SQLite {
		pages, err := os.ReadFile(i.Store)
		log, _ := os.ReadFile(i.Store + "-wal") // It exists only while the store is open.
		return string(pages) + string(log), err
	}

	conn, err := pgx.Connect(ctx, i.Store)
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	rows, _ := conn.Query(ctx, "SELECT relid::regclass::text FROM pg_stat_user_tables")
	tables, err := pgx.CollectRows(rows, pgx.RowTo[string])
	var all []byte
	for _, table := range tables {
		rows, _ := conn.Query(ctx, "SELECT * FROM "+table)
		for rows.Next() {
			all = append(all, bytes.Join(rows.RawValues(), []byte("\n"))...)
		}
		err = errors.Join(err, rows.Err())
	}
	return string(all), err
}
