package adoption

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/workload"
)

// The containers of a Job are immutable, even while it is suspended, and the names of its variables are unknown
// when it is created. Admission therefore adds an envFrom entry for a Secret with a predictable name, and the
// controller writes that Secret before it releases the Job.
const (
	jobSecretSuffix = connection.JobSecretSuffix
	// jobSecretLabel marks the Secrets that the controller has created for Jobs. It overwrites no others.
	//
	//radial:label on Secrets; by the controller
	jobSecretLabel = "radapp.io/job-connections"
)

var errSecretInUse = errors.New("the Secret is in use")

// jobFinished converts only the status, because every event of a Job needs the answer.
func jobFinished(j *batchv1.Job) bool {
	return workload.Job.FromTyped(&batchv1.Job{Status: j.Status}).Rollout.Finished
}

// jobSecret returns the Secret of the envFrom entry that admission added to the container, or "". The entry is the
// first, so that the user's own sources take precedence.
func (c podContainer) jobSecret() string {
	if len(c.EnvFrom) > 0 && c.EnvFrom[0].SecretRef != nil && strings.HasSuffix(c.EnvFrom[0].SecretRef.Name, jobSecretSuffix) {
		return c.EnvFrom[0].SecretRef.Name
	}
	return ""
}

// ownJobSecret returns the Job's connection Secret if one of the containers reads it, or "". An entry that was
// copied from another Job does not count.
func (w *Snapshot) ownJobSecret(containers ...podContainer) string {
	for _, c := range containers {
		for _, from := range c.EnvFrom {
			if ref := from.SecretRef; ref != nil && (ref.Name == w.Name+jobSecretSuffix || ref.Name == w.GenerateName+jobSecretSuffix) {
				return ref.Name
			}
		}
	}
	return ""
}

// connectJob implements the policy job-connections.radapp.io. It adds the envFrom entries to a new Job, and restores
// them in an update that replaces the list, which Kubernetes would reject.
func connectJob(old, w *Snapshot) (ops []op) {
	if old == nil && (!hasConnections(w.Annotations) || radapp.Rendered(w.Annotations)) {
		return nil
	}
	in := workload.ParseIntent(w.Annotations)
	for _, c := range w.containers {
		var want string
		if old == nil {
			if in.Selects(c.Name) {
				want = cmp.Or(w.Name, w.GenerateName) + jobSecretSuffix
			}
		} else if i := slices.IndexFunc(old.containers, func(o podContainer) bool { return o.Name == c.Name }); i >= 0 {
			want = old.containers[i].jobSecret()
		}
		entry := map[string]any{"secretRef": map[string]any{"name": want}}
		switch have := c.jobSecret(); {
		case have == want:
		case want == "":
			ops = append(ops, op{Op: "remove", Path: c.pointer("envFrom", 0)})
		case len(c.EnvFrom) == 0:
			ops = append(ops, op{Op: "add", Path: c.pointer("envFrom"), Value: []any{entry}})
		case have == "":
			ops = append(ops, op{Op: "add", Path: c.pointer("envFrom", 0), Value: entry})
		default:
			ops = append(ops, op{Op: "replace", Path: c.pointer("envFrom", 0, "secretRef", "name"), Value: want})
		}
	}
	return ops
}

// checkJobContainers reports the containers that can never receive the connection data. They block the Job only if
// no selected container has it, because a sidecar that a later webhook adds would be added to the next Job too.
func (p *pass) checkJobContainers(context.Context) error {
	var names []string
	connected := false
	for _, c := range p.current.containers {
		switch {
		case !p.intent.Connected() || !p.intent.Selects(c.Name):
		case p.current.ownJobSecret(c) == "":
			names = append(names, c.Name)
		default:
			connected = true
		}
	}
	if len(names) == 0 {
		return nil
	}
	if connected {
		p.report.warn(radapp.ConditionContainersNotConnected, unconnectedMessage(names)+"; the Job runs with the data in its other containers")
	} else {
		p.facts.unconnected = names
	}
	return nil
}

func unconnectedMessage(containers []string) string {
	return "container " + strings.Join(containers, ", ") + " was created without connections, " +
		"and Kubernetes does not allow changing a Job's containers"
}

// applyJobSecret keeps the Secret current for as long as the Job may start pods.
func (p *pass) applyJobSecret(ctx context.Context) error {
	if p.current.finished {
		p.r.secrets.Forget(p.key)
		return nil
	}
	if !p.plan.inject {
		return nil
	}
	return p.reportSecretFailure(ctx, p.writeJobSecret(ctx))
}

// emptyJobSecret removes the data of a Job that opts out. The Secret itself must exist, or no pod could start.
func (p *pass) emptyJobSecret(ctx context.Context) error {
	if p.current.kind != jobKind {
		return nil
	}
	if err := p.writeJobSecret(ctx); !errors.Is(err, errSecretInUse) {
		return err
	}
	return nil
}

func (p *pass) writeJobSecret(ctx context.Context) error {
	w := p.current
	s := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: w.Namespace, Name: w.ownJobSecret(w.containers...)}}
	if s.Name == "" {
		return nil
	}
	data := map[string][]byte{}
	names, _ := connection.Usable(p.variables)
	for _, name := range names {
		data[name] = []byte(p.variables[name])
	}
	owners := []metav1.OwnerReference{{APIVersion: jobKind.GroupVersion().String(), Kind: jobKind.Kind, Name: w.Name, UID: w.UID}}
	err := p.r.Reader.Get(ctx, client.ObjectKeyFromObject(s), s)
	recipes := cmp.Or(p.connectedRecipes(), s.Annotations[annotationRecipes]) // After an opt-out, running pods still have the data.
	switch {
	case apierrors.IsNotFound(err):
		s.Labels = map[string]string{managedByLabel: FieldManager, jobSecretLabel: "true"}
		s.Data, s.OwnerReferences = data, owners
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationRecipes, recipes)
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationDeliveries, p.deliveryRecord().encode())
		if err = p.r.Client.Create(ctx, s, client.FieldOwner(FieldManager)); apierrors.IsAlreadyExists(err) {
			return errStale
		}
	case err != nil:
	case s.Labels[jobSecretLabel] == "":
		return fmt.Errorf("%w: Radial did not create %s; delete it, or rename the Job", errSecretInUse, s.Name)
	case !w.owns(s) || !maps.EqualFunc(s.Data, data, bytes.Equal) || s.Annotations[annotationRecipes] != recipes:
		var others []metav1.OwnerReference
		if others, err = p.otherJobsUsing(ctx, s); err != nil {
			return err
		}
		patch := client.MergeFromWithOptions(s.DeepCopy(), client.MergeFromWithOptimisticLock{})
		s.Data, s.OwnerReferences = data, append(others, owners...)
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationRecipes, recipes)
		metav1.SetMetaDataAnnotation(&s.ObjectMeta, annotationDeliveries, p.deliveryRecord().encode())
		if err = p.r.Client.Patch(ctx, s, patch, client.FieldOwner(FieldManager)); apierrors.IsNotFound(err) {
			return errStale // The Secret was deleted with an earlier Job of this name.
		}
	}
	if err == nil {
		p.r.secrets.Track(p.key, s.Name, s.ResourceVersion)
	}
	return err
}

// otherJobsUsing returns the other owners of a Secret that have not finished. Jobs with the same generateName share
// a Secret, which requires that they have the same connections.
func (p *pass) otherJobsUsing(ctx context.Context, s *corev1.Secret) (owners []metav1.OwnerReference, err error) {
	for _, owner := range s.OwnerReferences {
		var job batchv1.Job
		if err := p.r.Client.Get(ctx, client.ObjectKey{Namespace: s.Namespace, Name: owner.Name}, &job); client.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if job.UID != owner.UID || job.UID == p.current.UID || jobFinished(&job) {
			continue
		}
		if in := workload.ParseIntent(job.Annotations); in.Adopted && !slices.Equal(in.Connections, p.intent.Connections) {
			return nil, fmt.Errorf("%w: Job %s has the same generateName but other connections; let it finish, or use another generateName",
				errSecretInUse, job.Name)
		}
		owners = append(owners, owner)
	}
	return owners, nil
}
