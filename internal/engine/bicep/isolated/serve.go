package isolated

import (
	"context"
	"encoding/gob"
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"sync"
	"sync/atomic"
	"testing/fstest"

	"github.com/radial-project/radial/internal/engine/bicep"
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/platform/memory"
	"github.com/radial-project/radial/internal/runtime/task"
)

const maxShownErrors = 10

// serves records that the program calls [Serve].
var serves atomic.Bool

// Extension returns the types of a built-in extension, or nil for an unknown name. schemas asks the [Schemas] of the [Compiler].
type Extension func(name string, schemas func(namespace string) (map[string]json.RawMessage, error)) (*typeindex.Extension, error)

// Serve compiles and exits if a [Compiler] has started this process, and otherwise returns at once. A program calls it first.
func Serve(extension Extension) {
	if serves.Store(true); len(os.Args) != 1 || os.Args[0] != processName {
		return
	}
	in := gob.NewDecoder(os.Stdin)
	var j job
	if in.Decode(&j) != nil {
		os.Exit(1)
	}
	memory.Limit(j.Memory)
	p := &parent{questions: gob.NewEncoder(os.Stdout), answers: make(chan answer)}
	task.Essential(func() {
		for {
			var a answer
			if in.Decode(&a) != nil { // The parent has ended, or needs no result any more.
				os.Exit(1)
			}
			p.answers <- a
		}
	})
	if p.questions.Encode(question{Result: p.compile(j.Path, extension)}) != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

// parent provides the files and the registry of a compilation by asking the process that has started this one.
type parent struct {
	mu        sync.Mutex
	questions *gob.Encoder
	answers   chan answer
	// sources has the texts of the .bicep files that were opened.
	sources sync.Map
}

func (p *parent) compile(name string, extension Extension) *Result {
	compiled, err := workspace.Compile(context.Background(), name, workspace.Options{
		Options: bicep.Options{PartialParameters: true, SourceMap: true}, FS: p, Registry: p,
		Extension: func(name string) (*typeindex.Extension, error) { return extension(name, p.schemas) },
	})
	if err != nil {
		return &Result{Errors: []string{err.Error()}, ErrorCount: 1}
	}
	failures := compiled.Findings.Errors()
	r := &Result{Template: compiled.Template, Parameters: compiled.Parameters, ErrorCount: len(failures)}
	for _, f := range failures[:min(len(failures), maxShownErrors)] {
		r.Errors, r.RestoreFailed = append(r.Errors, f.String()), r.RestoreFailed || f.Code == diag.RestoreFailed
	}
	if len(failures) == 0 {
		r.EmptyFile = p.emptyFile()
	}
	return r
}

// emptyFile returns the first name among the sources that declare nothing.
func (p *parent) emptyFile() (first string) {
	for key, text := range p.sources.Range {
		if name := key.(string); (first == "" || name < first) && len(syntax.Parse(name, text.([]byte)).Decls) == 0 {
			first = name
		}
	}
	return first
}

func (p *parent) ask(q question) (answer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := p.questions.Encode(q); err != nil {
		return answer{}, err
	}
	a := <-p.answers
	if a.Failure != nil {
		return a, a.Failure
	}
	return a, nil
}

// Open implements [fs.FS].
func (p *parent) Open(name string) (fs.File, error) {
	a, err := p.ask(question{Kind: askFile, Name: name})
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: name, Err: err}
	}
	files := fstest.MapFS{name: {Data: a.Content.Data}}
	for entry, mode := range a.Entries {
		files[path.Join(name, entry)] = &fstest.MapFile{Mode: mode}
	}
	if a.Entries == nil && workspace.IsSource(name) && !workspace.IsParameters(name) {
		p.sources.Store(name, a.Content.Data)
	}
	return files.Open(name)
}

// Fetch implements [workspace.Registry].
func (p *parent) Fetch(_ context.Context, r oci.Reference) (oci.Content, error) {
	a, err := p.ask(question{Kind: askModule, Name: r.Path, PlainHTTP: r.PlainHTTP})
	return a.Content, err
}

// FetchExtension implements [workspace.Registry].
func (p *parent) FetchExtension(_ context.Context, r oci.Reference) (oci.Content, error) {
	a, err := p.ask(question{Kind: askExtension, Name: r.Path, PlainHTTP: r.PlainHTTP})
	return a.Content, err
}

func (p *parent) schemas(namespace string) (map[string]json.RawMessage, error) {
	a, err := p.ask(question{Kind: askSchemas, Name: namespace})
	return a.Schemas, err
}
