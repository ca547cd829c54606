// Package doctor finds out what is wrong with Radial in a cluster. Its checks run in parallel, store nothing and read
// no logs, and Secret objects only for [Options].Production.
// Each read that fails goes to [examination.recordError], so that a report names every check that could not run.
package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	utilversion "k8s.io/apimachinery/pkg/util/version"
	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/move"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
	extension "github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/apitime"
)

const (
	// requestTimeout is longer than the API server waits for Radial's webhook.
	requestTimeout = 10 * time.Second
	// parallelRequests limits the concurrent requests of one check.
	parallelRequests = 16
	// forbidden is the cause of a check that is skipped for lack of permissions.
	forbidden = "you do not have permission"
)

// Options select what to examine. An error from Cluster or Server becomes a finding.
type Options struct {
	Cluster func() (*rest.Config, error)
	// Server returns a nil client if the user has selected no control plane.
	Server func() (*client.Client, error)
	// Namespace contains the workloads and Recipes to examine. Empty means all namespaces.
	Namespace string
	// Environment is nil for all environments.
	Environment *Environment
	// StuckAfter is how long work may be in progress before it is reported.
	StuckAfter time.Duration
	// Production adds the rows of the production checklist.
	Production bool
}

// Report is the result of [Run].
type Report struct {
	Cluster   string `json:"cluster,omitempty"`
	Server    string `json:"server,omitempty"`
	Namespace string `json:"namespace,omitempty"`
	// Environment is the name of the only environment that the findings are about.
	Environment string `json:"environment,omitempty"`
	// Findings are the root causes, errors first.
	Findings []*Finding `json:"findings"`
	Skipped  []Skipped  `json:"skipped"`
	// Notes are advice. They are no problems, and so never fail the command.
	Notes []string `json:"notes,omitempty"`
}

// Skipped is a check that could not run.
type Skipped struct {
	Check string `json:"check"`
	Cause string `json:"cause"`
}

// examination is the state of one run.
type examination struct {
	Options
	clients  *kube.Clients
	kube     kubernetes.Interface
	dynamic  dynamic.Interface
	metadata metadata.Interface
	survey   *diagnose.Survey
	cluster  diagnose.Cluster
	clock    *apitime.Clock
	api      *client.Client
	layout   layout
	// The parallel checks set these fields if they can. member is the name of the cluster if it joins a control plane.
	serverVersion, controllerVersion, member string
	serverUsable, hasListedRecipes           bool
	environments                             []arm.Resource
	members                                  []arm.Cluster
	recipes                                  []*radapp.Recipe
	// listed has the findings of the server, also some in other namespaces and environments.
	listed []arm.Finding
	// writers has the Recipes by the namespace and the name of their Secrets. It is complete before the workloads are checked.
	writers map[Object][]writer

	checks   sync.WaitGroup
	mu       sync.Mutex // guards the lists in report, literals, bypasses and adopted
	report   Report
	literals []literals
	bypasses []bypass
	adopted  []move.Object
	// inEnvironment says of workloads and Recipes whether they are in the environment of the options. The mutex guards it too.
	inEnvironment map[Object]bool
}

// Run examines a cluster and its control plane. It fails only if ctx is done.
func Run(ctx context.Context, o Options) (Report, error) {
	e := &examination{Options: o, clock: apitime.New(nil), report: Report{Namespace: o.Namespace, Skipped: []Skipped{}}}
	e.writers = map[Object][]writer{}
	if o.Environment != nil {
		e.report.Environment, e.inEnvironment = o.Environment.Name, map[Object]bool{}
	}
	e.start(ctx, "control plane", e.checkServer)
	clusterUsable := e.checkCluster(ctx)
	if clusterUsable && e.checkRadius(ctx) {
		e.layout = e.findLayout(ctx)
		e.start(ctx, "CRD", e.checkCRD)
		e.start(ctx, "holding of rollouts", e.checkHolding)
		e.start(ctx, "controller", e.checkController)
		e.start(ctx, "server pods", e.checkServerPods)
		e.start(ctx, "backups of the store", e.checkStoreBackups)
		e.start(ctx, "permissions", e.checkPermissions)
		e.start(ctx, "namespace", e.checkNamespace)
		e.start(ctx, "Recipes", func(ctx context.Context) error {
			defer e.startWorkloadChecks(ctx) // The Recipes decide which workloads without annotations count.
			return e.checkRecipes(ctx)
		})
		e.start(ctx, "PVCs", e.checkClaims)
		e.start(ctx, "PodDisruptionBudgets", e.checkBudgets)
		e.start(ctx, "start scripts", e.noteOutdatedScripts)
		e.start(ctx, "DeploymentTemplates", e.checkTemplates)
		e.startGitOpsChecks(ctx)
		e.start(ctx, "unsupported kinds", e.checkUnsupported)
		e.start(ctx, "bucket of the store", e.checkStoreBucket)
	}
	e.checks.Wait()
	e.recordError("backups", e.checkBackups(ctx))
	e.noteBypasses()
	if e.serverUsable {
		e.recordError("findings of the server", e.checkListed(ctx))
		e.recordError("member clusters", e.checkMembers(ctx))
		e.recordError("rules", e.checkRules(ctx))
		e.recordError("values of charts", e.checkValues(ctx))
		e.checkPlainSecrets(ctx)
		e.checkSources(ctx)
		e.recordError("recovery window", e.checkRecovery(ctx))
		e.recordError("expiring data", e.checkExpiring(ctx))
		e.noteKeepData()
		e.recordError("stacks and services", e.noteUnexamined(ctx))
	}
	e.checkVersions(core.Version)
	if e.serverUsable && clusterUsable {
		e.recordError("teams", e.checkTeams(ctx))
		e.checkDisks(ctx)
	}
	if e.Production && e.layout.namespace != "" {
		e.checkProduction(ctx)
	}
	e.report.Findings = fold(e.withinEnvironment(e.report.Findings))
	slices.SortFunc(e.report.Skipped, func(a, b Skipped) int { return cmp.Or(cmp.Compare(a.Cause, b.Cause), cmp.Compare(a.Check, b.Check)) })
	e.report.Skipped = slices.Compact(e.report.Skipped)
	return e.report, ctx.Err()
}

// start runs a check in the background.
func (e *examination) start(ctx context.Context, name string, check func(context.Context) error) {
	e.checks.Go(func() { e.recordError(name, check(ctx)) })
}

// recordError records the error of a check, if any. Only a missing permission is not a problem.
func (e *examination) recordError(check string, err error) {
	if apierrors.IsForbidden(err) || core.IsCode(err, core.CodeForbidden) {
		e.skip(check, forbidden)
	} else if err != nil {
		e.add(Finding{Reason: "CheckFailed", Object: Object{Kind: "Check", Name: check}, Cause: err.Error(),
			NextStep: "run radial doctor again; if the error persists, check the load and the logs of the server that it names"})
	}
}

// add records a finding. Its severity defaults to Error.
func (e *examination) add(f Finding) {
	f.Severity = cmp.Or(f.Severity, Error)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.report.Findings = append(e.report.Findings, &f)
}

// note records advice from a check that runs beside others.
func (e *examination) note(text string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.report.Notes = append(e.report.Notes, diagnose.Clean(text))
}

func (e *examination) skip(check, reason string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.report.Skipped = append(e.report.Skipped, Skipped{Check: check, Cause: diagnose.Clean(reason)})
}

// age returns the time since t by the API server's clock.
func (e *examination) age(t time.Time) time.Duration {
	return max(0, e.clock.Now().Sub(t)).Truncate(time.Second)
}

func (e *examination) isRecent(t time.Time) bool { return e.age(t) < e.StuckAfter }

// checkCluster connects to the cluster and reports whether it can be examined.
func (e *examination) checkCluster(ctx context.Context) bool {
	info, err := e.connect(ctx)
	f := Finding{Object: Object{Kind: "Cluster", Name: e.report.Cluster}}
	switch release, _ := utilversion.ParseGeneric(info.GitVersion); {
	case apierrors.IsUnauthorized(err), apierrors.IsForbidden(err):
		f.Reason, f.Cause = "ClusterRefused", "the cluster rejects your credentials: "+err.Error()
		f.NextStep = "sign in to the cluster again, or select other credentials with --kubeconfig and --kube-context"
	case err != nil:
		f.Reason, f.Cause = "ClusterUnreachable", err.Error()
		f.NextStep = "check that kubectl cluster-info works, or select another cluster with --kubeconfig and --kube-context"
	case release != nil && release.LessThan(utilversion.MajorMinor(1, 32)):
		f.Reason, f.Cause = "KubernetesTooOld", fmt.Sprintf("Radial does not support Kubernetes %s", release)
		f.NextStep = "upgrade the cluster to Kubernetes 1.32 or newer"
	default:
		return true
	}
	e.add(f)
	e.skip("installation, workloads and Recipes", "the cluster cannot be used")
	return false
}

func (e *examination) connect(ctx context.Context) (info version.Info, err error) {
	cfg, err := e.Cluster()
	if err != nil {
		return info, err
	}
	cfg = rest.CopyConfig(cfg)
	cfg.QPS, cfg.Timeout = -1, requestTimeout
	cfg.Wrap(e.clock.Wrap)
	e.report.Cluster = diagnose.Clean(cfg.Host)
	clients := kube.NewClients(cfg).WithoutWarnings()
	e.clients = clients
	if e.kube, err = clients.Typed(); err != nil {
		return info, err
	}
	if e.dynamic, err = clients.Dynamic(); err != nil {
		return info, err
	}
	if e.metadata, err = clients.Metadata(); err != nil {
		return info, err
	}
	cluster, err := extension.New(e.report.Cluster, clients.Config, extension.Options{})
	if err != nil {
		return info, err
	}
	e.cluster = cluster.Target("")
	e.survey = diagnose.NewSurvey(surveyedCluster{e.cluster, e}, requestTimeout)
	raw, err := e.kube.Discovery().RESTClient().Get().AbsPath("/version").MaxRetries(0).DoRaw(ctx)
	if err == nil && (json.Unmarshal(raw, &info) != nil || info.GitVersion == "") {
		err = fmt.Errorf("%s is not a Kubernetes API server", cfg.Host)
	}
	return info, err
}

func ignoreNotFound(err error) error {
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}
