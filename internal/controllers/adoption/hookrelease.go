package adoption

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/radapp"
)

// Helm does not mark a hook with its release, and the controller may not list Secrets. It therefore collects likely names, and
// looks for the Job among the hooks that their revisions record.

const annotationArgoHook = "argocd.argoproj.io/hook"

// hookOperations maps the status of a revision to the operation whose hooks Helm runs during it.
var hookOperations = map[string]string{
	"pending-install": "install", "pending-upgrade": "upgrade", "pending-rollback": "rollback", "uninstalling": "delete",
}

// hook is what a pass knows about a hook Job that waits for its start. It is zero for every other workload.
type hook struct {
	// events are those of the annotation, in lower case.
	events []string
	byArgo bool
	// revision is the Helm revision that waits for the Job, if it was found, and changes is what it does to Recipes.
	revision *helmRevision
	changes  map[client.ObjectKey]recipeChange
}

// runsAt reports whether the hook is one of its revision's stage "pre" or "post". It may be one of both.
func (h hook) runsAt(stage string) bool {
	return h.revision != nil && slices.Contains(h.events, stage+"-"+hookOperations[h.revision.status()])
}

// specAfterRelease returns the spec that a Recipe has once the hook's release has written it. For other workloads, that is its own.
func (h hook) specAfterRelease(recipe *radapp.Recipe) specDigest {
	spec := fieldsOf(recipe.Spec)
	if h.runsAt("pre") {
		spec = h.changes[client.ObjectKeyFromObject(recipe)].appliedTo(spec)
	}
	return digestOf(spec, recipe.Namespace)
}

// followsChange reports whether the hook runs after its release has changed a Recipe since the last deployed revision.
func (h hook) followsChange(recipe *radapp.Recipe) bool {
	if radapp.IsHook(recipe.Annotations) {
		return !recipe.CreationTimestamp.Before(&h.revision.CreationTimestamp)
	}

	change := h.changes[client.ObjectKeyFromObject(recipe)]
	if !h.runsAt("post") || change.desired == nil || change.missingFrom(fieldsOf(recipe.Spec)) {
		return false
	}
	if len(change.earlier) == 0 {
		return true
	}

	deployed := change.earlier[len(change.earlier)-1]
	return digestOf(deployed, recipe.Namespace).Inputs != digestOf(change.desired, recipe.Namespace).Inputs
}

// findHook finds out whether the Job is a hook that waits for its start, and whether its release still waits for it.
func (p *pass) findHook(ctx context.Context) error {
	events := cmp.Or(p.current.Annotations[annotationHelmHook], p.current.Annotations[annotationArgoHook])
	if events == "" || p.recallHookFailure() || !p.current.held() {
		return nil
	}
	if err := p.refresh(ctx); err != nil {
		return err
	}

	w := p.current
	byArgo := w.writtenBy("argocd")
	byHelm := w.Annotations[annotationHelmHook] != "" && !w.writtenBy("kubectl") && !w.writtenBy("kustomize-controller")
	if !w.held() || w.jobStarted() || w.jobWasSuspended() || (!byArgo && !byHelm) {
		return nil
	}

	if byArgo {
		p.hook = hook{events: hookEvents(cmp.Or(w.Annotations[annotationArgoHook], events)), byArgo: true}
		return nil
	}
	p.hook = hook{events: hookEvents(events)}
	if err := p.findHookRelease(ctx); err != nil {
		return fmt.Errorf("cannot read the Helm release of the hook: %w", err)
	}
	return p.confirmRecipes(ctx)
}

func hookEvents(annotation string) []string {
	return strings.Fields(strings.ToLower(strings.ReplaceAll(annotation, ",", " ")))
}

// writtenBy reports whether the name of a manager of the pod template starts with tool.
func (w *Snapshot) writtenBy(tool string) bool {
	return slices.ContainsFunc(writersOf(w, w.kind.template), func(m metav1.ManagedFieldsEntry) bool {
		return strings.HasPrefix(m.Manager, tool)
	})
}

// findHookRelease sets the revision that waits for the hook, or fails the hook if its release has moved on. A hook whose release
// cannot be found is left to start.
func (p *pass) findHookRelease(ctx context.Context) error {
	s := p.session
	if s.hookRelease.name == "" { // Each pass searches again, because the Recipe that ends the hold may be the first trace.
		id, err := p.searchHookRelease(ctx)
		if id.name == "" || err != nil {
			return err
		}
		s.hookRelease = id
	}

	history := p.r.helmHistory(s.hookRelease)
	revision, err := history.awaiting(ctx, p.current, p.r.now())
	if err != nil {
		return err
	}
	if revision == nil {
		p.refuseHook(radapp.ReasonHookAbandoned, fmt.Sprintf(
			"Helm release %s failed, was rolled back or was removed while this hook was held, so the hook never starts", s.hookRelease.name))
		return nil
	}

	p.report.requeueWithin(helmRecheck)
	p.hook.revision = revision
	if revision.pending() {
		p.hook.changes, err = history.recipeChanges(ctx, revision)
	}
	return err
}

// searchHookRelease returns the release that has created the Job, or the zero id.
func (p *pass) searchHookRelease(ctx context.Context) (helmReleaseID, error) {
	tried := map[helmReleaseID]bool{{}: true}
	for _, find := range []func(context.Context) ([]helmReleaseID, error){p.relatedReleases, p.releasesInNamespace, p.releasesInName} {
		candidates, err := find(ctx)
		if err != nil {
			return helmReleaseID{}, err
		}

		for _, id := range candidates {
			if tried[id] {
				continue
			}
			tried[id] = true
			if created, err := p.r.helmHistory(id).created(ctx, p.current, p.r.now()); created || err != nil {
				return id, err
			}
		}
	}
	return helmReleaseID{}, nil
}

// relatedReleases returns the releases of the Job's Recipes, and those that its customary labels name.
func (p *pass) relatedReleases(context.Context) (ids []helmReleaseID, _ error) {
	for _, v := range p.recipes {
		if v.recipe != nil && v.key.Namespace == p.key.Namespace {
			ids = append(ids, helmReleaseOf(v.recipe))
		}
	}

	w := p.current
	for _, labels := range []map[string]string{w.Labels, w.template.Labels} {
		ids = append(ids, w.releaseNamed(labels["app.kubernetes.io/instance"]), w.releaseNamed(labels["release"]))
	}
	return ids, nil
}

// releasesInNamespace returns the releases of the workloads beside the Job.
func (p *pass) releasesInNamespace(ctx context.Context) (ids []helmReleaseID, _ error) {
	for _, kind := range kinds {
		var list metav1.PartialObjectMetadataList
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		err := p.r.Reader.List(ctx, &list, client.InNamespace(p.key.Namespace), client.MatchingLabels{managedByLabel: "Helm"})
		if err != nil && !apierrors.IsForbidden(err) {
			return nil, err
		}

		for i := range list.Items {
			ids = append(ids, helmReleaseOf(&list.Items[i]))
		}
	}
	return ids, nil
}

// releasesInName returns the new releases that are named like the namespace, or like the start of the Job's name. Before its first
// hooks have run, a release has no other objects.
func (p *pass) releasesInName(ctx context.Context) (ids []helmReleaseID, _ error) {
	names := []string{p.key.Namespace}
	for i, c := range p.key.Name {
		if c == '-' {
			names = append(names, p.key.Name[:i])
		}
	}

	for _, name := range names {
		history := helmHistory{reader: p.r.Reader, id: p.current.releaseNamed(name)}
		first, err := history.revision(ctx, 1)
		if err != nil {
			return nil, err
		}
		if first != nil {
			ids = append(ids, history.id)
		}
	}
	return ids, nil
}

func (w *Snapshot) releaseNamed(name string) helmReleaseID {
	return helmReleaseID{w.Namespace, name, w.Labels[labelFluxNamespace]}.orZero()
}

// awaiting returns the newest revision if it waits for a hook Job, and nil otherwise.
func (h *helmHistory) awaiting(ctx context.Context, job *Snapshot, now time.Time) (*helmRevision, error) {
	latest, err := h.latest(ctx, now)
	if latest == nil || err != nil {
		return nil, err
	}

	record, err := h.read(ctx, latest)
	if err != nil || !record.awaits(job.Name, latest.status()) {
		return nil, err
	}
	return latest, nil
}

// created reports whether a revision of the release was running a hook of the Job's name when the Job was created.
func (h *helmHistory) created(ctx context.Context, job *Snapshot, now time.Time) (bool, error) {
	latest, err := h.latest(ctx, now)
	if latest == nil || err != nil {
		return false, err
	}

	createdAt := job.CreationTimestamp.Time
	for v, err := range h.revisions(ctx, latest) {
		if err != nil {
			return false, err
		}
		record, err := h.read(ctx, v)
		if err != nil {
			return false, err
		}

		wasActive := record.awaits(job.Name, v.status()) || !lastWrite(v.ManagedFields).Before(createdAt)
		if wasActive && slices.ContainsFunc(record.Hooks, func(k helmHookRecord) bool { return k.isJob(job.Name) }) {
			return true, nil
		}
		if v.CreationTimestamp.Time.Before(createdAt) {
			break
		}
	}
	return false, nil
}

// helmHookRecord is a hook in a revision. Helm stores the phase Running before it creates the hook's object.
type helmHookRecord struct {
	Kind     string   `json:"kind"`
	Name     string   `json:"name"`
	Events   []string `json:"events"`
	Manifest string   `json:"manifest"`
	LastRun  struct {
		Phase string `json:"phase"`
	} `json:"last_run"`
}

func (k helmHookRecord) isJob(name string) bool { return k.Kind == jobKind.Kind && k.Name == name }

// withHooks returns the record with its hooks among the objects of its manifest.
func (r helmRecord) withHooks() helmRecord {
	documents := []string{r.Manifest}
	for _, k := range r.Hooks {
		documents = append(documents, k.Manifest)
	}
	r.Manifest = strings.Join(documents, "\n---\n")
	return r
}

// awaits reports whether a revision with the given status waits for a hook Job. A rollback copies the phases of its target, so the
// hook's events must fit the status too.
func (r helmRecord) awaits(job, status string) bool {
	operation := cmp.Or(hookOperations[status], "test")
	return slices.ContainsFunc(r.Hooks, func(k helmHookRecord) bool {
		isDue := slices.ContainsFunc(k.Events, func(e string) bool { return strings.HasSuffix(e, operation) })
		return k.isJob(job) && k.LastRun.Phase == "Running" && isDue
	})
}
