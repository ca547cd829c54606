//go:build integration && slow

package upgrades

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestReleasedInstallationsGoOn(t *testing.T) {
	forEachRelease(t, func(t *testing.T, r recording) {
		unpack(t, r)
		i := today(t, r)
		i.putOpenTofuOnPath()
		i.loadCluster(r.files)
		i = i.startDeveloperMode()

		t.Run("developer mode", func(t *testing.T) {
			secrets := maps.Clone(r.SQLite.Responses)
			maps.DeleteFunc(secrets, func(request string, _ json.RawMessage) bool { return !strings.Contains(request, "/listSecrets?") })
			i.in(t).wantResponses(secrets)
			i.in(t).useWithCluster(r)
		})
		t.Run("PostgreSQL", func(t *testing.T) {
			native, _ := loadDump(t, r).serve("--kubeconfig", i.kubeconfig())
			native.useWithCluster(r)
		})
	})
}

func (i installation) useWithCluster(r recording) {
	for _, topic := range i.topics() {
		i.t.Run(topic.name, func(t *testing.T) {
			if topic.inStore != nil {
				topic.inStore(i.in(t))
			}
			if topic.inCluster != nil {
				topic.inCluster(i.in(t), r.Descriptions[i.descriptionKey(topic)])
			}
		})
	}
}

// startDeveloperMode starts it in the recorded folder, and stops it when the test ends.
func (i installation) startDeveloperMode() installation {
	stopped := i
	i.t.Cleanup(func() { stopped.radial("dev", "stop") })
	i.radial("dev", "start", "--detach")

	url, err := os.ReadFile(i.path(folderDir + "/server.url"))
	check(i.t, err)
	i.url = strings.TrimSpace(string(url))
	return i
}

// loadCluster writes the recorded keys into the etcd of the folder's cluster. The objects so retain their UIDs, status and managed fields.
func (i installation) loadCluster(files map[string][]byte) {
	i.withEtcd(func(etcd etcdGateway) {
		for name, value := range files {
			if key, isKey := strings.CutPrefix(name, etcdDir); isKey {
				etcd.call("put", map[string][]byte{"key": []byte(key), "value": value})
			}
		}
	})
}

// etcdGateway is a client of etcd's JSON API.
type etcdGateway struct {
	t   *testing.T
	url string
}

// withEtcd runs only the etcd of the folder's cluster, as the member that the cluster expects.
func (i installation) withEtcd(use func(etcdGateway)) {
	url := "http://" + proctest.FreeAddress(i.t)

	const peer = "unix://etcd-peer.sock"
	cmd := exec.Command(filepath.Join(i.bin, "devcluster"), "etcd", "--name=devcluster", "--data-dir=etcd", "--unsafe-no-fsync",
		"--listen-client-urls="+url, "--advertise-client-urls="+url, "--heartbeat-interval=10", "--election-timeout=50",
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=devcluster="+peer)
	cmd.Dir = i.path(folderDir + "/cluster")
	etcd, err := proctest.Start(cmd, filepath.Join(i.t.TempDir(), "etcd.log"))
	check(i.t, err)
	defer etcd.Terminate()

	wait.For(i.t, "etcd is ready", func() error {
		resp, err := http.Get(url + "/readyz")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		return wait.Unless(resp.StatusCode == http.StatusOK, "got %s", resp.Status)
	})
	use(etcdGateway{i.t, url})
}

func (e etcdGateway) call(method string, request map[string][]byte) []byte {
	body, err := json.Marshal(request)
	check(e.t, err)
	resp, err := http.Post(e.url+"/v3/kv/"+method, "application/json", bytes.NewReader(body))
	check(e.t, err)
	defer resp.Body.Close()

	answer, err := io.ReadAll(resp.Body)
	check(e.t, err)
	if resp.StatusCode != http.StatusOK {
		e.t.Fatalf("etcd answers %s with %s: %s", method, resp.Status, answer)
	}
	return answer
}
