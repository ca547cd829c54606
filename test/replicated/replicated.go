// Package replicated runs an installation as the chart makes it: servers with authentication on one PostgreSQL database, behind one
// address, and a controller. Each program is a process with the rights of its own ServiceAccount, which a test can kill or replace.
package replicated

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// tokenSeconds is the lifetime of a token, which outlasts the longest test.
const tokenSeconds = 7 * 24 * 60 * 60

// Options configure an installation.
type Options struct {
	// Dir receives the administrator's kubeconfig, the other files of the programs, and the folder logs.
	Dir      string
	Replicas int
	LogLevel string
	// SQLite keeps the store of a single replica in a file. The installation then has no Database and no Address.
	SQLite bool
	// Webhook selects a Kubernetes without mutating policies, so that the controller's webhook holds rollouts. It excludes Manifests.
	Webhook bool
	// Env and Flags are added to each server's.
	Env, Flags []string
	// Programs and Manifests are directories with those of another version. If they are empty, this tree's are used.
	Programs, Manifests string
}

// Installation is a running installation with a cluster and a database of its own.
type Installation struct {
	Cluster *clustertest.Cluster
	Admin   kubernetes.Interface
	// Database has the store. The servers reach it through Address, and Store is its direct URL.
	Database *pgtest.Server
	Address  *pgtest.Address
	Store    string
	// URL leads each connection to the next replica, as a Service does.
	URL        string
	Controller *Program

	options Options
	started int
	// webhook is the address of the controller's webhook, if it serves one.
	webhook string
	// storeName is the name of the store's database or file.
	storeName   string
	connections sync.Map
	mu          sync.Mutex
	replicas    []*Program
}

// Program is a running server or controller.
type Program struct {
	*proctest.Process
	// Name is that of its log. URL is the address of a server's API, and Metrics that of the program's metrics.
	Name, URL, Metrics string

	readyFile string
}

// Start runs an installation until the test ends.
func Start(t *testing.T, o Options) *Installation {
	t.Helper()
	i := &Installation{options: o, storeName: "radial"}
	installErr := i.startCluster(t)
	i.Admin = kubernetes.NewForConfigOrDie(i.Cluster.Config)
	clustertest.WriteKubeconfig(t, i.File("kubeconfig"), i.Cluster.Config)
	store, storeErr := i.createStore(t)
	listener, listenErr := net.Listen("tcp", "127.0.0.1:0")
	if err := errors.Join(installErr, storeErr, listenErr, os.Mkdir(i.File("logs"), 0o700)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	i.URL, i.Store = "https://"+listener.Addr().String(), store
	for _, account := range []string{installation.ServerAccount, installation.ControllerAccount} {
		clustertest.WriteKubeconfig(t, i.File(account), clustertest.WithToken(i.Cluster.Config, i.Token(t, installation.Namespace, account)))
	}
	for range o.Replicas {
		i.AddReplica(t)
	}
	go i.balance(listener)
	token := i.Token(t, installation.Namespace, installation.ControllerAccount, "radial")
	if err := os.WriteFile(i.File("token"), []byte(token), 0o600); err != nil {
		t.Fatal(err)
	}
	i.StartController(t)
	if o.Webhook {
		i.RouteWebhook(t, true)
	}
	return i
}

// startCluster starts a cluster and applies the manifests.
func (i *Installation) startCluster(t *testing.T) error {
	if i.options.Webhook {
		i.Cluster = clustertest.DedicatedOlder(t)
		i.webhook = proctest.FreeAddress(t)
		_, _, err := setup.Prepare(t.Context(), i.Cluster.Config, "https://"+i.webhook)
		return err
	}

	i.Cluster = clustertest.Dedicated(t, 1)[0]
	manifests := fs.FS(installation.Files)
	if i.options.Manifests != "" {
		manifests = os.DirFS(i.options.Manifests)
	}
	_, err := setup.Install(t.Context(), i.Cluster.Config, manifests)
	return err
}

// createStore returns the location of a new store.
func (i *Installation) createStore(t *testing.T) (string, error) {
	if i.options.SQLite {
		return i.File(i.storeName + ".db"), nil
	}

	if i.Database == nil {
		i.Database = pgtest.Start(t)
		i.Address = pgtest.NewAddress(t, i.Database)
	}
	return i.Database.CreateDatabase(i.storeName)
}

// ReplaceStore kills the servers, and starts others on a new store, into which fill may restore a backup. The controller keeps running.
func (i *Installation) ReplaceStore(t *testing.T, fill func(store string)) {
	t.Helper()
	replicas := i.Replicas()
	for _, old := range replicas {
		old.Kill()
	}

	i.storeName = fmt.Sprint("radial", i.started)
	store, err := i.createStore(t)
	if err != nil {
		t.Fatal(err)
	}
	i.Store = store
	fill(store)

	for _, old := range replicas {
		i.AddReplica(t)
		i.Remove(old)
	}
}

// Upgrade applies this tree's manifests, and then replaces each server and the controller with this tree's.
func (i *Installation) Upgrade(t *testing.T) {
	t.Helper()
	if _, err := setup.Install(t.Context(), i.Cluster.Config, installation.Files); err != nil {
		t.Fatal(err)
	}
	i.options.Programs = ""

	for _, old := range i.Replicas() {
		old.Terminate()
		i.AddReplica(t)
		i.Remove(old)
	}

	i.Controller.Terminate()
	i.StartController(t)
}

// File returns the path of a file in the installation's directory.
func (i *Installation) File(name string) string { return filepath.Join(i.options.Dir, name) }

// Executable returns the path of one of Radial's programs, in the version that the installation runs.
func (i *Installation) Executable(t *testing.T, name string) string {
	t.Helper()
	if i.options.Programs != "" {
		return filepath.Join(i.options.Programs, name)
	}
	return proctest.Program(t, name)
}

// CAFile returns the path of the certificate that clients of the servers must trust.
func (i *Installation) CAFile() string { return i.File("tls/ca.crt") }

// Token returns a token of a ServiceAccount.
func (i *Installation) Token(t *testing.T, namespace, account string, audiences ...string) string {
	t.Helper()
	return tokenOf(t, i.Admin, namespace, account, audiences...)
}

func tokenOf(t *testing.T, admin kubernetes.Interface, namespace, account string, audiences ...string) string {
	t.Helper()
	spec := authenticationv1.TokenRequestSpec{Audiences: audiences, ExpirationSeconds: new(int64(tokenSeconds))}
	token, err := admin.CoreV1().ServiceAccounts(namespace).CreateToken(t.Context(), account, &authenticationv1.TokenRequest{Spec: spec},
		metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return token.Status.Token
}

// start runs a program until the test ends.
func (i *Installation) start(t *testing.T, role string, env []string, args ...string) *Program {
	t.Helper()
	i.started++
	name, metrics := fmt.Sprint(role, "-", i.started), proctest.FreeAddress(t)
	ready := i.File(name + ".ready")
	cmd := exec.Command(i.Executable(t, "radial-"+role),
		append(args, "--ready-file", ready, "--metrics-listen", metrics, "--log-level", i.options.LogLevel)...)
	cmd.Env = append([]string{"HOME=" + i.options.Dir}, env...)
	p, err := proctest.Start(cmd, i.File("logs/"+name+".log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	return &Program{Process: p, Name: name, Metrics: "http://" + metrics + "/metrics", readyFile: ready}
}

// AwaitReady returns when the program has been ready, with the content of its ready file.
func (p *Program) AwaitReady(t *testing.T) string {
	t.Helper()
	content, err := p.WaitFor(p.readyFile, `(.+)`)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// StartController starts a controller. The caller has ended the previous one.
func (i *Installation) StartController(t *testing.T) {
	t.Helper()
	i.LaunchController(t)
	i.Controller.AwaitReady(t)
}

// LaunchController is like StartController, but does not wait until the controller is ready, for which it needs a server.
func (i *Installation) LaunchController(t *testing.T) {
	t.Helper()
	var env []string
	if i.webhook != "" {
		env = []string{"RADIAL_WEBHOOK_LISTEN=" + i.webhook}
	}
	i.Controller = i.start(t, "controller", env, "--kubeconfig", i.File(installation.ControllerAccount), "--server", i.URL,
		"--server-ca-file", i.CAFile(), "--server-token-file", i.File("token"), "--health-listen", "127.0.0.1:0")
}

// AddReplica starts a server, which gets connections as soon as it is ready.
func (i *Installation) AddReplica(t *testing.T) {
	t.Helper()
	store := i.Store
	if !i.options.SQLite {
		store = pgtest.URL(i.Address.DSN(i.storeName))
	}

	p := i.start(t, "server", i.options.Env, slices.Concat(i.options.Flags, []string{
		"--listen", "127.0.0.1:0", "--store", store, "--key-file", i.File("key"),
		"--tls-self-made", i.File("tls"), "--kubeconfig", i.File(installation.ServerAccount),
		"--controllers", "local=serviceAccount:" + installation.Namespace + "/" + installation.ControllerAccount,
	})...)
	p.URL = p.AwaitReady(t)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.replicas = append(i.replicas, p)
}

// Replicas returns the servers that get connections, the oldest first.
func (i *Installation) Replicas() []*Program {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.replicas)
}

// Remove gives a replica no more connections, and returns it. At least one must remain.
func (i *Installation) Remove(replica *Program) *Program {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.replicas = slices.DeleteFunc(i.replicas, func(p *Program) bool { return p == replica })
	return replica
}

// Disconnect closes the open connections to the installation's URL.
func (i *Installation) Disconnect() {
	for conn := range i.connections.Range {
		_ = conn.(net.Conn).Close()
	}
}

func (i *Installation) balance(listener net.Listener) {
	for n := 0; ; n++ {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		replicas := i.Replicas()
		go i.forward(client, strings.TrimPrefix(replicas[n%len(replicas)].URL, "https://"))
	}
}

func (i *Installation) forward(client net.Conn, address string) {
	defer client.Close()
	server, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	i.connections.Store(client, nil)
	defer i.connections.Delete(client)
	go func() { _, _ = io.Copy(server, client); _ = server.Close() }()
	_, _ = io.Copy(client, server)
}
