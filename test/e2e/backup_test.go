//go:build integration && slow

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/devtest"
	"github.com/radial-project/radial/internal/testenv/wait"
	bundled "github.com/radial-project/radial/recipes"
)

// jobNode decides how the pods of Jobs end and serves their logs, because the simulated node runs no programs. The tests of
// the package recipes run the same pods with real servers.
type jobNode struct {
	// kubeconfig leads to the cluster through a proxy that serves the logs.
	kubeconfig string

	mu        sync.Mutex
	fates     map[string]string // by the name of the pod's last container; the default is succeed
	manifests string
	// lostRecipe names a Recipe that the proxy does not find, as in a new cluster.
	lostRecipe atomic.Value
	// restoreReads counts the answered requests for the Job of a restore.
	restoreReads atomic.Int32
	restored     []corev1.Pod
}

func startJobNode(t *testing.T, config *rest.Config) *jobNode {
	n := &jobNode{kubeconfig: filepath.Join(t.TempDir(), "kubeconfig"), fates: map[string]string{}}
	address, _ := url.Parse(config.Host) // The clients below would fail as well.
	proxy := httputil.NewSingleHostReverseProxy(address)
	var err error
	if proxy.Transport, err = rest.TransportFor(config); err != nil {
		t.Fatal(err)
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, fmt.Sprint("/recipes/", n.lostRecipe.Load())) {
			http.NotFound(w, r)
			return
		}
		if !strings.HasSuffix(r.URL.Path, "/log") {
			proxy.ServeHTTP(w, r)
			if strings.HasSuffix(r.URL.Path, "-restore") {
				n.restoreReads.Add(1)
			}
			return
		}
		n.mu.Lock()
		defer n.mu.Unlock()
		fmt.Fprint(w, map[string]string{
			"dump": "note: A remark.\n", "store": n.manifests, "list": n.manifests, "identify": "origin aaaaaaaa-11111111k\n",
			"restore": "origin aaaaaaaa-11111111z\nthe script's last words\n",
		}[r.URL.Query().Get("container")])
	}))
	t.Cleanup(front.Close)
	clustertest.WriteKubeconfig(t, n.kubeconfig, &rest.Config{Host: front.URL})

	client := kubernetes.NewForConfigOrDie(config)
	pods, err := client.CoreV1().Pods("").Watch(t.Context(), metav1.ListOptions{LabelSelector: "job-name"})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		for event := range pods.ResultChan() {
			if pod, ok := event.Object.(*corev1.Pod); ok && event.Type == watch.Added && !isClient(pod) {
				patch := fmt.Sprintf(`{"metadata":{"annotations":{"fakenode/fate":%q}}}`, n.start(pod))
				// A pod that is gone needs no fate.
				_, _ = client.CoreV1().Pods(pod.Namespace).Patch(context.Background(), pod.Name, types.MergePatchType, []byte(patch),
					metav1.PatchOptions{})
			}
		}
	}()
	return n
}

// isClient recognizes the pod of radial resource copy, which runs until that command deletes it.
func isClient(pod *corev1.Pod) bool { return pod.Spec.Containers[0].Name == "client" }

// start records a new pod and returns its fate.
func (n *jobNode) start(pod *corev1.Pod) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	step := pod.Spec.Containers[0].Name
	if step == "restore" {
		n.restored = append(n.restored, *pod)
	}
	if fate := n.fates[step]; fate != "" {
		return fate
	}
	return "succeed"
}

func (n *jobNode) set(step, fate string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.fates[step] = fate
}

// holds makes the bucket hold one backup of a resource, and forgets earlier restores.
func (n *jobNode) holds(resourceID string) { n.holdsNamed(backupName, resourceID) }

func (n *jobNode) holdsNamed(name, resourceID string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.manifests, n.restored = "backup db/"+name+" 2048 digest image "+resourceID+"\n", nil
}

// restores returns the restores since the last call, each as the namespace and the backup, with the variable DATABASE.
func (n *jobNode) restores() (all []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, pod := range n.restored {
		env := pod.Spec.Containers[0].Env
		database := env[slices.IndexFunc(env, func(e corev1.EnvVar) bool { return e.Name == "DATABASE" })].Value
		all = append(all, fmt.Sprint(pod.Namespace, " ", pod.Spec.InitContainers[0].Args[1], " ", database))
	}
	n.restored = nil
	return all
}

const (
	backupName  = "2026-01-02T03-04-05Z-aaaaaaaa-bbbbb"
	bucketFlags = " --bucket https://s3.example.test/backups --bucket-secret keys"
)

// backupTest runs radial backup against developer mode.
type backupTest struct {
	installation
	node *jobNode
}

func (b backupTest) args(line string) []string {
	return append(strings.Fields("backup "+line), "--kubeconfig", b.node.kubeconfig)
}

func (b backupTest) mustPrint(t *testing.T, line, want string) {
	t.Helper()
	if a := b.Run(t, b.args(line)...); a.Code != 0 || !strings.Contains(a.Err+a.Out, want) {
		t.Fatalf("radial backup %s exited with %d, want 0 and %q:\n%s%s", line, a.Code, want, a.Err, a.Out)
	}
}

func (b backupTest) mustHaveRestored(t *testing.T, want ...string) {
	t.Helper()
	if got := b.node.restores(); !slices.Equal(got, want) {
		t.Errorf("got the restores %q, want %q", got, want)
	}
}

// create creates a MySQL database, and returns its id and namespace.
func (b backupTest) create(t *testing.T, name string) (id, namespace string) {
	t.Helper()
	out := b.MustRun(t, "resource", "create", "mySqlDatabases", name, "-e", "default", "--set", "username=ann", "--set", "password=first",
		"--set", "database=shop", "-o", "jsonpath={.id} {.properties.host}")
	id, host, _ := strings.Cut(strings.TrimSpace(out), " ")
	b.node.holds(id)
	return id, strings.Split(host, ".")[1]
}

func TestBackupCommands(t *testing.T) {
	i := newInstallation(t)
	b := backupTest{installation: i, node: startJobNode(t, i.Cluster(t))}
	t.Run("a resource is backed up, deleted and restored", b.testLifecycle)
	t.Run("a Recipe is restored into a new Recipe", b.testRecipe)
	t.Run("the settings of other types can be copied", b.testOtherTypes)
	t.Run("another environment gets no Secret or bucket of the source", b.testOtherEnvironment)
	t.Run("only the restore of lost data records an ancestry", b.testAncestry)
	t.Run("a Job that does not finish is a failure", b.testFailures)
	t.Run("the end of a deleted pod decides a restore", b.testDeletedPod)
	t.Run("what is missing is named", b.testRefusals)
}

func (b backupTest) testLifecycle(t *testing.T) {
	_, namespace := b.create(t, "orders")
	restore := namespace + " db/" + backupName
	b.mustPrint(t, "create mySqlDatabases orders"+bucketFlags,
		"Note: A remark.\nBackup "+backupName+" of orders in environment default written")
	b.mustPrint(t, "list mySqlDatabases orders"+bucketFlags, "2.0 MiB")

	b.MustFail(t, b.args("restore mySqlDatabases orders -p image=example.test/mysql:9"+bucketFlags), "image: is locked")
	b.mustPrint(t, "restore mySqlDatabases orders -p backupKeep=9"+bucketFlags, "into the new resource orders-restored")
	b.mustHaveRestored(t, restore+" shop")
	got := b.MustRun(t, "resource", "show", "mySqlDatabases", "orders-restored", "-o",
		"jsonpath={.properties.username} {.properties.recipe.parameters.backupKeep}")
	if want := "ann 9"; strings.TrimSpace(got) != want {
		t.Errorf("the new resource has %q, want %q", got, want)
	}
	b.MustFail(t, b.args("restore mySqlDatabases orders"+bucketFlags), "orders-restored already exists", "--into")
	b.MustFail(t, b.args("restore mySqlDatabases orders --in-place"+bucketFlags), "Overwrite the data of orders", "--yes")
	b.MustFail(t, b.args("restore mySqlDatabases orders --backup 2025 --new unwanted"+bucketFlags), "does not exist")
	b.MustFail(t, []string{"resource", "show", "mySqlDatabases", "unwanted"}, "does not exist")
	b.mustHaveRestored(t)
	b.mustPrint(t, "restore mySqlDatabases orders --in-place --yes"+bucketFlags, "restored into orders in environment default.")
	b.mustHaveRestored(t, restore+" shop")

	b.MustRun(t, "resource", "delete", "mySqlDatabases", "orders", "--yes")
	b.MustFail(t, b.args("list mySqlDatabases orders"), "if it was deleted", "--bucket")
	b.mustPrint(t, "list mySqlDatabases orders -n "+namespace+bucketFlags, backupName)
	b.mustPrint(t, "list mySqlDatabases other -n "+namespace+bucketFlags, "No backups found")
	b.mustPrint(t, "restore orders --set username=bob --set database=new -n "+namespace+bucketFlags,
		"new resource orders in environment default.")
	b.mustHaveRestored(t, restore+" new")
	if jobs := b.Kubectl(t, "", "get", "jobs", "-A", "-o", "name"); jobs != "" {
		t.Errorf("the commands left %s", jobs)
	}
}

func (b backupTest) testRecipe(t *testing.T) {
	b.Kubectl(t, `
apiVersion: v1
kind: Namespace
metadata: {name: team}
---
apiVersion: radapp.io/v1alpha3
kind: Recipe
metadata: {name: carts, namespace: team}
spec:
  type: Applications.Datastores/mongoDatabases
  secretName: carts
  parameters: {database: shop, backupBucket: "https://s3.example.test/backups", backupSecret: keys}
`, "apply", "-f", "-")
	b.MustRun(t, "wait", "recipe/carts", "-n", "team", "--kubeconfig", b.node.kubeconfig)
	b.node.holds("/any")
	b.mustPrint(t, "create Applications.Datastores/mongoDatabases carts", "written to https://s3.example.test/backups")
	b.mustPrint(t, "restore Applications.Datastores/mongoDatabases carts --set database=new", "Created the Recipe team/carts-restored")
	b.mustHaveRestored(t, "team db/"+backupName+" new")
	b.Kubectl(t, "", "get", "-n", "team", "secret/carts", "secret/carts-restored")

	b.node.lostRecipe.Store("carts-restored")
	b.mustPrint(t, "restore --all -e default -n team", "Its Recipe team/carts-restored does not exist, and no backup")
	b.node.holds(strings.TrimSpace(b.Kubectl(t, "", "get", "-n", "team", "recipe/carts-restored", "-o", "jsonpath={.status.resource}")))
	b.MustFail(t, b.args("restore --all -e default -n team"), "team/carts-restored does not exist, and it may have backups")
}

func (b backupTest) testOtherEnvironment(t *testing.T) {
	b.MustRun(t, "env", "create", "production", "--from", "default")
	b.MustRun(t, "resource", "create", "mySqlDatabases", "trial", "-e", "default", "--set", "username=ann", "--set", "password=first",
		"--set", "recipe.parameters.backupBucket=https://other.example.test/b", "--set", "recipe.parameters.backupSecret=admin")
	b.node.holds("/any")
	b.MustFail(t, b.args("restore mySqlDatabases trial -e production"), "Copy the data of trial in environment default", "--yes")
	b.MustFail(t, b.args("restore mySqlDatabases trial -e production --yes"),
		"not copied", "backupSecret", "has no keys for the host", "remains")
	if shown := b.MustRun(t, "resource", "show", "mySqlDatabases", "trial-restored", "-o", "json"); strings.Contains(shown, "other.example") {
		t.Errorf("the new resource has the source's bucket: %s", shown)
	}
	b.mustHaveRestored(t)
	b.mustPrint(t, "restore mySqlDatabases trial --into trial-restored --yes"+bucketFlags, "restored into trial-restored")

	id, namespace := b.create(t, "gone")
	b.MustRun(t, "resource", "delete", id, "--yes")
	b.MustFail(t, b.args("restore gone -e production -n "+namespace+bucketFlags), "to copy the data of another environment")
}

func (b backupTest) testOtherTypes(t *testing.T) {
	b.node.holds("/any")
	for _, r := range bundled.Local() {
		sampled := r.Type == "Applications.Core/extenders" || os.Getenv("RADIAL_FAULT") == "all"
		if !r.Storage || r.Dir == "mysql" || !sampled {
			continue
		}
		create := []string{"resource", "create", r.Type, "copied", "-e", "default", "--set", "recipe.name=" + r.Name}
		if r.Dir == "neo4j" {
			create = append(create, "--set", "secretName=login")
		}
		b.MustRun(t, create...)
		b.mustPrint(t, "restore "+r.Type+" copied"+bucketFlags, "into the new resource copied-restored")
		address := func(name string) string {
			properties := decode[arm.Resource](t, b.MustRun(t, "resource", "show", r.Type, name, "-o", "json")).Properties
			return fmt.Sprint(properties["host"], properties["endpoint"])
		}
		if got := address("copied-restored"); got == address("copied") {
			t.Errorf("the new %s has the address of the old one, %q", r.Type, got)
		}
	}
}

func (b backupTest) testAncestry(t *testing.T) {
	id, namespace := b.create(t, "lost")
	server := strings.TrimSpace(b.MustRun(t, "resource", "show", id, "-o", "jsonpath={.properties.host}"))
	server, _, _ = strings.Cut(server, ".")
	ancestry := func() string {
		b.mustPrint(t, "restore "+id+" --in-place --yes"+bucketFlags, "restored into lost")
		return b.Kubectl(t, "", "get", "-n", namespace, "configmap", server+"-ancestry", "--ignore-not-found", "-o", "jsonpath={.data.ancestry}")
	}
	if got := ancestry(); got != "" {
		t.Errorf("got the ancestry %q without a loss", got)
	}

	b.Kubectl(t, "", "delete", "-n", namespace, "pvc/data-"+server+"-0", "pod/"+server+"-0", "--wait=false")
	wait.Until(t, "the loss is reported", func() bool {
		return strings.Contains(b.MustRun(t, "resource", "show", id, "-o", "json"), `"abandoned"`)
	})
	if got, want := ancestry(), "aaaaaaaa-11111111 "+backupName; strings.TrimSpace(got) != want {
		t.Errorf("got the ancestry %q, want %q", got, want)
	}
}

func (b backupTest) testFailures(t *testing.T) {
	_, namespace := b.create(t, "failing")
	const restore = "restore mySqlDatabases failing --in-place --yes" + bucketFlags
	b.node.set("store", "image")
	b.MustFail(t, b.args("create mySqlDatabases failing"+bucketFlags), "backing up failing failed", "pulling image")
	b.node.set("store", "fail")
	b.MustFail(t, b.args("create mySqlDatabases failing"+bucketFlags), "backing up failing failed")
	b.node.set("restore", "fail")
	b.MustFail(t, b.args("restore mySqlDatabases failing"+bucketFlags), "the script's last words", "failing-restored remains")

	b.node.set("restore", "never")
	b.node.restores()
	interrupted := make(chan devtest.Result, 1)
	go func() { interrupted <- b.Run(t, b.args(restore)...) }()
	wait.Until(t, "the restore has a pod", func() bool { return len(b.node.restores()) > 0 })
	b.MustFail(t, b.args(restore), "failing is being restored", "kubectl logs")
	b.MustFail(t, b.args("create mySqlDatabases failing"+bucketFlags), "failing is being restored")
	b.Kubectl(t, "", "delete", "jobs", "--all", "-n", namespace)
	if a := wait.Receive(t, "the first restore ends", interrupted); a.Code == 0 || !strings.Contains(a.Err, "was deleted") {
		t.Errorf("a restore whose Job was deleted exited with %d: %s", a.Code, a.Err)
	}
}

func (b backupTest) testDeletedPod(t *testing.T) {
	_, namespace := b.create(t, "stopped")
	b.node.set("restore", "never")
	defer b.node.set("restore", "succeed")
	kubectl := func(args ...string) string {
		return strings.TrimSpace(b.Kubectl(t, "", append(args, "-n", namespace)...))
	}

	for _, c := range []struct{ deleted, phase, state, want string }{
		{"pods", "Failed", `{"exitCode": 143, "message": "unchanged\n"}`, "its pod was deleted\nThe data of stopped was not changed."},
		{"pods", "Succeeded", `{"exitCode": 0}`, "restored into stopped"},
		{"jobs", "Succeeded", `{"exitCode": 0}`, "restored into stopped"},
	} {
		ended := make(chan devtest.Result, 1)
		go func() { ended <- b.Run(t, b.args("restore mySqlDatabases stopped --in-place --yes"+bucketFlags)...) }()
		var pod string
		wait.Until(t, "the restore has a pod", func() bool { return len(b.node.restores()) > 0 })
		wait.Until(t, "that pod has a node", func() bool {
			pod = kubectl("get", "pods", "-l", "job-name", "-o", `jsonpath={.items[?(@.spec.nodeName)].metadata.name}`)
			return strings.Contains(pod, "-restore-") && !strings.Contains(pod, " ")
		})

		// The finalizer keeps the pod as a grace period would.
		kubectl("patch", "pod", pod, "-p", `{"metadata": {"finalizers": ["example.test/grace"]}}`)
		names := map[string]string{"pods": pod, "jobs": pod[:strings.LastIndex(pod, "-")]}
		kubectl("delete", c.deleted, names[c.deleted], "--wait=false")
		wait.Until(t, "the pod is being deleted", func() bool {
			return kubectl("get", "pod", pod, "-o", "jsonpath={.metadata.deletionTimestamp}") != ""
		})
		kubectl("patch", "pod", pod, "--subresource=status", "--type=merge", "-p", fmt.Sprintf(
			`{"status": {"phase": %q, "containerStatuses": [{"name": "restore", "state": {"terminated": %s}}]}}`, c.phase, c.state))
		// The Job's own finalizer must stay, or its controller may miss the end of the pod and start another.
		kubectl("patch", "pod", pod, "-p", `{"metadata": {"$deleteFromPrimitiveList/finalizers": ["example.test/grace"]}}`)

		a := wait.Receive(t, "the restore ends", ended)
		if (a.Code == 0) != (c.phase == "Succeeded") || !strings.Contains(a.Err+a.Out, c.want) {
			t.Errorf("after the deletion of its %s, the restore exited with %d, want %q:\n%s%s", c.deleted, a.Code, c.want, a.Err, a.Out)
		}
	}
}

func (b backupTest) testRefusals(t *testing.T) {
	id, namespace := b.create(t, "plain")
	b.MustFail(t, b.args("create "+id), "no place for backups", "backupBucket")
	b.MustFail(t, b.args("create "+id+" --bucket https://key:secret@s3.example.test/b --bucket-secret keys"), "without keys")
	b.MustRun(t, "resource", "create", "Applications.Core/extenders", "manual", "-e", "default", "--set", "resourceProvisioning=manual")
	b.MustFail(t, b.args("create Applications.Core/extenders manual"), "does not support radial backup")

	b.Kubectl(t, "", "create", "serviceaccount", "guest", "-n", namespace)
	token := strings.TrimSpace(b.Kubectl(t, "", "create", "token", "guest", "-n", namespace))
	guest := filepath.Join(t.TempDir(), "guest")
	clustertest.WriteKubeconfig(t, guest, clustertest.WithToken(b.Cluster(t), token))
	b.MustFail(t, []string{"backup", "create", id, "--claim", "backups", "--kubeconfig", guest}, "you may not", "create jobs", "role edit")
	target, _ := b.create(t, "target")
	b.MustFail(t, []string{"resource", "copy", id, target, "--kubeconfig", guest}, "you may not", "namespace "+namespace, "role edit")

	// The cluster of another installation has objects that differ only in their UIDs.
	b.Kubectl(t, b.Kubectl(t, "", "get", "configmaps", "-n", namespace, "-l", "app.kubernetes.io/name=mysql", "-o", "yaml"),
		"replace", "--force", "-f", "-")
	b.MustFail(t, b.args("restore "+id+" --in-place --yes"+bucketFlags), "select that cluster with --kube-context")
}
