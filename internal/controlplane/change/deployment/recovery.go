package deployment

import (
	"net/http"

	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/store"
)

// isRecoverable reports whether a request is kept for the recovery of its stack's volumes. A kubeConfig is never stored, and only
// its DeploymentTemplate may send a stack that has one.
func (a *request) isRecoverable() bool {
	if a.stack == nil || a.spec.Withheld || !a.owner.IsZero() {
		return false
	}
	return dataloss.MayDeclareVolumes(a.text)
}

// RequestOf returns the body of the request that the running operation of a stack carries out, or nil if it was not stored.
func (s *Service) RequestOf(stack core.Resource) ([]byte, error) {
	var in inputs
	_, err := s.openSecret(stack, store.InputsSecret, &in)
	return in.Body, err
}

// Resubmit serves a request like a PUT of a stack with the given body. The caller must be allowed to write the stack.
func (s *Service) Resubmit(w http.ResponseWriter, r *armhttp.Request, id core.ID, body []byte, u admission.Undeletion) error {
	return s.stackHandler().accept(w, r, id, body, u)
}

// HasSucceeded reports whether the last update of a stack has succeeded.
func HasSucceeded(r core.Resource) bool {
	_, record, err := readStack(r)
	return err == nil && record.State == stack.StateSucceeded
}
