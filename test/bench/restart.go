package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/dev"
)

const restartNamespaces, restartPerNamespace = 60, 5

// restart counts what a restarted controller sends for connected Deployments, of which five share a namespace and a Recipe.
func (b *bench) restart() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	err = parallel(restartNamespaces, workloadClients, func(i int) error {
		w := workloads{cs, fmt.Sprint("restart-", i), true}
		if err := w.prepare(b.ctx); err != nil {
			return err
		}
		_, err := w.timeUntil(b.ctx, restartPerNamespace, func(d *appsv1.Deployment) bool { return released(d) && isReady(d) }, func() error {
			return parallel(restartPerNamespace, 1, func(i int) error {
				d := w.deployment(i)
				d.Spec.Replicas = ptr.To[int32](0)
				_, err := w.AppsV1().Deployments(w.namespace).Create(b.ctx, d, metav1.CreateOptions{})
				return err
			})
		})
		return err
	})
	if err != nil {
		return err
	}
	pid, err := b.pidOf("radial-controller")
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGSTOP) // Developer mode would replace a controller that exits.
	}
	if err != nil {
		return err
	}
	defer func() { _ = syscall.Kill(pid, syscall.SIGCONT) }()
	before, err := b.usage(cs)
	if err != nil {
		return err
	}
	requests, writes, after, err := b.runController(cs)
	if err != nil {
		return err
	}
	const n = restartNamespaces * restartPerNamespace
	name, used := fmt.Sprintf("controller restart with %d workloads: ", n), after.since(before, 1)
	b.add(result{Name: name + "requests to the server", Value: requests, Baseline: n, BaselineName: "workloads"}.ratioAtMost(1.0 / 20))
	b.add(result{Name: name + "writes to the server and the cluster", Value: writes + used.writes}.atMost(0))
	for _, program := range []string{"radial-server", "radial-controller"} {
		b.add(result{Name: name + "CPU time of " + program, Value: used.cpu[program], Unit: "ms"})
	}
	return nil
}

// runController runs another controller until it has sent no request to the server for three seconds. It returns the number of
// its requests and of the writes among them, and the usage at its end.
func (b *bench) runController(cs cluster) (requests, writes float64, after usage, err error) {
	dir := dev.Dir(b.stateDir())
	address, err := dir.URL()
	if err != nil {
		return 0, 0, after, err
	}
	server, err := url.Parse(address)
	if err != nil {
		return 0, 0, after, err
	}
	var sent, written atomic.Int64
	proxy := httptest.NewServer(&httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		if sent.Add(1); r.In.Method != http.MethodGet && r.In.Method != http.MethodPost {
			written.Add(1)
		}
		r.SetURL(server)
	}})
	defer proxy.Close()
	controller := exec.CommandContext(b.ctx, filepath.Join(b.bin, "radial-controller"), "--server", proxy.URL,
		"--kubeconfig", dir.Identity(installation.ControllerAccount+".kubeconfig"), "--health-listen", "0", "--metrics-listen", "0")
	if err := controller.Start(); err != nil {
		return 0, 0, after, err
	}
	defer func() { _, _ = controller.Process.Kill(), controller.Wait() }()
	var last int64
	err = wait.PollUntilContextTimeout(b.ctx, 3*time.Second, 5*time.Minute, false, func(context.Context) (bool, error) {
		before := last
		last = sent.Load()
		return last > 1 && last == before, nil // The first request is the change stream.
	})
	if err == nil {
		after, err = b.usage(cs)
	}
	return float64(last), float64(written.Load()), after, err
}
