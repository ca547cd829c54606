package kubernetes

import (
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// proxyManager is the field manager of writes through a [Proxy].
const proxyManager = "radial-terraform"

// conflictsWithOwnModule reports whether applying o conflicts only with fields that a Terraform module of the same
// owner has set. That happens when a template replaces the module. Another owner's mark would conflict too.
func conflictsWithOwnModule(err error, o *unstructured.Unstructured) bool {
	var response apierrors.APIStatus
	if !isFieldConflict(err) || ownerOf(o) == "" || !errors.As(err, &response) {
		return false
	}
	return !slices.ContainsFunc(fieldConflicts(response.Status()), func(conflict string) bool {
		return strings.Contains(conflict, OwnerKey) || !strings.Contains(conflict, `conflict with "`+proxyManager+`"`)
	})
}
