package dev

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/installation/ankka"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/store/address"
)

// The timeouts of the startup steps allow for a loaded machine. On an idle one, the first start takes about
// five seconds.
const (
	clusterTimeout = 3 * time.Minute
	serverTimeout  = time.Minute
)

// logRotateSize is the size at which a log is rotated on startup.
const logRotateSize = 32 << 20

// Options configure developer mode.
type Options struct {
	// Dir is the state directory.
	Dir string
	// Bin is the directory of Radial's programs.
	Bin string
	// Port is the control plane's port. Zero selects the previous port, or a free one.
	Port int
	// Node is "fake" (pods become Ready, no process runs in them) or "real".
	Node string
	// MockAKS replaces the server's Azure with a mock that presents the development cluster as an AKS cluster.
	MockAKS bool
	// RegistryMirrors are the registry mirrors of the real node, each as REGISTRY=URL.
	RegistryMirrors []string
	// Example applies the example application once everything else is ready.
	Example bool
	// Services also runs the operator and the scripted provider, and enables services in the control plane.
	Services bool
}

// Event reports startup progress to the user.
type Event struct {
	// Step names a step that has started or, if Done is set, finished.
	Step string `json:"step,omitempty"`
	// Done describes the result of the step.
	Done string `json:"done,omitempty"`
	// Note is a message that belongs to no step.
	Note string `json:"note,omitempty"`
	// Ready is set in the last event of a successful start.
	Ready *Status `json:"ready,omitempty"`
	// Failed is the error message in the last event of a failed start.
	Failed string `json:"failed,omitempty"`
}

// Run starts all processes, reports Ready, and supervises them until ctx is canceled. It then stops them.
// Cancellation is not an error.
func Run(ctx context.Context, o Options, report func(Event)) (err error) {
	programs, err := findPrograms(o)
	if err != nil {
		return err
	}
	dir, err := Open(o.Dir)
	if err != nil {
		return err
	}
	lock, err := dir.lock()
	if err != nil {
		return err
	}
	// The lock is released only when the process exits, so that nothing is still running when dev stop acquires
	// it.
	if err := dir.removeStatus(); err != nil { // A killed supervisor leaves its status behind.
		return err
	}
	port, err := dir.port(o.Port)
	if err != nil {
		return err
	}
	note := func(s string) { report(Event{Note: s}) }
	children, running := process.NewSupervisor(ctx, process.Config{
		Logs: dir.Logs(), RotateSize: logRotateSize,
		Report: func(format string, args ...any) { note(fmt.Sprintf(format, args...)) },
	})
	s := &supervisor{Options: o, dir: dir, lock: lock, programs: programs, port: port, report: report, note: note, children: children}
	// Token renewal must continue until the children have stopped.
	backgroundCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer func() {
		children.Shutdown()
		cancel()
		err = errors.Join(err, dir.removeStatus())
	}()
	if err := s.run(running, backgroundCtx); ctx.Err() == nil {
		return err
	}
	return nil // An interruption is not a failure.
}

// run starts everything, reports that it is ready, and returns the cause of ctx once that is canceled.
func (s *supervisor) run(ctx, backgroundCtx context.Context) error {
	if err := s.start(ctx, backgroundCtx); err != nil {
		return err
	}
	s.children.Started()
	status := Status{
		PID: os.Getpid(), Version: core.Version, Node: s.Node, ServerURL: s.url(), Kubeconfig: s.dir.Kubeconfig(), Ready: time.Now().UTC(),
		Services: s.Services,
	}
	if err := s.dir.writeStatus(status); err != nil {
		return err
	}
	s.report(Event{Ready: &status})
	<-ctx.Done()
	return context.Cause(ctx)
}

type supervisor struct {
	Options
	dir      Dir
	programs programs
	port     int
	lock     *os.File
	children *process.Supervisor
	report   func(Event)
	note     func(string)
	admin    *rest.Config
	// installation is the step that creates the ServiceAccounts, and controller the one that starts the controller.
	installation, controller *step
	// webhook is the address at which the controller holds rollouts. It is empty if an admission policy does that.
	webhook string
}

func (s *supervisor) url() string { return "http://" + s.address() }

func (s *supervisor) address() string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.port)) }

// start runs the startup steps. ctx interrupts them, and backgroundCtx governs work that continues after startup.
func (s *supervisor) start(ctx, backgroundCtx context.Context) error {
	cluster := newStep("Kubernetes", s.startCluster)
	s.installation = newStep("installation", s.install, cluster)
	server := newStep("control plane", s.startServer, cluster)
	defaults := newStep("defaults", s.ensureDefaults, server)
	s.controller = newStep("controller", s.startController, s.installation, defaults)
	admission := newStep("admission", s.awaitUse, s.installation)
	steps := []*step{cluster, s.installation, server, defaults, s.controller, admission}
	if s.Services {
		// The server watches the kinds of services from its start. The step waits for the controller, because programs start one at a time.
		server.needs = append(server.needs, s.installation)
		steps = append(steps, newStep("services", s.startServices, s.controller))
	}
	if s.Example {
		steps = append(steps, newStep("example", s.applyExample, s.controller, admission))
	}
	return runSteps(ctx, backgroundCtx, steps, s.report)
}

// startProgram starts one of Radial's programs and waits until it is ready. The variables of spec override the user's.
func (s *supervisor) startProgram(ctx context.Context, spec process.Spec, timeout time.Duration) error {
	spec.Name, spec.Inherit = filepath.Base(spec.Path), s.lock
	spec.Args = append(spec.Args, "--ready-file", spec.ReadyFile)
	spec.Env = append(inherited(os.Environ(), spec.Path == s.programs.server), spec.Env...)
	program, err := s.children.Start(spec)
	if err != nil {
		return err
	}
	return program.WaitReady(ctx, timeout)
}

// serverSettings begin the variables that reach the server. Otherwise the programs are configured by flags, because the variables in the
// user's shell are meant for clients.
var serverSettings = []string{"RADIAL_TERRAFORM_", "RADIAL_BICEP_", "RADIAL_AZURE_", "RADIAL_AWS_", "RADIAL_BUILD_CONTEXTS="}

// inherited returns those of the user's variables that a program gets.
func inherited(variables []string, isServer bool) []string {
	return slices.DeleteFunc(variables, func(v string) bool {
		if isServer && slices.ContainsFunc(serverSettings, func(prefix string) bool { return strings.HasPrefix(v, prefix) }) {
			return false
		}
		return strings.HasPrefix(v, "RADIAL_") || strings.HasPrefix(v, "KUBECONFIG=")
	})
}

// startCluster starts the development cluster and copies its kubeconfig to the top of the state directory.
func (s *supervisor) startCluster(ctx, _ context.Context) (string, error) {
	args := []string{"up", "--state", s.dir.join("cluster")}
	if s.Node == NodeReal {
		args = append(args, "--node", NodeReal)
	}
	for _, mirror := range s.RegistryMirrors {
		args = append(args, "--registry-mirror", mirror)
	}
	spec := process.Spec{Path: s.programs.devcluster, Args: args, ReadyFile: s.dir.join("cluster.ready"), Grace: 40 * time.Second}
	if err := s.startProgram(ctx, spec, clusterTimeout); err != nil {
		return "", err
	}
	kubeconfig, err := os.ReadFile(s.dir.join("cluster", "admin.kubeconfig"))
	if err != nil {
		return "", err
	}
	if err := atomicfile.Write(s.dir.Kubeconfig(), kubeconfig, 0o600); err != nil {
		return "", err
	}
	if s.admin, err = clientcmd.RESTConfigFromKubeConfig(kubeconfig); err != nil {
		return "", err
	}
	s.admin.QPS = -1 // This client sends only a few dozen requests, so it needs no rate limit.
	node := "a simulated node: pods become Ready, no process runs in them"
	if s.Node == NodeReal {
		node = "a real node"
	}
	return fmt.Sprintf("API server at %s, with %s", s.admin.Host, node), nil
}

// install applies the CRDs, policies and RBAC rules.
func (s *supervisor) install(ctx, _ context.Context) (string, error) {
	port, err := process.FreePort()
	if err != nil {
		return "", err
	}
	webhook := net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
	applied, err := setup.InstallDeveloperMode(ctx, s.admin, "https://"+webhook)
	if err != nil {
		return "", err
	}
	if setup.UsesWebhook(applied) {
		s.webhook = webhook
	}
	if s.Services {
		more, err := setup.Install(ctx, s.admin, ankka.DeveloperFiles)
		if err != nil {
			return "", err
		}
		applied = append(applied, more...)
	}
	changed := 0
	for _, a := range applied {
		if a.Result != "unchanged" {
			changed++
		}
	}
	return fmt.Sprintf("%d objects (CRDs, admission policy, RBAC), %d new or changed", len(applied), changed), nil
}

// startServer waits for the installation only if the server's ServiceAccount is missing, as it is at the first start.
func (s *supervisor) startServer(ctx, backgroundCtx context.Context) (string, error) {
	identity := s.dir.identityOf(installation.Namespace, installation.ServerAccount, s.admin, s.note)
	err := identity.start(backgroundCtx)
	if err != nil {
		if err = s.installation.wait(ctx); err == nil {
			err = identity.start(backgroundCtx)
		}
	}
	if err != nil {
		return "", err
	}
	spec := process.Spec{
		Path: s.programs.server, ReadyFile: s.dir.join("server.ready"), Grace: 15 * time.Second,
		Args: []string{
			"--developer-mode",
			"--listen", s.address(),
			"--store", s.dir.join("radial.db"),
			"--store-mark", "radial",
			"--key-file", s.dir.join("key"),
			"--kubeconfig", s.dir.Identity(installation.ServerAccount + ".kubeconfig"),
			"--cluster", core.LocalCluster,
		},
	}
	if s.Services {
		spec.Env = slices.Clone(serviceSettings)
	}
	result := s.url()
	if s.MockAKS {
		if err := s.useMockAKS(backgroundCtx, &spec); err != nil {
			return "", fmt.Errorf("cannot start the mock of AKS: %w", err)
		}
		result += ", with a mock of AKS in place of Azure"
	} else if err := removeIfExists(s.dir.mockAKSCertificate()); err != nil {
		return "", err
	}

	started := time.Now()
	if err := s.startProgram(ctx, spec, serverTimeout); err != nil {
		return "", err
	}
	saved := address.Address{File: s.dir.join("radial.db")}.BackupBeforeUpgrade()
	if info, _ := os.Stat(saved); info != nil && info.ModTime().After(started) {
		s.note("the store was migrated; to return to the earlier release, restore " + saved +
			" with the radial of that release (docs/operate/upgrade.md#in-developer-mode)")
	}
	return result, atomicfile.Write(s.dir.URLFile(), []byte(s.url()+"\n"), 0o644)
}

// ensureDefaults creates the default group and environment and registers the local recipes. Each recipe is
// registered only once, so that it does not come back after the user unregisters it.
func (s *supervisor) ensureDefaults(ctx, _ context.Context) (string, error) {
	local, err := setup.WriteRecipes(s.dir.Recipes())
	if err != nil {
		return "", err
	}
	offered, err := s.dir.readOffered()
	if err != nil {
		return "", err
	}
	var fresh []setup.Registration
	for _, r := range local {
		if !offered[r.ResourceType+"/"+r.Name] {
			fresh = append(fresh, r)
		}
	}
	created, err := setup.EnsureDefaults(ctx, client.New(s.url(), client.Options{}), fresh)
	if err != nil {
		return "", err
	}
	for _, r := range local {
		offered[r.ResourceType+"/"+r.Name] = true
	}
	if err := s.dir.writeOffered(offered); err != nil {
		return "", err
	}
	summary := "default environment and group"
	if !created.Environment {
		summary += " unchanged"
	}
	if len(created.Recipes) > 0 {
		summary += ", recipes: see radial recipe list"
	}
	return summary, nil
}

func (s *supervisor) startController(ctx, backgroundCtx context.Context) (string, error) {
	if err := s.dir.identityOf(installation.Namespace, installation.ControllerAccount, s.admin, s.note).start(backgroundCtx); err != nil {
		return "", err
	}
	spec := process.Spec{
		Path: s.programs.controller, ReadyFile: s.dir.join("controller.ready"), Grace: 15 * time.Second,
		Args: []string{
			"--kubeconfig", s.dir.Identity(installation.ControllerAccount + ".kubeconfig"),
			"--server", s.url(),
			"--cluster", core.LocalCluster,
			"--health-listen", "0", // No health probe is needed, because the supervisor notices an exit.
			"--metrics-listen", "127.0.0.1:0",
		},
	}
	if s.webhook != "" {
		spec.Args = append(spec.Args, "--webhook-listen", s.webhook)
	}
	if err := s.startProgram(ctx, spec, serverTimeout); err != nil {
		return "", err
	}
	return "watching Deployments and Recipes", nil
}

// awaitUse waits until the CRDs and policies have taken effect, which takes two seconds if they are new.
func (s *supervisor) awaitUse(ctx, _ context.Context) (string, error) {
	if s.webhook != "" {
		if err := s.controller.wait(ctx); err != nil {
			return "", err
		}
	}
	return "Recipes are accepted and the rollout policy is active", setup.WaitUntilUsable(ctx, s.admin)
}
