package pgtest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// Pooler starts PgBouncer in front of the server, with settings such as "pool_mode = transaction". It returns the DSN of a new
// database behind it.
func (s *Server) Pooler(tb testing.TB, settings ...string) (dsn string) {
	tb.Helper()
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		if program, err = exec.LookPath("/usr/sbin/pgbouncer"); err != nil {
			tb.Skip("PgBouncer is not installed: run make slow-programs")
		}
	}
	port, err := process.FreePort()
	if err != nil {
		tb.Fatal(err)
	}
	name := fmt.Sprint("pooled_", port)
	s.Exec(tb, "postgres", "CREATE DATABASE "+name)
	file := filepath.Join(s.dir, name)
	config := fmt.Sprintf("[databases]\n%s = host=%s port=%d user=postgres\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = %d\n"+
		"unix_socket_dir =\nauth_type = any\n%s\n", name, s.dir, s.port, port, strings.Join(settings, "\n"))
	if err := os.WriteFile(file+".ini", []byte(config), 0o644); err != nil {
		tb.Fatal(err)
	}
	cmd := exec.Command(program, file+".ini")
	cmd.Dir, cmd.SysProcAttr = s.dir, s.processAttributes()
	p, err := proctest.Start(cmd, file+".log")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(p.Terminate)
	if _, err := p.WaitFor(file+".log", "process up"); err != nil {
		tb.Fatal(err)
	}
	return fmt.Sprintf("host=127.0.0.1 port=%d user=postgres dbname=%s sslmode=disable", port, name)
}
