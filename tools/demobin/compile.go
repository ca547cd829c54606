package main

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
)

// target is a target of the Makefile that compiles Go packages.
type target struct {
	title, name string
	// module, packages and tag say what the target compiles, so that its progress has a total.
	module   string
	packages []string
	tag      string
}

// importPath matches the line that go build -v prints for each package.
var importPath = regexp.MustCompile(`^[\w.~/+-]+$`)

func (t target) upToDate(ctx context.Context) bool {
	return exec.CommandContext(ctx, "make", "--question", t.name).Run() == nil
}

// compile makes the target and shows how far it is. It prints the other output of make only after a failure.
func (t target) compile(ctx context.Context, out io.Writer) error {
	if t.upToDate(ctx) {
		return nil
	}
	p := startProgress(out, "Compiling "+t.title)
	var stale, messages bytes.Buffer
	var modules, packages, total int
	observe := func(line string) {
		switch {
		case strings.HasPrefix(line, "go: downloading "):
			modules++
			p.set(fmt.Sprintf("downloading Go modules, %d so far", modules))
		case importPath.MatchString(line):
			packages++
			p.set(fmt.Sprintf("%d of %d packages", min(packages, total), total))
		default:
			fmt.Fprintln(&messages, line)
		}
	}
	list := exec.CommandContext(ctx, "go", append([]string{"list", "-deps", "-f={{if .Stale}}stale{{end}}"}, t.packages...)...)
	list.Dir, list.Stdout = t.module, &stale
	if t.tag != "" {
		list.Env = append(os.Environ(), "GOFLAGS="+withTag(os.Getenv("GOFLAGS"), t.tag))
	}
	err := runObserved(list, observe)
	if total = strings.Count(stale.String(), "stale"); err == nil {
		build := exec.CommandContext(ctx, "make", "--silent", "--no-print-directory", t.name)
		build.Env = append(os.Environ(), "GOFLAGS="+os.Getenv("GOFLAGS")+" -v")
		err = runObserved(build, observe)
	}
	if err != nil {
		p.end("")
		return fmt.Errorf("compile %s: %w\n%s", t.title, err, &messages)
	}
	p.end(fmt.Sprintf("Compiled %s in %s.", t.title, p.elapsed()))
	return nil
}

// withTag adds a build tag to those of GOFLAGS.
func withTag(flags, tag string) string {
	if !strings.Contains(flags, "-tags=") {
		return flags + " -tags=" + tag
	}
	return strings.ReplaceAll(flags, "-tags=", "-tags="+tag+",")
}

// runObserved runs a command and calls observe with each line of its standard error.
func runObserved(cmd *exec.Cmd, observe func(line string)) error {
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	stderr, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(stderr); lines.Scan(); {
		observe(lines.Text())
	}
	_, _ = io.Copy(io.Discard, stderr) // The scanner stops at a very long line.
	return cmd.Wait()
}
