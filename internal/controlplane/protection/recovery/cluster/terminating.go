package cluster

import (
	"cmp"
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deletedclaim"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// TerminatingClaim is a deleted claim on which a pod still runs. A survey leaves it out, unless it is an operator's.
type TerminatingClaim struct {
	Claim
	Use deletedclaim.Claim
}

// Terminating returns such claims of the surveyed inventory, the most urgent first.
func (v *Survey) Terminating(ctx context.Context, outputs []core.Output) (all []TerminatingClaim, _ error) {
	for _, at := range claimNamespaces(outputs) {
		objects, err := v.objectsIn(ctx, at)
		if err != nil {
			return nil, err
		}

		for _, use := range deletedclaim.Find(objects) {
			i := slices.IndexFunc(objects.Claims, func(u unstructured.Unstructured) bool { return u.GetName() == use.Name })
			c, own := v.ownClaim(record.Ref{NamespaceID: at, Name: use.Name}, &objects.Claims[i])
			if !own {
				continue
			}
			if c.CustomResource != "" && use.Case != deletedclaim.Namespace { // Its operator would undo a change of its StatefulSet.
				use.Case = deletedclaim.Operator
			}
			if err := v.ReadVolume(ctx, &c); err != nil {
				return nil, err
			}
			all = append(all, TerminatingClaim{c, use})
		}
	}
	slices.SortStableFunc(all, func(a, b TerminatingClaim) int { return cmp.Compare(a.Use.Case, b.Use.Case) })
	return all, nil
}

// TerminatingIn returns the deleted claims of a namespace on which pods still run, whoever owns them.
func (v *Survey) TerminatingIn(ctx context.Context, at record.NamespaceID) ([]deletedclaim.Claim, error) {
	objects, err := v.objectsIn(ctx, at)
	return deletedclaim.Find(objects), err
}

// claimNamespaces returns the namespaces in which an inventory may have claims.
func claimNamespaces(outputs []core.Output) (all []record.NamespaceID) {
	for _, o := range outputs {
		if at := record.RefOf(o.ID).NamespaceID; HasVolumes(o) && IsReachable(o) && !slices.Contains(all, at) {
			all = append(all, at)
		}
	}
	return all
}

// objectsIn reads the claims of a namespace. It reads the rest only if one of them is being deleted.
func (v *Survey) objectsIn(ctx context.Context, at record.NamespaceID) (objects deletedclaim.Objects, err error) {
	objects.Claims, err = v.List(ctx, at, ClaimResource)
	if !slices.ContainsFunc(objects.Claims, func(u unstructured.Unstructured) bool { return u.GetDeletionTimestamp() != nil }) {
		return objects, err
	}
	if objects.Pods, err = v.List(ctx, at, PodResource); err != nil {
		return objects, err
	}

	in := v.clusters.Open[at.Cluster]
	namespace, err := in.In("", NamespaceResource).Get(ctx, at.Namespace, metav1.GetOptions{})
	objects.Terminating = err == nil && namespace.GetDeletionTimestamp() != nil
	return objects, in.Failed(IgnoreForbidden(err), "read namespace %s", at.Namespace)
}

// ownClaim returns a deleted claim as the survey would otherwise have it, and reports whether it belongs to the inventory.
func (v *Survey) ownClaim(at record.Ref, u *unstructured.Unstructured) (_ Claim, own bool) {
	c := Claim{Claim: record.Claim{Ref: at, UID: string(u.GetUID()), Set: v.SetUsing(at)}, Live: u}
	if i := slices.IndexFunc(v.Claims, func(other Claim) bool { return other.UID == c.UID }); i >= 0 {
		return v.Claims[i], true
	}
	return c, IsOwnedBy(u, v.owner) || (c.Set != "" && u.GetAnnotations()[kubernetes.OwnerKey] == "")
}

// SetUsing returns the UID of the StatefulSet that would use a claim, or "".
func (v *Survey) SetUsing(at record.Ref) string {
	if i := slices.IndexFunc(v.Sets, func(s record.StatefulSet) bool { return s.Uses(at) }); i >= 0 {
		return v.Sets[i].UID
	}
	return ""
}

// ListTerminating returns the deleted claims of a namespace by their UIDs, and the version from which to watch them. The empty namespace
// means all.
func (c *Connection) ListTerminating(ctx context.Context, namespace string) (_ map[string]record.Ref, version string, _ error) {
	all := map[string]record.Ref{}
	for options := (metav1.ListOptions{Limit: 500}); ; {
		page, err := c.In(namespace, ClaimResource).List(ctx, options)
		if err != nil {
			return nil, "", err
		}
		for _, u := range page.Items {
			if u.GetDeletionTimestamp() != nil {
				all[string(u.GetUID())] = c.RefOf(&u)
			}
		}
		if options.Continue = page.GetContinue(); options.Continue == "" {
			return all, page.GetResourceVersion(), nil
		}
	}
}

// RefOf returns the name of an object of the cluster.
func (c *Connection) RefOf(u *unstructured.Unstructured) record.Ref {
	return record.Ref{NamespaceID: record.NamespaceID{Cluster: c.Name, Namespace: u.GetNamespace()}, Name: u.GetName()}
}
