// Package why injects faults into a real installation, for the test and the benchmark of radial why.
package why

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlclient "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation/ankka"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// patience limits each wait. It allows for a loaded machine.
const patience = 3 * time.Minute

// cloudSettings enable services in the server and the operator.
var cloudSettings = []string{
	"ANKKA_CLOUD_PROVIDER=gcp", "ANKKA_CLOUD_ACCOUNT=acme", "ANKKA_CLOUD_LOCATION=Nowhere-1", "ANKKA_CLOUD_KMS_KEY=",
	"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND=2m", "ANKKA_CLOUD_ROTATION_GRACE=1h", "ANKKA_OBJECT_STORAGE=cloud", "ANKKA_PROJECT_SECRETS=cluster",
	"ANKKA_BACKUPS=none", "ANKKA_KEYRING=local", "ANKKA_OBJECT_STORAGE_NAME_PREFIX=acme",
}

// Stack is developer mode with the operator and a cloud provider that has a simulated account.
type Stack struct {
	// Dir is the state directory of developer mode.
	Dir    string
	Config *rest.Config
	Kube   kubernetes.Interface
	API    *client.Client

	bin     string
	account *scripted.Account
	stops   []func()
}

// Start starts a stack from the programs in bin. The caller must call Stop, even if Start fails.
func Start(ctx context.Context, bin, dir string) (*Stack, error) {
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	s := &Stack{Dir: dir, bin: bin}
	if _, err := s.execute(ctx, "radial", "", "dev", "start", "--detach"); err != nil {
		return s, err
	}
	url, err := os.ReadFile(filepath.Join(dir, "server.url"))
	if err != nil {
		return s, err
	}
	s.API = client.New(strings.TrimSpace(string(url)), client.Options{})
	if s.Config, err = clientcmd.BuildConfigFromFlags("", s.kubeconfig()); err != nil {
		return s, err
	}
	s.Config.QPS, s.Config.WarningHandlerWithContext = -1, rest.NoWarnings{}
	if s.Kube, err = kubernetes.NewForConfig(s.Config); err != nil {
		return s, err
	}
	return s, s.startServices(ctx)
}

func (s *Stack) kubeconfig() string { return filepath.Join(s.Dir, "kubeconfig") }

func (s *Stack) startServices(ctx context.Context) error {
	c, err := ctrlclient.New(s.Config, ctrlclient.Options{Scheme: ankkatest.Scheme()})
	if err != nil {
		return err
	}
	manifests := slices.Concat(ankka.CRDs, ankka.OperatorGrant, ankka.ControlPlaneGrant, ankka.ProviderGrant)
	if err := ankkatest.Apply(ctx, c, ankka.Files, manifests...); err != nil {
		return err
	}
	if err := Eventually(ctx, func() error {
		if !ankkatest.KindsServed(ctx, c) {
			return errors.New("the kinds of services are not served")
		}
		return nil
	}); err != nil {
		return err
	}
	cmd := exec.Command(filepath.Join(s.bin, "radial-operator"), "--kubeconfig", s.kubeconfig(), "--health-listen=0", "--metrics-listen=0")
	cmd.Env = append(os.Environ(), cloudSettings...)
	operator, err := proctest.Start(cmd, filepath.Join(s.Dir, "logs", "radial-operator.log"))
	if err != nil {
		return err
	}
	s.stops = append(s.stops, operator.Terminate)
	if s.account, err = scripted.NewAccount(""); err != nil {
		return err
	}
	running, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 1)
	go func() {
		done <- provider.Run(running, provider.Options{Cloud: scripted.Cloud{Account: s.account}, Config: s.Config,
			Settings: provider.Settings{Provider: "gcp", Account: "acme", Location: "Nowhere-1", RotationGrace: time.Hour, Installation: "why"}})
	}()
	s.stops = append(s.stops, func() { cancel(); <-done })
	return s.API.CallJSON(ctx, http.MethodPost, "/organizations/acme", nil, arm.OrganizationRequest{}, nil)
}

// Stop stops all processes of the stack.
func (s *Stack) Stop() error {
	for _, stop := range s.stops {
		stop()
	}
	_, err := s.execute(context.Background(), "radial", "", "dev", "stop")
	return err
}

// execute runs a program and returns its standard output. The error wraps an [exec.ExitError] and quotes the output.
func (s *Stack) execute(ctx context.Context, program, stdin string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(s.bin, program), args...)
	cmd.Env = slices.Concat(os.Environ(), cloudSettings, []string{"RADIAL_DIR=" + s.Dir, "RADIAL_SERVER=", "RADIAL_CONTEXT=", "KUBECONFIG="})
	var stdout, stderr bytes.Buffer
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %s: %w\n%s%s", program, strings.Join(args, " "), err, &stdout, &stderr)
	}
	return stdout.String(), nil
}

// Radial runs the command line. The error of a failed command wraps an [exec.ExitError] and quotes its output.
func (s *Stack) Radial(ctx context.Context, args ...string) (string, error) {
	return s.execute(ctx, "radial", "", args...)
}

// Kubectl runs kubectl as an administrator, with the manifests on its standard input.
func (s *Stack) Kubectl(ctx context.Context, args string, manifests ...string) (string, error) {
	return s.execute(ctx, "devcluster", "---\n"+strings.Join(manifests, "\n---\n"),
		append([]string{"kubectl", "--kubeconfig", s.kubeconfig()}, strings.Fields(args)...)...)
}

// Eventually calls check until it succeeds, and returns its last error if it never does. It polls, because an
// explanation cannot be watched.
func Eventually(ctx context.Context, check func() error) (last error) {
	err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, patience, true, func(context.Context) (bool, error) {
		last = check()
		return last == nil, nil
	})
	if last == nil {
		return err
	}
	return last
}
