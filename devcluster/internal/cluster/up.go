package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/devcluster/internal/fakenode"
	"github.com/radial-project/radial/devcluster/internal/realnode"
	"github.com/radial-project/radial/devcluster/internal/state"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/process"
)

// Up runs a cluster until ctx is done, and then stops all components. Cancellation is not an error.
func Up(ctx context.Context, opts Options) error {
	if err := opts.Validate(); err != nil {
		return err
	}
	dir, err := state.Open(opts.State)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := recordRelease(dir, opts.Kubernetes); err != nil {
		return err
	}
	port, err := dir.Port(opts.Port)
	if err != nil {
		return err
	}
	if err := removeReadyFile(opts.ReadyFile); err != nil {
		return err
	}
	r := &runner{opts: opts, dir: dir, startedAt: time.Now(), components: components{opts: opts, dir: dir, port: port}}
	return r.run(ctx)
}

// runner holds the state of one run of a cluster.
type runner struct {
	opts       Options
	dir        *state.Dir
	components components
	sup        *process.Supervisor
	client     kubernetes.Interface
	startedAt  time.Time

	host  *realnode.Host // set only with NodeReal
	relay *realnode.Relay
}

func (r *runner) run(ctx context.Context) (err error) {
	server := "https://127.0.0.1:" + strconv.Itoa(r.components.port)
	if _, err := writeCredentials(r.dir, server); err != nil {
		return err
	}
	kubeconfig, err := clientcmd.BuildConfigFromFlags("", r.dir.AdminKubeconfig())
	if err != nil {
		return err
	}
	if r.client, err = newClient(kubeconfig); err != nil {
		return err
	}
	if r.opts.Node == NodeReal {
		unlock, lockErr := r.lockHost()
		if lockErr != nil {
			return lockErr
		}
		defer func() { err = errors.Join(err, unlock()) }() // This runs after the components have exited.
	}
	var starting context.Context
	r.sup, starting = process.NewSupervisor(ctx, process.Config{Logs: r.dir.Logs(), Report: r.report, Kill: r.opts.Kill})
	defer func() {
		stopping := time.Now()
		r.sup.Shutdown()
		r.report("stopped in %s", time.Since(stopping).Round(time.Millisecond))
	}()
	var stopAddons func()
	if err = r.start(starting); err == nil {
		stopAddons, err = r.startAddons(ctx)
	}
	if err != nil {
		if ctx.Err() != nil { // The cluster was stopped during startup.
			return nil
		}
		return cmp.Or(context.Cause(starting), err) // A component that cannot start cancels the other steps.
	}
	defer stopAddons()
	r.sup.Started()
	r.report("ready after %s: %s", r.elapsed(), server)
	// Write the file first, so that it exists when a caller sees the KUBECONFIG line.
	if r.opts.ReadyFile != "" {
		if err := atomicfile.Write(r.opts.ReadyFile, []byte(r.dir.AdminKubeconfig()+"\n"), 0o600); err != nil {
			return fmt.Errorf("write the ready file: %w", err)
		}
		defer func() { err = errors.Join(err, removeReadyFile(r.opts.ReadyFile)) }()
	}
	fmt.Fprintf(r.opts.Out, "KUBECONFIG=%s\n", r.dir.AdminKubeconfig())
	<-ctx.Done()
	return nil
}

// start starts the components in dependency order and waits until the cluster is ready.
func (r *runner) start(ctx context.Context) error {
	if err := r.startAPIServer(ctx); err != nil {
		return err
	}
	r.report("API server ready after %s", r.elapsed())
	if err := bootstrap(ctx, r.client); err != nil {
		return err
	}
	nodes := r.nodeNames()
	if err := pruneNodes(ctx, r.client, nodes); err != nil {
		return err
	}
	if !r.opts.NoController {
		if _, err := r.sup.Start(r.components.controllerManager()); err != nil {
			return err
		}
	}
	if !r.opts.NoScheduler {
		if _, err := r.sup.Start(r.components.scheduler()); err != nil {
			return err
		}
	}
	if err := r.startNodes(ctx); err != nil {
		return err
	}
	if !r.opts.NoController {
		if err := waitServiceAccount(ctx, r.client); err != nil {
			return err
		}
	}
	if len(nodes) > 0 {
		return waitNodes(ctx, r.client, nodes)
	}
	return nil
}

// startAPIServer starts etcd and the API server together, and waits until both are ready.
func (r *runner) startAPIServer(ctx context.Context) error {
	// The default roles depend on the release and its feature gates. Only the compiled API server can skip them.
	defaults := fmt.Sprintf("%s %q %q\n", r.opts.Kubernetes.Version, r.opts.Kubernetes.Dir, r.opts.APIServerArgs)
	stored, _ := os.ReadFile(r.dir.Defaults()) // Without the file, the start only takes longer.
	resumed := string(stored) == defaults && r.opts.Kubernetes.Dir == ""
	etcd, err := r.sup.Start(r.components.etcd())
	if err != nil {
		return err
	}
	if _, err := r.sup.Start(r.components.apiServer(resumed)); err != nil {
		return err
	}
	if err := etcd.WaitReady(ctx, etcdTimeout); err != nil {
		return err
	}
	if err := waitReadyz(ctx, r.client); err != nil || resumed {
		return err
	}
	return atomicfile.Write(r.dir.Defaults(), []byte(defaults), 0o600)
}

func (r *runner) startNodes(ctx context.Context) error {
	if r.opts.Node == NodeReal {
		return r.startRealNode(ctx)
	}
	if err := deleteAPIEndpoints(ctx, r.client); err != nil {
		return err
	}
	if r.opts.FakeNodes == 0 {
		return nil
	}
	_, err := r.sup.Start(r.components.fakeNode())
	return err
}

func (r *runner) startRealNode(ctx context.Context) (err error) {
	node := r.components.realNodeConfig()
	if err := node.SetMirrors(r.opts.RegistryMirrors); err != nil {
		return err
	}
	if err := r.host.Prepare(node); err != nil {
		return err
	}
	if r.relay, err = realnode.StartRelay(r.components.port); err != nil {
		return err
	}
	if err := applyAPIEndpoints(ctx, r.client, realnode.Address, r.components.port); err != nil {
		return err
	}
	_, err = r.sup.Start(r.components.realNode(r.host.LockFile()))
	return err
}

// lockHost reserves this machine for the real node. The returned function restores and unlocks it.
func (r *runner) lockHost() (unlock func() error, err error) {
	if err := r.components.realNodeConfig().Check(); err != nil {
		return nil, err
	}
	if r.host, err = realnode.LockHost(r.opts.RealNodePrograms, r.report); err != nil {
		return nil, err
	}
	return func() error {
		var err error
		if r.relay != nil {
			err = r.relay.Close()
		}
		return errors.Join(err, r.host.Close())
	}, nil
}

func (r *runner) nodeNames() []string {
	if r.opts.Node == NodeReal {
		return []string{realnode.NodeName}
	}
	names := make([]string, r.opts.FakeNodes)
	for i := range names {
		names[i] = fakenode.NodeName(i)
	}
	return names
}

// report prints one line of progress.
func (r *runner) report(format string, args ...any) {
	fmt.Fprintf(r.opts.Out, "devcluster: "+format+"\n", args...)
}

func (r *runner) elapsed() time.Duration { return time.Since(r.startedAt).Round(time.Millisecond) }

func removeReadyFile(path string) error {
	if path == "" {
		return nil
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("remove the ready file: %w", err)
	}
	return nil
}
