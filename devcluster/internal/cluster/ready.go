package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
)

// Startup normally takes seconds. These timeouts allow for a machine that is busy with a build.
const (
	etcdTimeout       = time.Minute
	apiServerTimeout  = 2 * time.Minute
	controllerTimeout = 2 * time.Minute
	nodeTimeout       = 3 * time.Minute
)

// readyzPeriod is the polling interval for /readyz, which cannot be watched.
const readyzPeriod = 25 * time.Millisecond

// waitReadyz waits until the API server reports that it is ready.
func waitReadyz(ctx context.Context, client kubernetes.Interface) error {
	ctx, cancel := context.WithTimeoutCause(ctx, apiServerTimeout,
		fmt.Errorf("the API server's /readyz was not ok within %s", apiServerTimeout))
	defer cancel()
	ticker := time.NewTicker(readyzPeriod)
	defer ticker.Stop()
	for {
		body, err := client.Discovery().RESTClient().Get().AbsPath("/readyz").Timeout(5 * time.Second).DoRaw(ctx)
		if err == nil && string(body) == "ok" {
			return nil
		}
		select {
		case <-ctx.Done():
			if err != nil && context.Cause(ctx) != ctx.Err() {
				return fmt.Errorf("%w (last error: %w)", context.Cause(ctx), err)
			}
			return context.Cause(ctx)
		case <-ticker.C:
		}
	}
}

// waitServiceAccount waits for the default namespace's ServiceAccount. Once it exists, pods can be created
// there and the controller manager is known to work.
func waitServiceAccount(ctx context.Context, client kubernetes.Interface) error {
	lw := cache.NewListWatchFromClient(client.CoreV1().RESTClient(), "serviceaccounts", corev1.NamespaceDefault,
		fields.OneTermEqualSelector("metadata.name", "default"))
	return waitWatch(ctx, lw, &corev1.ServiceAccount{}, controllerTimeout, "the default ServiceAccount", func(e watch.Event) (bool, error) {
		return e.Type == watch.Added || e.Type == watch.Modified, nil
	})
}

// waitNodes waits until all named nodes are Ready and untainted.
func waitNodes(ctx context.Context, client kubernetes.Interface, names []string) error {
	ready := map[string]bool{}
	lw := cache.NewListWatchFromClient(client.CoreV1().RESTClient(), "nodes", "", fields.Everything())
	return waitWatch(ctx, lw, &corev1.Node{}, nodeTimeout, fmt.Sprintf("nodes %v (Ready, without taints)", names),
		func(e watch.Event) (bool, error) {
			if n, ok := e.Object.(*corev1.Node); ok {
				ready[n.Name] = e.Type != watch.Deleted && nodeUsable(n)
			}
			return !slices.ContainsFunc(names, func(name string) bool { return !ready[name] }), nil
		})
}

func nodeUsable(n *corev1.Node) bool {
	return len(n.Spec.Taints) == 0 && slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// waitWatch watches objects until the condition is true, reconnecting as needed.
func waitWatch(
	ctx context.Context, lw cache.ListerWatcher, kind runtime.Object, timeout time.Duration, what string, done watchtools.ConditionFunc,
) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("timed out waiting for %s after %s", what, timeout))
	defer cancel()
	if _, err := watchtools.UntilWithSync(ctx, lw, kind, nil, done); err != nil {
		if cause := context.Cause(ctx); cause != nil {
			return cause
		}
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

// newClient returns a client without client-side rate limiting, which would only slow down startup.
func newClient(kubeconfig *rest.Config) (kubernetes.Interface, error) {
	kubeconfig.QPS = -1
	return kubernetes.NewForConfig(kubeconfig)
}
