package reclaim

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

// installationLabel marks the volumes of Radial's own store and backups, which never expire. It is `current`, or `replaced` once the
// PVC has another volume.
//
//radial:label on PersistentVolumes; by the server
const installationLabel = "radapp.io/recovery-installation"

// RetainForInstallation waits until one of Radial's own claims is bound, and keeps its volume for good. A volume that an administrator
// has created keeps its own policy.
func RetainForInstallation(ctx context.Context, cluster dynamic.Interface, claim types.NamespacedName) error {
	name, err := awaitVolumeName(ctx, cluster, claim)
	if err != nil {
		return err
	}
	c := NewClient(cluster)
	if v, err := c.Read(ctx, name); err != nil || !v.Dynamic {
		return err
	}

	const label = `"metadata":{"labels":{"` + installationLabel + `":%q}}`
	options := metav1.PatchOptions{FieldManager: FieldManager}
	patch := fmt.Appendf(nil, `{`+label+`,"spec":{"persistentVolumeReclaimPolicy":%q}}`, "current", retain)
	if _, err := c.Patch(ctx, name, types.MergePatchType, patch, options); err != nil {
		return err
	}

	labeled, _, failures := c.Select(ctx, installationLabel+"=current")
	for _, v := range labeled {
		if v.Claim == claim && v.Name != name && v.Released {
			_, err := c.Patch(ctx, v.Name, types.MergePatchType, fmt.Appendf(nil, `{`+label+`}`, "replaced"), options)
			failures = errors.Join(failures, err)
		}
	}
	return failures
}

func awaitVolumeName(ctx context.Context, cluster dynamic.Interface, claim types.NamespacedName) (name string, _ error) {
	claims := cluster.Resource(schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumeclaims"}).Namespace(claim.Namespace)
	known, err := claims.Get(ctx, claim.Name, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return "", err
	}

	err = listwatch.Until(ctx, claims, claim.Name, known, func(u *unstructured.Unstructured) bool {
		if u != nil && core.StringAt(u.Object, "status", "phase") == "Bound" {
			name = core.StringAt(u.Object, "spec", "volumeName")
		}
		return name != ""
	})
	return name, err
}
