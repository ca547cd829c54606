package resource

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/recoverywindow"
	"github.com/radial-project/radial/internal/core"
)

// Where data is kept, a deleted Recipe waits neither for the users of its database nor for the approval of its deletion. The resource waits
// instead, as a pending deletion: it is retained, and keeps the consent for other namespaces. The controller repeats the deletion when the
// users have changed, and package plan does once it is approved.

// IsPendingDeletion reports whether a resource is retained only because the deletion that its Recipe asked for has to wait.
func IsPendingDeletion(r core.Resource) bool {
	return r.Owner.Kind == "Recipe" && IsRetained(r) && r.Tags[radapp.TagPendingDeletion] != ""
}

// requestedTags returns the tags of a resource without those that mark a pending deletion.
func requestedTags(r core.Resource) map[string]string {
	if !IsPendingDeletion(r) {
		return r.Tags
	}
	tags := maps.Clone(r.Tags)
	delete(tags, radapp.TagRetained)
	unmarkPending(tags)
	return tags
}

// unmarkPending removes the tags that tell a pending deletion from a resource that is retained for good.
func unmarkPending(tags map[string]string) {
	delete(tags, radapp.TagPendingDeletion)
	delete(tags, radapp.TagUsedBy)
	delete(tags, radapp.TagUsedUntil)
}

// releasesRecipe reports whether the deletion is that of a Recipe which must not wait for an approval.
func (m *removal) releasesRecipe(ctx context.Context) (bool, error) {
	r := m.Stored
	if m.req.NamespaceUID == "" || r.Owner.Kind != "Recipe" || r.Owner.UID != m.Delete.OwnerUID || r.Environment.IsZero() {
		return false, nil
	}
	if IsPendingDeletion(r) {
		return true, nil
	}

	environment, err := m.p.find(ctx, r.Environment)
	settings, _ := recoverywindow.Read(environment.Properties, 0) // They were validated.
	return settings.KeepData, err
}

// postpone makes a deletion a pending one. use has the tags that say what it waits for, and none if that is an approval.
func (m *removal) postpone(use map[string]string) error {
	m.Clearance = nil
	tags := retainedTags(m.Stored, m.p.Now())
	unmarkPending(tags)
	tags[radapp.TagPendingDeletion] = m.req.NamespaceUID
	maps.Copy(tags, use)
	return m.keepWithTags(tags)
}

// tagsOfUse returns the tags of a database that outlives its Recipe because it is in use, and none for any other resource.
func (m *removal) tagsOfUse(ctx context.Context) (map[string]string, error) {
	r, now := m.Stored, m.p.Now()
	if !m.Releases || m.req.UsedBy == "" || r.State == core.StateDeleting {
		return nil, nil
	}

	settings, err := m.p.RecoverySettings(ctx, r.Environment)
	if err != nil {
		return nil, err
	}
	holdsData, err := m.p.HoldsData(ctx, r)
	if err != nil {
		return nil, err
	}
	status, err := ReadStatus(r)
	if err != nil {
		return nil, err
	}
	if !settings.KeepsRemovedData() || !holdsData || !(status.IsProvisioned() || m.p.IsExternal(r)) {
		return nil, nil
	}

	tags := map[string]string{radapp.TagUsedBy: core.Truncate(m.req.UsedBy, arm.MaxUsedBy)}
	if m.req.OneWindow {
		end := cmp.Or(abandonment.RetainedAt(r), now).Add(settings.Window).Truncate(time.Second)
		if !now.Before(end) {
			return nil, nil
		}
		tags[radapp.TagUsedUntil] = end.UTC().Format(time.RFC3339)
	}
	return tags, nil
}

// MayTakeBack reports whether a Recipe in the namespace with a uid may end a pending deletion. A later namespace of the same name may be
// another tenant's, so it gets only a resource of which nothing has outlived the earlier one.
func (p *Provider) MayTakeBack(ctx context.Context, r core.Resource, namespaceUID string) (bool, error) {
	if namespaceUID == r.Tags[radapp.TagPendingDeletion] {
		return true, nil
	}

	data, err := abandonment.Of(r)
	if err != nil {
		return false, err
	}
	outputs, err := p.Store.Outputs(ctx, r.ID)
	hasOutlivedIt := func(o core.Output) bool { return o.Managed && !IsBesideOwner(r, o.ID) }
	isOutside := func(s abandonment.Store) bool { return s.Outside }
	return !slices.ContainsFunc(outputs, hasOutlivedIt) && !slices.ContainsFunc(data.Stores(), isOutside), err
}

// IsBesideOwner reports whether an id is that of a Kubernetes object in the namespace of a resource's owner.
func IsBesideOwner(r core.Resource, id core.ID) bool {
	return strings.EqualFold(id.Plane.Type, "kubernetes") && core.SameCluster(id.Plane.Name, r.Owner.Cluster) &&
		len(id.Scopes) > 0 && id.Scopes[0].Name == r.Owner.Namespace
}

// checkTakeBack checks a write that gives a pending deletion another owner. A request that names no uid counts as one of a later
// namespace.
func (w *write) checkTakeBack(ctx context.Context) error {
	r, uid := w.Stored, w.req.NamespaceUID
	if !IsPendingDeletion(r) {
		return nil
	}

	w.TakesBack = uid == r.Tags[radapp.TagPendingDeletion]
	may, err := w.p.MayTakeBack(ctx, r, uid)
	if err != nil {
		return err
	}
	if may {
		return nil
	}
	return core.Errorf(core.CodeUndeletionRefused, "%s is not provisioned, because it still has the data of an earlier namespace %s, "+
		"which was deleted. Have its deletion approved (`radial why %s` names the plan). An Owner of the environment can then bring the data "+
		"back with `radial recovery undelete`, or purge it", r.ID.Name(), r.Owner.Namespace, r.ID).WithTarget(r.ID.String())
}
