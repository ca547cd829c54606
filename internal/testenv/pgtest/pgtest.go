// Package pgtest runs real PostgreSQL servers for tests. Each has a temporary directory and listens on a Unix
// socket there and on a loopback port. Dedicated servers run with fsync on, as does the shared server during
// benchmarks. Otherwise the shared server runs with fsync off, which is safe when processes are killed as long
// as the machine keeps running.
//
// The binaries come from the PATH or from Debian's package, which `make postgresql` installs. PostgreSQL refuses to run as
// root, so under root it runs as the user postgres or nobody.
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
	"github.com/radial-project/radial/internal/testenv/tier"
)

// Main runs the tests of a package and stops the server that they shared:
//
//	func TestMain(m *testing.M) { pgtest.Main(m) }
func Main(m *testing.M) {
	code := m.Run()
	Stop()
	os.Exit(code)
}

// Stop stops the shared server, if it was started. Call it from a TestMain that cannot use [Main].
func Stop() {
	if shared.server != nil {
		shared.server.close()
	}
}

// shared is the server that all tests in this process share.
var shared struct {
	once   sync.Once
	server *Server
	err    error
}

// databases counts the databases of this process.
var databases atomic.Int64

// Database creates an empty database on the shared server and returns its DSN. The package's TestMain must call
// [Main].
func Database(tb testing.TB) (dsn string) {
	tb.Helper()
	tier.RequireIntegration(tb, "PostgreSQL")
	shared.once.Do(func() { shared.server, shared.err = start(isBenchmarkRun()) })
	if shared.err != nil {
		tb.Fatal(shared.err)
	}
	return shared.server.Database(tb)
}

// Copy clones a database of the shared server and returns the clone's DSN. The source must have no open
// connections.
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

// WaitForNoConnections waits until a database has no other connections. By then, the transactions of a killed process have
// been committed or rolled back.
func WaitForNoConnections(tb testing.TB, dsn string) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	conn, err := pgx.Connect(ctx, dsn)
	if err != nil {
		tb.Fatal(err)
	}
	defer conn.Close(ctx)
	for others := 1; others > 0; {
		// Poll, because PostgreSQL sends no notification when a backend exits.
		if err := conn.QueryRow(ctx, `SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()
			AND pg_sleep(0.002) IS NOT NULL`).Scan(&others); err != nil {
			tb.Fatal(err)
		}
	}
}

// Start runs a dedicated server, for tests that need to stop it.
func Start(tb testing.TB) *Server {
	tb.Helper()
	tier.RequireIntegration(tb, "PostgreSQL")
	s, err := start(true)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(s.close)
	return s
}

// ErrMissing reports that PostgreSQL is not installed.
var ErrMissing = errors.New("PostgreSQL is not installed: run make postgresql, or install Debian's package postgresql")

// Selected reports whether RADIAL_TEST_STORE=postgres asks tests that work with either store to use PostgreSQL.
func Selected() bool { return tier.Integration && os.Getenv("RADIAL_TEST_STORE") == "postgres" }

// Server is a PostgreSQL server.
type Server struct {
	bin, dir   string
	port       int
	options    Options
	credential *syscall.Credential // nil means the current user
	process    atomic.Pointer[proctest.Process]
}

// Options configure a server from [New]. Anything else has PostgreSQL's default.
type Options struct {
	Parent   string   // where to create the server's directory; empty means the temporary directory
	Settings []string // PostgreSQL settings as name=value
	Env      []string // additional environment variables
}

// isBenchmarkRun reports whether -bench is set.
func isBenchmarkRun() bool {
	f := flag.Lookup("test.bench")
	return f != nil && f.Value.String() != ""
}

// findBinDir returns the directory of the PostgreSQL binaries on the PATH, or else of Debian's newest installed
// version.
func findBinDir() (string, error) {
	if p, err := exec.LookPath("initdb"); err == nil {
		if p, err = filepath.EvalSymlinks(p); err == nil {
			return filepath.Dir(p), nil
		}
	}
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb")
	newest, newestVersion := "", 0
	for _, p := range found {
		if v, err := strconv.Atoi(filepath.Base(filepath.Dir(filepath.Dir(p)))); err == nil && v > newestVersion {
			newest, newestVersion = filepath.Dir(p), v
		}
	}
	if newest == "" {
		return "", ErrMissing
	}
	return newest, nil
}

// serverCredential returns the user that the server runs as, or nil for the current user.
func serverCredential() (*syscall.Credential, error) {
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
	return nil, errors.New("PostgreSQL cannot run as root, and neither the user postgres nor the user nobody exists")
}

func start(fsync bool) (*Server, error) {
	return New(Options{Settings: []string{fmt.Sprint("fsync=", fsync), "max_connections=400", "shared_buffers=64MB"}})
}

// New starts a server outside a test. The caller stops it and removes its directory.
func New(o Options) (*Server, error) {
	return create(o, "initdb", "--auth=trust", "--encoding=UTF8", "--locale=C", "--no-sync")
}

// create starts a server on the data directory that a program makes.
func create(o Options, program string, args ...string) (_ *Server, err error) {
	s := &Server{options: o}
	if s.bin, err = findBinDir(); err != nil {
		return nil, err
	}
	if s.credential, err = serverCredential(); err != nil {
		return nil, err
	}
	if s.dir, err = s.makeDir(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = os.RemoveAll(s.dir)
		}
	}()
	cmd := s.command(program, append(args, "--pgdata", s.data(), "--username=postgres")...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", program, err, out)
	}
	if s.port, err = process.FreePort(); err != nil {
		return nil, err
	}
	return s, s.run()
}

// makeDir creates a directory that the server's user owns. It avoids t.TempDir, because a socket path is limited to 107 bytes.
func (s *Server) makeDir() (string, error) {
	dir, err := os.MkdirTemp(s.options.Parent, "pg")
	if err == nil && s.credential != nil {
		err = os.Chown(dir, int(s.credential.Uid), int(s.credential.Gid))
	}
	return dir, err
}

func (s *Server) data() string { return filepath.Join(s.dir, "data") }

func (s *Server) command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(s.bin, program), args...)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=" + os.Getenv("PATH"), "LC_ALL=C", "HOME=" + s.dir}
	cmd.SysProcAttr = s.processAttributes()
	return cmd
}

// processAttributes run a child as the server's user, and stop it even if this process is killed.
func (s *Server) processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Credential: s.credential, Pdeathsig: syscall.SIGQUIT, Setpgid: true}
}

// run starts the server and waits until it accepts connections.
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
	_, err = p.WaitFor(s.Log(), "ready to accept (read.only )?connections")
	return err
}

// Log returns the path of the server's log.
func (s *Server) Log() string { return filepath.Join(s.dir, "postgres.log") }

// DSN returns the connection string for a database over the Unix socket.
func (s *Server) DSN(database string) string {
	return fmt.Sprintf("host=%s port=%d user=postgres dbname=%s sslmode=disable", s.dir, s.port, database)
}

// CreateDatabase creates an empty database and returns its URL on the loopback address.
func (s *Server) CreateDatabase(name string) (string, error) {
	return fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", s.port, name), s.exec("postgres", "CREATE DATABASE "+name)
}

// Database creates an empty database and returns its DSN.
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

// Stop closes all connections, shuts the server down cleanly and waits for it to exit. [Server.Restart] starts
// it again with the same data.
func (s *Server) Stop(testing.TB) { s.Shutdown() }

// Shutdown is [Server.Stop] for callers outside a test.
func (s *Server) Shutdown() { s.signal(syscall.SIGINT) }

// Crash stops the server immediately to simulate a machine failure. Unsynced data may be lost, and the next
// start runs recovery.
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
