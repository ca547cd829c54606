package backups

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
)

// placementKey is the key of the backup settings that has a [Placement] as JSON.
const placementKey = "placement"

// annotationPlacement holds the part of the parameter pod that the Jobs of the CLI inherit.
//
//radial:annotation on a Secret of the recipe for CloudNativePG; by the recipe
const annotationPlacement = "radapp.io/job-placement"

// Placement is the part of a recipe's parameter pod that the Jobs of its database inherit. A nil Placement changes no pod.
type Placement struct {
	Labels, Annotations, NodeSelector map[string]string
	Tolerations                       []corev1.Toleration
	Affinity                          struct{ NodeAffinity *corev1.NodeAffinity }
	PriorityClassName                 string
	ImagePullSecrets                  []corev1.LocalObjectReference
}

// Apply returns a pod with the placement. The pod's own labels and annotations win.
func (p *Placement) Apply(pod corev1.PodTemplateSpec) corev1.PodTemplateSpec {
	if p == nil {
		return pod
	}

	pod.Labels, pod.Annotations = merged(p.Labels, pod.Labels), merged(p.Annotations, pod.Annotations)
	pod.Spec.NodeSelector, pod.Spec.Tolerations = p.NodeSelector, p.Tolerations
	pod.Spec.PriorityClassName, pod.Spec.ImagePullSecrets = p.PriorityClassName, p.ImagePullSecrets
	if p.Affinity.NodeAffinity != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: p.Affinity.NodeAffinity}
	}
	return pod
}

func merged[M ~map[K]V, K comparable, V any](inherited, own M) M {
	all := M{}
	maps.Copy(all, inherited)
	maps.Copy(all, own)
	return all
}

// Placement returns the placement of a resource's Jobs, or nil if it has none. If that may not be read, it only warns, because a Job may
// work without it.
func (c *Cluster) Placement(ctx context.Context, r *arm.Resource) (*Placement, error) {
	text, err := c.readPlacement(ctx, r)
	switch {
	case apierrors.IsForbidden(err):
		c.term.PrintLine(fmt.Sprintf("Warning: if the pods of %s need a placement, its Jobs will not start: %v", r.Name, err))
	case err != nil && !apierrors.IsNotFound(err):
		return nil, fmt.Errorf("cannot read the placement of %s: %w", r.Name, err)
	}
	return parsePlacement(text), nil
}

// readPlacement reads an object that a recipe writes after its servers are ready, so that no Job gets a placement that fits no node.
func (c *Cluster) readPlacement(ctx context.Context, r *arm.Resource) (string, error) {
	if id, _ := findSettings(r); !id.IsZero() {
		settings, err := c.typed.CoreV1().ConfigMaps(id.Scopes[0].Name).Get(ctx, id.Name(), metav1.GetOptions{})
		if err != nil {
			return "", err
		}
		return settings.Data[placementKey], nil
	}

	id, _ := findOutput(r, "core/Secret", func(name string) bool { return IsCloudNativePG(r) && name == clusterOf(r).Name()+"-fixed" })
	if id.IsZero() {
		return "", nil
	}
	record, err := c.typed.CoreV1().Secrets(id.Scopes[0].Name).Get(ctx, id.Name(), metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	return record.Annotations[annotationPlacement], nil
}

func parsePlacement(text string) (p *Placement) {
	_ = json.Unmarshal([]byte(text), &p) // Most databases have none, and the cluster has accepted the others for their servers.
	return p
}
