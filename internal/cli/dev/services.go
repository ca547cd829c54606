package dev

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/process"
)

// Organization is the organization that the first start with services creates.
const Organization = "default"

// serviceSettings are the settings of services. Every feature uses the cloud, so that all six kinds can be requested, and the grace
// period is short enough to watch a rotation. The account, the location and the prefix must never change, because the simulated
// account of an existing directory has its resources under them.
var serviceSettings = []string{
	"ANKKA_CLOUD_PROVIDER=gcp",
	"ANKKA_CLOUD_ACCOUNT=simulated",
	"ANKKA_CLOUD_LOCATION=europe-west2",
	"ANKKA_CLOUD_KMS_KEY=simulated-key",
	"ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND=2m",
	"ANKKA_CLOUD_ROTATION_GRACE=5s",
	"ANKKA_OBJECT_STORAGE=cloud",
	"ANKKA_PROJECT_SECRETS=cloud",
	"ANKKA_BACKUPS=cloud",
	"ANKKA_KEYRING=cloud",
	"ANKKA_OBJECT_STORAGE_NAME_PREFIX=dev",
}

// HasServices reports whether developer mode has run in the directory with services.
func (d Dir) HasServices() bool {
	_, err := os.Stat(d.join("services"))
	return err == nil
}

// startServices starts the operator and the scripted provider, each with the permissions that it has in an installation.
func (s *supervisor) startServices(ctx, backgroundCtx context.Context) (string, error) {
	if !s.dir.HasServices() {
		if err := s.initServices(ctx); err != nil {
			return "", err
		}
	}

	operator := s.dir.identityOf(v1alpha1.PlatformNamespace, v1alpha1.OperatorAccount, s.admin, s.note)
	spec := process.Spec{Path: s.programs.operator, ReadyFile: s.dir.join("operator.ready"), Grace: 15 * time.Second}
	if err := s.startAs(ctx, backgroundCtx, operator, spec); err != nil {
		return "", err
	}

	provider := s.dir.identityOf(v1alpha1.ProviderNamespace, v1alpha1.ProviderAccount, s.admin, s.note)
	spec = process.Spec{
		Path: s.programs.provider, ReadyFile: s.dir.join("provider.ready"), Grace: 15 * time.Second,
		Args: []string{"--account-file", s.dir.join("services", "account.json")},
	}
	if err := s.startAs(ctx, backgroundCtx, provider, spec); err != nil {
		return "", err
	}
	return "the operator, and the scripted provider with a simulated cloud account", nil
}

// initServices creates the default organization, and then the folder by which later starts know that the directory has services.
func (s *supervisor) initServices(ctx context.Context) error {
	var created arm.Organization
	server := client.New(s.url(), client.Options{})
	err := server.CallJSON(ctx, http.MethodPost, "/organizations/"+Organization, nil, arm.OrganizationRequest{}, &created)
	if err != nil && !core.IsCode(err, core.CodeConflict) {
		return fmt.Errorf("cannot create the organization %s: %w", Organization, err)
	}
	return os.Mkdir(s.dir.join("services"), 0o700)
}

// startAs starts the operator or the provider as its ServiceAccount, without listeners.
func (s *supervisor) startAs(ctx, backgroundCtx context.Context, account *identity, spec process.Spec) error {
	if err := account.start(backgroundCtx); err != nil {
		return err
	}
	spec.Args = append(spec.Args, "--kubeconfig", account.kubeconfig, "--health-listen", "0", "--metrics-listen", "0")
	spec.Env = serviceSettings
	return s.startProgram(ctx, spec, serverTimeout)
}
