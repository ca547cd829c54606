package adoption

import (
	"context"
	"log/slog"
	"net"
	"testing"

	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/controllers/webhook"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// installWithWebhook installs Radial in a cluster without MutatingAdmissionPolicy, and serves the webhook until the
// process exits. The package's tests then check the webhook in place of the policies.
func (w *testCluster) installWithWebhook(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := setup.Prepare(t.Context(), w.Config, "https://"+l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	server := webhook.New(webhook.Options{
		Client: kubernetes.NewForConfigOrDie(w.Config), Namespace: installation.Namespace, Mutate: Mutate, Log: slog.Default(),
	})
	go func() { panic(server.Serve(context.Background(), l)) }()
	wait.For(t, "the webhook holds rollouts", func() error {
		held, err := setup.HoldsRollouts(t.Context(), dynamic.NewForConfigOrDie(w.Config), "default")
		return wait.Unless(held, "not held (%v)", err)
	})
}
