package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/cli/dev"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
)

const (
	deployCount       = 800
	deployChanged     = 10
	deployConcurrency = 16
	deployRounds      = 5
)

var configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}

// deployTemplate returns a template that creates ConfigMaps in a copy loop. The first of them, as many as changed, get
// another value.
func deployTemplate(ns string, changed int) []byte {
	return fmt.Appendf(nil, `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":%q}}},
		"resources":{"m":{"copy":{"name":"m","count":%d},"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"[format('m-{0}', copyIndex())]","labels":{"n":"[string(copyIndex())]"}},
		"data":{"text":"[format(if(less(copyIndex(), %d), 'other {0}', 'value {0}'), copyIndex())]"}}}}}`, ns, deployCount, changed)
}

// deployStep is one timed step of a round, with its results from all rounds.
type deployStep struct {
	run func(ns string) error
	// times and the API server's CPU times are in milliseconds.
	times, cpu []float64
	// requests is the most requests for ConfigMaps that the API server received in a round.
	requests float64
}

// beside returns the median time of the step, compared with that of a baseline.
func (s *deployStep) beside(name string, baseline *deployStep, baselineName string) result {
	return result{Name: name + ", median", Value: quantile(s.times, 0.5), Unit: "ms",
		Baseline: quantile(baseline.times, 0.5), BaselineName: baselineName}
}

// deploy measures a template of 800 ConfigMaps: its deployment and an unchanged redeployment, by the engine alone and
// through the server, and its preview. The baseline of a deployment is a plain client that applies the objects with the
// same concurrency. The baseline of a preview is the deployment that creates them, and for new objects, each of which needs a
// dry run, the plain client's dry runs. The three sides alternate and use separate namespaces.
func (b *bench) deploy() error {
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	url, err := dev.Dir(b.stateDir()).URL()
	if err != nil {
		return err
	}
	api := client.New(url, client.Options{})
	bare, engine := func(ns string) error { return applyAll(b.ctx, cs.dynamic, ns, nil) }, b.deployInProcess(cs)
	server := func(ns string) error { return b.deployThroughServer(api, ns) }
	preview := func(changed int, kind string, count int) *deployStep {
		return &deployStep{run: func(ns string) error { return b.previewDeployment(api, ns, changed, kind, count) }}
	}
	applied, reapplied := &deployStep{run: bare}, &deployStep{run: bare}
	dryRuns := &deployStep{run: func(ns string) error { return applyAll(b.ctx, cs.dynamic, ns, []string{metav1.DryRunAll}) }}
	created, kept := &deployStep{run: engine}, &deployStep{run: engine}
	served, servedAgain := &deployStep{run: server}, &deployStep{run: server}
	allNew, same := preview(0, "Create", deployCount), preview(0, "NoChange", deployCount)
	some := preview(deployChanged, "Modify", deployChanged)
	for round := range deployRounds {
		for side, steps := range [][]*deployStep{{dryRuns, applied, reapplied}, {created, kept}, {allNew, served, same, some, servedAgain}} {
			if err := b.timeSteps(cs, fmt.Sprintf("deploy-%d-%d", round, side), steps); err != nil {
				return err
			}
		}
	}
	const direct, repeated, deployment = "direct server-side applies", "repeated direct server-side applies", "their deployment"
	b.add(created.beside(fmt.Sprintf("deploy a template of %d ConfigMaps", deployCount), applied, direct).ratioAtMost(1.5))
	b.add(served.beside("deploy it through the server", applied, direct).ratioAtMost(1.2))
	b.add(kept.beside("redeploy the unchanged template", reapplied, repeated).ratioAtMost(0.1))
	b.add(servedAgain.beside("redeploy it through the server", reapplied, repeated).ratioAtMost(0.1))
	b.add(same.beside(fmt.Sprintf("preview of %d unchanged ConfigMaps", deployCount), served, deployment).ratioAtMost(0.3))
	b.add(some.beside(fmt.Sprintf("preview with %d of them changed", deployChanged), served, deployment).ratioAtMost(0.3))
	b.add(allNew.beside("preview before any of them exists", dryRuns, "direct dry runs").ratioAtMost(1.05))
	b.add(result{Name: "API server's CPU time for that preview, median", Value: quantile(allNew.cpu, 0.5), Unit: "ms",
		Baseline: quantile(dryRuns.cpu, 0.5), BaselineName: "direct dry runs"})
	b.add(result{Name: "API requests of the unchanged redeployment", Value: servedAgain.requests})
	b.add(result{Name: "API requests of the preview of unchanged ConfigMaps", Value: same.requests})
	b.add(result{Name: fmt.Sprintf("API requests of the preview with %d changed", deployChanged), Value: some.requests})
	b.add(result{Name: "API requests of the preview before any exists", Value: allNew.requests})
	return nil
}

// timeSteps runs steps in a new namespace, and records their times and requests.
func (b *bench) timeSteps(cs cluster, ns string, steps []*deployStep) error {
	if err := cs.createNamespace(b.ctx, ns); err != nil {
		return err
	}
	const requests = `,resource="configmaps".*verb="(GET|LIST|APPLY)"`
	before, err := b.countRequests(cs, requests)
	if err != nil {
		return err
	}
	for i, s := range steps {
		cpuBefore, err := b.apiServerCPU(cs)
		if err != nil {
			return err
		}
		start := time.Now()
		if err := s.run(ns); err != nil {
			return fmt.Errorf("step %d in namespace %s: %w", i+1, ns, err)
		}
		s.times = append(s.times, milliseconds(time.Since(start)))
		cpuAfter, err := b.apiServerCPU(cs)
		if err != nil {
			return err
		}
		s.cpu = append(s.cpu, cpuAfter-cpuBefore)
		after, err := b.countRequests(cs, requests)
		if err != nil {
			return err
		}
		s.requests, before = max(s.requests, after-before), after
	}
	return nil
}

// apiServerCPU returns the CPU time that the API server's process has used, in milliseconds.
func (b *bench) apiServerCPU(cs cluster) (float64, error) {
	raw, err := cs.Discovery().RESTClient().Get().AbsPath("/metrics").DoRaw(b.ctx)
	if err != nil {
		return 0, err
	}
	_, rest, _ := strings.Cut(string(raw), "\nprocess_cpu_seconds_total ")
	value, _, _ := strings.Cut(rest, "\n")
	seconds, err := strconv.ParseFloat(value, 64)
	return 1000 * seconds, err
}

// deployInProcess returns a function that deploys the template with an engine whose journal stays in memory.
func (b *bench) deployInProcess(cs cluster) func(ns string) error {
	resolver := scope.NewResolver(map[string]scope.Connect{
		core.LocalCluster: func(context.Context) (*kubernetes.Cluster, error) {
			return kubernetes.New(core.LocalCluster, cs.config, kubernetes.Options{})
		},
	})
	engine := deploy.New(execution.Local, deploy.EngineOptions{Parallel: deployConcurrency, Resolver: resolver})
	journals, runs := map[string][]core.Output{}, 0
	return func(ns string) error {
		runs++
		res, err := engine.Deploy(b.ctx, deploy.Request{
			Name: "bench", Template: deployTemplate(ns, 0),
			Settings: applier.Settings{
				Run: fmt.Sprint("run-", runs), Seed: []byte(ns), Previous: journals[ns],
				Record: func(context.Context, []core.Output, []core.ID) error { return nil },
			},
		})
		if err != nil {
			return err
		}
		if journals[ns] = res.Journal; len(res.Resources) != deployCount {
			return fmt.Errorf("the template deployed an unexpected number of resources: %d", len(res.Resources))
		}
		return nil
	}
}

// deploymentRequest returns the id and the body of a deployment of the template.
func deploymentRequest(ns string, changed int) (core.ID, json.RawMessage) {
	return core.GroupID(setup.DefaultName).Resource("Microsoft.Resources/deployments", ns),
		fmt.Appendf(nil, `{"properties":{"mode":"Incremental","template":%s}}`, deployTemplate(ns, changed))
}

// deployThroughServer sends the template to the server, and waits until it is deployed.
func (b *bench) deployThroughServer(api *client.Client, ns string) error {
	id, body := deploymentRequest(ns, 0)
	started, err := api.Deploy(b.ctx, id, body)
	if err != nil {
		return err
	}
	op, err := api.AwaitOperation(b.ctx, started.Properties.Operation)
	if err == nil && op.Status != string(core.StateSucceeded) {
		err = fmt.Errorf("the deployment is %s: %v", op.Status, op.Error)
	}
	return err
}

// previewDeployment asks the server for a preview of the template, and checks that count of its changes are of one kind.
func (b *bench) previewDeployment(api *client.Client, ns string, changed int, kind string, count int) error {
	id, body := deploymentRequest(ns, changed)
	changes, err := api.Preview(b.ctx, id, body)
	if err != nil {
		return err
	}
	kinds := map[string]int{}
	for _, c := range changes {
		kinds[c.ChangeType]++
	}
	if len(changes) != deployCount || kinds[kind] != count {
		return fmt.Errorf("the preview reports %v, want %d changes of which %d are %s", kinds, deployCount, count, kind)
	}
	return nil
}

// applyAll creates the ConfigMaps of deployTemplate with server-side apply.
func applyAll(ctx context.Context, client dynamic.Interface, ns string, dryRun []string) error {
	return parallel(deployCount, deployConcurrency, func(i int) error {
		o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "ConfigMap",
			"metadata": map[string]any{"name": fmt.Sprintf("m-%d", i), "namespace": ns, "labels": map[string]any{"n": fmt.Sprint(i)}},
			"data":     map[string]any{"text": fmt.Sprintf("value %d", i)}}}
		_, err := client.Resource(configMaps).Namespace(ns).Apply(ctx, o.GetName(), o, metav1.ApplyOptions{FieldManager: "bench", DryRun: dryRun})
		return err
	})
}
