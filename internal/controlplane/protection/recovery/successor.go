package recovery

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/platform/listwatch"
)

// An operator takes over only claims that exist before their operand, and may overwrite those that come later. So the object that has
// taken an operand's name, its successor, goes first. Then the claims and the Secrets return, and last the run creates the operand.

// operands returns those of a record that get volumes back.
func (e undeletion) operands(from *record) []operand {
	return slices.DeleteFunc(slices.Clone(from.Operands), func(o operand) bool { return len(from.volumesOfOperand(o.UID, e.returning)) == 0 })
}

// isBack reports whether an earlier attempt has created a claim for a returning volume.
func (e undeletion) isBack(c liveClaim) bool {
	return slices.ContainsFunc(e.returning, func(v placedVolume) bool { return v.claimRef() == c.ref && v.Name == c.volumeName() })
}

// addSuccessors displaces the live operands whose names are needed, with all their claims.
func (e *undeletion) addSuccessors(from *record, live []liveOperand) {
	for _, now := range live {
		needed := slices.ContainsFunc(e.operands(from), func(o operand) bool { return o.id().Equal(now.id()) })
		if !needed || slices.ContainsFunc(now.claims, e.isBack) {
			continue
		}

		owned := func(c liveClaim) bool { return c.Operand == now.UID }
		e.successors = append(e.successors, now)
		e.staying = slices.DeleteFunc(e.staying, owned)
		e.displaced = append(slices.DeleteFunc(e.displaced, owned), now.claims...)
	}
}

// checkOperands refuses an undeletion if an object that it cannot displace would get at the returning data.
func (p *protection) checkOperands(ctx context.Context, from *record, e undeletion) error {
	for _, o := range e.operands(from) {
		u, err := p.clusters.open[o.Cluster].findNamesake(ctx, o)
		if err != nil {
			return err
		}
		if u != nil && !slices.ContainsFunc(p.survey.operands, func(own liveOperand) bool { return own.UID == string(u.GetUID()) }) {
			return refused("%s exists and does not belong to %s: delete it, or wait for its deletion", o, p.resource.ID.Name())
		}

		claims, err := p.survey.list(ctx, o.namespaceID, claimResource)
		if err != nil {
			return err
		}
		for _, u := range claims {
			c := liveClaim{claim: claim{ref: ref{o.namespaceID, u.GetName()}}, live: &u}
			adoptable := o.hasPrimary() && u.GetLabels()[o.operator().OwnerLabel] == o.Name && len(u.GetOwnerReferences()) == 0
			if adoptable && !e.isBack(c) {
				return refused("%s would also take over PVC %s, and rewind one of the volumes: delete that PVC first", o, c.ref)
			}
		}
	}
	return nil
}

// removeSuccessors deletes the successors with their Secrets, and waits for the end of the claims of all earlier operands of their names.
func (r *run) removeSuccessors(ctx context.Context, from *record, e undeletion) error {
	for _, o := range e.successors {
		if err := r.remove(ctx, deletion.Displaced, removal{ref: o.ref, apiVersion: o.APIVersion, kind: o.Kind, uid: o.UID}); err != nil {
			return err
		}
		var secrets []removal
		for _, secret := range o.secrets {
			if slices.Contains(o.Secrets, secret.Name) {
				secrets = append(secrets, removal{ref: secret.ref, kind: "Secret", uid: string(secret.GetUID())})
			}
		}
		if err := r.remove(ctx, deletion.Displaced, secrets...); err != nil {
			return err
		}
	}

	for _, o := range e.operands(from) {
		if err := r.clusters.open[o.Cluster].awaitCollection(ctx, o); err != nil {
			return err
		}
		if !o.hasPrimary() {
			r.job.Log("warning: Radial does not know whether the operator of " + o.String() + " takes over the PVCs that return: check its data")
		}
	}
	return nil
}

// awaitCollection waits until no claim has an owner with the name of an operand. A claim outlasts the pods that use it.
func (c *cluster) awaitCollection(ctx context.Context, o operand) error {
	isOwned := func(u *unstructured.Unstructured) bool {
		return u != nil && slices.ContainsFunc(u.GetOwnerReferences(), func(owner metav1.OwnerReference) bool {
			return operandNamed(o.namespaceID, owner).id().Equal(o.id())
		})
	}

	claims := c.in(o.Namespace, claimResource)
	list, err := claims.List(ctx, metav1.ListOptions{})
	for i := 0; err == nil && i < len(list.Items); i++ {
		u := &list.Items[i]
		err = listwatch.Until(ctx, claims, u.GetName(), u, func(now *unstructured.Unstructured) bool { return !isOwned(now) })
	}
	return c.failed(err, "wait for the pods and the PVCs of %s to go", o)
}

// adoptSecrets gives undeleted Secrets their operand as owner, which an operator does not do. They would outlive its next deletion.
func (r *run) adoptSecrets(ctx context.Context) error {
	for _, o := range r.survey.operands {
		in := r.clusters.open[o.Cluster]
		owners := []metav1.OwnerReference{{APIVersion: o.APIVersion, Kind: o.Kind, Name: o.Name, UID: types.UID(o.UID), Controller: new(true)}}
		for _, secret := range o.secrets {
			if !awaitsOwner(secret.Unstructured, r.resource.ID) {
				continue
			}
			patch := map[string]any{"metadata": map[string]any{"uid": secret.GetUID(), "ownerReferences": owners}}
			if err := in.patch(ctx, &secret, patch); err != nil {
				return in.failed(err, "change Secret %s", secret.ref)
			}
		}
	}
	return nil
}
