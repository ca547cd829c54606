package confine

import (
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/extension"
)

// checkOperand rejects a custom resource for which its operator would create what the caller may not create itself.
func (p *Policy) checkOperand(a extension.Access, operator *dataloss.Operator, privileged bool) error {
	pods, privilege, err := operator.Pods(a.Name, a.Object)
	if err != nil {
		return core.Errorf(core.CodeInvalidTemplate, "%w", err)
	}
	if privilege != "" && !privileged {
		return needsPrivilege(a, privilege)
	}

	for _, pod := range pods {
		if slices.Contains(platformAccounts, pod.Spec.ServiceAccountName) {
			return forbidden("only root may use the names of the platform's ServiceAccounts: choose another name")
		}
		if err := p.checkPod(a, pod, privileged); err != nil {
			return err
		}
	}
	return nil
}
