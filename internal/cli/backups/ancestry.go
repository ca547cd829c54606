package backups

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1apply "k8s.io/client-go/applyconfigurations/core/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file decides whether the backups of restored data continue those of lost data, and records what that decision needs.

// Ancestry has the names of the backups from which data was restored after a loss, from the last recovery to the first. Commas separate
// them, as in a manifest.
type Ancestry string

const (
	ancestrySuffix = "-ancestry"
	ancestryKey    = "ancestry"
	// ancestryAnnotation holds the ancestors of the restored data, for the command that follows an interrupted one.
	//
	//radial:annotation on the Job of a restore; by `radial backup`
	ancestryAnnotation = "radapp.io/ancestry"
)

var ancestryLine = lazyregexp.New(`^ancestors (\S+) ([0-9a-zTZ,-]+)$`)

// backups returns what the names say about the ancestors.
func (a Ancestry) backups() (all []Backup) {
	for name := range strings.SplitSeq(string(a), ",") {
		if b, ok := parseName(name); ok {
			all = append(all, b)
		}
	}
	return all
}

// continues reports whether the data of b was restored from that of an earlier backup, directly or through other recoveries. It was not if
// the earlier data has a later backup than the restored one, because then both have lived on, as production does beside a drill.
func (b Backup) continues(earlier Backup, all []Backup) bool {
	// Data without an identity has the same origin after a recovery in its cluster, and only its last recovery counts.
	line := slices.CompactFunc(append([]Backup{b}, b.Ancestors.backups()...), func(x, y Backup) bool { return x.isSame(y.Origin) })
	for _, ancestor := range line[1:] {
		outlives := func(other Backup) bool { return other.Time.After(ancestor.Time) && other.isSame(ancestor.Origin) }
		if slices.ContainsFunc(all, outlives) {
			return false
		}
		if !earlier.Time.After(ancestor.Time) && ancestor.differenceFrom(earlier.Origin) == "" {
			return true
		}
	}
	return false
}

// hasLostData reports whether Radial knows that a resource has new, empty volumes in the place of its data.
func hasLostData(r *arm.Resource) bool {
	return slices.ContainsFunc(client.AbandonedBy(r), func(a arm.Abandonment) bool { return a.Connection == "" })
}

// ancestryAfter returns the ancestry that the restore of a backup gives to the server's data. It is empty unless that is a recovery.
func (s Server) ancestryAfter(b Backup) Ancestry {
	if !s.lostData {
		return ""
	}
	return Ancestry(strings.TrimSuffix(b.Name+","+string(b.Ancestors), ","))
}

// ancestryEnv returns the variable from which recipes/job.sh copies the ancestry into each backup.
func (s Server) ancestryEnv() corev1.EnvVar {
	return corev1.EnvVar{Name: "BACKUP_ANCESTRY", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{
		LocalObjectReference: corev1.LocalObjectReference{Name: s.name + ancestrySuffix}, Key: ancestryKey, Optional: new(true),
	}}}
}

// recordAncestry gives an ancestry to the later backups of the restored data. Its ConfigMap has no owner, because that data may outlast
// the deletion of its resource. The record names the data, so it applies to no other.
func (c *Cluster) recordAncestry(ctx context.Context, s Server, restored Origin, a Ancestry) {
	if a == "" || restored.Data == "" {
		return
	}

	record := corev1apply.ConfigMap(s.name+ancestrySuffix, s.namespace).
		WithData(map[string]string{ancestryKey: restored.owner + "-" + restored.Data + " " + string(a)})
	_, err := c.typed.CoreV1().ConfigMaps(s.namespace).Apply(ctx, record,
		metav1.ApplyOptions{FieldManager: recordOptions.FieldManager, Force: true})
	c.warnUnrecorded(err)
}
