package pairing

import (
	"context"
	"crypto/sha256"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	kube "sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/text/document"
)

// CheckpointKey is the key of a [Checkpoint] in its Secret.
const CheckpointKey = "checkpoint"

// Checkpoint has the inputs with which a Recipe was last Ready, for use while the server is unavailable. It is stored in a Secret beside
// the Recipe. Whoever can write that can forge it, so it names no resource and grants nothing.
type Checkpoint struct {
	// Owner is the object with which the checkpoint ends. It is zero for a hook without a Secret.
	Owner metav1.OwnerReference `json:"owner,omitzero"`
	// Spec and Parameters are hashes of the spec, and of the values of spec.parametersFrom.
	Spec       string `json:"spec"`
	Parameters string `json:"parameters,omitempty"`
	// Source has the values of spec.valuesFrom. If the Recipe writes a Secret from them, Values has all of its connection data.
	Source map[string]any `json:"source,omitempty"`
	Values map[string]any `json:"values,omitempty"`
	// Unconfirmed counts the changes of passwords in Source since the server has last accepted it.
	Unconfirmed int `json:"unconfirmed,omitempty"`
	// Stale means that the resource may have changed since, or that the server has refused the Recipe.
	Stale bool `json:"stale,omitempty"`
}

// CheckpointName returns the name of the Secret with a Recipe's checkpoint.
func CheckpointName(recipe *radapp.Recipe) string {
	const suffix = ".checkpoint.radapp.io"
	if len(recipe.Name+suffix) > validation.DNS1123SubdomainMaxLength {
		return fmt.Sprintf("%.16x%s", sha256.Sum256([]byte(recipe.Name)), suffix)
	}
	return recipe.Name + suffix
}

// ReadCheckpoint returns the checkpoint of a Recipe, or nil if it has no valid one.
func ReadCheckpoint(ctx context.Context, live kube.Reader, recipe *radapp.Recipe) (*Checkpoint, error) {
	var s corev1.Secret
	key := kube.ObjectKey{Namespace: recipe.Namespace, Name: CheckpointName(recipe)}
	if err := live.Get(ctx, key, &s); kube.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("cannot read Secret %s: %w", key.Name, err)
	}

	var c Checkpoint
	if document.Unmarshal(s.Data[CheckpointKey], &c) != nil {
		return nil, nil
	}
	return &c, nil
}
