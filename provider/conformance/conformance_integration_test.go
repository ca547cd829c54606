//go:build integration

package conformance

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/common/expfmt"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/radial-project/radial/internal/testenv/ankkatest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/provider"
	"github.com/radial-project/radial/provider/scripted"
)

// testProvider is an in-process provider that runs with the shipped RBAC permissions.
type testProvider struct {
	options provider.Options
	account *scripted.Account
	audit   *Audit
	logs    proctest.Buffer
	cancel  context.CancelFunc
	done    chan error
	// onRestart is called between stopping the provider and starting it again.
	onRestart func()
}

func (r *testProvider) start(parent context.Context) {
	ctx, cancel := context.WithCancel(parent)
	r.cancel, r.done = cancel, make(chan error, 1)
	go func() { r.done <- provider.Run(ctx, r.options) }()
}

func (r *testProvider) stop() error {
	r.cancel()
	return <-r.done
}

// output returns the provider's logs and metrics.
func (r *testProvider) output() string {
	var b strings.Builder
	b.WriteString(r.logs.String())
	families, err := ctrlmetrics.Registry.Gather()
	if err != nil {
		b.WriteString(err.Error())
	}
	for _, f := range families {
		_, _ = expfmt.MetricFamilyToText(&b, f)
	}
	return b.String()
}

var worlds atomic.Int64

// newWorld starts a scripted provider and returns a World for it. A non-empty lie names the fault to inject.
func newWorld(t *testing.T, lie string, change ...func(*provider.Options)) *World {
	t.Helper()
	w, _ := startProvider(t, lie, change...)
	return w
}

// startProvider is like newWorld but also returns the provider.
func startProvider(t *testing.T, lie string, change ...func(*provider.Options)) (*World, *testProvider) {
	t.Helper()
	in := ankkatest.Start(t)
	// A unique name keeps the provider from handling other tests' requests.
	name := fmt.Sprintf("scripted-%d", worlds.Add(1))
	account, err := scripted.NewAccount("")
	if err != nil {
		t.Fatal(err)
	}
	r := &testProvider{account: account, audit: &Audit{}}
	config := in.ConfigFor(t, ankkatest.Provider)
	config.Wrap(r.audit.Wrap)
	r.options = provider.Options{
		Cloud: scripted.Cloud{Account: account}, Config: config,
		Settings: provider.Settings{
			Provider: name, Account: "acme-test", Location: "Nowhere-1", KMSKey: "keys/wrap", RotationGrace: 2 * time.Second,
			Installation: "under-test",
		},
		Log:     slog.New(slog.NewJSONHandler(&r.logs, &slog.HandlerOptions{Level: slog.LevelDebug})),
		Recheck: 2 * time.Second, SyncInterval: 200 * time.Millisecond, RetryMin: 20 * time.Millisecond, RetryMax: 200 * time.Millisecond,
	}
	for _, f := range change {
		f(&r.options)
	}
	if lie != "" {
		if err := scripted.Lie(&r.options, lie); err != nil {
			t.Fatal(err)
		}
	}
	r.start(context.Background())
	t.Cleanup(func() {
		if err := r.stop(); err != nil {
			t.Errorf("the provider exited with an error: %v", err)
		}
	})
	return &World{Client: in.Admin, Settings: r.options.Settings, NamePrefix: "acme", Limit: 60 * time.Second, Keep: true,
		Scripted: &Scripted{Account: account, Audit: r.audit, Output: r.output, Restart: func(context.Context) error {
			if err := r.stop(); err != nil {
				return err
			}
			if r.onRestart != nil {
				r.onRestart()
			}
			r.start(context.Background())
			return nil
		}}}, r
}

// The test is not parallel, because the provider of every other test would have to decode each recheck of its many requests.
func TestScriptedProviderConforms(t *testing.T) {
	w := newWorld(t, "")
	results := Run(t.Context(), w, Scenarios())
	text, err := Report(w, results)
	t.Log("\n" + text)
	if err != nil {
		t.Error(err)
	}
	for _, r := range results {
		t.Run(r.Name, func(t *testing.T) {
			if r.Verdict != Passed || len(r.Skips) > 0 {
				t.Errorf("%s: %q, skipped %q", r.Verdict, r.Failures, r.Skips)
			}
		})
	}
}
