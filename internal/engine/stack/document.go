package stack

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/core"
)

// formatVersion is the version of the document format that this release writes.
const formatVersion = 1

// maxDocumentBytes limits the decompressed size of a document.
const maxDocumentBytes = 256 << 20

// Document is the stored form of a stack without a control plane: its record and the engine's journal. It
// contains no secrets.
type Document struct {
	Format  int           `json:"format"`
	Record  Record        `json:"record"`
	Journal []core.Output `json:"journal,omitempty"`
}

// Encode returns the document as JSON.
func (d Document) Encode() ([]byte, error) {
	d.Format = formatVersion
	raw, err := json.Marshal(d)
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot encode the record of stack %s: %w", d.Record.ID, err)
	}
	return raw, nil
}

// Pack returns the document as gzipped JSON. Its entries are similar and compress well.
func (d Document) Pack() ([]byte, error) {
	raw, err := d.Encode()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := z.Write(raw); err != nil {
		return nil, err
	}
	if err := z.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// Decode parses the output of Encode or Pack.
func Decode(raw []byte) (Document, error) {
	var d Document
	if len(raw) > 1 && raw[0] == 0x1f && raw[1] == 0x8b {
		z, err := gzip.NewReader(bytes.NewReader(raw))
		if err == nil {
			raw, err = io.ReadAll(io.LimitReader(z, maxDocumentBytes))
		}
		if err != nil {
			return d, core.Errorf(core.CodeInternal, "the stack record is corrupt: %w", err)
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&d); err != nil {
		return d, core.Errorf(core.CodeInternal, "cannot decode the stack record: %w", err)
	}
	if d.Format > formatVersion {
		return d, core.Errorf(CodeOutOfSync, "the record of stack %s was written by a later release (format %d; "+
			"this release supports %d): use that release", d.Record.ID.Name(), d.Format, formatVersion)
	}
	return d, nil
}

// DecodeRecords returns the records of encoded documents, sorted by id.
func DecodeRecords[T ~[]byte](documents []T) (list []Record, err error) {
	for _, raw := range documents {
		d, err := Decode(raw)
		if err != nil {
			return nil, err
		}
		list = append(list, d.Record)
	}
	slices.SortFunc(list, func(a, b Record) int { return strings.Compare(a.ID.Key(), b.ID.Key()) })
	return list, nil
}

// JournalChange drops entries from a journal and then inserts or replaces others.
type JournalChange struct {
	Put  []core.Output `json:"put,omitempty"`
	Drop []core.ID     `json:"drop,omitempty"`
}

// ApplyChanges returns a copy of a journal with changes applied in order.
func ApplyChanges(journal []core.Output, changes ...JournalChange) []core.Output {
	at := make(map[string]int, len(journal))
	entries := make([]core.Output, 0, len(journal))
	for _, c := range append([]JournalChange{{Put: journal}}, changes...) {
		for _, id := range c.Drop {
			if i, ok := at[id.Key()]; ok {
				entries[i].ID = core.ID{}
				delete(at, id.Key())
			}
		}
		for _, o := range c.Put {
			key := o.ID.Key()
			if i, ok := at[key]; ok {
				entries[i] = o
			} else {
				at[key], entries = len(entries), append(entries, o)
			}
		}
	}
	return slices.DeleteFunc(entries, func(o core.Output) bool { return o.ID.IsZero() })
}

// WorkingCopy is the document of an open [Session] in memory. Sessions embed it and
// hold its lock while they use its fields or call Merge.
type WorkingCopy struct {
	sync.Mutex
	Doc Document
	// Pending changes are not in Doc yet, because each merge walks the whole journal.
	Pending []JournalChange
}

// Load decodes a stored document. If raw is empty, the stack is new.
func (w *WorkingCopy) Load(id core.ID, raw []byte) (err error) {
	w.Doc = Document{Record: Record{ID: id}}
	if len(raw) > 0 {
		w.Doc, err = Decode(raw)
	}
	return err
}

// Merge applies the pending changes and returns the document.
func (w *WorkingCopy) Merge() Document {
	if len(w.Pending) > 0 {
		w.Doc.Journal, w.Pending = ApplyChanges(w.Doc.Journal, w.Pending...), nil
	}
	return w.Doc
}

// Record implements [Session].
func (w *WorkingCopy) Record() Record {
	w.Lock()
	defer w.Unlock()
	return w.Doc.Record
}

// Journal implements [Session].
func (w *WorkingCopy) Journal() []core.Output {
	w.Lock()
	defer w.Unlock()
	return slices.Clone(w.Merge().Journal)
}

// LockedError returns the Conflict error for a stack that another process has locked.
func LockedError(id core.ID, holder string) *core.Error {
	return core.Errorf(core.CodeConflict, "stack %s is being changed by %s: wait for it to finish and try again", id.Name(), holder).
		WithTarget(id.String())
}

// LostError returns the OperationFenced error for a session that lost its lock.
func LostError(id core.ID) *core.Error {
	return core.Errorf(core.CodeFenced, "the lock of stack %s was lost to another process, so this process is stopping", id.Name()).
		WithTarget(id.String())
}

// NotFoundError returns the error for a stack without a record. The where argument describes the location that
// was searched.
func NotFoundError(id core.ID, where string) *core.Error {
	return core.Errorf(core.CodeNotFound, "stack %s does not exist (%s)", id.Name(), where).WithTarget(id.String())
}
