package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// lifetime says when the volumes of an entry were created and lost, and when they expire. expires is zero if they never do.
type lifetime struct {
	entry                  string
	created, lost, expires time.Time
}

func lifetimeOf(volumes []placedVolume, expires time.Time) lifetime {
	l := lifetime{entry: volumes[0].Marks.Record, expires: expires}
	for _, v := range volumes {
		l.created = earliest(l.created, v.Created)
		if v.Marks.Lost.After(l.lost) {
			l.lost = v.Marks.Lost
		}
	}
	return l
}

// advice returns the end of a sentence about the data of some entries, with the commands that bring them back. The oldest comes
// first, because an event may be cut short, and retries leave entries that have never had data.
func advice(entries ...lifetime) string {
	format := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	until := func(l lifetime) string {
		if l.expires.IsZero() {
			return "until it is purged"
		}
		return "until " + format(l.expires)
	}
	if len(entries) == 1 {
		return fmt.Sprintf("can be brought back %s with `radial recovery undelete %s`", until(entries[0]), entries[0].entry)
	}

	var choices []string
	for _, l := range slices.SortedStableFunc(slices.Values(entries), func(a, b lifetime) int { return a.created.Compare(b.created) }) {
		choices = append(choices, fmt.Sprintf("`radial recovery undelete %s` (created %s, deleted %s, kept %s)",
			l.entry, format(l.created), format(l.lost), until(l)))
	}
	return fmt.Sprintf("is in %d entries of `radial recovery list`. Bring one back with %s", len(entries), strings.Join(choices, " or "))
}

// notice says which data a successful run has started with, if nobody has chosen that. unused lists the entries whose claims it
// has replaced. The result is empty if there is nothing to say.
func (r *run) notice(unused []lifetime) string {
	name, entry := r.resource.ID.Name(), r.undeletedUnasked()
	restored := slices.ContainsFunc(r.survey.claims, func(c liveClaim) bool {
		return isRestored(c.live) || c.live.GetCreationTimestamp().Time.Before(r.resource.SystemData.CreatedAt.Truncate(time.Second))
	})

	switch {
	case undeleted(r.job) != "":
		return ""
	case len(r.returned) > 0 && len(r.unusedClaims()) == len(r.returned):
		return fmt.Sprintf("%s does not use its earlier data, because its recipe no longer declares the undeleted PVC %s", name, r.returned[0])
	case entry != "" && len(unused) == 0:
		return returnNotice(name, entry) + r.survey.unappliedSpec()
	case entry != "":
		return fmt.Sprintf("%s has its last data again: Radial has undeleted entry %s%s. Its other data %s",
			name, entry, r.survey.unappliedSpec(), advice(unused...))
	case len(unused) == 0:
		return ""
	case restored:
		return fmt.Sprintf("%s has taken over existing PVCs. Its other data %s", name, advice(unused...))
	}
	return fmt.Sprintf("%s has new, empty volumes. Its earlier data %s", name, advice(unused...))
}

// undeletedUnasked returns the entry that this run, or an attempt that has not succeeded, has brought back, or "".
func (r *run) undeletedUnasked() string {
	if r.automatic != nil {
		return r.automatic.name
	}
	for _, c := range r.survey.claims {
		entry := c.live.GetAnnotations()[radapp.AnnotationRecovered]
		if last := r.predecessor; last != nil && last.name == entry {
			return entry
		}
	}
	return ""
}

func returnNotice(resource, entry string) string {
	return fmt.Sprintf("%s has its data again: Radial has undeleted entry %s", resource, entry)
}

// unappliedSpec returns a sentence for each way in which a returned claim differs from the one that its StatefulSet would create.
func (v *survey) unappliedSpec() (text string) {
	for _, w := range v.workloads {
		templates, _, _ := unstructured.NestedSlice(w.Object, "spec", "volumeClaimTemplates")
		for _, template := range templates {
			own := set{ref: w.ref, Templates: []string{core.StringAt(template, "metadata", "name")}}
			if i := slices.IndexFunc(v.claims, func(c liveClaim) bool { return own.uses(c.ref) }); i >= 0 {
				text += describeUnapplied(v.claims[i].live, template)
			}
		}
	}
	return text
}

func describeUnapplied(claim *unstructured.Unstructured, template any) (text string) {
	for _, path := range [][]string{{"spec", "storageClassName"}, {"spec", "resources", "requests", "storage"}} {
		if has, wanted := core.StringAt(claim.Object, path...), core.StringAt(template, path...); wanted != "" && wanted != has {
			text += fmt.Sprintf(". The %s %s does not apply, because PVC %s keeps %q", path[len(path)-1], wanted, claim.GetName(), has)
		}
	}
	return text
}
