package record

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// CustomResource is a custom resource of an inventory, for which an operator may make claims.
type CustomResource struct {
	Ref
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	UID        string `json:"uid"`
	// Secrets names those that it owns.
	Secrets []string `json:"secrets,omitempty"`

	// The remaining fields are set only for a known operator. Primary is the [Claim].Instance that has all rows, or empty if that is
	// not known. Term identifies its promotion. Final reports that they were seen at the deletion, so that no failover has followed.
	Primary string `json:"primary,omitempty"`
	Term    string `json:"term,omitempty"`
	Final   bool   `json:"final,omitempty"`
}

func (o CustomResource) String() string { return o.Kind + " " + o.Ref.String() }

func (o CustomResource) GroupKind() schema.GroupKind {
	return schema.FromAPIVersionAndKind(o.APIVersion, o.Kind).GroupKind()
}

// HasPrimary reports whether Radial knows which volumes its operator needs back.
func (o CustomResource) HasPrimary() bool { return o.Operator() != nil }

func (o CustomResource) Operator() *dataloss.Operator {
	return dataloss.KindFor(o.GroupKind()).Operator
}

func (o CustomResource) ID() core.ID {
	return core.KubernetesID(o.Cluster, o.Namespace, o.GroupKind().Group, o.Kind, o.Name)
}

// CustomResourceNamed returns the owner of an object as a custom resource.
func CustomResourceNamed(at NamespaceID, owner metav1.OwnerReference) CustomResource {
	return CustomResource{Ref: Ref{at, owner.Name}, APIVersion: owner.APIVersion, Kind: owner.Kind, UID: string(owner.UID)}
}
