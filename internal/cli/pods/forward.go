package pods

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/radial-project/radial/internal/core"
)

// Loopback is the usual address on which ports are forwarded.
const Loopback = "127.0.0.1"

// podPatience is how long a local connection waits for a pod, such as the replacement of a deleted one.
const podPatience = time.Minute

// Forwarder passes local connections to the pods of a destination. It chooses a pod for each connection, so the local
// ports stay open while pods are replaced.
type Forwarder struct {
	cluster     *Cluster
	destination Destination

	mu   sync.Mutex
	pods []*corev1.Pod
	// changed is closed and replaced when the pods change.
	changed chan struct{}
}

// Forward checks the user's rights, and watches the pods of a destination until the context is done. It calls fail if the
// right to do so is missing.
func (c *Cluster) Forward(ctx context.Context, d Destination, fail func(error)) (*Forwarder, error) {
	set, err := c.list(ctx, d.Selection)
	if err != nil {
		return nil, err
	}
	f := &Forwarder{cluster: c, destination: d, pods: set.sorted(), changed: make(chan struct{})}
	access := &authorizationv1.ResourceAttributes{Namespace: d.Namespace, Verb: "create", Resource: "pods", Subresource: "portforward"}
	if pod, _ := f.choose(); pod != nil {
		access.Name = pod.Name
	} else {
		c.Notify("Warning: " + d.Name + " has no pod that accepts connections yet.")
	}
	review := &authorizationv1.SelfSubjectAccessReview{Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: access}}
	// If the review itself fails, the first connection shows whether the right is missing.
	if review, err = c.Typed.AuthorizationV1().SelfSubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{}); err == nil &&
		!review.Status.Allowed {
		return nil, forbidden("create", "pods/portforward", d.Namespace)
	}
	go func() {
		if err := c.watch(ctx, d.Selection, f.setPods); ctx.Err() == nil {
			fail(err)
		}
	}()
	return f, nil
}

func (f *Forwarder) setPods(pods []*corev1.Pod) {
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.changed)
	f.pods, f.changed = pods, make(chan struct{})
}

// choose returns the oldest ready pod. For a workload it falls back to one that runs, which the user may want to examine.
func (f *Forwarder) choose() (chosen *corev1.Pod, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, pod := range f.pods {
		switch {
		case pod.DeletionTimestamp != nil || pod.Status.Phase != corev1.PodRunning:
		case slices.ContainsFunc(pod.Status.Conditions, isReady):
			return pod, f.changed
		case chosen == nil && f.destination.service == nil && slices.ContainsFunc(pod.Status.ContainerStatuses, isRunning):
			chosen = pod
		}
	}
	return chosen, f.changed
}

func isReady(c corev1.PodCondition) bool {
	return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
}

func isRunning(s corev1.ContainerStatus) bool { return s.State.Running != nil }

// Listen forwards a port of a loopback address, or a free one if local is 0, to a port of the destination until the context is
// done. It returns the local port.
func (f *Forwarder) Listen(ctx context.Context, address string, local, remote int) (int, error) {
	listener, err := net.Listen("tcp", net.JoinHostPort(address, strconv.Itoa(local)))
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return 0, fmt.Errorf("local port %d is already in use: choose another with LOCAL:%[2]d, or any free one with :%[2]d", local, remote)
	case err != nil:
		return 0, fmt.Errorf("cannot listen on local port %d: %w: choose another with LOCAL:%d", local, err, remote)
	}
	context.AfterFunc(ctx, func() { listener.Close() })
	go func() {
		for ctx.Err() == nil {
			connection, err := listener.Accept()
			if err != nil {
				_ = core.Sleep(ctx, retryBackoff.Initial) // The process may have run out of files for a moment.
				continue
			}
			go func() {
				defer connection.Close()
				if err := f.pass(ctx, connection, remote); err != nil && ctx.Err() == nil {
					f.cluster.Notify(fmt.Sprintf("Warning: a connection to port %d of %s has failed: %v", remote, f.destination.Name, err))
				}
			}()
		}
	}()
	return listener.Addr().(*net.TCPAddr).Port, nil
}

// dial connects to a pod, and waits for one if necessary.
func (f *Forwarder) dial(ctx context.Context) (httpstream.Connection, *corev1.Pod, error) {
	ctx, cancel := context.WithTimeout(ctx, podPatience)
	defer cancel()
	for failures := 0; ; {
		pod, changed := f.choose()
		var retry <-chan time.Time
		if pod != nil {
			connection, err := f.cluster.clients.DialPod(pod.Namespace, pod.Name)
			if failures++; err == nil || failures > maxDialFailures {
				return connection, pod, err
			}
			retry = time.After(retryBackoff.Delay(failures)) // The watch may not have reported the deletion of the pod yet.
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
			return nil, nil, fmt.Errorf("no pod has become ready within %s", podPatience)
		}
	}
}

// maxDialFailures is how often a local connection tries again to reach a pod.
const maxDialFailures = 3

// pass copies one local connection to a pod and back. Each has its own connection to the API server, because a node ends all
// streams of one when a single stream fails.
func (f *Forwarder) pass(ctx context.Context, local net.Conn, remote int) error {
	connection, pod, err := f.dial(ctx)
	if err != nil {
		return err
	}
	defer connection.Close()
	defer context.AfterFunc(ctx, func() { connection.Close() })()
	port, err := f.destination.portOf(pod, remote)
	if err != nil {
		return err
	}
	stream := func(kind string) (httpstream.Stream, error) {
		headers := http.Header{}
		headers.Set(corev1.StreamType, kind)
		headers.Set(corev1.PortHeader, strconv.Itoa(port))
		headers.Set(corev1.PortForwardRequestIDHeader, "0")
		return connection.CreateStream(headers)
	}
	failure, err := stream(corev1.StreamTypeError)
	if err != nil {
		return err
	}
	failure.Close() // This closes only the direction to the node.
	data, err := stream(corev1.StreamTypeData)
	if err != nil {
		return err
	}
	go func() {
		if _, err := io.Copy(data, local); err != nil {
			connection.Close()
		}
		data.Close()
	}()
	_, _ = io.Copy(local, data) // Either side may end a connection at any time.
	local.Close()
	_ = data.Reset() // Data that was not sent would otherwise block the report of a failure.
	if message, _ := io.ReadAll(io.LimitReader(failure, 1000)); len(message) > 0 {
		return errors.New(string(message))
	}
	return nil
}
