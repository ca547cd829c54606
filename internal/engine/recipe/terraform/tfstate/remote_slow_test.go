//go:build integration && slow

package tfstate

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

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
	f.forgetSettings()
	f.open() // This moves the state to the control plane.
	f.wantSerial(5)
}

func TestStateInS3(t *testing.T) {
	t.Parallel()
	f, dir := newFixture(t), t.TempDir()
	f.check(os.Mkdir(filepath.Join(dir, "states"), 0o755))
	address, log := proctest.FreeAddress(t), filepath.Join(t.TempDir(), "log")
	server, err := proctest.Start(exec.Command(proctest.Program(t, "versitygw"),
		"--access", "user", "--secret", "password", "-p", address, "posix", "--sidecar", t.TempDir(), dir), log)
	f.check(err)
	t.Cleanup(server.Terminate)
	wait.For(t, "the object store listens", func() error {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	settings := `"type":"s3","bucket":"states","region":"us-east-1","keyPrefix":"team a+b","kmsKeyId":"k","endpoint":"http://` + address + `"`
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
	t.Parallel()
	f, cluster := newFixture(t), clustertest.Start(t)
	ns := cluster.Namespace(t, "state")
	f.manager = New(Options{Resolver: scope.NewResolver(map[string]scope.Connect{"local": func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New("local", cluster.Config, kubernetes.Options{})
	}})})
	backend := `"type":"kubernetes","namespace":"` + ns + `"`
	f.configureWithGuard(backend, nil, refusingGuard{})
	if _, err := f.manager.Open(t.Context(), f.run); err == nil || !strings.Contains(err.Error(), "not granted") {
		t.Fatalf("in a namespace that is not granted: %v", err)
	}
	f.configure(backend, nil)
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

	f.configure(backend, nil)
	f.apply(6)
	// A state that exists is neither continued, moved nor destroyed after its namespace's grant is revoked.
	for _, settings := range []string{backend, `"type":""`} {
		f.configureWithGuard(settings, nil, refusingGuard{})
		_, openErr := f.manager.Open(t.Context(), f.run)
		_, deleteErr := f.delete()
		for _, err := range []error{openErr, deleteErr} {
			if err == nil || !strings.Contains(err.Error(), "not granted") {
				t.Errorf("with the backend {%s} after the revocation: got %v, want a refusal", settings, err)
			}
		}
	}
}
