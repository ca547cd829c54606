package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/controllers/adoption"
	"github.com/radial-project/radial/internal/controllers/webhook"
)

// webhookDrain is how long the webhook outlives the controllers, because a Service still routes to a terminating pod
// for a moment. A preStop hook would also delay the change of leader.
const webhookDrain = 5 * time.Second

// runManager runs the manager and, if it is enabled, the webhook. The webhook has its own readiness check,
// /readyz/webhook, because it works on every replica and without the control plane.
func (c config) runManager(ctx context.Context, mgr manager.Manager, log *slog.Logger) error {
	if c.webhookListen == "" || c.webhookListen == "0" {
		return mgr.Start(ctx)
	}
	clients, err := kubernetes.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	server := webhook.New(webhook.Options{Client: clients, Namespace: c.namespace, Mutate: adoption.Mutate, Log: log})
	err = mgr.AddReadyzCheck("webhook", logFailures(func() error {
		if !closed(server.Ready()) {
			return errors.New("the webhook's certificate has not been published yet")
		}
		return nil
	}, log))
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", c.webhookListen)
	if err != nil {
		return fmt.Errorf("cannot use --webhook-listen: %w", err)
	}
	managerCtx, stopManager := context.WithCancel(ctx)
	webhookCtx, stopWebhook := context.WithCancel(context.WithoutCancel(ctx))
	defer stopWebhook()
	served := make(chan error, 1)
	go func() {
		defer stopManager()
		served <- server.Serve(webhookCtx, l)
	}()
	if err := mgr.Start(managerCtx); err != nil {
		return err // A replica that has lost the leader election must exit immediately.
	}
	if address, ok := l.Addr().(*net.TCPAddr); ok && address.IP.IsLoopback() {
		stopWebhook() // No Service routes to a loopback address.
	} else {
		time.AfterFunc(webhookDrain, stopWebhook)
	}
	return <-served
}
