package podtest

import (
	"bytes"
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/wait"
)

//go:embed enter.sh
var enterScript string

const (
	// machine is the folder in which enterScript mounts the machine's tools.
	machine = "/opt/machine/"
	// openFiles is the soft limit that a container gets from containerd 2.
	openFiles = "1024"
)

// container is one run of a container.
type container struct {
	*process.Child
	spec    corev1.Container
	address string
	cgroup  cgroup
	first   *os.Process // the process that has the id 1 in the container
	// prefix precedes each command in the container. It sets the user, the working directory and the variables.
	prefix []string
	// started is set once the startup probe has succeeded.
	started atomic.Bool
}

// startContainer starts a container in a new root directory.
func (p *Pod) startContainer(spec corev1.Container, limited cgroup) (*container, error) {
	pod := ptr.Deref(p.template.Spec.SecurityContext, corev1.PodSecurityContext{})
	own := ptr.Deref(spec.SecurityContext, corev1.SecurityContext{})
	user, group := ptr.Deref(cmp.Or(own.RunAsUser, pod.RunAsUser), 0), ptr.Deref(cmp.Or(own.RunAsGroup, pod.RunAsGroup), 0)
	root, programs := filepath.Join(p.dir, "root"), p.images[spec.Image]
	rootErr := p.writeRoot(root, programs, user)
	mounts, mountErr := p.mounts(spec, root, int(ptr.Deref(pod.FSGroup, 0)))
	env, envErr := p.environment(spec)
	if err := errors.Join(rootErr, mountErr, envErr); err != nil {
		return nil, err
	}
	if len(spec.Command) == 0 {
		return nil, fmt.Errorf("a container without a command: %w", errUnsupported)
	}
	c := &container{spec: spec, address: p.link.address, cgroup: limited, prefix: []string{
		machine + "prlimit", "--nofile=" + openFiles + ":",
		machine + "setpriv", fmt.Sprint("--reuid=", user), fmt.Sprint("--regid=", group), fmt.Sprint("--groups=", ptr.Deref(pod.FSGroup, group)),
		"--no-new-privs", "--bounding-set=-all", "--pdeathsig=KILL",
		machine + "env", "-i", "--chdir=" + cmp.Or(spec.WorkingDir, "/"), "--", "HOME=" + programs.accountOf(user).home, "HOSTNAME=" + p.Name,
	}}
	c.prefix = append(c.prefix, programs.environment()...)
	for name, value := range env {
		c.prefix = append(c.prefix, name+"="+value)
	}
	args := []string{"unshare", "--mount", "--pid", "--uts", "--ipc", "--kill-child", "sh", "-c", enterScript, "sh", root, p.Name}
	// The programs are mounted last, because a volume may cover the path of the checkout.
	for _, m := range append(mounts, programs.mounts()...) {
		args = append(args, m.source, m.target, m.mode)
	}
	args = slices.Concat(args, []string{"--"}, c.prefix)
	for _, arg := range slices.Concat(spec.Command, spec.Args) {
		args = append(args, expand(arg, env))
	}
	return c, c.start(p.link.command(limited.command(args)...), filepath.Join(p.dir, "log"))
}

// start runs the command with enterScript, and waits until that has entered the container.
func (c *container) start(cmd *exec.Cmd, logPath string) error {
	log, err := os.OpenFile(logPath, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o666)
	if err != nil {
		return err
	}
	defer log.Close()
	entered, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer entered.Close()
	cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = log, log, []*os.File{w}
	c.Child, err = process.Start(cmd, syscall.SIGKILL)
	w.Close()
	if err != nil {
		return err
	}
	var pid int
	if _, err = fmt.Fscanln(entered, &pid); err == nil {
		c.first, err = os.FindProcess(pid)
	}
	if err != nil {
		c.Kill()
		return fmt.Errorf("cannot enter it: %w; %s", err, process.LogTail(logPath))
	}
	return nil
}

// writeRoot replaces the root directory with one that has only what enterScript does not mount.
func (p *Pod) writeRoot(root string, from image, user int64) error {
	var users, groups string
	for _, id := range slices.Compact([]int64{0, from.user.id, user}) {
		if a := from.accountOf(id); a.name != "" {
			users += fmt.Sprintf("%s:x:%d:%[2]d::%s:/bin/sh\n", a.name, a.id, a.home)
			groups += fmt.Sprintf("%s:x:%d:\n", a.name, a.id)
		}
	}

	err := errors.Join(os.RemoveAll(root), from.write(root, ""))
	for _, dir := range []string{"etc", "tmp", "proc", "dev/shm", "var/tmp"} {
		err = errors.Join(err, os.MkdirAll(filepath.Join(root, dir), 0o755))
	}
	for name, content := range map[string]string{
		"etc/passwd":          users,
		"etc/group":           groups,
		"etc/nsswitch.conf":   "hosts: files\npasswd: files\ngroup: files\n",
		"etc/resolv.conf":     "",
		"dev/termination-log": "",
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(root, name), []byte(content), 0o644))
	}
	return errors.Join(err, os.Link(p.c.network.hosts.Name(), filepath.Join(root, "etc/hosts")))
}

// signal sends a signal to the container's first process. When that exits, the kernel kills all others.
func (c *container) signal(s syscall.Signal) { _ = c.first.Signal(s) } // It may have exited already.

// exec runs a command in the container and returns its standard output.
func (c *container) exec(command []string, timeout time.Duration) (string, error) {
	var out, problems bytes.Buffer
	if err := c.stream(command, timeout, nil, &out, &problems); err != nil {
		return out.String(), fmt.Errorf("%w: %s%s", err, &out, &problems)
	}
	return out.String(), nil
}

// stream runs a command in the container. At the timeout it kills only that process, as containerd does, and leaves its children.
func (c *container) stream(command []string, timeout time.Duration, in io.Reader, out, problems io.Writer) error {
	select {
	case <-c.Done(): // Its process id may belong to another process by now.
		return errors.New("the container has exited")
	default:
	}
	enter := []string{
		"nsenter", "--target", strconv.Itoa(c.first.Pid), "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd", "--",
		machine + "timeout", "--foreground", "--signal=KILL", fmt.Sprint(timeout.Seconds()),
	}
	args := c.cgroup.command(slices.Concat(enter, c.prefix, command))
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Stdin = in
	cmd.Stdout, cmd.Stderr = out, problems
	cmd.WaitDelay = timeout // The children may keep the streams open.
	return cmd.Run()
}

// probeStart runs the startup probe, unless that has succeeded already.
func (c *container) probeStart() error {
	if c.started.Load() {
		return nil
	}
	err := c.probe(c.spec.StartupProbe)
	if err == nil {
		c.started.Store(true)
	}
	return err
}

// probe runs a probe once. A missing probe succeeds.
func (c *container) probe(probe *corev1.Probe) (err error) {
	switch {
	case probe == nil:
	case probe.Exec != nil:
		_, err = c.exec(probe.Exec.Command, time.Duration(cmp.Or(probe.TimeoutSeconds, 1))*time.Second)
	case probe.TCPSocket != nil:
		_, err = c.exec([]string{machine + "bash", "-c", `: <"/dev/tcp/$0/$1"`, c.address, probe.TCPSocket.Port.String()}, wait.Timeout)
	default:
		err = fmt.Errorf("a probe other than exec and tcpSocket: %w", errUnsupported)
	}
	return err
}
