package main

import (
	"fmt"
	"log/slog"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/member"
)

// addAgent runs the server's calls as the ServiceAccount of --calls-account, if that is set.
func (c config) addAgent(mgr manager.Manager, server *client.Client, log *slog.Logger) error {
	if c.callsAccount == "" {
		return nil
	}
	cfg := rest.CopyConfig(mgr.GetConfig())
	cfg.Impersonate = rest.ImpersonationConfig{UserName: "system:serviceaccount:" + c.namespace + ":" + c.callsAccount}
	if c.joinSecret != "" && c.callsAccount == member.CallsAccount { // The operator binds any other account.
		options, err := c.memberOptions(mgr, log)
		if err != nil {
			return err
		}
		binder := &member.Binder{Options: options, API: server, Recipes: mgr.GetClient()}
		if err := mgr.Add(binder); err != nil {
			return err
		}
		cfg.Wrap(binder.Wrap)
	}
	a, err := member.NewAgent(c.cluster, server, cfg, log)
	if err != nil {
		return fmt.Errorf("cannot set up the agent for the server's calls: %w", err)
	}
	return mgr.Add(a)
}
