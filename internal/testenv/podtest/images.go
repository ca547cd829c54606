package podtest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// These list the machine's tools that a stand-in has, by the distribution of the official image.
const (
	alpine = `sh awk base64 basename cat chmod chown comm cp cut date dd df dirname du env expr false find getconf getent grep gzip head
		id ldd ln ls md5sum mkdir mkfifo mktemp mv nproc od paste readlink rm rmdir sed seq sha256sum sleep sort stat sync tail tee
		timeout touch tr true uname uniq wc xargs`
	oracleLinux = alpine + " bash join locale stdbuf"
	debian      = oracleLinux + " cmp diff hostname setpriv setsid tar"
)

// condaRoots is the file with the root certificates in a conda prefix. Stand-ins have none, like the images of PostgreSQL and Redis.
const condaRoots = "ssl/cacert.pem"

// image holds what takes the place of a container image. Its PATH has only programs that the official image has too.
type image struct {
	// installed lists conda prefixes and single programs, relative to the directory of the built programs.
	installed []string
	// programs holds patterns of files in the prefixes, and tools the names of files in /usr/bin. Spaces separate them.
	programs, tools string
	// besidePrograms is a folder of the first prefix that the official image has beside the folder of its programs.
	besidePrograms string
	env            []string
	stopSignal     syscall.Signal
}

const postgresPrograms = "bin/pg_* bin/pgbench bin/postgres bin/psql bin/initdb bin/createdb bin/dropdb bin/vacuumdb bin/openssl"

// images lists the supported images by the last part of their names. The Makefile's target databases installs them.
var images = map[string]image{
	"postgres:17": {installed: []string{"databases/postgresql-17"}, programs: postgresPrograms, tools: debian, stopSignal: syscall.SIGINT},
	"postgres:18": {installed: []string{"databases/postgresql-18"}, programs: postgresPrograms, tools: debian, stopSignal: syscall.SIGINT},
	"mysql:8.4": {
		installed: []string{"databases/mysql-8.4"}, tools: oracleLinux,
		programs: "bin/mysql bin/mysqld bin/mysqladmin bin/mysqldump bin/mysql_tzinfo_to_sql bin/openssl",
	},
	"redis:7.4":  {installed: []string{"databases/redis-7.4"}, programs: "bin/redis-*", tools: debian},
	"valkey:9.1": {installed: []string{"databases/valkey-9.1"}, programs: "bin/valkey-*", tools: debian},
	"mongo:7.0": {
		installed: []string{"databases/mongodb-7.0", "databases/mongo-tools", "databases/mongosh"}, tools: debian,
		programs: "bin/mongo?* bin/bsondump bin/openssl",
	},
	// The scripts in bin would change to a directory of the prefix. The emulator must not spin while it is idle.
	"rabbitmq:4.2": {
		installed: []string{"databases/rabbitmq-4.2"}, programs: "lib/rabbitmq/sbin/* lib/erlang/bin/*", tools: debian + " ps",
		besidePrograms: "lib/rabbitmq/plugins",
		// Schedulers that spin or wait for each other make a start take minutes on a busy machine.
		env: []string{"RABBITMQ_LOG_BASE=/tmp", "ERL_AFLAGS=+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"},
	},
	"rclone:1.73":      {installed: []string{"databases/rclone"}, programs: "bin/rclone", tools: alpine},
	"versitygw:v1.8.0": {installed: []string{"versitygw"}, programs: ".", tools: alpine},
}

// findImage returns an image with absolute paths, and skips the test if it is not installed.
func findImage(t testing.TB, name string) image {
	t.Helper()
	withoutDistribution, _, _ := strings.Cut(path.Base(name), "-")
	found, ok := images[withoutDistribution]
	if !ok {
		t.Fatalf("podtest has no programs for the image %s", name)
	}
	relative := found.installed
	found.installed = nil
	for _, name := range relative {
		dir, err := proctest.FindProgram(name)
		if err != nil {
			t.Skipf("%s is not installed: run `make slow-programs`, which needs micromamba", name)
		}
		// A conda prefix has its own absolute path in its files, so the container needs it at that path.
		if dir, err = filepath.EvalSymlinks(dir); err != nil {
			t.Fatal(err)
		}
		found.installed = append(found.installed, dir)
	}
	return found
}

// mounts returns the arguments of enterScript for the image's programs.
func (i image) mounts() (args []string) {
	for _, dir := range i.installed {
		args = append(args, dir, dir, "ro")
		roots := filepath.Join(dir, condaRoots)
		if _, err := os.Stat(roots); err == nil {
			args = append(args, os.DevNull, roots, "ro")
		}
	}
	return args
}

// signal returns the stop signal of the official image.
func (i image) signal() syscall.Signal { return cmp.Or(i.stopSignal, syscall.SIGTERM) }

func (i image) environment() []string {
	return append([]string{"LANG=C.UTF-8", "PATH=/programs"}, i.env...)
}

// writePrograms fills the folder of the PATH, for a container that has the prefixes below the folder parent. A program of a prefix gets
// a script instead of a link, because some find their files by the path with which they were started.
func (i image) writePrograms(root, parent string) error {
	dir := filepath.Join(root, "programs")
	err := os.Mkdir(dir, 0o755)
	for name := range strings.FieldsSeq(i.tools) {
		err = errors.Join(err, os.Symlink("/usr/bin/"+name, filepath.Join(dir, name)))
	}
	if folder := i.besidePrograms; folder != "" {
		err = errors.Join(err, os.Symlink(parent+filepath.Join(i.installed[0], folder), filepath.Join(root, filepath.Base(folder))))
	}

	for _, prefix := range i.installed {
		for pattern := range strings.FieldsSeq(i.programs) {
			files, globErr := filepath.Glob(filepath.Join(prefix, pattern))
			err = errors.Join(err, globErr)
			for _, file := range files {
				script := fmt.Appendf(nil, "#!/bin/sh\nexec %q \"$@\"\n", parent+file)
				err = errors.Join(err, writeScript(filepath.Join(dir, filepath.Base(file)), script))
			}
		}
	}
	return err
}

// writeScript replaces a file without following a link, which would lead to one of the machine's tools.
func writeScript(name string, script []byte) error {
	if err := os.RemoveAll(name); err != nil {
		return err
	}
	return os.WriteFile(name, script, 0o755)
}
