package plane

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// configEnv is the environment variable that makes the program run as a control plane. Its value is a [Config]
// in JSON.
const configEnv = "RADIAL_TEST_PLANE"

// startTimeout limits a child's startup. It is long enough for a machine under load.
const startTimeout = time.Minute

// Main runs a control plane and exits if the process was started by [Launch], and otherwise returns
// immediately. Call it first in main or TestMain.
func Main() {
	v, ok := os.LookupEnv(configEnv)
	if !ok {
		return
	}
	if err := serve(v); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(3)
	}
	os.Exit(0)
}

// serve runs a control plane and prints one line for each command on standard input. It returns when the input
// closes, which happens when the parent exits.
func serve(config string) error {
	var c Config
	if err := json.Unmarshal([]byte(config), &c); err != nil {
		return err
	}
	crash := &Crash{idle: make(chan struct{})}
	p, err := Start(context.Background(), c, func(s store.Store) store.Store {
		crash.Store = s
		return crash
	})
	if err != nil {
		return err
	}
	fmt.Println("url", p.URL)
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		switch words[0] {
		case "arm":
			at, err := strconv.Atoi(words[1])
			if err != nil {
				return err
			}
			crash.Arm(at, Mode(words[2]))
			fmt.Println("armed")
		case "writes":
			fmt.Println("writes", strings.Join(crash.Writes(), " "))
		case "open":
			p.Gate.Open()
			fmt.Println("opened")
		default:
			return fmt.Errorf("unknown command %q", words[0])
		}
	}
	p.Stop()
	return nil
}

// Process is a control plane in a child process.
type Process struct {
	*process.Child
	URL string

	in     io.WriteCloser
	out    *bufio.Reader
	stderr proctest.Buffer
	mu     sync.Mutex
}

// Launch re-executes the current program as a control plane and waits until it is serving.
func Launch(c Config) (*Process, error) {
	config, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	exe, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p, cmd := &Process{}, exec.Command(exe)
	cmd.Env = append(os.Environ(), configEnv+"="+string(config))
	cmd.Stderr = &p.stderr
	if p.in, err = cmd.StdinPipe(); err != nil {
		return nil, err
	}
	// StdoutPipe is unsuitable, because Wait would close it before all output is read.
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd.Stdout = w
	if p.Child, err = process.Start(cmd, syscall.SIGKILL); err != nil {
		return nil, err
	}
	_ = w.Close()
	p.out = bufio.NewReader(r)
	watchdog := time.AfterFunc(startTimeout, p.Kill)
	defer watchdog.Stop()
	line, err := p.out.ReadString('\n')
	url, ok := strings.CutPrefix(strings.TrimSpace(line), "url ")
	if err != nil || !ok {
		p.Kill()
		return nil, fmt.Errorf("the control plane did not start: %s\n%s", p.Wait(), p.stderr.String())
	}
	p.URL = url
	return p, nil
}

// Command sends a command to the child and returns its response.
func (p *Process) Command(format string, args ...any) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, err := fmt.Fprintf(p.in, format+"\n", args...); err != nil {
		return "", err
	}
	line, err := p.out.ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("the control plane exited: %w\n%s", err, p.stderr.String())
	}
	return strings.TrimSpace(line), nil
}

// Arm makes the process kill itself at a write; see [Crash.Arm].
func (p *Process) Arm(at int, m Mode) error {
	_, err := p.Command("arm %d %s", at, m)
	return err
}

// Writes returns the names of the writes since Arm.
func (p *Process) Writes() ([]string, error) {
	line, err := p.Command("writes")
	return strings.Fields(strings.TrimPrefix(line, "writes")), err
}

// Open opens the child's [Gate].
func (p *Process) Open() error {
	_, err := p.Command("open")
	return err
}

// Killed waits for the process to exit. It returns whether SIGKILL was the cause, and the standard error
// output.
func (p *Process) Killed() (bool, string) {
	status, ok := p.Wait().Sys().(syscall.WaitStatus)
	return ok && status.Signaled() && status.Signal() == syscall.SIGKILL, p.stderr.String()
}
