package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/kubeconfig"
	"github.com/radial-project/radial/internal/platform/reclaim"
	"github.com/radial-project/radial/internal/runtime/task"
)

// retainVolumes makes the volumes of --retain-claims outlive their claims. It works in the background, because a claim may come later.
func (p *components) retainVolumes(ctx context.Context) error {
	if len(p.c.retainClaims) == 0 {
		return nil
	}
	config, err := kubeconfig.Load(p.c.kubeconfig)
	if err != nil {
		return fmt.Errorf("--retain-claims needs a cluster: %w", err)
	}
	cluster, err := dynamic.NewForConfig(config)
	if err != nil {
		return err
	}

	var running task.Group
	ctx, stop := context.WithCancel(ctx)
	p.onExit(func() {
		stop()
		running.Wait()
	})

	for _, claim := range p.c.retainClaims {
		namespace, name, _ := strings.Cut(claim, "/")
		if namespace == "" || name == "" {
			return fmt.Errorf("--retain-claims: %q is not NAMESPACE/NAME", claim)
		}
		running.Essential(func() { p.retainVolume(ctx, cluster, types.NamespacedName{Namespace: namespace, Name: name}) })
	}
	return nil
}

func (p *components) retainVolume(ctx context.Context, cluster dynamic.Interface, claim types.NamespacedName) {
	backoff := core.Backoff{Initial: time.Second, Max: 5 * time.Minute}
	_ = backoff.Retry(ctx, func() error { return reclaim.RetainForInstallation(ctx, cluster, claim) }, func(err error) bool {
		p.log.Warn("cannot make a volume outlive its PVC; will retry", "claim", claim.String(), "error", err.Error())
		return true
	}) // It fails only when the server stops.
}
