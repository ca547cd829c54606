package audit

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// fakeSink stores records in memory. It can fail, or block in Append until its gate is closed.
type fakeSink struct {
	mu      sync.Mutex
	records []Record
	batches int
	fail    error
	entered chan struct{} // gets one value per Append
	gate    chan struct{} // If it is nil, Append does not block.
}

func (s *fakeSink) Append(ctx context.Context, records []Record) error {
	if s.entered != nil {
		s.entered <- struct{}{}
	}
	if s.gate != nil {
		select {
		case <-s.gate:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return s.fail
	}
	s.records = append(s.records, records...)
	s.batches++
	return nil
}

func TestLogWritesBatchesInOrder(t *testing.T) {
	t.Parallel()
	s := &fakeSink{}
	l := New(Options{Sink: s, Batch: 100})
	const n = 1000
	for i := range n {
		l.Record(Record{Request: string(rune('a' + i%26)), Verb: "read", Lost: int64(i)})
	}
	if err := l.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(s.records) != n || s.batches > n/100+2 {
		t.Fatalf("got %d records in %d batches, want %d in about %d", len(s.records), s.batches, n, n/100)
	}
	for i, r := range s.records {
		if r.Lost != int64(i) || r.At.IsZero() {
			t.Fatalf("record %d is %+v, want it in order and with a time", i, r)
		}
	}
	if l.Written() != n || l.Dropped() != 0 {
		t.Errorf("got %d written and %d dropped, want all written", l.Written(), l.Dropped())
	}
}

func TestFullQueueReportsLossesWithoutBlocking(t *testing.T) {
	t.Parallel()
	var logged bytes.Buffer
	s := &fakeSink{entered: make(chan struct{}, 1), gate: make(chan struct{})}
	l := New(Options{Sink: s, Queue: 14, Batch: 1, Log: slog.New(slog.NewTextHandler(&logged, nil))})
	l.Record(Record{Verb: "first"})
	<-s.entered // The sink blocks on the first record, so the queue is empty.
	s.entered = nil
	for range 10 { // one caller's share of the queue
		l.Record(Record{Verb: "waits"})
	}
	for range 7 { // The test would hang here if Record blocked.
		l.Record(Record{Verb: "lost"})
	}
	if l.Dropped() != 7 {
		t.Errorf("dropped is %d, want 7", l.Dropped())
	}
	close(s.gate)
	if err := l.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	var reported int64
	stored := 0
	for _, r := range s.records {
		if r.Verb == verbLost {
			reported += r.Lost
		} else {
			stored++
		}
	}
	if stored != 11 || reported != 7 {
		t.Errorf("got %d records and %d reported as lost, want 11 and 7", stored, reported)
	}
	if n := strings.Count(logged.String(), "missing from the audit log"); n != 1 {
		t.Errorf("the loss was logged %d times, want once: %s", n, logged.String())
	}
}

func TestSinkFailureIsRetried(t *testing.T) {
	t.Parallel()
	s := &fakeSink{fail: errors.New("disk full")}
	tries := make(chan int, 100)
	l := New(Options{Sink: s, Retry: func(n int) time.Duration {
		tries <- n
		return time.Millisecond
	}})
	l.Record(Record{Verb: "read"})
	for n := range tries {
		if n == 3 {
			break
		}
	}
	s.mu.Lock()
	s.fail = nil
	s.mu.Unlock()
	if err := l.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	if len(s.records) != 1 || l.Dropped() != 0 {
		t.Errorf("the sink has %v with %d dropped, want one record and none dropped", s.records, l.Dropped())
	}
}

func TestCloseReportsLostRecords(t *testing.T) {
	t.Parallel()
	l := New(Options{Sink: &fakeSink{fail: errors.New("disk full")}, Batch: 2, Retry: func(int) time.Duration { return time.Hour }})
	for range 5 {
		l.Record(Record{Verb: "read"})
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := l.Close(ctx)
	if err == nil || !strings.Contains(err.Error(), "5 decisions") || l.Dropped() != 5 {
		t.Errorf("Close returned %v with %d dropped, want 5 in both", err, l.Dropped())
	}
	l.Record(Record{Verb: "late"})
	if l.Dropped() != 6 {
		t.Errorf("got %d dropped after recording to a closed log, want 6", l.Dropped())
	}
}

func TestFileAppendsAndReopensAfterRotation(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "audit.log")
	f, err := OpenFile(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := f.Append(t.Context(), []Record{{Verb: "read", ID: "/planes/radius/local"}, {Verb: "write"}}); err != nil {
		t.Fatal(err)
	}
	if lines := readRecords(t, path); len(lines) != 2 || lines[0].ID != "/planes/radius/local" {
		t.Fatalf("the file contains %+v, want both records", lines)
	}
	if info, _ := os.Stat(path); info.Mode().Perm() != 0o600 {
		t.Errorf("the file's mode is %v, want 0600", info.Mode())
	}
	// Log rotation renames the file.
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	if err := f.Append(t.Context(), []Record{{Verb: "delete"}}); err != nil {
		t.Fatal(err)
	}
	if lines := readRecords(t, path); len(lines) != 1 || lines[0].Verb != "delete" {
		t.Errorf("after a rotation the file contains %+v, want only the new record", lines)
	}
}

func readRecords(t *testing.T, path string) (out []Record) {
	t.Helper()
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for s := bufio.NewScanner(f); s.Scan(); {
		var r Record
		if err := json.Unmarshal(s.Bytes(), &r); err != nil {
			t.Fatal(err)
		}
		out = append(out, r)
	}
	return out
}
