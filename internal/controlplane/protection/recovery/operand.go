package recovery

import (
	"context"
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// This file finds the claims and the Secrets that an operator has made for a custom resource, by their owner references.

const (
	// maxOwners limits the length of a chain of owners, which may be a cycle.
	maxOwners = 4
	// maxSecretNames limits the Secrets that are looked up for one operand.
	maxSecretNames = 50
)

// operand is a custom resource of an inventory, for which an operator may make claims.
type operand struct {
	ref
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	UID        string `json:"uid"`
	// Secrets names those that it owns.
	Secrets []string `json:"secrets,omitempty"`

	// The remaining fields are set only for a known operator. Primary is the [claim].Instance that has all rows, or empty if that is
	// not known. Term identifies its promotion. Final reports that they were seen at the deletion, so that no failover has followed.
	Primary string `json:"primary,omitempty"`
	Term    string `json:"term,omitempty"`
	Final   bool   `json:"final,omitempty"`
}

func (o operand) String() string { return o.Kind + " " + o.ref.String() }

func (o operand) groupKind() schema.GroupKind {
	return schema.FromAPIVersionAndKind(o.APIVersion, o.Kind).GroupKind()
}

// hasPrimary reports whether Radial knows which volumes its operator needs back.
func (o operand) hasPrimary() bool { return o.operator() != nil }

func (o operand) operator() *dataloss.Operator { return dataloss.KindFor(o.groupKind()).Operator }

func (o operand) id() core.ID {
	return core.KubernetesID(o.Cluster, o.Namespace, o.groupKind().Group, o.Kind, o.Name)
}

// operandNamed returns the owner of an object as an operand.
func operandNamed(at namespaceID, owner metav1.OwnerReference) operand {
	return operand{ref: ref{at, owner.Name}, APIVersion: owner.APIVersion, Kind: owner.Kind, UID: string(owner.UID)}
}

// isOperand reports whether an id is that of an object which may own claims.
func isOperand(id core.ID) bool {
	return mayHaveOperator(id) && refOf(id).Namespace != "" && !strings.EqualFold(id.APIGroup(), radapp.GroupVersion.Group)
}

// liveOperand is an operand as its cluster has it.
type liveOperand struct {
	operand
	// claims includes those that are being deleted, and secrets those of its resource that it uses.
	claims  []liveClaim
	secrets []object
	// startsWithData means that its operator fills it from a backup or from another server.
	startsWithData bool
}

func (c *cluster) clientFor(ctx context.Context, o operand) (dynamic.ResourceInterface, error) {
	client, namespaced, err := c.target.ClientForKind(ctx, o.groupKind())
	if err != nil || !namespaced {
		return client, err
	}
	return client.Namespace(o.Namespace), nil
}

// findNamesake returns the object with the kind and the name of an operand, also if it is being deleted. It returns nil if there is none.
func (c *cluster) findNamesake(ctx context.Context, o operand) (u *unstructured.Unstructured, _ error) {
	client, err := c.clientFor(ctx, o)
	if err == nil {
		u, err = client.Get(ctx, o.Name, metav1.GetOptions{})
	}
	if apierrors.IsNotFound(err) || errors.Is(err, extension.ErrNotServed) {
		return nil, nil
	}
	return u, c.failed(err, "read %s", o)
}

// isAlive reports whether an object exists and is not being deleted, or may not be read.
func (c *cluster) isAlive(ctx context.Context, o operand) (bool, error) {
	u, err := c.findNamesake(ctx, o)
	if apierrors.IsForbidden(err) {
		return true, nil
	}
	return u != nil && string(u.GetUID()) == o.UID && u.GetDeletionTimestamp() == nil, err
}

// readOperand adds an output that is an operand, with what it owns.
func (v *survey) readOperand(ctx context.Context, output core.Output) error {
	at := refOf(output.ID)
	c, err := v.clusters.get(ctx, at.Cluster)
	if err != nil {
		return err
	}
	h, _ := applier.ReadHandle(output) // isReachable has read it.
	group, kind, _ := strings.Cut(output.ID.Type(), "/")
	u, err := c.findNamesake(ctx, operand{ref: at, APIVersion: group + "/", Kind: kind})
	if u == nil || (string(u.GetUID()) != h.Ref.UID && !isOwnedBy(u, v.owner)) {
		return ignoreForbidden(err)
	}

	o, err := v.examine(ctx, at, u)
	if err != nil {
		return ignoreForbidden(err)
	}
	v.operands = append(v.operands, o)
	for _, owned := range o.claims {
		if !slices.ContainsFunc(v.claims, func(other liveClaim) bool { return other.UID == owned.UID }) {
			v.claims = append(v.claims, owned)
		}
	}
	return nil
}

func ignoreForbidden(err error) error {
	if apierrors.IsForbidden(err) {
		return nil
	}
	return err
}

// examine reads what belongs to a custom resource.
func (v *survey) examine(ctx context.Context, at ref, u *unstructured.Unstructured) (o liveOperand, err error) {
	o.operand = operand{ref: at, APIVersion: u.GetAPIVersion(), Kind: u.GetKind(), UID: string(u.GetUID())}
	if o.claims, err = v.claimsOf(ctx, o.operand); err != nil {
		return o, err
	}
	if known := dataloss.OperandOf(u); known != nil {
		o.findPrimary(known)
		o.startsWithData = known.StartsWithData()
	}
	if len(o.claims) == 0 && !o.hasPrimary() {
		return o, nil
	}

	if err := v.readSecretsOf(ctx, &o, u); err != nil {
		return o, err
	}
	for i := range o.claims {
		for _, secret := range o.secrets {
			o.claims[i].Secrets = append(o.claims[i].Secrets, secret.Name)
		}
		if err := v.readVolume(ctx, &o.claims[i]); err != nil {
			return o, err
		}
	}
	return o, nil
}

// findPrimary groups the claims of the operand into instances, and notes which of them is the primary.
func (o *liveOperand) findPrimary(known dataloss.Operand) {
	uids := map[string]string{}
	for _, c := range o.claims {
		uids[c.Name] = c.UID
	}
	for i, c := range o.claims {
		o.claims[i].Instance = uids[known.MainClaimOf(c.live)]
	}
	if name, since := known.Primary(); name != "" {
		o.Primary, o.Term = uids[name], name+" "+since
	}
}

// listing identifies the objects of a kind in a namespace.
type listing struct {
	namespaceID
	resource schema.GroupVersionResource
}

// list reads the objects of a kind in a namespace, once for the survey.
func (v *survey) list(ctx context.Context, at namespaceID, resource schema.GroupVersionResource) ([]unstructured.Unstructured, error) {
	if items, listed := v.lists[listing{at, resource}]; listed {
		return items, nil
	}
	c := v.clusters.open[at.Cluster]
	list, err := c.in(at.Namespace, resource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, c.failed(err, "list the %s of namespace %s", resource.Resource, at.Namespace)
	}

	v.lists[listing{at, resource}] = list.Items
	for _, u := range list.Items {
		v.owners[u.GetUID()] = u.GetOwnerReferences()
	}
	return list.Items, nil
}

// claimsOf returns the claims that an operand owns, and those of its StatefulSets, which some operators delete in a finalizer.
func (v *survey) claimsOf(ctx context.Context, o operand) (owned []liveClaim, _ error) {
	claims, err := v.list(ctx, o.namespaceID, claimResource)
	if len(claims) == 0 {
		return nil, err
	}
	workloads, err := v.list(ctx, o.namespaceID, setResource)
	if err != nil {
		return nil, err
	}
	var sets []set
	for _, w := range workloads {
		if owns, err := v.owns(ctx, o, w.GetOwnerReferences(), maxOwners); err != nil {
			return nil, err
		} else if owns {
			sets = append(sets, set{ref: ref{o.namespaceID, w.GetName()}, Templates: claimTemplatesOf(&w)})
		}
	}

	for _, u := range claims {
		c := claim{ref: ref{o.namespaceID, u.GetName()}, UID: string(u.GetUID()), Operand: o.UID}
		owns, err := v.owns(ctx, o, u.GetOwnerReferences(), maxOwners)
		if err != nil {
			return nil, err
		}
		if owns || slices.ContainsFunc(sets, func(s set) bool { return s.uses(c.ref) }) {
			owned = append(owned, liveClaim{claim: c, live: &u, leaving: u.GetDeletionTimestamp() != nil})
		}
	}
	return owned, nil
}

// owns reports whether an operand is among some owners, or among their owners. A pod's claim is scratch space, and does not count.
func (v *survey) owns(ctx context.Context, o operand, owners []metav1.OwnerReference, depth int) (bool, error) {
	for _, owner := range owners {
		if owner.UID == types.UID(o.UID) {
			return true, nil
		}
		if depth == 1 || owner.APIVersion == "v1" || o.hasPrimary() { // A known operator has no objects in between.
			continue
		}

		if _, known := v.owners[owner.UID]; !known {
			u, err := v.clusters.open[o.Cluster].findNamesake(ctx, operandNamed(o.namespaceID, owner))
			if ignoreForbidden(err) != nil {
				return false, err
			}
			v.owners[owner.UID] = nil
			if u != nil {
				v.owners[u.GetUID()] = u.GetOwnerReferences()
			}
		}
		if found, err := v.owns(ctx, o, v.owners[owner.UID], depth-1); found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// readSecretsOf adds the Secrets that an operand owns, and those of its resource that it uses.
func (v *survey) readSecretsOf(ctx context.Context, o *liveOperand, u *unstructured.Unstructured) error {
	names, err := v.secretNamesOf(ctx, *o, u)
	if err != nil {
		return err
	}
	for _, name := range names {
		at := ref{o.namespaceID, name}
		secret, err := v.clusters.open[o.Cluster].find(ctx, secretResource, at)
		if err != nil {
			return err
		} else if secret == nil {
			continue
		}

		owned, err := v.owns(ctx, o.operand, secret.GetOwnerReferences(), maxOwners)
		if err != nil {
			return err
		}
		if owned = owned || awaitsOwner(secret, v.owner); owned {
			o.Secrets = append(o.Secrets, name)
		}
		if owned || isOwnedBy(secret, v.owner) {
			o.secrets = append(o.secrets, object{at, secretResource, secret})
		}
	}
	return nil
}

// awaitsOwner reports whether a Secret was undeleted for a resource, and neither its recipe nor an operand has taken it over.
func awaitsOwner(secret *unstructured.Unstructured, resource core.ID) bool {
	undeleted := secret.GetAnnotations()[radapp.AnnotationRecovered] != ""
	return undeleted && len(secret.GetOwnerReferences()) == 0 && kubernetes.WasLeftBy(secret, resource)
}

// secretNamesOf returns the names that the Secrets of an operand may have, because the server may not list Secrets: its own, and
// those in its fields and in the pods that mount its claims.
func (v *survey) secretNamesOf(ctx context.Context, o liveOperand, u *unstructured.Unstructured) ([]string, error) {
	if known := dataloss.OperandOf(u); known != nil {
		return known.PasswordSecrets(), nil
	}

	names := append(secretsNamedIn(u.Object, ""), o.Name, o.Name+"-app")
	pods, err := v.list(ctx, o.namespaceID, podResource)
	for _, pod := range pods {
		if slices.ContainsFunc(o.claims, func(c liveClaim) bool { return podMounts(pod, c.Name) }) {
			names = append(names, secretsNamedIn(pod.Object["spec"], "")...)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), maxSecretNames)], ignoreForbidden(err)
}

// secretsNamedIn returns the values of fields such as secretName and secretKeyRef.name. field is the name of the one that has the value.
func secretsNamedIn(value any, field string) (names []string) {
	switch value := value.(type) {
	case string:
		if strings.HasSuffix(strings.ToLower(field), "name") && strings.Contains(strings.ToLower(field), "secret") &&
			len(validation.IsDNS1123Subdomain(value)) == 0 {
			return []string{value}
		}
	case []any:
		for _, item := range value {
			names = append(names, secretsNamedIn(item, field)...)
		}
	case map[string]any:
		for key, item := range value {
			if key == "name" {
				key = field + key
			}
			names = append(names, secretsNamedIn(item, key)...)
		}
	}
	return names
}
