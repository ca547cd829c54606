package main

import (
	"context"
	"errors"
	"time"

	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/kube"
	"github.com/radial-project/radial/internal/platform/radius"
)

// radiusInterval is the time between two checks for a Radius that was installed after the controller started.
const radiusInterval = time.Minute

// refuseRadius returns an error if Radius is installed, and makes the manager stop with one if it is installed later.
// Both controllers would provision every new Recipe, and each would overwrite the other's status.
func refuseRadius(ctx context.Context, mgr manager.Manager) error {
	cluster, err := dynamic.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return err
	}
	if err := radius.CheckInstalled(ctx, cluster); err != nil {
		return err
	}
	return mgr.Add(kube.EveryReplica(func(ctx context.Context) error {
		for core.Sleep(ctx, radiusInterval) == nil {
			var installed *radius.InstalledError
			if errors.As(radius.CheckInstalled(ctx, cluster), &installed) { // The next round repeats a failed request.
				return installed
			}
		}
		return nil
	}))
}
