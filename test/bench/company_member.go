package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/member"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
)

// namespacesInMember is the number of namespaces with adopted workloads in each member cluster.
const namespacesInMember = 2

// addMember registers a cluster, and runs the parts of its controller that talk to the server until ctx is done. It returns
// when the cluster's workloads are adopted.
func (c *company) addMember(ctx context.Context, name string, discovery map[string][]byte) error {
	registration, err := c.api.RegisterCluster(ctx, name, false)
	if err != nil {
		return err
	}
	fake := newFakeCluster(registration, discovery)
	apiServer := httptest.NewServer(fake)
	c.background.Go(func() {
		<-ctx.Done()
		apiServer.CloseClientConnections()
		apiServer.Close()
	})
	config := &rest.Config{Host: apiServer.URL, QPS: -1}
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})).With("cluster", name)
	options := member.Options{
		Kube: kubernetes.NewForConfigOrDie(config), Namespace: installation.Namespace, Cluster: name, Server: c.url, JoinSecret: joinSecret,
		Log: log,
	}
	connection := member.NewConnection(options)
	server := client.New(c.url, client.Options{Transport: connection})
	agent, err := member.NewAgent(name, server, config, log)
	if err != nil {
		return err
	}
	adopter := newAdopter(name, server, fake, pairing.NewWaker(countedStream{server, c}, log))
	for _, run := range []func(context.Context) error{
		connection.Start, agent.Start, (&member.Binder{Options: options, API: server}).Start, adopter.waker.Start, adopter.run,
	} {
		c.goUntilDone(ctx, "a part of member "+name, run)
	}
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for o := range adopter.workloads {
		if err := adopter.ready.await(limited, o.Namespace, o.Name); err != nil {
			return errors.Join(fmt.Errorf("member %s: %w", name, err), c.failure())
		}
	}
	return nil
}

// countedStream is a change stream that counts its disconnections.
type countedStream struct {
	*client.Client
	company *company
}

func (s countedStream) Watch(ctx context.Context, f func(arm.Change), _ client.WatchOptions) error {
	return s.Client.Watch(ctx, f, client.WatchOptions{OnDisconnect: func(error) { s.company.lostStreams.Add(1) }})
}

// adopter stands in for the workload controller of a member. Like that, it pairs each workload with a container resource, and
// reconciles it again when the change stream says so. It writes nothing to the cluster.
type adopter struct {
	cluster   string
	runner    pairing.Runner
	waker     *pairing.Waker
	queue     workqueue.TypedInterface[pairing.Object]
	workloads map[pairing.Object]*adoptedWorkload
	ready     readyObjects
}

type adoptedWorkload struct {
	owner  arm.Owner
	record pairing.Record
}

func newAdopter(cluster string, server *client.Client, fake *fakeCluster, waker *pairing.Waker) *adopter {
	a := &adopter{
		cluster: cluster, runner: pairing.Runner{API: server}, waker: waker, queue: workqueue.NewTyped[pairing.Object](),
		workloads: map[pairing.Object]*adoptedWorkload{},
	}
	for _, d := range fake.deployments {
		o := pairing.Object{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}
		owner := arm.Owner{Cluster: cluster, Namespace: o.Namespace, Kind: o.Kind, Name: o.Name, UID: string(d.UID)}
		a.workloads[o] = &adoptedWorkload{owner: owner}
		a.queue.Add(o)
	}
	waker.Handle("Deployment", a.queue.Add)
	return a
}

func (a *adopter) run(ctx context.Context) error {
	context.AfterFunc(ctx, a.queue.ShutDown)
	for {
		o, shutdown := a.queue.Get()
		if shutdown {
			return nil
		}
		if err := a.reconcile(ctx, o); err != nil {
			return err
		}
		a.queue.Done(o)
	}
}

func (a *adopter) reconcile(ctx context.Context, o pairing.Object) error {
	ctx = client.WithNamespace(ctx, core.Namespace{Cluster: a.cluster, Name: o.Namespace})
	w, reference := a.workloads[o], pairing.Reference{Cluster: a.cluster, Namespace: o.Namespace}
	id := reference.ResourceID("Applications.Core/containers", o.Name)
	a.waker.Track(o, true, append(reference.Candidates(), id)...)
	parents, err := pairing.FindParents(ctx, a.runner.API, reference)
	if err != nil {
		return err
	}
	properties := map[string]any{
		"application": parents.Application.String(), "environment": parents.Environment.String(), "resourceProvisioning": "manual",
		"container": map[string]any{"image": "registry.invalid/web:1"},
		"resources": []any{map[string]any{"id": core.KubernetesID(a.cluster, o.Namespace, "apps", o.Kind, o.Name).String()}},
	}
	outcome, err := a.runner.Apply(ctx, pairing.Desired{
		ID: id, APIVersion: setup.CoreVersion, RetryOn: parents.ETag,
		Body: arm.Put{Resource: arm.Resource{Properties: properties, Owner: &w.owner}, ImplicitParents: true},
	}, &w.record)
	switch {
	case err != nil:
		return err
	case outcome.State == pairing.Failed:
		return outcome.Err
	case outcome.State == pairing.Done:
		a.ready.report(o.Namespace, o.Name)
	}
	return nil
}
