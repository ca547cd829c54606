package dev

import (
	"context"

	"github.com/radial-project/radial/internal/cli/dev/mockaks"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/process"
)

// useMockAKS starts the mock of AKS, which runs until ctx is canceled, and makes it the Azure of the server.
func (s *supervisor) useMockAKS(ctx context.Context, server *process.Spec) error {
	client, err := kube.NewClients(s.admin).Typed()
	if err != nil {
		return err
	}
	credential := &mockaks.Credential{Client: client, Config: s.admin}
	mock, err := mockaks.Start(ctx, credential.Kubeconfig)
	if err != nil {
		return err
	}

	ca := s.dir.join("mock-aks.crt")
	server.Args = append(server.Args, "--azure-endpoint", mock.URL, "--azure-ca-file", ca, "--azure-scopes", mockaks.ClusterID)
	server.Env = append(server.Env, mock.Env()...)
	return atomicfile.Write(ca, mock.CA, 0o600)
}
