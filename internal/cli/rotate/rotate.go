// Package rotate changes the password of a resource on its server and in its clients, with the user's own Kubernetes credentials. Its
// state is in the password's Secret, so a second attempt continues the first.
package rotate

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/util/retry"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/backups"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/kube"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
)

const fieldManager = "radial-rotate"

// Rotation is the rotation of one resource's password.
type Rotation struct {
	Declaration

	id      core.ID
	owner   *arm.Owner
	cp      *cmdutil.ControlPlane
	typed   kubernetes.Interface
	dynamic dynamic.Interface
	jobs    *backups.Cluster
	// placement is that of the Jobs.
	placement *backups.Placement
	// state is the Secret with the password, as it was last read or written.
	state *corev1.Secret
	// cluster is the name that the control plane has for its cluster.
	cluster string
}

// Open finds the password of a resource, and fails if it cannot be rotated. It changes nothing.
func Open(ctx context.Context, cp *cmdutil.ControlPlane, connect func() (*kube.Clients, error), found resolve.Resource) (*Rotation, error) {
	id := found.ParsedID
	known, err := cp.API.Rotation(ctx, id)
	if err != nil {
		return nil, err
	}
	clients, err := connect()
	if err != nil {
		return nil, err
	}

	r := &Rotation{id: id, owner: known.Resource.Owner, cp: cp}
	if r.jobs, err = backups.NewCluster(clients, cp.Term); err != nil {
		return nil, err
	}
	if r.typed, err = clients.Typed(); err != nil {
		return nil, err
	}
	if r.dynamic, err = clients.Dynamic(); err != nil {
		return nil, err
	}

	err = r.findSecret(ctx, known.Secrets)
	switch {
	case err == nil && r.Changed():
	case known.Resource.Obstacle != "":
		err = fmt.Errorf("%s (see radial why resource%s)", known.Resource.Obstacle, id)
	case known.Resource.Pending:
		err = fmt.Errorf("another change of it is not finished (see radial why resource%s)", id)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot rotate the password of %s: %w", id.Name(), err)
	}
	r.placement, err = r.jobs.Placement(ctx, found.Resource)
	return r, err
}

// findSecret reads the first Secret that has a declaration.
func (r *Rotation) findSecret(ctx context.Context, candidates []arm.RotationSecret) error {
	var unread error
	for _, c := range candidates {
		s, err := r.typed.CoreV1().Secrets(c.Namespace).Get(ctx, c.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) || (err == nil && string(s.UID) != c.UID) {
			err = fmt.Errorf("the cluster at %s does not have the Secret %s/%s that its recipe used: "+
				"select another with --kube-context, or have an Owner run radial resource reconcile %s",
				r.jobs.Host, c.Namespace, c.Name, r.id)
		}
		if err != nil {
			unread = cmp.Or(unread, err)
			continue
		}
		if s.Annotations[annotationRotation] == "" {
			continue
		}

		r.state, r.cluster = s, c.Cluster
		if r.Declaration, err = DeclarationOf(s); err != nil {
			return err
		}
		if !c.Followed || (len(c.Keys) > 0 && !slices.Contains(c.Keys, r.Key)) {
			return fmt.Errorf("its recipe would not return a new value of the key %q of Secret %s: "+
				"it must keep or only read that key, and take its results from it", r.Key, s.Name)
		}
		return nil
	}

	return cmp.Or(unread, fmt.Errorf("its recipe does not declare how, with the annotation %s on a Secret. For a bundled template, "+
		"get the current version with radial recipe rollout. For a cloud provider's bucket, raise the Recipe's parameter "+
		"credentialGeneration", annotationRotation))
}

// Changed reports whether the Secret has the new password, so that the rotation can only be finished.
func (r *Rotation) Changed() bool { return len(r.state.Data[keyPrevious]) > 0 }

// passwords returns both passwords. The new one is empty before the first step.
func (r *Rotation) passwords() (previous, next string) {
	data := r.state.Data
	if r.Changed() {
		return string(data[keyPrevious]), string(data[r.Key])
	}
	return string(data[r.Key]), string(data[keyNext])
}

// token identifies the rotation in names and annotations. The new password is random, so the token reveals nothing.
func (r *Rotation) token() string {
	previous, next := r.passwords()
	sum := sha256.Sum256([]byte(previous + "\n" + next))
	return hex.EncodeToString(sum[:8])
}

// Approve waits for the approval, and runs the recipe with the present password. One that failed only with the new one would lock the
// clients out.
func (r *Rotation) Approve(ctx context.Context) error {
	if err := r.cp.API.StartRotation(ctx, r.id); err != nil {
		return err
	}
	if err := r.deliver(ctx, arm.RotationPrepare); err != nil {
		return fmt.Errorf("the password was not changed: %w", err)
	}
	return r.cp.API.StartRotation(ctx, r.id) // A run that has changed something has used the approval.
}

// Run carries out the remaining steps of an approved rotation. It does not wait for the clients with the given names.
func (r *Rotation) Run(ctx context.Context, abandoned []string) error {
	if err := r.changePassword(ctx); err != nil {
		return err
	}
	// Kubernetes reports the end of a Job seconds late, in which the clients would be locked out. So they start to move at once.
	if err := r.deliver(ctx, arm.RotationApply); err != nil {
		return err
	}
	if err := r.awaitServer(ctx); err != nil {
		return err
	}
	if err := r.moveClients(ctx, abandoned); err != nil {
		return err
	}
	if err := r.restartServers(ctx); err != nil {
		return err
	}
	if r.Overlap {
		return r.retire(ctx)
	}
	return r.finish(ctx)
}

// retire ends the old password on a server that accepts two, and then the resource's warning that it is still valid.
func (r *Rotation) retire(ctx context.Context) error {
	if err := r.run(ctx, Retire); err != nil {
		return err
	}
	if err := r.finish(ctx); err != nil {
		return err
	}

	if err := r.deliver(ctx, arm.RotationFinish); err != nil {
		r.cp.Term.PrintLine("Warning: the old password has ended, but the resource says otherwise until its recipe runs: " + err.Error())
	}
	return nil
}

// finish records the rotation before it forgets the old password, so that an attempt after a kill records it too.
func (r *Rotation) finish(ctx context.Context) error {
	if err := r.record(ctx); err != nil && ctx.Err() == nil {
		r.cp.Term.PrintLine("Warning: radial show will not know of this rotation, because it cannot be recorded: " + err.Error())
	}
	return r.update(ctx, map[string]string{keyPrevious: ""})
}

func (r *Rotation) record(ctx context.Context) error {
	for {
		d, err := r.cp.API.FinishRotation(ctx, r.id)
		if err != nil || !d.Earlier {
			return err
		}
		if _, err := r.cp.AwaitOperation(ctx, "running the recipe of "+r.id.Name(), d.Operation); err != nil {
			return err
		}
	}
}

// changePassword gives the new password to the Secret and the server. The Job that applies it is created first, and waits for the Secret.
// One write thus changes both or neither, wherever the command is killed.
func (r *Rotation) changePassword(ctx context.Context) error {
	if r.Changed() {
		_, err := r.startJob(ctx, Apply)
		return err
	}

	previous, next := r.passwords()
	next = cmp.Or(next, rand.Text()+strings.ToLower(rand.Text()))
	if err := r.update(ctx, map[string]string{keyNext: next}); err != nil {
		return err
	}
	if err := r.run(ctx, Prepare); err != nil {
		return err
	}
	if _, err := r.startJob(ctx, Apply); err != nil {
		return err
	}
	return r.update(ctx, map[string]string{r.Key: next, keyPrevious: previous, keyNext: ""})
}

// awaitServer waits until the server accepts the new password.
func (r *Rotation) awaitServer(ctx context.Context) error {
	// The first Job counts as failed if its pod was there before the Secret's change.
	if r.run(ctx, Apply) == nil {
		return nil
	}
	err := r.run(ctx, Apply)
	if err == nil || ctx.Err() != nil || r.Overlap {
		return err
	}
	return errors.Join(err, r.undo(ctx))
}

// undo returns to the old password if the server is known to have kept it, because the clients follow the Secret.
func (r *Rotation) undo(ctx context.Context) error {
	if r.run(ctx, Prepare) != nil {
		return nil
	}
	previous, next := r.passwords()
	if err := r.update(ctx, map[string]string{r.Key: previous, keyNext: next, keyPrevious: ""}); err != nil {
		return err
	}
	return r.deliver(ctx, arm.RotationUndo)
}

// update sets keys of the Secret, and removes those without a value. It fails if somebody else has changed a password.
func (r *Rotation) update(ctx context.Context, values map[string]string) error {
	secrets := r.typed.CoreV1().Secrets(r.state.Namespace)
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		s, err := secrets.Get(ctx, r.state.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		for _, key := range []string{r.Key, keyNext, keyPrevious} {
			if string(s.Data[key]) != string(r.state.Data[key]) {
				return errors.New("somebody else has changed its password in the meantime")
			}
		}

		for key, value := range values {
			s.Data[key] = []byte(value)
			if value == "" {
				delete(s.Data, key)
			}
		}
		if s, err = secrets.Update(ctx, s, metav1.UpdateOptions{FieldManager: fieldManager}); err == nil {
			r.state = s
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("cannot update Secret %s/%s: %w", r.state.Namespace, r.state.Name, r.redact(err, values[keyNext]))
	}
	return nil
}

// redact removes the passwords from an error that may quote a script's log or an admission policy.
func (r *Rotation) redact(err error, unsaved string) error {
	var values redact.Values
	previous, next := r.passwords()
	values.Add([]any{previous, next, unsaved})
	return values.Error(err)
}

// deliver runs the recipe, which reads the Secret and returns its password to the clients.
func (r *Rotation) deliver(ctx context.Context, step string) error {
	for {
		d, err := r.cp.API.DeliverRotation(ctx, r.id, step)
		if err != nil {
			return err
		}
		if d.Operation == "" { // The response was lost.
			continue
		}

		op, err := r.cp.AwaitOperation(ctx, "running the recipe of "+r.id.Name(), d.Operation)
		switch {
		case err != nil:
			return err
		case d.Earlier:
		case core.State(op.Status) == core.StateSucceeded:
			return nil
		default:
			return fmt.Errorf("the recipe of %s did not succeed (see radial operation show %s)", r.id.Name(), d.Operation)
		}
	}
}
