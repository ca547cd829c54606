package recipe

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1ac "k8s.io/client-go/applyconfigurations/core/v1"
	metav1ac "k8s.io/client-go/applyconfigurations/meta/v1"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file maintains the checkpoint of a Recipe whose status cannot say with what it was last Ready: the values of a Secret must not
// appear there, and a hook loses its status in every release. outage.go uses the checkpoint.

func needsCheckpoint(recipe *radapp.Recipe) bool {
	return hasSources(recipe.Spec) || isRetainedHook(recipe)
}

func hasSources(spec radapp.RecipeSpec) bool {
	return spec.ValuesFrom != nil || len(spec.ParametersFrom) > 0
}

// readCheckpoint also looks for one that an earlier spec or hook has left, until it has found that there is none.
func (p *pass) readCheckpoint(ctx context.Context) (err error) {
	needed := needsCheckpoint(p.recipe)
	if needed {
		p.remember(func(s *state) { s.withoutCheckpoint = false })
	} else if p.remembered().withoutCheckpoint || p.wasReady() {
		return nil
	}

	p.checkpoint, err = pairing.ReadCheckpoint(ctx, p.r.live, p.recipe)
	if err == nil && p.checkpoint == nil && !needed {
		p.remember(func(s *state) { s.withoutCheckpoint = true })
	}
	return err
}

// inputs returns a checkpoint with only the spec and the values that the pass has read from Secrets.
func (p *pass) inputs() pairing.Checkpoint {
	c := pairing.Checkpoint{Spec: specHash(p.recipe.Spec)}
	if p.recipe.Spec.ValuesFrom != nil {
		c.Source = p.sourceValues
	} else if len(p.sourceValues) > 0 {
		c.Parameters = fmt.Sprintf("%x", sha256.Sum256(jsonvalue.MustEncode(p.sourceValues)))
	}
	return c
}

// matchesCheckpoint reports whether the inputs differ from the checkpoint at most in the passwords of spec.valuesFrom.
func (p *pass) matchesCheckpoint() bool {
	last, now := p.checkpoint, p.inputs()
	_, onlyPasswords := connection.WithPasswords(last.Source, now.Source)
	return last.Spec == now.Spec && last.Parameters == now.Parameters && len(last.Source) == len(now.Source) && onlyPasswords
}

// checkpointOwner returns the Recipe, or the Secret that a hook leaves to its successor.
func (p *pass) checkpointOwner(ctx context.Context) (none metav1.OwnerReference, _ error) {
	if !isRetainedHook(p.recipe) {
		return metav1.OwnerReference{APIVersion: radapp.GroupVersion.String(), Kind: Kind, Name: p.recipe.Name, UID: p.recipe.UID}, nil
	}
	if p.recipe.Spec.SecretName == "" {
		return none, nil
	}

	s, err := p.getSecret(ctx, p.recipe.Spec.SecretName)
	if s == nil {
		return none, err
	}
	return metav1.OwnerReference{APIVersion: "v1", Kind: "Secret", Name: s.Name, UID: s.UID}, nil
}

// expireChangedCheckpoint runs before the resource is written, because the server may accept a change without answering.
func (p *pass) expireChangedCheckpoint(ctx context.Context) error {
	if p.checkpoint == nil || p.matchesCheckpoint() {
		return nil
	}
	return p.expireCheckpoint(ctx)
}

// expireCheckpoint keeps the passwords, which workloads need until the server has accepted them.
func (p *pass) expireCheckpoint(ctx context.Context) error {
	if p.checkpoint == nil {
		return nil
	}

	stale := *p.checkpoint
	stale.Stale = true
	err := p.writeCheckpoint(ctx, stale)
	if err != nil && !apierrors.IsConflict(err) && stale.Unconfirmed == 0 {
		return p.deleteCheckpoint(ctx) // A policy that refuses the Secret must not stop the Recipe.
	}
	return err
}

// saveCheckpoint runs once the resource and the Secret are up to date. A Recipe is Ready even if its namespace refuses the checkpoint.
func (p *pass) saveCheckpoint(ctx context.Context) (err error) {
	if p.waitsForRestore() { // Without the server, the next hook would be Ready and know of no hold.
		return p.expireCheckpoint(ctx)
	}
	if !needsCheckpoint(p.recipe) {
		if p.checkpoint == nil {
			return nil
		}
		return p.deleteCheckpoint(ctx)
	}

	c := p.inputs()
	if c.Source != nil {
		c.Values = p.values
	}
	if c.Owner, err = p.checkpointOwner(ctx); err != nil {
		return err
	}

	if err = p.writeCheckpoint(ctx, c); err == nil || apierrors.IsConflict(err) {
		return err
	}
	p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, "CheckpointFailed", "Provision",
		"%v; until the namespace admits that Secret, a new password or hook needs the Radial server", err)
	p.requeueAfter = p.r.MaxRetry
	return nil
}

// writeCheckpoint stores a checkpoint if it has changed.
func (p *pass) writeCheckpoint(ctx context.Context, c pairing.Checkpoint) error {
	name, encoded := pairing.CheckpointName(p.recipe), jsonvalue.MustEncode(c)
	if bytes.Equal(encoded, jsonvalue.MustEncode(p.checkpoint)) {
		return nil
	}

	s := corev1ac.Secret(name, p.recipe.Namespace).WithData(map[string][]byte{pairing.CheckpointKey: encoded})
	if o := c.Owner; o.UID != "" {
		s.WithOwnerReferences(metav1ac.OwnerReference().WithAPIVersion(o.APIVersion).WithKind(o.Kind).WithName(o.Name).WithUID(o.UID))
	}
	if err := p.r.cache.Apply(ctx, s, kube.ForceOwnership, kube.FieldOwner(fieldManager)); apierrors.IsConflict(err) {
		return err
	} else if err != nil { // A policy's message may quote the data.
		return fmt.Errorf("cannot write Secret %s: %s", name, apierrors.ReasonForError(err))
	}
	p.checkpoint = &c
	return nil
}

// removeOwnerlessCheckpoint runs once the server knows that a hook is deleted. Kubernetes collects all other checkpoints.
func (p *pass) removeOwnerlessCheckpoint(ctx context.Context) error {
	if !isRetainedHook(p.recipe) || p.recipe.Spec.SecretName != "" {
		return nil
	}
	return p.deleteCheckpoint(ctx)
}

func (p *pass) deleteCheckpoint(ctx context.Context) error {
	p.checkpoint = nil
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: p.recipe.Namespace, Name: pairing.CheckpointName(p.recipe)}}
	return kube.IgnoreNotFound(p.r.cache.Delete(ctx, s))
}
