package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/controllers/adoption"
	"github.com/radial-project/radial/internal/controllers/webhook"
	"github.com/radial-project/radial/internal/core"
)

// webhook measures releases and single writes with the webhook in place of the admission policies. It does not
// restore the policies, so it must be the last part.
func (b *bench) webhook() error {
	cs, err := b.freshCluster()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(b.ctx)
	defer cancel()
	if err := switchToWebhook(ctx, cs); err != nil {
		return err
	}
	if err := b.measureReleases(cs, "webhook"); err != nil {
		return err
	}
	writes := map[bool][]float64{}
	for i := range b.n {
		called, start := i%2 == 0, time.Now()
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"radapp.io/enabled":"%t"}}}`, called)
		d, err := cs.AppsV1().Deployments("adopted").Patch(ctx, workloadName(0), types.MergePatchType, patch,
			metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
		if err != nil {
			return err
		}
		if d.Spec.Paused != called {
			return errors.New("the webhook did not hold exactly the writes that enable adoption")
		}
		writes[called] = append(writes[called], milliseconds(time.Since(start)))
	}
	bare := quantile(writes[false], 0.5)
	b.add(result{Name: "time that the webhook adds to a write, p50", Value: quantile(writes[true], 0.5) - bare, Unit: "ms",
		Baseline: bare, BaselineName: "a write that skips it"})
	return nil
}

// switchToWebhook disables the mutating admission policies and serves the webhook in this process until ctx is done.
func switchToWebhook(ctx context.Context, cs cluster) error {
	admission := cs.AdmissionregistrationV1()
	if err := admission.MutatingAdmissionPolicyBindings().DeleteCollection(ctx, metav1.DeleteOptions{}, metav1.ListOptions{}); err != nil {
		return err
	}
	if _, err := setup.Install(ctx, cs.config, installation.WebhookFiles); err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := webhook.New(webhook.Options{
		Client: cs, Namespace: installation.Namespace, Mutate: adoption.Mutate, Log: slog.New(slog.DiscardHandler),
	})
	go func() { _ = server.Serve(ctx, l) }() // A failure makes the measured writes fail.
	patch := fmt.Appendf(nil, `[{"op":"add","path":"/webhooks/0/clientConfig","value":{"url":"https://%s"}}]`, l.Addr())
	_, err = admission.MutatingWebhookConfigurations().Patch(ctx, installation.Holding, types.JSONPatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return err
	}
	return core.Sleep(ctx, 3*time.Second) // The API server reloads policies every second and does not signal it.
}
