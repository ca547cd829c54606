package helm

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
	"github.com/radial-project/radial/internal/platform/memory"
	"github.com/radial-project/radial/internal/platform/sandbox"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// Program is the name of the program that renders charts.
const Program = "radial-helm"

const (
	// maxOutput limits what the program prints, most of which is the objects as JSON.
	maxOutput = 16 << 20
	// maxError is the longest error of a chart that is quoted. A longer one is left out, not cut, because a part of a secret would
	// escape redaction.
	maxError = 16 << 10
)

var errTimeout = errors.New("the chart has used up its time")

// FindProgram returns the path of [Program], beside the running program or in PATH. It does not report a missing program as an outage,
// because callers would wait for an outage to end.
func FindProgram() (string, error) {
	self, _ := os.Executable() // Without it, only PATH is searched.
	if target, err := filepath.EvalSymlinks(self); err == nil {
		if path, err := exec.LookPath(filepath.Join(filepath.Dir(target), Program)); err == nil {
			return path, nil
		}
	}
	path, err := exec.LookPath(Program)
	if err != nil {
		return "", invalid("Helm recipes need the binary %[1]s, which is neither beside %[2]s nor in PATH: copy it from "+
			"the release's archive, or run go install github.com/radial-project/radial/cmd/%[1]s@VERSION", Program, filepath.Base(self))
	}
	return path, nil
}

// lookupFunc answers a chart's lookup. The object is nil if there is none.
type lookupFunc func(context.Context, wire.Lookup) (map[string]any, error)

// call has a new process answer a request. lookup is nil unless the request renders a chart.
func (d *Driver) call(ctx context.Context, q wire.Request, lookup lookupFunc) (_ wire.Response, err error) {
	leave, err := d.renderings.Enter(ctx, nil)
	if err != nil {
		return wire.Response{}, err
	}
	defer leave()
	program := d.o.Program
	if program == "" {
		if program, err = FindProgram(); err != nil {
			return wire.Response{}, err
		}
	}
	dir, err := sandbox.NewDir(d.o.Dir)
	if err != nil {
		return wire.Response{}, err
	}
	defer dir.Close()
	input, answers, err := os.Pipe()
	if err != nil {
		return wire.Response{}, err
	}
	defer input.Close()
	defer answers.Close()
	// The process holds a slot, so the operation must not give up its worker to one that waits for that slot.
	limited, cancel := context.WithTimeoutCause(core.WithActivity(ctx, nil), d.o.Timeout, errTimeout)
	defer cancel()
	defer context.AfterFunc(limited, func() { _ = answers.SetWriteDeadline(time.Now()) })()
	q.Memory = int64(d.o.MemoryMiB) << 20
	c := &conversation{ctx: limited, request: q, lookup: lookup, answers: json.NewEncoder(answers)}
	err = d.o.Sandbox.Run(limited, sandbox.Command{
		Path: program, Args: []string{"serve"}, Env: []string{"GOMAXPROCS=2"}, Dir: dir, Stdin: input, Stdout: c, MaxOutput: maxOutput,
	})
	if err != nil || c.response == nil {
		return wire.Response{}, d.explain(limited, err)
	}
	if len(c.response.Error) > maxError {
		c.response.Error = "the chart failed with a message that is too long to show"
	}
	return *c.response, budget.From(ctx).Charge(c.decoded)
}

// explain says why a process gave no response.
func (d *Driver) explain(ctx context.Context, err error) error {
	exit, exited := errors.AsType[*sandbox.ExitError](err)
	switch {
	case context.Cause(ctx) == errTimeout:
		return invalid("the chart was not rendered within %s (--helm-timeout): look for a loop that does not end", d.o.Timeout)
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, sandbox.ErrOutputLimit):
		return invalid("the chart renders more than %d MiB: divide it into several recipes", maxOutput>>20)
	case exited && exit.Code == memory.ExitLimit:
		return invalid("the chart needs more than %d MiB of memory (--helm-memory): look for a loop that is too long", d.o.MemoryMiB)
	case exited || err == nil: // What it has printed may contain secrets.
		return invalid("%s ended without a result (%v): check that helm template can render the chart", Program, err)
	}
	return err
}

// conversation receives the messages of a process and answers them. The process waits for each answer, so no goroutine is needed.
type conversation struct {
	ctx     context.Context
	request wire.Request
	lookup  lookupFunc
	answers *json.Encoder

	line     []byte
	response *wire.Response
	// decoded is the memory that the objects of the response need.
	decoded int
}

// Write implements [io.Writer]. Its error ends the process.
func (c *conversation) Write(p []byte) (int, error) {
	for part := range bytes.Lines(p) {
		if c.line = append(c.line, part...); part[len(part)-1] != '\n' {
			break
		}
		if err := c.receive(c.line); err != nil {
			return 0, err
		}
		c.line = nil
	}
	return len(p), nil
}

func (c *conversation) receive(line []byte) error {
	var m wire.Message
	if c.decoded = budget.OfJSON(line); c.decoded > budget.MaxStructure {
		return fmt.Errorf("%w: it has too many fields", sandbox.ErrOutputLimit)
	}
	switch err := json.Unmarshal(line, &m); {
	case err == nil && m.Hello == wire.Version:
		return c.answers.Encode(c.request)
	case err == nil && m.Response != nil:
		c.response = m.Response
		return nil
	case err != nil || m.Lookup == nil || c.lookup == nil:
		return invalid("%s is from a different release than this binary: install both from the same one", Program)
	}
	object, err := c.lookup(c.ctx, *m.Lookup)
	if err != nil {
		return err
	}
	if object == nil {
		object = map[string]any{}
	}
	return c.answers.Encode(object)
}
