package podtest

import (
	_ "embed"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// mongoshAdapter takes the place of mongosh, which neither Debian nor conda-forge has.
//
//go:embed mongosh.sh
var mongoshAdapter string

// image holds what takes the place of a container image.
type image struct {
	// installed lists conda prefixes and single programs, relative to the directory of the built programs.
	installed []string
	// firstInPath lists folders of the first prefix that precede its bin.
	firstInPath []string
	env         []string
	adapters    map[string]string // scripts, by the name of the program that they replace
	stopSignal  syscall.Signal
}

// images lists the supported images by the last part of their names. The Makefile's target databases installs them.
var images = map[string]image{
	"postgres:17": {installed: []string{"databases/postgresql-17"}, stopSignal: syscall.SIGINT},
	"postgres:18": {installed: []string{"databases/postgresql-18"}, stopSignal: syscall.SIGINT},
	"mysql:8.4":   {installed: []string{"databases/mysql-8.4"}},
	"redis:7.4":   {installed: []string{"databases/redis-7.4"}},
	"mongo:7.0": {
		installed: []string{"databases/mongodb-7.0", "databases/mongo-tools", "databases/mongo-shell"},
		adapters:  map[string]string{"mongosh": mongoshAdapter},
	},
	// The scripts in bin would change to a directory of the prefix. The emulator must not spin while it is idle.
	"rabbitmq:4.2": {
		installed: []string{"databases/rabbitmq-4.2"}, firstInPath: []string{"lib/rabbitmq/sbin", "lib/erlang/bin"},
		// Schedulers that spin or wait for each other make a start take minutes on a busy machine.
		env: []string{"RABBITMQ_LOG_BASE=/tmp", "ERL_AFLAGS=+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none"},
	},
	"rclone:1.73":      {installed: []string{"databases/rclone"}},
	"versitygw:v1.8.0": {installed: []string{"versitygw"}},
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
	}
	return args
}

func (i image) environment() []string {
	dirs := []string{"/adapters"}
	for _, dir := range i.firstInPath {
		dirs = append(dirs, filepath.Join(i.installed[0], dir))
	}
	for _, installed := range i.installed {
		if info, err := os.Stat(installed); err == nil && info.IsDir() {
			dirs = append(dirs, filepath.Join(installed, "bin"))
		} else {
			dirs = append(dirs, filepath.Dir(installed))
		}
	}
	return append([]string{"LANG=C.UTF-8", "PATH=" + strings.Join(dirs, ":") + ":/usr/bin:/bin"}, i.env...)
}

func (i image) writeAdapters(root string) error {
	if err := os.Mkdir(filepath.Join(root, "adapters"), 0o755); err != nil {
		return err
	}
	for name, script := range i.adapters {
		if err := os.WriteFile(filepath.Join(root, "adapters", name), []byte(script), 0o755); err != nil {
			return err
		}
	}
	return nil
}
