package semantic

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

// Cache keeps the models of files between loads. A model is used again if its source is the same, the host repeats
// the answers that it gave while the file was checked, and the files that it refers to have the same models.
// The zero value is ready to use. A Cache and its models are not safe for concurrent use.
type Cache struct{ entries map[string]*cacheEntry }

type cacheEntry struct {
	// model is nil if the file must be checked in every load.
	model  *Model
	source []byte
	// conditions repeat, in order, the requests that checking the file has made. Each reports whether its answer is still the same.
	conditions []func(*loader) bool
	references []string
}

// Retain forgets all files but the given ones and those that they refer to.
func (c *Cache) Retain(paths ...string) {
	reached := map[string]bool{}
	for queue := slices.Clone(paths); len(queue) > 0; queue = queue[1:] {
		if entry := c.entries[queue[0]]; entry != nil && !reached[queue[0]] {
			reached[queue[0]], queue = true, append(queue, entry.references...)
		}
	}
	maps.DeleteFunc(c.entries, func(path string, _ *cacheEntry) bool { return !reached[path] })
}

// cached returns the model of a file if it is still valid, or nil. It loads the files that the model refers to.
func (l *loader) cached(path string, source []byte) *Model {
	if l.Cache == nil {
		return nil
	}
	entry := l.Cache.entries[path]
	if entry == nil || entry.model == nil || !bytes.Equal(entry.source, source) {
		return nil
	}
	for _, holds := range entry.conditions {
		if !holds(l) {
			return nil
		}
	}
	return entry.model
}

// remember enters a file into the cache. Three kinds of model are not used again: one that is unfinished, one on a
// cycle, whose diagnostics depend on the entry file, and a parameters file, which those that extend it change.
func (l *loader) remember(m *Model, entry *cacheEntry) {
	if l.Cache == nil || l.canceled() {
		return
	}
	if l.cycles[m] == nil && !m.isParams() {
		entry.model = m
	}
	store(&l.Cache.entries, m.Path, entry)
}

// recorder is the Host of one file. It notes each answer as a condition of the file's entry.
type recorder struct {
	Host
	entry *cacheEntry
}

// record asks the host a question, and makes the same answer a condition.
func record[T any](r recorder, ask func(Host) (T, error), equal func(a, b T) bool) (T, error) {
	answer, err := ask(r.Host)
	r.entry.conditions = append(r.entry.conditions, func(l *loader) bool {
		again, againErr := ask(l.host)
		return equal(answer, again) && sameError(err, againErr)
	})
	return answer, err
}

func same[T comparable](a, b T) bool { return a == b }

func sameError(a, b error) bool { return a == nil && b == nil || fmt.Sprint(a) == fmt.Sprint(b) }

// Resolve implements [Host].
func (r recorder) Resolve(from, reference string) (string, error) {
	return record(r, func(h Host) (string, error) { return h.Resolve(from, reference) }, same)
}

// ReadFile implements [Host].
func (r recorder) ReadFile(path string) ([]byte, error) {
	return record(r, func(h Host) ([]byte, error) { return h.ReadFile(path) }, bytes.Equal)
}

// ReadDir implements [Host].
func (r recorder) ReadDir(path string) ([]string, error) {
	return record(r, func(h Host) ([]string, error) { return h.ReadDir(path) }, slices.Equal)
}

// Config implements [Host].
func (r recorder) Config(from string) (*Config, error) {
	return record(r, func(h Host) (*Config, error) { return h.Config(from) }, func(a, b *Config) bool { return reflect.DeepEqual(a, b) })
}

// Extension implements [Host].
func (r recorder) Extension(from, spec string) (*typeindex.Extension, error) {
	return record(r, func(h Host) (*typeindex.Extension, error) { return h.Extension(from, spec) }, same)
}

// load loads a file that the checked one refers to, and makes the same model a condition.
func (c *checker) load(path, reference string) (*Model, error) {
	target, err := c.loader.load(path, reference)
	if r, ok := c.host.(recorder); ok {
		r.entry.references = append(r.entry.references, path)
		r.entry.conditions = append(r.entry.conditions, func(l *loader) bool {
			again, againErr := l.load(path, reference)
			return again == target && sameError(err, againErr)
		})
	}
	return target, err
}
