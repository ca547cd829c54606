package realnode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/radial-project/radial/devcluster/internal/image"
	"github.com/radial-project/radial/internal/platform/process"
)

// containerdTimeout limits the startup of containerd, which normally takes well under a second.
const containerdTimeout = time.Minute

// Init runs as PID 1 in the node's namespaces. It starts the supervisor, forwards signals to it and reaps
// orphaned processes. When it exits, the kernel kills all other processes in the namespace.
func Init(self string, args []string) (int, error) {
	syscall.CloseOnExec(3) // Children must not inherit the host lock.
	if err := mountPrivately(); err != nil {
		return 1, err
	}
	signals := make(chan os.Signal, 4)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	child, err := os.StartProcess(self, append([]string{self}, args...), &os.ProcAttr{
		Env: os.Environ(), Files: []*os.File{nil, os.Stdout, os.Stderr}})
	if err != nil {
		return 1, err
	}
	go func() {
		for range signals {
			_ = child.Signal(syscall.SIGTERM)
		}
	}()
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, 0, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return 1, err
		case pid == child.Pid && status.Signaled():
			return 1, fmt.Errorf("the node's supervisor was terminated by a signal: %s", status.Signal())
		case pid == child.Pid:
			return status.ExitStatus(), nil
		}
	}
}

// Run supervises the node's programs until ctx is done. It runs as the child of [Init].
func Run(ctx context.Context, c Config, out io.Writer) error {
	if err := c.write(); err != nil {
		return err
	}
	report := process.ReportToParent(out)
	sup, running := process.NewSupervisor(ctx, process.Config{Logs: filepath.Join(c.Data, "logs"), Report: report, StartAttempts: 5})
	defer sup.Shutdown()
	if err := c.runPrograms(running, sup); ctx.Err() == nil {
		return err
	}
	return nil // The node was asked to stop.
}

// runPrograms starts the node's programs and returns the cause of ctx once that is canceled.
func (c Config) runPrograms(ctx context.Context, sup *process.Supervisor) error {
	program := func(name string) string { return filepath.Join(c.Programs, name) }

	containerd, err := sup.Start(process.Spec{
		Name: "containerd", Path: program("containerd"), Args: []string{"--config", filepath.Join(runDir, "containerd.toml")}, Notify: true,
	})
	if err != nil {
		return err
	}
	if err := containerd.WaitReady(ctx, containerdTimeout); err != nil {
		return err
	}
	if err := Load(ctx, c.Programs,
		image.Spec{Name: pauseImage, Files: map[string]string{"/pause": program("pause")}, Entrypoint: []string{"/pause"}}); err != nil {
		return err
	}
	for _, spec := range []process.Spec{
		{Name: "kubelet", Path: program("kubelet"), Args: []string{
			"--config=" + filepath.Join(runDir, "kubelet.yaml"), "--kubeconfig=" + c.KubeletKubeconfig,
			"--hostname-override=" + NodeName, "--node-ip=" + Address,
			"--root-dir=" + filepath.Join(c.Data, "kubelet"), "--cert-dir=" + filepath.Join(runDir, "kubelet-pki")}},
		{Name: "kube-proxy", Path: program("kube-proxy"), Args: []string{"--config=" + filepath.Join(runDir, "kube-proxy.yaml")}},
	} {
		if _, err := sup.Start(spec); err != nil {
			return err
		}
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

// Load builds an image from local files and imports it into the node's containerd. It needs no container engine
// or registry.
func Load(ctx context.Context, programs string, spec image.Spec) error {
	read, write := io.Pipe()
	go func() { write.CloseWithError(spec.Write(write)) }()
	cmd := exec.CommandContext(ctx, filepath.Join(programs, "ctr"), "--address", Socket, "--namespace", "k8s.io", "images", "import", "-")
	cmd.Stdin = read
	out, err := cmd.CombinedOutput()
	read.Close()
	if err != nil {
		return fmt.Errorf("load image %s: %w: %s", spec.Name, err, out)
	}
	return nil
}
