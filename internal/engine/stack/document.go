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

// format is the form of documents that this release writes.
const format = 1

// maxDocument bounds a document that is read, uncompressed, in bytes.
const maxDocument = 256 << 20

// Document is what keeps a stack where there is no control plane: its record and
// the engine's journal. It holds no secret.
type Document struct {
	Format  int           `json:"format"`
	Record  Record        `json:"record"`
	Journal []core.Output `json:"journal,omitempty"`
}

// Encode writes a document as JSON.
func (d Document) Encode() ([]byte, error) {
	d.Format = format
	raw, err := json.Marshal(d)
	if err != nil {
		return nil, core.Errorf(core.CodeInternal, "the record of stack %s cannot be written: %w", d.Record.ID, err)
	}
	return raw, nil
}

// Pack writes a document compressed: entries differ by little.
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

// Decode reads what Encode or Pack wrote.
func Decode(raw []byte) (Document, error) {
	var d Document
	if len(raw) > 1 && raw[0] == 0x1f && raw[1] == 0x8b {
		z, err := gzip.NewReader(bytes.NewReader(raw))
		if err == nil {
			raw, err = io.ReadAll(io.LimitReader(z, maxDocument))
		}
		if err != nil {
			return d, core.Errorf(core.CodeInternal, "the record of a stack is damaged: %w", err)
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if err := decoder.Decode(&d); err != nil {
		return d, core.Errorf(core.CodeInternal, "the record of a stack cannot be read: %w", err)
	}
	if d.Format > format {
		return d, core.Errorf(CodeOutOfSync, "the record of stack %s was written by a later release (form %d; this one knows %d): use that release", d.Record.ID.Name(), d.Format, format)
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

// Noted returns a copy of a journal with changes applied in order.
func Noted(journal []core.Output, changes ...JournalChange) []core.Output {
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
		w.Doc.Journal, w.Pending = Noted(w.Doc.Journal, w.Pending...), nil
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

// LockedError is the Conflict of a stack that another holds.
func LockedError(id core.ID, holder string) *core.Error {
	return core.Errorf(core.CodeConflict, "stack %s is being changed by %s: wait until that has ended, and repeat", id.Name(), holder).WithTarget(id.String())
}

// LostError is the OperationFenced of a session whose lock another took.
func LostError(id core.ID) *core.Error {
	return core.Errorf(core.CodeFenced, "the lock of stack %s was lost to another process, which goes on with it: this one stops", id.Name()).WithTarget(id.String())
}

// NotFoundError says that a stack has no record; where is the place that was
// looked at.
func NotFoundError(id core.ID, where string) *core.Error {
	return core.Errorf(core.CodeNotFound, "stack %s does not exist (%s)", id.Name(), where).WithTarget(id.String())
}
