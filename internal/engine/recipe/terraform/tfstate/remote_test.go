package tfstate

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/testenv/authoritytest"
)

// configure gives the environment a backend with the given JSON fields and secret.
func (f *fixture) configure(backend string, secret credentials) {
	f.configureWithGuard(backend, secret, extension.Unrestricted)
}

func (f *fixture) configureWithGuard(backend string, secret credentials, guard extension.Guard) {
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
	f.run.Execution.Authority = authoritytest.For(f.T, reader, environment, extension.Scope{Cluster: core.LocalCluster}, guard)
}

// forgetSettings gives the next runs root's authority in an environment without settings.
func (f *fixture) forgetSettings() {
	f.run.Execution.Authority = authoritytest.For(f.T, nil, core.Resource{}, extension.Scope{}, extension.Unrestricted)
}

// outsider returns the state in the configured backend, as another program sees it.
func (f *fixture) outsider() (remote, string) {
	f.Helper()
	b, err := f.run.Execution.Authority.Backend(f.Context())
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
	config := f.run.Execution.Authority
	f.forgetSettings()
	f.apply(1)
	f.run.Execution.Authority = config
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

	// An older version of the state is used only on request, because the run would create again what it lacks.
	other, _ = f.outsider()
	f.check(other.put(f.Context(), []byte(stateWith(2))))
	f.acceptLoss(f.wantRefused(CodeMissing))
	f.wantSerial(2)

	f.check(other.delete(f.Context()))
	f.acceptLoss(f.wantRefused(CodeMissing))
	f.apply(4)

	f.forgetSettings() // A deletion does not need the settings.
	destroyed, err := f.delete()
	f.run.Execution.Authority = config
	if _, left := f.outsider(); destroyed != "configuration 4" || err != nil || left != "" {
		f.Fatalf("destroyed %q (error %v), and left the state %q", destroyed, err, left)
	}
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
