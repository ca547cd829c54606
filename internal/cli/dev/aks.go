package dev

import (
	"context"
	"os"

	"github.com/radial-project/radial/internal/cli/dev/mockaks"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/platform/process"
)

// mockAKSCertificate returns the path of the mock's certificate, which exists if the last start had the mock.
func (d Dir) mockAKSCertificate() string { return d.join("mock-aks.crt") }

// HasMockAKS reports whether the last start in the directory had the mock of AKS.
func (d Dir) HasMockAKS() bool {
	_, err := os.Stat(d.mockAKSCertificate())
	return err == nil
}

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

	ca := s.dir.mockAKSCertificate()
	server.Args = append(server.Args, "--azure-endpoint", mock.URL, "--azure-ca-file", ca, "--azure-scopes", mockaks.ClusterID)
	server.Env = append(server.Env, mock.Env()...)
	return atomicfile.Write(ca, mock.CA, 0o600)
}
