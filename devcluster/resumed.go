//go:build !prebuilt

package main

import (
	"context"

	"github.com/spf13/cobra"
	utilerrors "k8s.io/apimachinery/pkg/util/errors"
	genericapiserver "k8s.io/apiserver/pkg/server"
	"k8s.io/apiserver/pkg/server/flagz"
	"k8s.io/apiserver/pkg/server/signals"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/component-base/cli/globalflag"
	"k8s.io/component-base/compatibility"
	"k8s.io/component-base/featuregate"
	"k8s.io/component-base/logs"
	logsapi "k8s.io/component-base/logs/api/v1"
	featuremetrics "k8s.io/component-base/metrics/prometheus/feature"
	"k8s.io/klog/v2"
	apiserver "k8s.io/kubernetes/cmd/kube-apiserver/app"
	"k8s.io/kubernetes/cmd/kube-apiserver/app/options"
	rbacrest "k8s.io/kubernetes/pkg/registry/rbac/rest"
	schedulingrest "k8s.io/kubernetes/pkg/registry/scheduling/rest"
)

// slowHooks create the default roles and priority classes. Each sleeps for a second before it begins.
var slowHooks = []genericapiserver.PostStartHookProvider{rbacrest.RESTStorageProvider{}, schedulingrest.RESTStorageProvider{}}

// resumedAPIServerCommand returns the command of an API server whose data has the objects of slowHooks from an earlier
// run. It differs from the upstream command only in that it is ready without waiting for those hooks.
func resumedAPIServerCommand() *cobra.Command {
	s := options.NewServerRunOptions()
	ctx, globals := signals.SetupSignalContext(), s.GenericServerRunOptions.ComponentGlobalsRegistry
	cmd := &cobra.Command{
		Use: "kube-apiserver", Args: cobra.NoArgs, SilenceUsage: true,
		PersistentPreRunE: func(*cobra.Command, []string) error {
			rest.SetDefaultWarningHandler(rest.NoWarnings{})
			return globals.Set()
		},
		RunE: func(*cobra.Command, []string) error {
			gate := globals.FeatureGateFor(compatibility.DefaultKubeComponent)
			if err := logsapi.ValidateAndApply(s.Logs, gate); err != nil {
				return err
			}
			completed, err := s.Complete(ctx)
			if err != nil {
				return err
			}
			if errs := completed.Validate(); len(errs) > 0 {
				return utilerrors.NewAggregate(errs)
			}
			gate.(featuregate.MutableFeatureGate).AddMetrics(featuremetrics.RecordFeatureInfo)
			globals.AddMetrics()
			return runResumedAPIServer(ctx, completed)
		},
	}
	sets := s.Flags()
	s.Flagz = flagz.NamedFlagSetsReader{FlagSets: sets}
	globalflag.AddGlobalFlags(sets.FlagSet("global"), cmd.Name(), logs.SkipLoggingConfigurationFlags())
	for _, set := range sets.FlagSets {
		cmd.Flags().AddFlagSet(set)
	}
	return cmd
}

func runResumedAPIServer(ctx context.Context, opts options.CompletedOptions) (err error) {
	if opts.InformerName, err = cache.NewInformerName("kube-apiserver"); err != nil {
		return err
	}
	config, err := apiserver.NewConfig(opts)
	if err != nil {
		return err
	}
	for _, provider := range slowHooks {
		if err := runInBackground(config.KubeAPIs.ControlPlane.Generic, provider); err != nil {
			return err
		}
	}
	completed, err := config.Complete()
	if err != nil {
		return err
	}
	server, err := apiserver.CreateServerChain(completed)
	if err != nil {
		return err
	}
	prepared, err := server.PrepareRun()
	if err != nil {
		return err
	}
	return prepared.Run(ctx)
}

// runInBackground replaces a hook by one that only starts it, so that it still restores what a user has deleted.
func runInBackground(config *genericapiserver.Config, provider genericapiserver.PostStartHookProvider) error {
	name, hook, err := provider.PostStartHook()
	if err != nil {
		return err
	}
	config.DisabledPostStartHooks.Insert(name)
	return config.AddPostStartHook(name+"-in-background", func(ctx genericapiserver.PostStartHookContext) error {
		go func() {
			if err := hook(ctx); err != nil && ctx.Err() == nil {
				klog.ErrorS(err, "A post-start hook failed", "hook", name)
			}
		}()
		return nil
	})
}
