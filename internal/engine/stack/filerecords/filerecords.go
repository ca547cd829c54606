// Package filerecords implements [stack.Records] in a file, for use on one machine or in a repository.
//
// The file is JSON with one entry per stack, and it is replaced atomically. Writers flock a lock file next to
// it, which the kernel unlocks however the process exits. During an update, journal changes are appended to a
// log with the suffix ".notes", which is deleted afterwards. If the process is killed, the next process replays
// the log.
package filerecords

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/gofrs/flock"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/platform/atomicfile"
)

// Records stores stack records in one file.
type Records struct{ path string }

var _ stack.Records = (*Records)(nil)

// New returns the records of a file, which need not exist yet.
func New(path string) *Records { return &Records{path} }

// file is the content of the records file. It maps the key of each stack's id to its document.
type file struct {
	Stacks map[string]json.RawMessage `json:"stacks"`
}

func (r *Records) read() (file, error) {
	f := file{Stacks: map[string]json.RawMessage{}}
	raw, err := os.ReadFile(r.path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, core.Errorf(core.CodeUnavailable, "cannot read the stack records: %w", err)
	}
	if len(bytes.TrimSpace(raw)) == 0 {
		return f, nil
	}
	if err := json.Unmarshal(raw, &f); err != nil {
		return f, core.Errorf(core.CodeInternal, "%s is not a valid stack records file: %w", r.path, err)
	}
	if f.Stacks == nil {
		f.Stacks = map[string]json.RawMessage{}
	}
	return f, nil
}

// write replaces the file atomically and syncs it to disk.
func (r *Records) write(f file) (err error) {
	defer func() {
		if err != nil {
			err = core.Errorf(core.CodeUnavailable, "cannot write the stack records: %w", err)
		}
	}()
	raw, err := json.Marshal(f)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(r.path, append(raw, '\n'), 0o600); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(r.path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Read implements [stack.Records].
func (r *Records) Read(_ context.Context, id core.ID) (stack.Record, error) {
	f, err := r.read()
	if err != nil {
		return stack.Record{}, err
	}
	raw, ok := f.Stacks[id.Key()]
	if !ok {
		return stack.Record{}, stack.NotFoundError(id, "in "+r.path)
	}
	d, err := stack.Decode(raw)
	return d.Record, err
}

// List implements [stack.Records].
func (r *Records) List(context.Context) ([]stack.Record, error) {
	f, err := r.read()
	if err != nil {
		return nil, err
	}
	return stack.DecodeRecords(slices.Collect(maps.Values(f.Stacks)))
}

// Open implements [stack.Records].
func (r *Records) Open(ctx context.Context, id core.ID) (stack.Session, error) {
	lock, err := r.lock(id)
	if err != nil {
		return nil, err
	}
	s := &session{records: r, ctx: ctx, lock: lock}
	if err := s.load(id); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// logEntry is one line of the journal log.
type logEntry struct {
	Stack string `json:"stack"`
	stack.JournalChange
}

// load reads the document and replays the log that a killed process left. Replaying twice is harmless, because
// the last change to an entry wins.
func (s *session) load(id core.ID) (err error) {
	if s.all, err = s.records.read(); err != nil {
		return err
	}
	if err := s.Load(id, s.all.Stacks[id.Key()]); err != nil {
		return err
	}
	path := s.records.path + ".notes"
	if s.log, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
		return core.Errorf(core.CodeUnavailable, "cannot open the stack journal: %w", err)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		return core.Errorf(core.CodeUnavailable, "cannot read the stack journal: %w", err)
	}
	complete := raw[:bytes.LastIndexByte(raw, '\n')+1] // The last line may be incomplete.
	for line := range bytes.Lines(complete) {
		var n logEntry
		if err := json.Unmarshal(line, &n); err != nil {
			return core.Errorf(core.CodeInternal, "%s is not a valid stack journal: %w", path, err)
		}
		if err := s.replay(id, n); err != nil {
			return err
		}
	}
	if len(raw) == 0 {
		return nil
	}
	return s.store() // This also stores the replayed changes of other stacks.
}

// replay applies a log entry to the document of its stack.
func (s *session) replay(id core.ID, n logEntry) error {
	if n.Stack == id.Key() {
		s.Pending = append(s.Pending, n.JournalChange)
		return nil
	}
	d := stack.Document{}
	if raw, ok := s.all.Stacks[n.Stack]; ok {
		var err error
		if d, err = stack.Decode(raw); err != nil {
			return err
		}
	} else if err := d.Record.ID.UnmarshalText([]byte(n.Stack)); err != nil {
		return err
	}
	d.Journal = stack.ApplyChanges(d.Journal, n.JournalChange)
	raw, err := d.Encode()
	s.all.Stacks[n.Stack] = raw
	return err
}

// store writes all documents and then truncates the log.
func (s *session) store() error {
	s.Merge()
	if s.removed {
		delete(s.all.Stacks, s.Doc.Record.ID.Key())
	} else if s.Doc.Record.State != "" || len(s.Doc.Journal) > 0 {
		raw, err := s.Doc.Encode()
		if err != nil {
			return err
		}
		s.all.Stacks[s.Doc.Record.ID.Key()] = raw
	}
	if err := s.records.write(s.all); err != nil {
		return err
	}
	if err := s.log.Truncate(0); err != nil {
		return core.Errorf(core.CodeUnavailable, "cannot truncate the stack journal: %w", err)
	}
	return nil
}

func (r *Records) lock(id core.ID) (*flock.Flock, error) {
	name := r.path + ".lock"
	lock := flock.New(name)
	locked, err := lock.TryLock()
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "cannot lock %s: %w; it needs a writable folder that supports flock", r.path, err)
	}
	if !locked {
		holder := "another process"
		if b, err := os.ReadFile(name); err == nil && len(bytes.TrimSpace(b)) > 0 {
			holder = "process " + string(bytes.TrimSpace(b))
		}
		return nil, stack.LockedError(id, holder)
	}
	if err := os.WriteFile(name, fmt.Appendln(nil, os.Getpid()), 0o600); err != nil {
		return nil, errors.Join(core.Errorf(core.CodeUnavailable, "cannot lock %s: %w", r.path, err), lock.Unlock())
	}
	return lock, nil
}

type session struct {
	records *Records
	ctx     context.Context
	lock    *flock.Flock
	log     *os.File

	stack.WorkingCopy // Its lock also guards the fields below.
	all               file
	removed           bool
}

func (s *session) Context() context.Context { return s.ctx }

// SaveOutputs appends to the log instead of rewriting the file, because a large update calls it many times.
func (s *session) SaveOutputs(_ context.Context, put []core.Output, drop []core.ID) error {
	s.Lock()
	defer s.Unlock()
	n := logEntry{s.Doc.Record.ID.Key(), stack.JournalChange{Put: put, Drop: drop}}
	raw, err := json.Marshal(n)
	if err == nil {
		_, err = s.log.Write(append(raw, '\n'))
	}
	if err == nil {
		err = s.log.Sync()
	}
	if err != nil {
		return core.Errorf(core.CodeUnavailable, "cannot write the stack journal: %w", err)
	}
	s.Pending = append(s.Pending, n.JournalChange)
	return nil
}

func (s *session) Save(_ context.Context, r stack.Record) error {
	s.Lock()
	defer s.Unlock()
	s.Doc.Record = r
	return s.store()
}

func (s *session) Remove(context.Context) error {
	s.Lock()
	defer s.Unlock()
	s.removed = true
	return s.store()
}

// Close merges the log into the records file and unlocks it.
func (s *session) Close() error {
	s.Lock()
	defer s.Unlock()
	var err error
	if s.log != nil {
		if at, seek := s.log.Seek(0, io.SeekEnd); seek == nil && at > 0 {
			err = s.store()
		}
		if err == nil {
			err = os.Remove(s.log.Name())
		}
		err = errors.Join(err, s.log.Close())
	}
	return errors.Join(err, s.lock.Unlock())
}
