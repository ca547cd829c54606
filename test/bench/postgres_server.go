package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// startPostgres starts a server with the default durability (fsync and synchronous_commit on), whose every fsync
// takes longer by delay.
func (b *bench) startPostgres(delay time.Duration) (*pgtest.Server, error) {
	if err := os.Chmod(b.dir, 0o711); err != nil { // Under root, the server runs as another user.
		return nil, err
	}
	o := pgtest.Options{Parent: b.dir, Settings: []string{"max_connections=200", "log_line_prefix=[%p] "}}
	if delay == 0 {
		return pgtest.New(o)
	}
	if library, err := slowFsync(b.dir, delay); err == nil {
		fmt.Fprintln(os.Stderr, "  simulating a slow disk by delaying fsync and fdatasync (LD_PRELOAD)")
		o.Env = []string{"LD_PRELOAD=" + library}
	} else {
		// This understates the effect: commits that arrive during the delay share the flush instead of waiting for the next.
		fmt.Fprintln(os.Stderr, "  simulating a slow disk with commit_delay (no C compiler available)")
		o.Settings = append(o.Settings, fmt.Sprintf("commit_delay=%d", delay.Microseconds()), "commit_siblings=0")
	}
	return pgtest.New(o)
}

// slowFsync compiles a library that makes fsync and fdatasync sleep first.
func slowFsync(dir string, delay time.Duration) (string, error) {
	source := fmt.Sprintf(`#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>
static void wait_first(void) { struct timespec t = {0, %d}; nanosleep(&t, 0); }
int fsync(int fd) { static int (*next)(int); if (!next) next = dlsym(RTLD_NEXT, "fsync"); wait_first(); return next(fd); }
int fdatasync(int fd) { static int (*next)(int); if (!next) next = dlsym(RTLD_NEXT, "fdatasync"); wait_first(); return next(fd); }
`, delay.Nanoseconds())
	file, library := filepath.Join(dir, "slow.c"), filepath.Join(dir, "slow.so")
	if err := os.WriteFile(file, []byte(source), 0o644); err != nil {
		return "", err
	}
	out, err := exec.Command("cc", "-O2", "-shared", "-fPIC", "-o", library, file, "-ldl").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("cc: %w\n%s", err, out)
	}
	return library, os.Chmod(library, 0o755)
}

// startSharedPostgres starts the server b.pg unless it is running.
func (b *bench) startSharedPostgres() (err error) {
	if b.pg == nil {
		b.pg, err = b.startPostgres(0)
	}
	return err
}

// database creates a database on the shared PostgreSQL server.
func (b *bench) database(name string) (string, error) {
	if err := b.startSharedPostgres(); err != nil {
		return "", err
	}
	return b.pg.CreateDatabase(name)
}
