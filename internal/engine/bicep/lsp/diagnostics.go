package lsp

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
)

// checks is what the server knows about the diagnostics of a document.
//
// A quick check follows every change. A thorough one, which also writes the template, follows when all documents have
// had their quick one.
type checks struct {
	// stale asks for a quick check, and unfinished for a thorough one.
	stale, unfinished bool
	// alwaysThorough is set while only a thorough check finds the errors, which would otherwise disappear after each quick check.
	alwaysThorough bool
	// found holds the results by path, for the document and the files that it refers to.
	found  map[string][]Diagnostic
	inputs []string
	// shown is what the editor has for the document, and announced is set if that is for the current version.
	shown     []Diagnostic
	announced bool
}

// invalidate asks for a new check of the documents that depend on a file, or of all if the path is empty.
func (s *Server) invalidate(path string) (affected bool) {
	for _, d := range s.documents {
		if d.isBicep && (path == "" || workspace.Affects(path, d.inputs)) {
			d.stale, affected = true, true
		}
	}
	return affected
}

// fileChanged is invalidate for a change on disk, which may also have removed or added a directory.
func (s *Server) fileChanged(path string) {
	s.rewatch = s.invalidate(path) || s.rewatch || len(s.documents) == 0
}

// doPendingWork does the most urgent piece of work that no message waits for, and reports whether there was one.
func (s *Server) doPendingWork() bool {
	if s.shutDown {
		return false
	}
	if d := s.findDocument(func(d *document) bool { return d.stale }); d != nil {
		s.check(d, d.alwaysThorough)
	} else if s.rewatch {
		s.watchInputs()
	} else if d := s.findDocument(func(d *document) bool { return d.unfinished }); d != nil {
		s.check(d, true)
	} else {
		return false
	}
	return true
}

func (s *Server) check(d *document, thorough bool) {
	ctx, cancel := context.WithCancel(s.ended)
	defer cancel()
	s.mu.Lock()
	s.cancelCheck = cancel
	s.mu.Unlock()

	// The flags are cleared first, so that a check that panics is not repeated.
	before := d.checks
	d.stale, d.unfinished = false, false
	s.session.SetBuffer(d.path, d.text)
	result, inputs, err := s.session.Diagnose(ctx, d.path, thorough)
	if ctx.Err() != nil {
		d.checks = before
		return
	}
	d.found, d.inputs = map[string][]Diagnostic{}, inputs
	if err != nil {
		d.found[d.path] = []Diagnostic{convert(diag.Diagnostic{Code: diag.UnreadableFile, Message: err.Error()}, Range{})}
	} else {
		for _, found := range briefly(result.Diagnostics) {
			if found.File == d.path {
				d.found[d.path] = append(d.found[d.path], convert(found, d.rangeOf(found.Span)))
			} else if filepath.IsAbs(found.File) { // A module from a registry has no file to show.
				d.found[found.File] = append(d.found[found.File], convert(found, s.locate(found.File, result.Files[found.File], found.Span).Range))
			}
		}
		failed := result.Diagnostics.HasErrors()
		d.unfinished, d.alwaysThorough = !thorough && !failed, thorough && failed
	}
	s.rewatch = s.rewatch || !slices.Equal(inputs, before.inputs)

	s.publish(d.path)
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(d.found)), slices.Sorted(maps.Keys(before.found))) {
		if path != d.path {
			s.publish(path)
		}
	}
}

// briefly keeps, in each file, only the first warning that a resource of Azure is not checked, and adds the remedy to it.
func briefly(all diag.List) (kept diag.List) {
	warned := map[string]bool{}
	for _, d := range all {
		if d.NeedsAzureTypes {
			if warned[d.File] {
				continue
			}
			warned[d.File], d.Message = true, d.Message+workspace.AzureTypesHint
		}
		kept = append(kept, d)
	}
	return kept
}

func convert(d diag.Diagnostic, at Range) Diagnostic {
	return Diagnostic{Range: at, Severity: int(d.Severity) + 1, Code: string(d.Code), Source: "radial", Message: d.Message}
}

// publish sends the diagnostics of a file, if the editor does not have them yet.
func (s *Server) publish(path string) {
	open := false
	for _, d := range s.documents {
		if d.path != path {
			continue
		}
		if open = true; d.stale || !d.isBicep {
			continue
		}
		// Another document may have found more, as a parameters file does in the one that it extends.
		all := s.gather(path, func(other *document) bool { return other == d || !other.stale && other.path != path })
		if !d.announced || !slices.Equal(all, d.shown) {
			d.shown, d.announced = all, true
			s.notify("textDocument/publishDiagnostics", PublishDiagnosticsParams{d.uri, &d.version, all})
		}
	}
	if !open {
		s.publishClosed(path, s.gather(path, func(d *document) bool { return !d.stale }))
	}
}

func (s *Server) publishClosed(path string, all []Diagnostic) {
	if slices.Equal(all, s.published[path]) {
		return
	}
	if s.published[path] = all; len(all) == 0 {
		delete(s.published, path)
		all = []Diagnostic{}
	}
	s.notify("textDocument/publishDiagnostics", PublishDiagnosticsParams{URI: fileURI(path), Diagnostics: all})
}

// gather returns the distinct diagnostics that the chosen documents have found in a file.
func (s *Server) gather(path string, chosen func(*document) bool) []Diagnostic {
	all, seen := []Diagnostic{}, map[Diagnostic]bool{}
	for _, d := range s.documents {
		for _, found := range d.found[path] {
			if chosen(d) && !seen[found] {
				all, seen[found] = append(all, found), true
			}
		}
	}
	return all
}

// watchInputs watches the files on which the documents depend. Editors differ in whether they report changes on disk.
func (s *Server) watchInputs() {
	s.rewatch = false
	var inputs []string
	for _, d := range s.documents {
		inputs = append(inputs, d.inputs...)
	}
	var added bool
	var err error
	if s.watcher == nil {
		s.watcher, err = workspace.NewWatcher(s.ended, func(path string) { s.post(func() { s.fileChanged(path) }) })
	}
	if err == nil {
		added, err = s.watcher.Set(inputs)
	}
	if added {
		s.invalidate("") // A file may have changed before its directory was watched.
	}
	if err != nil && !s.watchFailed {
		s.watchFailed = true
		s.Warn("Changes on disk are noticed only when you edit or save a file: " + err.Error())
	}
}
