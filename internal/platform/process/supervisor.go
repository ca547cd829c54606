package process

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/core"
)

const (
	defaultGrace = 10 * time.Second
	// defaultStartAttempts is low because a program that fails at startup usually has a wrong flag or broken state.
	defaultStartAttempts = 3
	// stableRun is how long a program must run for its restart delay to be reset.
	stableRun = 20 * time.Second
)

// Spec describes a supervised program.
type Spec struct {
	Name string   // names the program in messages, and its log
	Path string   // executable
	Args []string // without the program's name
	Dir  string   // working directory
	Env  []string // the whole environment; nil inherits it
	Attr syscall.SysProcAttr

	// Inherit, if set, becomes the program's file descriptor 3. See [Lock].
	Inherit *os.File
	// ReadyFile, if set, is a file that the program writes once it is ready. It is removed before each run.
	ReadyFile string
	// Notify gives the program a NOTIFY_SOCKET on which to report READY=1, as under systemd.
	Notify bool
	// Grace is the time between SIGTERM and SIGKILL. The default is ten seconds.
	Grace time.Duration
}

// Config configures a [Supervisor].
type Config struct {
	// Logs is the directory for each program's NAME.log.
	Logs string
	// RotateSize is the size from which Start renames an existing log to NAME.log.old. With 0 it always does.
	RotateSize int64
	// Report receives one line, without a newline, for each exit, restart and forced stop.
	Report func(format string, args ...any)
	// StartAttempts is how often a program may exit before [Supervisor.Started] is called. The default is three.
	StartAttempts int
	// Kill, once closed, makes Shutdown use SIGKILL, even if it is already waiting for a program.
	Kill <-chan struct{}
}

// Supervisor starts programs and restarts them when they exit. Call its methods from one goroutine.
type Supervisor struct {
	cfg      Config
	backoff  core.Backoff
	fail     context.CancelCauseFunc
	started  atomic.Bool
	programs []*Program // in start order
}

// NewSupervisor returns a supervisor and a context that is also canceled when a program uses up its start attempts,
// with that failure as its cause. Programs run until Shutdown, whether or not the context is canceled.
func NewSupervisor(ctx context.Context, cfg Config) (*Supervisor, context.Context) {
	ctx, fail := context.WithCancelCause(ctx)
	return &Supervisor{cfg: cfg, fail: fail, backoff: core.Backoff{Initial: 100 * time.Millisecond, Max: 10 * time.Second}}, ctx
}

// Started marks the end of startup. From then on programs are restarted without limit.
func (s *Supervisor) Started() { s.started.Store(true) }

// Start starts a program. It returns an error only if the first run cannot be started.
func (s *Supervisor) Start(spec Spec) (*Program, error) {
	p := &Program{spec: spec, sup: s, log: filepath.Join(s.cfg.Logs, spec.Name+".log"), done: make(chan struct{})}
	if info, err := os.Stat(p.log); err == nil && info.Size() >= s.cfg.RotateSize {
		if err := os.Rename(p.log, p.log+".old"); err != nil {
			return nil, err
		}
	}
	if spec.Notify {
		if err := p.listenNotify(); err != nil {
			return nil, fmt.Errorf("%s: %w", spec.Name, err)
		}
	}
	child, err := p.launch()
	if err != nil {
		p.closeNotify()
		return nil, fmt.Errorf("cannot start %s: %w", spec.Name, err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	s.programs = append(s.programs, p)
	go p.supervise(ctx, child)
	return p, nil
}

// Shutdown stops the programs one by one in reverse start order, so that none loses a program it depends on.
func (s *Supervisor) Shutdown() {
	for _, p := range slices.Backward(s.programs) {
		p.cancel()
		<-p.done
	}
	s.fail(nil)
}

// Program is a supervised program, across all of its runs.
type Program struct {
	spec   Spec
	sup    *Supervisor
	log    string
	cancel context.CancelFunc
	done   chan struct{} // closed after the last run

	notify    *net.UnixConn
	notifyDir string        // contains the socket's file, unless the socket is abstract
	notified  chan struct{} // closed at the first READY=1
}

// launch starts one run of the program.
func (p *Program) launch() (*Child, error) {
	if p.spec.ReadyFile != "" {
		if err := os.Remove(p.spec.ReadyFile); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, err
		}
	}
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close() // The child has its own descriptor.
	cmd := exec.Command(p.spec.Path, p.spec.Args...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Dir, cmd.Env, cmd.SysProcAttr = p.spec.Dir, p.spec.Env, &p.spec.Attr
	if p.notify != nil {
		cmd.Env = append(cmd.Environ(), "NOTIFY_SOCKET="+p.notify.LocalAddr().String())
	}
	if p.spec.Inherit != nil {
		cmd.ExtraFiles = []*os.File{p.spec.Inherit}
	}
	return Start(cmd, syscall.SIGKILL)
}

// supervise restarts the program whenever it exits, and stops it when ctx is canceled.
func (p *Program) supervise(ctx context.Context, child *Child) {
	defer close(p.done)
	defer p.closeNotify()
	name, cfg := p.spec.Name, p.sup.cfg
	var err error // why the program is not running
	for failures, retry := 1, 0; ; failures, retry = failures+1, retry+1 {
		if child != nil {
			began := time.Now()
			select {
			case <-ctx.Done():
				p.stop(child)
				return
			case <-child.Done():
			}
			if time.Since(began) >= stableRun {
				retry = 0
			}
			err = fmt.Errorf("%s (pid %d) ended: %s", name, child.PID(), child.Wait())
		}
		if !p.sup.started.Load() && failures >= cmp.Or(cfg.StartAttempts, defaultStartAttempts) {
			p.sup.fail(fmt.Errorf("%s failed to start: %w; %s", name, err, LogTail(p.log)))
			return
		}
		delay := p.sup.backoff.Delay(retry)
		cfg.Report("%v; starting it again in %s (log: %s)", err, delay, p.log)
		if core.Sleep(ctx, delay) != nil {
			return
		}
		if child, err = p.launch(); err != nil {
			err = fmt.Errorf("cannot start %s: %w", name, err)
			continue
		}
		cfg.Report("%s started again (pid %d)", name, child.PID())
	}
}

func (p *Program) stop(child *Child) {
	go func() {
		select {
		case <-p.sup.cfg.Kill:
			child.Kill()
		case <-child.Done():
		}
	}()
	if grace := cmp.Or(p.spec.Grace, defaultGrace); !child.Stop(syscall.SIGTERM, grace) {
		p.sup.cfg.Report("%s (pid %d) did not stop within %s and was killed", p.spec.Name, child.PID(), grace)
	}
}
