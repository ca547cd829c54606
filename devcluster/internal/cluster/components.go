package cluster

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/devcluster/internal/realnode"
	"github.com/radial-project/radial/devcluster/internal/state"
	"github.com/radial-project/radial/internal/platform/process"
)

// Each component's name is used for its subcommand, its process and its log file.
const (
	etcdName       = "etcd"
	apiServerName  = "kube-apiserver"
	controllerName = "kube-controller-manager"
	schedulerName  = "kube-scheduler"
	fakeNodeName   = "fake-node"
	realNodeName   = "real-node"
)

// These environment variables configure the API server of this program.
const (
	// ResumedVariable makes it ready without waiting for the default roles and priority classes, which exist already.
	ResumedVariable = "DEVCLUSTER_RESUMED"
	// StartupGCVariable limits the effect of GOGC to its first seconds.
	StartupGCVariable = "DEVCLUSTER_STARTUP_GC"
)

// realNodeGrace is the total time that the real node's programs have to stop in sequence.
const realNodeGrace = 45 * time.Second

// etcd listens on Unix sockets in a directory of mode 0700, so it needs neither a port nor a certificate. The
// paths are relative to the state directory, which is every component's working directory, because an absolute
// path could exceed the limit of 107 bytes.
const (
	etcdSocket     = "unix://etcd.sock"
	etcdPeerSocket = "unix://etcd-peer.sock"
)

// components builds the process specs of a cluster.
type components struct {
	opts Options
	dir  *state.Dir
	port int
}

func (c components) spec(name string, args ...string) process.Spec {
	s := process.Spec{
		Name: name, Path: c.opts.Executable, Args: append([]string{name}, args...),
		Dir: c.dir.Path(), Inherit: c.dir.LockFile(),
	}
	if c.opts.Kubernetes.Dir != "" && strings.HasPrefix(name, "kube-") {
		s.Path, s.Args = filepath.Join(c.opts.Kubernetes.Dir, name), args
	}
	return s
}

func (c components) etcd() process.Spec {
	s := c.spec(etcdName,
		"--name=devcluster", "--data-dir=etcd",
		"--listen-client-urls="+etcdSocket, "--advertise-client-urls="+etcdSocket,
		"--listen-peer-urls="+etcdPeerSocket, "--initial-advertise-peer-urls="+etcdPeerSocket,
		"--initial-cluster=devcluster="+etcdPeerSocket,
		// Without fsync a write takes 0.1 ms instead of several milliseconds. Data survives a killed process,
		// but a power failure may lose the latest writes.
		"--unsafe-no-fsync",
		// The only member waits for up to one election timeout before it elects itself.
		"--heartbeat-interval=10", "--election-timeout=50",
		"--auto-compaction-retention=10m",
		"--log-level=warn",
	)
	s.Notify = true
	return s
}

// apiServer returns the spec of the API server. resumed is true if the data has the objects that it creates on startup.
func (c components) apiServer(resumed bool) process.Spec {
	pki := c.dir.PKI
	args := []string{
		"--etcd-servers=" + etcdSocket,
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port=" + strconv.Itoa(c.port),
		// Endpoints cannot contain a loopback address. For a real node, applyAPIEndpoints publishes a reachable
		// one.
		"--endpoint-reconciler-type=none",
		"--tls-cert-file=" + pki("apiserver.crt"), "--tls-private-key-file=" + pki("apiserver.key"),
		"--client-ca-file=" + pki("ca.crt"),
		"--kubelet-preferred-address-types=InternalIP", // Node names do not resolve in DNS.
		"--kubelet-client-certificate=" + pki("apiserver-kubelet-client.crt"), "--kubelet-client-key=" + pki("apiserver-kubelet-client.key"),
		"--service-account-issuer=https://kubernetes.default.svc.cluster.local",
		"--service-account-key-file=" + pki("service-account.pub"), "--service-account-signing-key-file=" + pki("service-account.key"),
		"--service-cluster-ip-range=" + c.opts.ServiceClusterIPs,
		"--authorization-mode=Node,RBAC",
		"--requestheader-client-ca-file=" + pki("front-proxy-ca.crt"), "--requestheader-allowed-names=front-proxy-client",
		"--requestheader-username-headers=X-Remote-User", "--requestheader-group-headers=X-Remote-Group",
		"--requestheader-extra-headers-prefix=X-Remote-Extra-",
		"--proxy-client-cert-file=" + pki("front-proxy-client.crt"), "--proxy-client-key-file=" + pki("front-proxy-client.key"),
		"--anonymous-auth=false", "--profiling=false", "--allow-privileged=true",
	}
	if c.opts.NoController { // Without the controller manager, namespaces get no default ServiceAccount.
		args = append(args, "--disable-admission-plugins=ServiceAccount")
	}
	s := c.spec(apiServerName, append(args, c.opts.APIServerArgs...)...)
	if s.Env = os.Environ(); resumed {
		s.Env = append(s.Env, ResumedVariable+"=1")
	}
	if c.opts.Kubernetes.Dir == "" && os.Getenv("GOGC") == "" {
		s.Env = append(s.Env, "GOGC=400", StartupGCVariable+"=1") // Collections take a quarter of the CPU time of its start.
	}
	return s
}

func (c components) controllerManager() process.Spec {
	args := []string{
		"--kubeconfig=" + c.dir.Identity("controller-manager"),
		"--use-service-account-credentials=true",
		"--service-account-private-key-file=" + c.dir.PKI("service-account.key"), "--root-ca-file=" + c.dir.PKI("ca.crt"),
		"--cluster-signing-cert-file=" + c.dir.PKI("ca.crt"), "--cluster-signing-key-file=" + c.dir.PKI("ca.key"),
		"--leader-elect=false",
		// The default of 20 requests per second slows every start by more than five seconds.
		"--kube-api-qps=500", "--kube-api-burst=1000",
		// A StatefulSet updates its new claim while the binder does. The binder retries that conflict only in its
		// periodic sync, which by default would stall a database for up to 15 seconds.
		"--pvclaimbinder-sync-period=1s",
		"--secure-port=0", // No health endpoint is needed: the supervisor detects an exit.
	}
	return c.spec(controllerName, append(args, c.opts.ControllerArgs...)...)
}

func (c components) scheduler() process.Spec {
	return c.spec(schedulerName,
		"--kubeconfig="+c.dir.Identity("scheduler"),
		"--leader-elect=false", "--kube-api-qps=500", "--kube-api-burst=1000",
		"--secure-port=0",
	)
}

func (c components) fakeNode() process.Spec {
	args := []string{"--kubeconfig=" + c.dir.Identity("fake-node"), "--nodes=" + strconv.Itoa(c.opts.FakeNodes), "--pki=" + c.dir.PKI("")}
	if c.opts.NoController {
		args = append(args, "--untaint")
	}
	return c.spec(fakeNodeName, args...)
}

// realNodeConfig returns the configuration of the cluster's real node.
func (c components) realNodeConfig() realnode.Config {
	return realnode.Config{
		Data:              filepath.Join(c.dir.Path(), "real-node"),
		Programs:          c.opts.RealNodePrograms,
		CAFile:            c.dir.PKI("ca.crt"),
		KubeletKubeconfig: c.dir.Identity("kubelet"),
		ProxyKubeconfig:   c.dir.Identity("kube-proxy"),
	}
}

// realNode returns the spec of the real node's init process, which holds the host lock. It runs in new PID and
// mount namespaces that are destroyed when it exits.
func (c components) realNode(hostLock *os.File) process.Spec {
	node := c.realNodeConfig()
	s := c.spec(realNodeName, "--first-process",
		"--data="+node.Data, "--programs="+node.Programs, "--ca="+node.CAFile,
		"--kubelet-kubeconfig="+node.KubeletKubeconfig, "--proxy-kubeconfig="+node.ProxyKubeconfig)
	s.Inherit, s.Attr, s.Grace = hostLock, realnode.Namespaces(), realNodeGrace
	s.Notify = true // The node reports restarts of its programs.
	return s
}
