package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/installation/ankka"
	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

const (
	cloudProject  = "bench"
	cloudProvider = "gcp"
	cloudRounds   = 100
)

// cloud measures cloud requests against a provider that responds instantly. It times one request at a time from
// creation to Ready. The baseline is the three writes that a request needs: its creation, the provider's claim
// and the provider's response. It then measures services with object storage under the real operator.
func (b *bench) cloud() error {
	ctrl.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	cs, err := b.cluster()
	if err != nil {
		return err
	}
	c, err := client.NewWithWatch(cs.config, client.Options{Scheme: ankkatest.Scheme()})
	if err != nil {
		return err
	}
	if err := b.installCloud(c); err != nil {
		return err
	}
	stop, err := b.startProvider(c, cs.config)
	if err != nil {
		return err
	}
	defer stop()
	var requests, writes []float64
	for i := range cloudRounds {
		took, err := b.cloudRequest(c, fmt.Sprintf("request-%d", i), cloudProvider)
		if err != nil {
			return err
		}
		requests = append(requests, took)
		if took, err = b.cloudWrites(c, fmt.Sprintf("bare-%d", i)); err != nil {
			return err
		}
		writes = append(writes, took)
	}
	b.add(result{Name: "cloud request to Ready, instant provider, median", Value: quantile(requests, .5), Unit: "ms",
		Baseline: quantile(writes, .5), BaselineName: "three direct API writes"}.ratioAtMost(3))
	b.add(result{Name: "cloud request to Ready, instant provider, p95", Value: quantile(requests, .95), Unit: "ms",
		Baseline: quantile(writes, .95), BaselineName: "three direct API writes"})
	return b.cloudServices(c, cs.config, quantile(writes, .5))
}

// cloudServices measures services with object storage. writes is the milliseconds of one request's three writes.
func (b *bench) cloudServices(c client.WithWatch, config *rest.Config, writes float64) error {
	operator, err := b.startOperator(c, config)
	if err != nil {
		return err
	}
	defer operator.Terminate()
	var propagations, services []float64
	for i := range cloudRounds {
		propagation, total, err := b.cloudService(c, fmt.Sprintf("reports-%d", i))
		if err != nil {
			return err
		}
		if i > 0 { // The first round includes the operator's startup.
			propagations, services = append(propagations, propagation), append(services, total)
		}
	}
	b.add(result{Name: "last provider response to service status, max", Value: slices.Max(propagations), Unit: "ms"})
	b.add(result{Name: "last provider response to service status, median", Value: quantile(propagations, .5), Unit: "ms"})
	b.add(result{Name: "service creation to provisioned object storage, median", Value: quantile(services, .5), Unit: "ms",
		Baseline: 3 * writes, BaselineName: "nine direct API writes, for its three requests"})
	return nil
}

// installCloud installs the CRDs, ServiceAccounts and RBAC rules, and waits until the CRDs are served.
func (b *bench) installCloud(c client.WithWatch) error {
	if err := ankkatest.Apply(b.ctx, c, ankka.Files, slices.Concat(ankka.CRDs, ankka.OperatorGrant, ankka.ProviderGrant)...); err != nil {
		return err
	}
	err := c.Create(b.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: v1alpha1.Namespace(cloudProject)}})
	if err != nil {
		return err
	}
	return wait.PollUntilContextTimeout(b.ctx, 20*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		return ankkatest.KindsServed(ctx, c), nil
	})
}

// serviceAccountConfig returns a client configuration that authenticates as the given ServiceAccount.
func (b *bench) serviceAccountConfig(c client.Client, config *rest.Config, namespace, name string) (*rest.Config, error) {
	r := &authenticationv1.TokenRequest{}
	err := c.SubResource("token").Create(b.ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace}}, r)
	accountConfig := clustertest.WithToken(config, r.Status.Token)
	accountConfig.QPS = -1
	return accountConfig, err
}

// startProvider starts a provider whose cloud responds instantly and returns a function that stops it.
func (b *bench) startProvider(c client.Client, config *rest.Config) (func(), error) {
	accountConfig, err := b.serviceAccountConfig(c, config, v1alpha1.ProviderNamespace, v1alpha1.ProviderAccount)
	if err != nil {
		return nil, err
	}
	account, err := scripted.NewAccount("")
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(b.ctx)
	done := make(chan error, 1)
	go func() {
		done <- provider.Run(ctx, provider.Options{Cloud: scripted.Cloud{Account: account}, Config: accountConfig,
			Settings: provider.Settings{
				Provider: cloudProvider, Account: "acme", Location: "Nowhere-1", RotationGrace: time.Hour, Installation: "bench",
			}})
	}()
	return func() {
		cancel()
		<-done
	}, nil
}

// startOperator starts the radial-operator binary under its own ServiceAccount.
func (b *bench) startOperator(c client.Client, config *rest.Config) (*proctest.Process, error) {
	accountConfig, err := b.serviceAccountConfig(c, config, v1alpha1.PlatformNamespace, v1alpha1.OperatorAccount)
	if err != nil {
		return nil, err
	}
	raw, err := clustertest.Kubeconfig(accountConfig)
	if err != nil {
		return nil, err
	}
	path := filepath.Join(b.dir, "operator.kubeconfig")
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(b.ctx, filepath.Join(b.bin, "radial-operator"), "--kubeconfig", path, "--health-listen=0", "--metrics-listen=0")
	cmd.Env = append(os.Environ(), "ANKKA_CLOUD_PROVIDER="+cloudProvider, "ANKKA_CLOUD_ACCOUNT=acme",
		"ANKKA_CLOUD_LOCATION=Nowhere-1", "ANKKA_CLOUD_KMS_KEY=",
		"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND=2m", "ANKKA_CLOUD_ROTATION_GRACE=1h", "ANKKA_OBJECT_STORAGE=cloud", "ANKKA_PROJECT_SECRETS=cluster",
		"ANKKA_BACKUPS=none", "ANKKA_KEYRING=local", "ANKKA_OBJECT_STORAGE_NAME_PREFIX=acme")
	return proctest.Start(cmd, filepath.Join(b.dir, "operator.log"))
}

// newIdentityRequest creates a service and returns an identity request that it owns. The service is paused so
// that it adds no load when the operator starts.
func (b *bench) newIdentityRequest(c client.Client, name, provider string) (*v1alpha1.CloudResource, error) {
	s := &v1alpha1.AnkkaService{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: v1alpha1.Namespace(cloudProject)},
		Spec: v1alpha1.AnkkaServiceSpec{ProjectID: cloudProject, ServiceName: name, Image: "registry.invalid/x:1", Paused: true}}
	if err := c.Create(b.ctx, s); err != nil {
		return nil, err
	}
	return &v1alpha1.CloudResource{
		ObjectMeta: metav1.ObjectMeta{Name: name + "-identity", Namespace: s.Namespace, OwnerReferences: []metav1.OwnerReference{
			*metav1.NewControllerRef(s, v1alpha1.GroupVersion.WithKind(v1alpha1.AnkkaServiceKind))}},
		Spec: v1alpha1.CloudResourceSpec{Provider: provider, Kind: v1alpha1.KindIdentity,
			Subject:    v1alpha1.Subject{Project: cloudProject, Service: name},
			Parameters: map[string]string{v1alpha1.ParamServiceAccount: name}},
	}, nil
}

// cloudRequest returns the milliseconds from creating a request to observing it as Ready.
func (b *bench) cloudRequest(c client.WithWatch, name, provider string) (float64, error) {
	r, err := b.newIdentityRequest(c, name, provider)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	w, err := c.Watch(ctx, &v1alpha1.CloudResourceList{}, client.InNamespace(r.Namespace), client.MatchingFields{"metadata.name": r.Name})
	if err != nil {
		return 0, err
	}
	defer w.Stop()
	start := time.Now()
	if err := c.Create(ctx, r); err != nil {
		return 0, err
	}
	for e := range w.ResultChan() {
		if got, ok := e.Object.(*v1alpha1.CloudResource); ok && got.Status.Phase == v1alpha1.PhaseReady {
			return milliseconds(time.Since(start)), nil
		}
	}
	return 0, fmt.Errorf("request %s did not become Ready within a minute", r.Name)
}

// cloudWrites returns the milliseconds that a plain client needs for the three writes of a request.
func (b *bench) cloudWrites(c client.Client, name string) (float64, error) {
	r, err := b.newIdentityRequest(c, name, "unserved")
	if err != nil {
		return 0, err
	}
	start := time.Now()
	if err := c.Create(b.ctx, r); err != nil {
		return 0, err
	}
	for _, phase := range []v1alpha1.Phase{v1alpha1.PhaseWaiting, v1alpha1.PhaseReady} {
		r.Status.ObservedGeneration, r.Status.Phase = r.Generation, phase
		r.Status.Account, r.Status.Location, r.Status.ProviderVersion = "acme", "Nowhere-1", scripted.Version
		if phase == v1alpha1.PhaseReady {
			r.Status.Outputs = map[string]string{v1alpha1.OutputIdentity: "i", v1alpha1.OutputServiceAccountAnnotations: "a=b"}
		}
		if err := c.Status().Update(b.ctx, r); err != nil {
			return 0, err
		}
	}
	return milliseconds(time.Since(start)), nil
}

// cloudService creates a service with object storage and returns the milliseconds until its status reports the
// storage as provisioned: propagation counts from the provider's last response, total from the service's
// creation.
func (b *bench) cloudService(c client.WithWatch, name string) (propagation, total float64, err error) {
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	ns := v1alpha1.Namespace(cloudProject)
	responses, err := c.Watch(ctx, &v1alpha1.CloudResourceList{}, client.InNamespace(ns),
		client.MatchingFields{"metadata.name": v1alpha1.ServiceRequestName(name, v1alpha1.SuffixStorageCredential)})
	if err != nil {
		return 0, 0, err
	}
	defer responses.Stop()
	states, err := c.Watch(ctx, &v1alpha1.AnkkaServiceList{}, client.InNamespace(ns), client.MatchingFields{"metadata.name": name})
	if err != nil {
		return 0, 0, err
	}
	defer states.Stop()
	s := &v1alpha1.AnkkaService{ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: ns},
		Spec: v1alpha1.AnkkaServiceSpec{ProjectID: cloudProject, ServiceName: name, Image: "registry.invalid/x:1", ProvisionObjectStorage: true}}
	start := time.Now()
	if err := c.Create(ctx, s); err != nil {
		return 0, 0, err
	}
	var respondedAt time.Time
	for {
		select {
		case e, ok := <-responses.ResultChan():
			if !ok {
				return 0, 0, fmt.Errorf("service %s got no provider response within a minute", name)
			}
			if r, is := e.Object.(*v1alpha1.CloudResource); is && r.Status.Phase.Done() && respondedAt.IsZero() {
				respondedAt = time.Now()
			}
		case e, ok := <-states.ResultChan():
			if !ok {
				return 0, 0, fmt.Errorf("service %s had no object storage within a minute", name)
			}
			got, is := e.Object.(*v1alpha1.AnkkaService)
			if !is || got.Status.ObjectStorage == nil || got.Status.ObjectStorage.Phase != v1alpha1.PhaseProvisioned {
				continue
			}
			now := time.Now()
			if respondedAt.IsZero() { // The two watches delivered their events out of order.
				respondedAt = now
			}
			return milliseconds(now.Sub(respondedAt)), milliseconds(now.Sub(start)), nil
		}
	}
}
