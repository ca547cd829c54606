package tfstate

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
)

// configure gives the environment a backend with the given JSON fields and secret.
func (f *fixture) configure(backend string, secret credentials) *recipeconfig.Reader {
	const providers = "/planes/radius/local/resourceGroups/g/providers/"
	data := map[string]any{}
	for key, value := range secret {
		data[key] = map[string]string{"value": value}
	}
	reader := &recipeconfig.Reader{Load: func(_ context.Context, id core.ID) (r core.Resource, err error) {
		r.Properties = fmt.Appendf(nil, `{"backend":{%s,"secret":%q}}`, backend, providers+"Applications.Core/secretStores/key")
		if id.Name() == "key" {
			r.Properties, err = json.Marshal(map[string]any{"data": data})
		}
		return r, err
	}}
	environment := core.Resource{Properties: fmt.Appendf(nil, `{"terraformSettings":%q}`, providers+recipeconfig.TypeTerraformSettings+"/s")}
	f.run.Definition.Config = reader.For(environment, extension.Scope{Cluster: core.LocalCluster})
	return reader
}

// outsider returns the state in the configured backend, as another program sees it.
func (f *fixture) outsider() (remote, string) {
	f.Helper()
	b, err := f.run.Definition.Config.Backend(f.Context())
	f.check(err)
	r, state, err := f.manager.readRemote(f.Context(), b, workspaceName(f.run))
	f.check(err)
	return r, string(state)
}

// fencedState is the store of a worker that has lost its lease.
type fencedState struct{ recipe.StateStore }

func (fencedState) Write(context.Context, map[string][]byte) error {
	return core.Errorf(core.CodeFenced, "the lease was lost")
}

// exerciseBackend checks the behaviour that all backends share. lock takes or releases the backend's own lock.
func (f *fixture) exerciseBackend(lock func(bool)) {
	config := f.run.Definition.Config
	f.run.Definition.Config = nil
	f.apply(1)
	f.run.Definition.Config = config
	f.wantSerial(1)
	s := f.apply(2)
	if local, _ := s.readVersion(f.Context(), 2); local != nil {
		f.Errorf("the control plane still has the state: %s", f.log)
	}
	s.run.State = fencedState{}
	post(s, stateWith(3))
	f.wantSerial(2)

	lock(true)
	f.wantRefused(core.CodeConflict)
	lock(false)

	// A concurrent write is not overwritten, and the run's own state is not lost.
	s = f.open()
	other, _ := f.outsider()
	f.check(other.put(f.Context(), []byte(stateWith(9))))
	f.finish(s, 3)
	if _, err := f.manager.Open(f.Context(), f.run); !core.IsCode(err, CodeBackend) || !strings.Contains(f.log, "warning") {
		f.Fatalf("after a concurrent write: error %v, log %q", err, f.log)
	}
	f.check(other.delete(f.Context()))
	f.wantSerial(3)

	f.check(other.delete(f.Context()))
	f.acceptLoss(f.wantRefused(CodeMissing))
	f.apply(4)

	f.run.Definition.Config = nil // A deletion does not need the settings.
	destroyed, err := f.delete()
	f.run.Definition.Config = config
	if _, left := f.outsider(); destroyed != "configuration 4" || err != nil || left != "" {
		f.Fatalf("destroyed %q (error %v), and left the state %q", destroyed, err, left)
	}
}

// editWithOpenTofu checks that OpenTofu's own backend and this package read each other's state.
func (f *fixture) editWithOpenTofu(backend string) {
	f.apply(1)
	dir := f.TempDir()
	f.check(os.WriteFile(filepath.Join(dir, "main.tf.json"), []byte(`{"terraform":{"backend":`+backend+`}}`), 0o600))
	for _, args := range []string{"init", "state mv terraform_data.x terraform_data.renamed"} {
		cmd := exec.Command(tofutest.Program(f), strings.Fields(args)...)
		cmd.Dir, cmd.Env = dir, []string{"HOME=" + dir, "CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true"}
		if out, err := cmd.CombinedOutput(); err != nil {
			f.Fatalf("tofu %s: %v\n%s", args, err, out)
		}
	}
	if state := f.open().State(); !strings.Contains(string(state), "renamed") {
		f.Errorf("the edit is not in the state: %s", state)
	}
	f.apply(5)
	f.run.Definition.Config = nil
	f.open() // This moves the state to the control plane.
	f.wantSerial(5)
}

func TestStateInS3(t *testing.T) {
	t.Parallel()
	f, dir := newFixture(t), t.TempDir()
	port, err := process.FreePort()
	f.check(cmp.Or(err, os.Mkdir(filepath.Join(dir, "states"), 0o755)))
	address, log := fmt.Sprint("127.0.0.1:", port), filepath.Join(t.TempDir(), "log")
	server, err := proctest.Start(exec.Command(clustertest.Program(t, "versitygw"),
		"--access", "user", "--secret", "password", "-p", address, "posix", "--sidecar", t.TempDir(), dir), log)
	f.check(err)
	t.Cleanup(server.Terminate)
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		if conn, err := net.Dial("tcp", address); err == nil || time.Now().After(deadline) {
			f.check(err)
			f.check(conn.Close())
			break
		}
	}
	settings := `"type":"s3","bucket":"states","region":"us-east-1","keyPrefix":"team a+b","endpoint":"http://` + address + `"`
	f.configure(settings, credentials{"accessKeyId": "user", "secretAccessKey": "wrong"})
	if _, err := f.manager.Open(t.Context(), f.run); !core.IsCode(err, CodeBackend) || len(f.run.Previous) > 0 {
		t.Fatalf("with a wrong key: %v", err)
	}
	f.configure(settings, credentials{"accessKeyId": "user", "secretAccessKey": "password\n"})
	key := "team a+b/" + workspaceName(f.run) + "/default.tfstate"
	f.exerciseBackend(func(locked bool) {
		if file := filepath.Join(dir, "states", key+".tflock"); locked {
			f.check(os.WriteFile(file, []byte("{}"), 0o644))
		} else {
			f.check(os.Remove(file))
		}
	})
	f.editWithOpenTofu(fmt.Sprintf(`{"s3":{"bucket":"states","key":%q,"region":"us-east-1","access_key":"user","secret_key":"password",
		"endpoints":{"s3":%[2]q,"sts":%[2]q,"iam":%[2]q},"use_path_style":true,"use_lockfile":true,"skip_s3_checksum":true,
		"skip_credentials_validation":true,"skip_metadata_api_check":true,"skip_requesting_account_id":true}}`, key, "http://"+address))
}

type refusingGuard struct{}

func (refusingGuard) Check(context.Context, extension.Access) error {
	return core.Errorf(core.CodeForbidden, "not granted")
}

func TestStateInKubernetes(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	f, cluster := newFixture(t), clustertest.Start(t)
	ns := cluster.Namespace(t, "state")
	f.manager = New(Options{Resolver: scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New("local", cluster.Config, kubernetes.Options{})
	}})})
	reader := f.configure(`"type":"kubernetes","namespace":"`+ns+`"`, nil)
	reader.Guard = func(context.Context, core.Resource, core.Resource) (extension.Guard, error) {
		return refusingGuard{}, nil
	}
	if _, err := f.manager.Open(t.Context(), f.run); err == nil || !strings.Contains(err.Error(), "not granted") {
		t.Fatalf("in a namespace that is not granted: %v", err)
	}
	reader.Guard = nil
	leases, name := clientset.NewForConfigOrDie(cluster.Config).CoordinationV1().Leases(ns), "lock-tfstate-default-"+workspaceName(f.run)
	f.exerciseBackend(func(locked bool) {
		if !locked {
			f.check(leases.Delete(t.Context(), name, metav1.DeleteOptions{}))
			return
		}
		lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: coordinationv1.LeaseSpec{HolderIdentity: &name}}
		_, err := leases.Create(t.Context(), lease, metav1.CreateOptions{})
		f.check(err)
	})
	f.editWithOpenTofu(fmt.Sprintf(`{"kubernetes":{"secret_suffix":%q,"namespace":%q,"config_path":%q}}`,
		workspaceName(f.run), ns, cluster.Kubeconfig))
}

// objectService simulates one object in Azure Blob Storage or Google Cloud Storage, and their token endpoints.
type objectService struct {
	sync.Mutex
	azure, locked bool
	content       []byte
	version       int
}

func (o *objectService) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	o.Lock()
	defer o.Unlock()
	version, condition := "X-Goog-Generation", r.Header.Get("X-Goog-If-Generation-Match")
	if o.azure {
		version, condition = "ETag", r.Header.Get("If-Match")+strings.ReplaceAll(r.Header.Get("If-None-Match"), "*", "0")
	}
	if o.azure && o.locked {
		w.Header().Set("X-Ms-Lease-Status", "locked")
	}
	switch {
	case strings.HasSuffix(r.URL.Path, "/token") && (r.FormValue("assertion") != "" || r.FormValue("client_secret") == "password"):
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"access_token":"granted","token_type":"Bearer"}`)
	case r.Header.Get("Authorization") != "Bearer granted" && r.URL.Query().Get("sig") != "granted":
		w.WriteHeader(http.StatusForbidden)
	case strings.HasSuffix(r.URL.Path, "/default.tflock") && o.locked:
	case !strings.HasSuffix(r.URL.Path, "/default.tfstate"), r.Method != http.MethodPut && o.version == 0:
		w.WriteHeader(http.StatusNotFound)
	case r.Method == http.MethodDelete:
		o.version = 0
	case r.Method == http.MethodGet:
		w.Header().Set(version, fmt.Sprint(o.version))
		_, _ = w.Write(o.content)
	case condition != fmt.Sprint(o.version), o.azure && r.Header.Get("X-Ms-Blob-Type") != "BlockBlob":
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		o.content, _ = io.ReadAll(r.Body)
		o.version++
		w.Header().Set(version, fmt.Sprint(o.version))
	}
}

func TestStateInAzureAndGoogleStorage(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 1024)
	newFixture(t).check(err)
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	for _, login := range []string{"service account", "SAS token", "client secret"} {
		t.Run(login, func(t *testing.T) {
			f, service := newFixture(t), &objectService{azure: login != "service account"}
			server := httptest.NewServer(service)
			defer server.Close()
			settings := `"type":"gcs","bucket":"states"`
			if service.azure {
				settings = `"type":"azurerm","storageAccountName":"company","containerName":"states"`
			}
			f.configure(settings+`,"endpoint":"`+server.URL+`"`, map[string]credentials{
				"service account": {"credentials": fmt.Sprintf(`{"private_key":%q,"token_uri":%q}`, private, server.URL+"/token")},
				"SAS token":       {"sasToken": "?sig=granted"},
				"client secret":   {"tenantId": "t", "clientId": "c", "clientSecret": "password", "authorityHost": server.URL},
			}[login])
			f.exerciseBackend(func(locked bool) {
				service.Lock()
				defer service.Unlock()
				service.locked = locked
			})
			f.apply(1)
			f.manager = New(Options{Addresses: &httpclient.Policy{}}) // It does not allow loopback.
			if message := f.wantRefused(CodeBackend); strings.Contains(message, "granted") {
				t.Errorf("the error contains a credential: %s", message)
			}
		})
	}
}

func TestIncompleteBackendSettingsAreRejected(t *testing.T) {
	for settings, want := range map[string]string{
		`"type":"consul"`: "backend.type", `"type":"s3","bucket":"b"`: "backend.region", `"type":"kubernetes"`: "backend.namespace",
	} {
		f := newFixture(t)
		f.configure(settings, nil)
		if _, err := f.manager.Open(t.Context(), f.run); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one about %s", settings, err, want)
		}
	}
}
