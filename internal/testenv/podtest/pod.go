package podtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/wait"
)

const (
	// period separates the runs of a failed container, and of the probes of a pod that is not ready.
	period = time.Second
	// startTimeout only stops a test that hangs. It is generous because several servers start at once, beside builds.
	startTimeout = 8 * time.Minute
	// gracePeriod is Kubernetes' default for the time between SIGTERM and SIGKILL.
	gracePeriod = 30 * time.Second
	// logTail is the number of bytes of each log that a failed test shows.
	logTail = 5000
)

// Pod is a pod with any init containers and one other container.
type Pod struct {
	Name string

	c        *Cluster
	template corev1.PodTemplateSpec
	images   map[string]image
	dir      string
	link     link
	cancel   context.CancelFunc
	done     chan struct{}
	err      error // the outcome, once done is closed
	removal  sync.Once

	// Cluster.mu guards the following.
	running  *container
	ready    bool
	restarts int
}

// StartPod creates a pod from a template. Unless its restart policy is Never, a container that exits starts again.
func (c *Cluster) StartPod(name string, template corev1.PodTemplateSpec) *Pod {
	c.t.Helper()
	if c.Pod(name) != nil || len(template.Spec.Containers) != 1 {
		c.t.Fatalf("cannot start the pod %s: it exists already, or does not have exactly one container", name)
	}
	c.created++
	p := &Pod{
		Name: name, c: c, template: template, images: map[string]image{}, done: make(chan struct{}),
		dir: filepath.Join(c.dir, fmt.Sprint("pod-", c.created)),
	}
	for _, spec := range slices.Concat(template.Spec.InitContainers, template.Spec.Containers) {
		p.images[spec.Image] = findImage(c.t, spec.Image)
	}
	c.must(os.Mkdir(p.dir, 0o755))
	var err error
	p.link, err = c.network.connect(c.created)
	c.must(err)
	p.update(func() { c.pods[name] = p })
	var ctx context.Context
	ctx, p.cancel = context.WithCancel(context.Background())
	go func() {
		defer close(p.done)
		p.err = p.run(ctx)
	}()
	c.t.Cleanup(func() {
		p.Kill()
		if log := p.Log(); c.t.Failed() && log != "" {
			c.t.Logf("the log of %s (%s) ends with:\n%s", name, p.link.address, log[max(0, len(log)-logTail):])
		}
	})
	return p
}

// update changes the state of a pod, and publishes the host names that follow from it.
func (p *Pod) update(change func()) {
	p.c.mu.Lock()
	defer p.c.mu.Unlock()
	change()
	p.c.publish()
}

// run runs the containers in order, until the pod has finished or ctx has ended.
func (p *Pod) run(ctx context.Context) error {
	spec := p.template.Spec
	for i, next := range slices.Concat(spec.InitContainers, spec.Containers) {
		isInit := i < len(spec.InitContainers)
		for {
			err := p.runContainer(ctx, next, isInit)
			if err == nil && (isInit || cmp.Or(spec.RestartPolicy, corev1.RestartPolicyAlways) != corev1.RestartPolicyAlways) {
				break
			}
			if spec.RestartPolicy == corev1.RestartPolicyNever || core.Pause(ctx, period) != nil {
				return err
			}
			p.update(func() { p.restarts++ })
		}
	}
	return nil
}

func (p *Pod) runContainer(ctx context.Context, spec corev1.Container, isInit bool) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	limited, err := p.c.cgroup.createChild(spec.Resources.Limits.Memory().Value())
	defer func() {
		if err := limited.remove(); err != nil {
			p.c.t.Errorf("the container %s of %s: %v", spec.Name, p.Name, err)
		}
	}()

	var running *container
	if err == nil {
		running, err = p.startContainer(spec, limited)
	}
	if err != nil {
		p.c.t.Errorf("cannot start the container %s of %s: %v", spec.Name, p.Name, err)
		<-ctx.Done()
		return err
	}
	p.update(func() { p.running = running })
	var probing sync.WaitGroup
	probeCtx, stopProbing := context.WithCancel(ctx)
	if !isInit {
		probing.Go(func() { p.watchProbes(probeCtx, running) })
	}
	select {
	case <-running.Done():
	case <-ctx.Done():
		running.signal(syscall.SIGKILL)
	}
	state := running.Wait()
	stopProbing()
	probing.Wait()
	p.update(func() { p.running, p.ready = nil, false })
	if !state.Success() {
		return fmt.Errorf("the container %s of %s failed: %s", spec.Name, p.Name, state)
	}
	return nil
}

// watchProbes waits for the startup probe, and then follows the readiness probe.
func (p *Pod) watchProbes(ctx context.Context, running *container) {
	for running.probeStart() != nil {
		if core.Pause(ctx, period) != nil {
			return
		}
	}
	probe := ptr.Deref(running.spec.ReadinessProbe, corev1.Probe{})
	threshold, failures := cmp.Or(int(probe.FailureThreshold), 3), 0
	for {
		if failures++; running.probe(running.spec.ReadinessProbe) == nil {
			failures = 0
		}
		if ready := failures == 0; ready != p.Ready() && (ready || failures >= threshold) {
			p.update(func() { p.ready = ready })
		}
		pause := period
		if failures == 0 {
			pause = time.Duration(cmp.Or(probe.PeriodSeconds, 10)) * time.Second
		}
		if core.Pause(ctx, pause) != nil {
			return
		}
	}
}

// Ready reports whether the probes have made the pod ready.
func (p *Pod) Ready() bool {
	p.c.mu.Lock()
	defer p.c.mu.Unlock()
	return p.ready
}

// Restarts returns how often a container of the pod has been started again.
func (p *Pod) Restarts() int {
	p.c.mu.Lock()
	defer p.c.mu.Unlock()
	return p.restarts
}

func (p *Pod) container() (*container, error) {
	p.c.mu.Lock()
	defer p.c.mu.Unlock()
	if p.running == nil {
		return nil, fmt.Errorf("no container of %s is running", p.Name)
	}
	return p.running, nil
}

// Probe runs the readiness probe now, after the startup probe if that has not succeeded yet. It returns the first failure.
func (p *Pod) Probe() error {
	running, err := p.container()
	if err == nil {
		err = running.probeStart()
	}
	if err == nil {
		err = running.probe(running.spec.ReadinessProbe)
	}
	return err
}

// WaitReady waits until the pod is ready.
func (p *Pod) WaitReady() {
	p.c.t.Helper()
	p.waitUntil("is ready", p.Ready)
}

// WaitLog waits until the log of the pod contains a text, or the pod is ready.
func (p *Pod) WaitLog(text string) {
	p.c.t.Helper()
	p.waitUntil("logs "+text, func() bool { return p.Ready() || strings.Contains(p.Log(), text) })
}

// waitUntil waits for a step of the pod's start. It fails the test at once if the pod keeps restarting.
func (p *Pod) waitUntil(what string, done func() bool) {
	p.c.t.Helper()
	limit, deadline := p.Restarts()+3, time.Now().Add(startTimeout)
	for !done() {
		if p.Restarts() >= limit || time.Now().After(deadline) {
			p.c.t.Fatalf("gave up after %d restarts, waiting until %s %s", p.Restarts(), p.Name, what)
		}
		time.Sleep(period / 10)
	}
}

// Wait waits until a pod with the restart policy Never or OnFailure has finished. The error says that it failed.
func (p *Pod) Wait() error {
	p.c.t.Helper()
	select {
	case <-p.done:
	case <-time.After(startTimeout):
		p.c.t.Fatalf("gave up waiting until %s finishes", p.Name)
	}
	return p.err
}

// Log returns the output of all containers of the pod so far.
func (p *Pod) Log() string { return p.read("log") }

// Message returns what the last container wrote to /dev/termination-log.
func (p *Pod) Message() string { return p.read("root/dev/termination-log") }

func (p *Pod) read(name string) string {
	content, _ := os.ReadFile(filepath.Join(p.dir, name)) // The file is missing until a container starts.
	return string(content)
}

// Exec runs a bash script in the running container, and returns its trimmed standard output. The script gets args as $1
// and so on, and stops at the first command that fails. The error includes its standard error.
func (p *Pod) Exec(script string, args ...string) (string, error) {
	running, err := p.container()
	if err != nil {
		return "", err
	}
	out, err := running.exec(append([]string{machine + "bash", "-euo", "pipefail", "-c", script, "bash"}, args...), wait.Timeout)
	return strings.TrimSpace(out), err
}

// Stream runs a command in the running container with the given streams, as kubectl exec does.
func (p *Pod) Stream(command []string, in io.Reader, out, problems io.Writer) error {
	running, err := p.container()
	if err != nil {
		return err
	}
	return running.stream(command, wait.Timeout, in, out, problems)
}

// Disconnect drops all packets to and from the pod, until Reconnect is called.
func (p *Pod) Disconnect() { p.c.must(p.c.network.hub.ip("link set dev " + p.link.port + " nomaster")) }

// Reconnect undoes Disconnect.
func (p *Pod) Reconnect() {
	p.c.must(p.c.network.hub.ip("link set dev " + p.link.port + " master pods"))
}

// Terminate sends the image's stop signal to the running container, as Kubernetes does when it begins to delete a pod.
func (p *Pod) Terminate() {
	if running, err := p.container(); err == nil {
		running.signal(p.images[running.spec.Image].signal())
	}
}

// Stop deletes the pod as Kubernetes does: with the image's stop signal, and with SIGKILL after the default grace period.
func (p *Pod) Stop() {
	if running, err := p.container(); err == nil {
		p.Terminate()
		select {
		case <-running.Done():
		case <-time.After(gracePeriod):
		}
	}
	p.Kill()
}

// Kill deletes the pod without a warning to its processes. Its claims remain.
func (p *Pod) Kill() {
	p.removal.Do(func() {
		p.cancel()
		<-p.done
		p.link.Kill()
		p.update(func() { delete(p.c.pods, p.Name) })
	})
}

var errUnsupported = errors.New("podtest does not support this")
