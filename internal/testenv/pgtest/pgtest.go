// Package pgtest runs a real PostgreSQL for tests: initdb into a folder of its
// own, reached by a Unix socket in it and by a port of the loopback address. A
// server of a test's own syncs as it does in earnest, and so does the shared one
// for a benchmark; for tests the shared one leaves what it wrote to the kernel,
// which keeps it when a process is killed: it is the machine that never fails.
//
// The programs are those on the PATH, or Debian's (`make tools` installs the
// package). A test skips and says so where there are none, and fails when
// RADIAL_REQUIRE_TOOLS=1. As root the server runs as user postgres, or nobody:
// PostgreSQL refuses to run as root.
package pgtest

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// Main runs the tests of a package and stops the server that they shared:
//
//	func TestMain(m *testing.M) { pgtest.Main(m) }
func Main(m *testing.M) {
	code := m.Run()
	Stop()
	os.Exit(code)
}

// Stop ends the shared server, if one was started: for a TestMain that has more
// to do than [Main].
func Stop() {
	if shared.server != nil {
		shared.server.close()
	}
}

// shared is the one server of a test process.
var shared struct {
	once   sync.Once
	server *Server
	err    error
}

// databases counts the databases of this process.
var databases atomic.Int64

// Database makes an empty database on the server that the package's tests
// share, and returns how to connect to it. The package's TestMain must be
// [Main].
func Database(tb testing.TB) (dsn string) {
	tb.Helper()
	shared.once.Do(func() { shared.server, shared.err = start(benchmarks()) })
	if shared.err != nil {
		missing(tb, shared.err)
	}
	return shared.server.Database(tb)
}

// Copy makes a database with the content of another one of the shared server, to
// which nobody may be connected meanwhile.
func Copy(tb testing.TB, dsn string) string {
	tb.Helper()
	c, err := pgx.ParseConfig(dsn)
	if err != nil {
		tb.Fatal(err)
	}
	name := fmt.Sprintf("test_%d", databases.Add(1))
	shared.server.Exec(tb, "postgres", "CREATE DATABASE "+name+" TEMPLATE "+c.Database)
	return shared.server.DSN(name)
}

// Alone returns once nobody is connected to a database: what a killed process
// had under way is rolled back by then, or committed.
func Alone(tb testing.TB, dsn string) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := pgx.Connect(ctx, dsn)
	if err != nil {
		tb.Fatal(err)
	}
	defer conn.Close(ctx)
	for others := 1; others > 0; {
		// The server says by no event that one of its processes has ended.
		if err := conn.QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
			AND pg_sleep(0.002) IS NOT NULL`).Scan(&others); err != nil {
			tb.Fatal(err)
		}
	}
}

// Start runs a server of the test's own, for tests that stop it.
func Start(tb testing.TB) *Server {
	tb.Helper()
	s, err := start(true)
	if err != nil {
		missing(tb, err)
	}
	tb.Cleanup(s.close)
	return s
}

// ErrMissing says that there is no PostgreSQL on this machine.
var ErrMissing = errors.New("PostgreSQL is not installed: run make tools, or install Debian's package postgresql")

func missing(tb testing.TB, err error) {
	tb.Helper()
	if errors.Is(err, ErrMissing) && os.Getenv("RADIAL_REQUIRE_TOOLS") != "1" {
		tb.Skip(err)
	}
	tb.Fatal(err)
}

// Server is one PostgreSQL.
type Server struct {
	bin, dir string
	port     int
	options  Options
	as       *syscall.Credential // nil means the current user
	process  atomic.Pointer[proctest.Process]
}

// Options configure a server from [New]. Anything else has PostgreSQL's default.
type Options struct {
	Parent   string   // where to create the server's directory; empty means the temporary directory
	Settings []string // PostgreSQL settings as name=value
	Env      []string // additional environment variables
}

// benchmarks reports whether the run is one that measures.
func benchmarks() bool {
	f := flag.Lookup("test.bench")
	return f != nil && f.Value.String() != ""
}

// find returns the folder of the newest PostgreSQL's programs.
func find() (string, error) {
	if p, err := exec.LookPath("initdb"); err == nil {
		if p, err = filepath.EvalSymlinks(p); err == nil {
			return filepath.Dir(p), nil
		}
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	newest, at := "", 0
	for _, p := range found {
		if v, err := strconv.Atoi(filepath.Base(filepath.Dir(filepath.Dir(p)))); err == nil && v > at {
			newest, at = filepath.Dir(p), v
		}
	}
	if newest == "" {
		return "", ErrMissing
	}
	return newest, nil
}

// account is who the server runs as.
func account() (*syscall.Credential, error) {
	if os.Getuid() != 0 {
		return nil, nil
	}
	for _, name := range []string{"postgres", "nobody"} {
		u, err := user.Lookup(name)
		if err != nil {
			continue
		}
		uid, err1 := strconv.ParseUint(u.Uid, 10, 32)
		gid, err2 := strconv.ParseUint(u.Gid, 10, 32)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, nil
	}
	return nil, errors.New("run PostgreSQL: there is neither a user postgres nor nobody, and it refuses to run as root")
}

func start(fsync bool) (*Server, error) {
	return New(Options{Settings: []string{fmt.Sprint("fsync=", fsync), "max_connections=400", "shared_buffers=64MB"}})
}

// New starts a server outside a test. The caller stops it and removes its directory.
func New(o Options) (_ *Server, err error) {
	s := &Server{options: o}
	if s.bin, err = find(); err != nil {
		return nil, err
	}
	if s.as, err = account(); err != nil {
		return nil, err
	}
	// Not below a test's own folder: a socket's path is at most 107 bytes long.
	if s.dir, err = os.MkdirTemp(o.Parent, "pg"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(s.dir)
		}
	}()
	if s.as != nil {
		if err := os.Chown(s.dir, int(s.as.Uid), int(s.as.Gid)); err != nil {
			return nil, err
		}
	}
	cmd := s.command("initdb", "--pgdata", s.data(), "--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync")
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("initdb: %w\n%s", err, out)
	}
	if s.port, err = process.FreePort(); err != nil {
		return nil, err
	}
	return s, s.run()
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

func (s *Server) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.bin, program), args...)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C", "HOME=" + s.dir}
	// It ends with us, however we end.
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.as, Pdeathsig: syscall.SIGQUIT, Setpgid: true}
	return cmd
}

// run starts the server and returns when it answers.
func (s *Server) run() error {
	cmd := s.command("postgres", "-D", s.data(), "-p", strconv.Itoa(s.port), "-k", s.dir, "-h", "127.0.0.1", "-c", "logging_collector=off")
	for _, setting := range s.options.Settings {
		cmd.Args = append(cmd.Args, "-c", setting)
	}
	cmd.Env = append(cmd.Env, s.options.Env...)
	p, err := proctest.Start(cmd, s.Log())
	if err != nil {
		return err
	}
	s.process.Store(p)
	_, err = p.WaitFor(s.Log(), "ready to accept connections")
	return err
}

// Log returns the path of the server's log.
func (s *Server) Log() string { return filepath.Join(s.dir, "postgres.log") }

// DSN says how to reach a database over the socket.
func (s *Server) DSN(database string) string {
	return fmt.Sprintf("host=%s port=%d user=postgres dbname=%s sslmode=disable", s.dir, s.port, database)
}

// CreateDatabase creates an empty database and returns its URL on the loopback address.
func (s *Server) CreateDatabase(name string) (string, error) {
	return fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", s.port, name), s.exec("postgres", "CREATE DATABASE "+name)
}

// Database makes an empty database and returns how to connect to it.
func (s *Server) Database(tb testing.TB) (dsn string) {
	tb.Helper()
	name := fmt.Sprintf("test_%d", databases.Add(1))
	s.Exec(tb, "postgres", "CREATE DATABASE "+name)
	return s.DSN(name)
}

// Exec runs a statement in a database.
func (s *Server) Exec(tb testing.TB, database, statement string) {
	tb.Helper()
	if err := s.exec(database, statement); err != nil {
		tb.Fatalf("%s: %v", statement, err)
	}
}

func (s *Server) exec(database, statement string) error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := pgx.Connect(ctx, s.DSN(database))
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	_, err = conn.Exec(ctx, statement)
	return err
}

// Stop ends the server in order, with all its connections, and returns when it
// is gone. [Server.Restart] starts it again with the same data.
func (s *Server) Stop(testing.TB) { s.Shutdown() }

// Shutdown is [Server.Stop] for callers outside a test.
func (s *Server) Shutdown() { s.signal(syscall.SIGINT) }

// Crash ends the server as a failure of the machine would: what was not synced
// may be lost, and the next start recovers.
func (s *Server) Crash(testing.TB) { s.signal(syscall.SIGQUIT) }

// Restart starts a stopped server.
func (s *Server) Restart(tb testing.TB) {
	tb.Helper()
	if err := s.run(); err != nil {
		tb.Fatal(err)
	}
}

func (s *Server) signal(sig syscall.Signal) { s.process.Load().Stop(sig, 5*time.Minute) }

func (s *Server) close() {
	s.signal(syscall.SIGQUIT)
	_ = os.RemoveAll(s.dir)
}
