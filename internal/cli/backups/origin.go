package backups

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/text/lazyregexp"
	"github.com/radial-project/radial/recipes"
)

// Origin says which data a backup comes from, or a server has. recipes/job.sh writes it into the name of a backup, and prunes by it.
type Origin struct {
	// Data is a hash of the data's identity, the database's name and the cluster. It is empty if they are unknown.
	Data string `json:"data,omitempty"`
	// Empty means that the database is known to have had no data.
	Empty bool `json:"empty,omitempty"`

	// owner distinguishes resources that had the same id at different times.
	owner string
	// since is set for a product that keeps no identity with its data. What the server had before that time is unknown.
	since time.Time
}

var lineagePattern = lazyregexp.New(`^([0-9a-f]{8})(k|z|s([0-9a-f]{8}))`)

// parseOrigin reads the part OWNER-SUFFIX of a backup's name.
func parseOrigin(text string) Origin {
	owner, suffix, _ := strings.Cut(text, "-")
	m := lineagePattern().FindStringSubmatch(suffix)
	if m == nil {
		return Origin{owner: owner}
	}

	o := Origin{owner: owner, Data: m[1], Empty: m[2] == "z"}
	if seconds, err := strconv.ParseInt(m[3], 16, 64); err == nil {
		o.since = time.Unix(seconds, 0)
	}
	return o
}

// differenceFrom says how an origin is known to differ from an earlier one. It returns "" if they may be the same.
func (o Origin) differenceFrom(earlier Origin) string {
	switch {
	case earlier.owner != "" && earlier.owner != o.owner:
		return "several resources of this name have left backups"
	case o.Empty && !earlier.Empty:
		return "the newest backup is that of an empty database"
	case o.Data != "" && earlier.Data != "" && o.Data != earlier.Data:
		return "the backups come from different volumes, databases or clusters"
	}
	return ""
}

// isSame reports whether two origins are known to be one database, which may have been emptied or filled in between.
func (o Origin) isSame(other Origin) bool { return o.owner == other.owner && o.Data == other.Data }

// mayBeSame is like isSame, but also true if the data of o is unknown, and of the same resource.
func (o Origin) mayBeSame(other Origin) bool {
	return o.isSame(other) || (o.Data == "" && (o.owner == "" || o.owner == other.owner))
}

// KeptAsAncestor is the [Backup.Kept] of lost data that was restored, and has been backed up since.
const KeptAsAncestor = "ancestor"

// MarkKept sets [Backup.Kept] in a list that goes from the oldest backup to the newest.
func MarkKept(all []Backup) {
	type series struct {
		server string
		manual bool
	}
	present, since := map[string]Backup{}, map[series]time.Time{}
	for i, b := range slices.Backward(all) {
		if present[b.Server].Data == "" {
			present[b.Server] = b
		}

		switch last := present[b.Server]; {
		case !last.Empty && !last.isSame(b.Origin) && last.continues(b, all):
			all[i].Kept = KeptAsAncestor
		case b.Data == "":
			all[i].Kept = "unknown data"
		case last.differenceFrom(b.Origin) != "":
			all[i].Kept = "other data"
		case !b.Empty:
			own := series{b.Server, b.Manual}
			if !since[own].Before(b.Time) {
				all[i].Kept = "perhaps other data"
			}
			since[own] = b.since
		}
	}
}

// PrunesBlindly reports whether the server's recipe predates origins, so that its schedule counts all backups of the resource.
func (s Server) PrunesBlindly() bool { return s.IsBundled() && s.settings["identify.sh"] == "" }

// script returns a script of the server's recipe, or else the present one of its product. It is empty if there is neither.
func (s Server) script(name string) string {
	bundled, _ := fs.ReadFile(recipes.Files(), s.product+"/"+name)
	return cmp.Or(s.settings[name], string(bundled))
}

// originEnv returns the variables that an origin depends on, besides the server's own. Only a bundled server belongs to its cluster.
func (s Server) originEnv() []corev1.EnvVar {
	if !s.IsBundled() {
		return nil
	}
	return []corev1.EnvVar{{Name: "CLUSTER_CA", ValueFrom: &corev1.EnvVarSource{ConfigMapKeyRef: &corev1.ConfigMapKeySelector{
		LocalObjectReference: corev1.LocalObjectReference{Name: "kube-root-ca.crt"}, Key: "ca.crt", Optional: new(true),
	}}}}
}

// IdentifyPod returns the pod that prints the origin of the server's present data.
func (s Server) IdentifyPod() corev1.PodTemplateSpec {
	identify := step("identify", s.settings["image"], s.settings["shell"], s.script("identify.sh"))
	identify.Env, identify.WorkingDir = slices.Concat(s.originEnv(), s.container.Env), "/tmp"
	volumes := s.mountLogin(&identify)
	return s.newPod(identify, volumes...)
}

// identify returns the origin of a server's present data.
func (c *Cluster) identify(ctx context.Context, s Server) (Origin, error) {
	job := s.newJob(s.IdentifyPod())
	job.GenerateName, job.Spec.ActiveDeadlineSeconds = s.name+"-identify-", new(int64(deadlineSeconds))
	log, err := c.run(ctx, job, "looking at "+s.Resource.Name(), s.Secrets(job.Spec.Template)...)
	if err != nil {
		return Origin{}, err
	}

	o := parseOrigin(lastLine(log, "origin "))
	if o.Data == "" {
		return o, fmt.Errorf("the Job has ended without saying whether %s is empty", s.Resource.Name())
	}
	return o, nil
}

// lastLine returns the rest of the last line that begins with prefix, or "" if none does.
func lastLine(log, prefix string) (found string) {
	for line := range strings.Lines(log) {
		if rest, ok := strings.CutPrefix(line, prefix); ok {
			found = strings.TrimSpace(rest)
		}
	}
	return found
}
