// Package isolated compiles a tenant's Bicep in a new process of the running program, which ends at a limit of memory or time.
// That process has no environment and opens nothing: it asks its parent for each file, artifact and schema.
package isolated

import (
	"cmp"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"time"

	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/platform/memory"
)

// Nearly every compilation fits into smallMemory. One that does not is started again with MaxMemory, which only one compilation may use at
// a time.
const (
	smallMemory = 48 << 20
	// MaxMemory limits a compilation, in bytes.
	MaxMemory = 192 << 20
)

// These errors report that a compilation was ended.
var (
	ErrMemory  = errors.New("the compilation needs too much memory")
	ErrTimeout = errors.New("the compilation takes too long")
)

// Schemas returns at least the schemas of the resource types in a namespace, by TYPE@VERSION.
type Schemas func(ctx context.Context, namespace string) (map[string]json.RawMessage, error)

// Compiler runs compilations. It is safe for concurrent use, and its callers limit how many run at once.
type Compiler struct {
	registry workspace.Registry
	schemas  Schemas
	timeout  time.Duration
	// large has an element while a process may use MaxMemory.
	large chan struct{}
}

// New returns a Compiler whose builds may each run for timeout. The program must have called [Serve].
func New(registry workspace.Registry, schemas Schemas, timeout time.Duration) *Compiler {
	return &Compiler{registry: registry, schemas: schemas, timeout: timeout, large: make(chan struct{}, 1)}
}

// Result is the outcome of a compilation.
type Result struct {
	// Template and Parameters are those of [workspace.Result].
	Template, Parameters []byte
	// Errors has the first errors, each with its file and line, and ErrorCount says how many there are.
	Errors     []string
	ErrorCount int
	// RestoreFailed means that a module or an extension could not be downloaded, so another attempt may succeed.
	RestoreFailed bool
	// EmptyFile names a .bicep file of the compilation that declares nothing, if there is one.
	EmptyFile string
}

// Build is a series of compilations that share one limit of time. The wait for the memory of another build does not count.
type Build struct {
	compiler *Compiler
	left     time.Duration
}

// NewBuild returns a build that has all its time.
func (c *Compiler) NewBuild() *Build { return &Build{c, c.timeout} }

// Compile compiles a .bicep or .bicepparam file, whose parameters may be incomplete. Faults of the files are in the result.
func (b *Build) Compile(ctx context.Context, files fs.FS, path string) (*Result, error) {
	c := b.compiler
	run := func(memory int64) (*Result, error) {
		start := time.Now()
		defer func() { b.left -= time.Since(start) }()
		ctx, cancel := context.WithTimeoutCause(ctx, b.left, ErrTimeout)
		defer cancel()
		return c.run(ctx, files, job{Path: path, Memory: memory})
	}
	result, err := run(smallMemory)
	if !errors.Is(err, ErrMemory) {
		return result, err
	}
	select {
	case c.large <- struct{}{}:
		defer func() { <-c.large }()
		return run(MaxMemory)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *Compiler) run(ctx context.Context, files fs.FS, j job) (*Result, error) {
	program, err := executable()
	if err != nil {
		return nil, err
	}
	// Its standard error is dropped, because a panic could print a secret.
	cmd := exec.CommandContext(ctx, program)
	cmd.Args, cmd.Env = []string{processName}, []string{"GOMAXPROCS=2"}
	answers, inErr := cmd.StdinPipe()
	questions, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, cmp.Or(context.Cause(ctx), fmt.Errorf("cannot start the compiler: %w", err))
	}
	result := c.converse(ctx, files, j, gob.NewDecoder(questions), gob.NewEncoder(answers))
	_ = answers.Close() // This ends a process that still runs.
	switch err := cmd.Wait(); {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case result != nil:
		return result, nil
	case cmd.ProcessState.ExitCode() == memory.ExitLimit:
		return nil, ErrMemory
	default:
		return nil, fmt.Errorf("the compiler ended without a result (%v)", err)
	}
}

// executable returns the path of the running program, on Linux also if an upgrade has replaced its file.
func executable() (string, error) {
	const self = "/proc/self/exe"
	if !serves.Load() { // The new process would do what this one does.
		return "", errors.New("this program cannot compile Bicep in a process of its own")
	}
	if _, err := os.Stat(self); err == nil {
		return self, nil
	}
	return os.Executable()
}

// converse answers the questions of a process until it has a result. It returns nil if the process ends before that.
func (c *Compiler) converse(ctx context.Context, files fs.FS, j job, questions *gob.Decoder, answers *gob.Encoder) *Result {
	for reply := any(j); answers.Encode(reply) == nil; {
		var q question
		if questions.Decode(&q) != nil || q.Kind == askNothing {
			return q.Result
		}
		a, err := c.answer(ctx, files, q)
		if err != nil {
			a = answer{Failure: failureOf(err)}
		}
		reply = a
	}
	return nil
}

func (c *Compiler) answer(ctx context.Context, files fs.FS, q question) (a answer, err error) {
	switch reference := (oci.Reference{Path: q.Name, PlainHTTP: q.PlainHTTP}); q.Kind {
	case askFile:
		return readFile(files, q.Name)
	case askModule:
		a.Content, err = c.registry.Fetch(ctx, reference)
	case askExtension:
		a.Content, err = c.registry.FetchExtension(ctx, reference)
	case askSchemas:
		a.Schemas, err = c.schemas(ctx, q.Name)
	}
	return a, err
}

func readFile(files fs.FS, name string) (a answer, _ error) {
	f, err := files.Open(name)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return a, pathErr.Err
	} else if err != nil {
		return a, err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.IsDir() {
		a.Content.Data, err = io.ReadAll(f)
		return a, err
	}
	entries, err := fs.ReadDir(files, name)
	a.Entries = map[string]fs.FileMode{".": fs.ModeDir}
	for _, e := range entries {
		a.Entries[e.Name()] = e.Type()
	}
	return a, err
}
