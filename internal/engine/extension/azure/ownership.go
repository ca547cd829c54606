package azure

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
)

// These are the tags that Radial reads. Azure allows no slash in their names.
const (
	// OwnerTag marks a resource that Radial has created. Its value is the ID of the stack or resource that owns it, or one of
	// the marks for a resource without an owner.
	OwnerTag = "radapp.io-owner"
	// policyTag with the value Retain, or protectTag with the value true, prevents the deletion of a resource.
	policyTag  = "radapp.io-deletion-policy"
	protectTag = "radapp.io-protect"
)

// These begin the marks of resources without an owner. Any stack may take over the first kind, and only the former owner the second.
const (
	markNone   = "none"
	markFormer = "formerly "
)

// These begin the UID of a resource that an owner has made, which ends in its time of creation if Azure tells that. They say
// whether the resource has the owner's mark.
const (
	uidMarked   = "marked@"
	uidUnmarked = "unmarked@"
)

// markFor returns the mark of an owner. The value of a tag has at most 256 characters.
func markFor(owner core.ID) string {
	text := owner.String()
	if len(text) > 240 {
		return core.TruncateRunes(text, 200) + digest(nil, owner.Key())
	}
	return text
}

func tagsOf(resource map[string]any) map[string]any {
	tags, _ := resource["tags"].(map[string]any)
	return tags
}

func tagOf(resource map[string]any, name string) string {
	_, v := field(tagsOf(resource), name)
	text, _ := v.(string)
	return text
}

// withoutMark returns a resource as templates see it, which must not copy the mark with its other tags.
func withoutMark(resource map[string]any) map[string]any {
	name, mark := field(tagsOf(resource), OwnerTag)
	if mark == nil && !isUnreadable(resource) {
		return resource
	}
	resource = maps.Clone(resource)
	if delete(resource, fieldUnreadable); mark != nil {
		tags := maps.Clone(tagsOf(resource))
		delete(tags, name)
		resource["tags"] = tags
	}
	return resource
}

// isKeptTag reports whether a tag survives a template that does not declare it, because it prevents a deletion or is the portal's.
func isKeptTag(name string) bool {
	name = strings.ToLower(name)
	return name == policyTag || name == protectTag || strings.HasPrefix(name, "hidden-")
}

func isOwned(mark string) bool { return strings.HasPrefix(mark, "/") }

func isOwner(mark string, owner core.ID) bool {
	return !owner.IsZero() && strings.EqualFold(mark, markFor(owner))
}

func isStack(owner core.ID) bool {
	return strings.EqualFold(owner.Type(), "Microsoft.Resources/deploymentStacks")
}

func mayTakeOver(mark string, owner core.ID) bool {
	return isStack(owner) && strings.HasPrefix(mark, markNone) || strings.EqualFold(mark, markFormer+markFor(owner))
}

// createdAt returns when a resource was created, in Azure's own text, or "" if it does not say. Radial never compares it with a
// clock. It only tells a resource from a later one of the same name, as a UID would.
func createdAt(live map[string]any) string {
	at := cmp.Or(core.StringAt(live, "systemData", "createdAt"), core.StringAt(live, "properties", "createdOn"),
		core.StringAt(live, "properties", "createdAt"), core.StringAt(live, "properties", "creationTime"),
		core.StringAt(live, "properties", "creationDate"))
	if strings.HasPrefix(at, "0001-") { // This is the zero time.
		return ""
	}
	return at
}

// uidOf returns the UID of a resource that an owner has made.
func uidOf(live map[string]any) string {
	if tagOf(live, OwnerTag) != "" {
		return uidMarked + createdAt(live)
	}
	return uidUnmarked + createdAt(live)
}

// origin says how a live resource relates to the owner of a reference.
type origin int

const (
	// foreign means that someone else has made the resource.
	foreign origin = iota
	made
	// ownedByOther means that it has the mark of another owner.
	ownedByOther
	// markRemoved means that the owner has made one of this name, and that this one lacks its mark.
	markRemoved
	// replaced means that the owner has made one of this name with its mark, and that this is another.
	replaced
	// maybeReplaced means that the owner has made one of this name without a mark, and that this one has another time of creation.
	maybeReplaced
	// unproven means that a creation was interrupted, and that Azure does not say who has made the resource.
	unproven
)

// keepMaybeReplaced is why a resource of the origin maybeReplaced is left. It is not reported as gone, because some types change
// their time of creation.
const keepMaybeReplaced deletion.Keep = "Azure reports another time of creation for it, so somebody may have made it again"

// originOf weighs the mark of a live resource and the evidence in its reference.
func (t *Target) originOf(live map[string]any, ref extension.Ref) origin {
	id, _ := azureid.ARMID(ref.ID)
	facts, mark := address{id: id}.facts(), tagOf(live, OwnerTag)
	// Earlier releases have recorded the mark of a parent, which some children without tags show.
	hadMark := strings.HasPrefix(ref.UID, uidMarked) && !facts.has(noTags)
	_, was, _ := strings.Cut(ref.UID, "@")
	another := was != "" && createdAt(live) != "" && was != createdAt(live) && !facts.has(grantsAccess|alwaysExists)
	switch {
	case isOwner(mark, ref.Owner):
		return made
	case isOwned(mark):
		return ownedByOther
	case another && hadMark:
		return replaced
	case another:
		return maybeReplaced
	case hadMark, ref.UID != "" && mark != "":
		return markRemoved
	case ref.UID != "":
		return made
	case ref.Requested.IsZero() || mark != "" || live["tags"] != nil: // With tags, it would have the mark.
		return foreign
	}
	o := t.creatorOf(live)
	if o == unproven && facts.has(grantsAccess) { // Its GUID was free when it was requested, and a role that is left behind does harm.
		return made
	}
	return o
}

// creatorOf tells whether Azure names this identity as the creator of a resource.
func (t *Target) creatorOf(live map[string]any) origin {
	t.stateMu.Lock()
	principal := t.objectID
	t.stateMu.Unlock()
	creator := core.StringAt(live, "systemData", "createdBy")
	if creator == "" && principal != "" {
		creator = core.StringAt(live, "properties", "createdBy")
	}
	switch {
	case creator == "":
		return unproven
	case strings.EqualFold(creator, t.identity.ClientID), strings.EqualFold(creator, principal):
		return made
	}
	return foreign
}

// ownsParent reports whether a resource is a child or an extension of one that the owner has, or takes over.
func (t *Target) ownsParent(ctx context.Context, a address, owner core.ID) (bool, error) {
	root := a.root()
	if root == "" || root == a.id {
		return false, nil
	}
	if t.hasCreated(root) { // A list may lack a new resource.
		return true, nil
	}
	var parent map[string]any
	var err error
	if a.isExtension() { // The list needs no API version of the parent's provider.
		parent, err = t.findInGroup(ctx, a, root)
	} else {
		parent, err = t.read(ctx, address{root, a.version})
	}
	if r := refusalOf(err); r.status >= 400 && r.status < 500 {
		return false, nil
	}
	mark := tagOf(parent, OwnerTag)
	return isOwner(mark, owner) || mayTakeOver(mark, owner), err
}

// claim decides whether the owner may write a live resource, and whether that makes it the owner's.
func (w *write) claim(ctx context.Context, live map[string]any) error {
	s, mark, facts := &w.state, tagOf(live, OwnerTag), w.facts()
	o := w.originOf(live, s.Ref)
	switch {
	case o == ownedByOther:
		return core.Errorf(core.CodeConflict, "%s belongs to %.300s: %s; if that owner is gone or has deleted it (see `radial recovery list`), "+
			"set the tag %s to %s", w.address, mark, extension.AdviceForOwned(mark),
			OwnerTag, cmp.Or(markFor(w.r.Owner), markNone)).WithTarget(w.id).WithInfo(extension.InfoOwner, mark)
	case w.r.Owner.IsZero():
		s.Ref.UID = ""
	case o == made, mayTakeOver(mark, w.r.Owner), o == markRemoved && s.Ref.UID == uidMarked+createdAt(live) && createdAt(live) != "",
		facts.has(isAction): // The owner's record of an action lets a drift check repeat it. Nothing deletes it.
		s.Adopted = mark != "" && !s.Ref.MayBeMade()
		s.Ref.UID, s.Ref.Requested = cmp.Or(s.Ref.UID, uidOf(live)), time.Time{}
	case mark != "", !facts.has(alwaysExists|singleton) && (facts.has(hasTags) || w.takesTags() && (w.isTopLevel() || live["tags"] != nil)):
		return core.Errorf(core.CodeConflict, "%s exists and was not created for this stack or recipe, so it is not taken over: declare it "+
			"as existing, use another name, or hand it over by setting its tag %s to %s", w.address, OwnerTag, markFor(w.r.Owner)).WithTarget(w.id)
	default:
		return w.claimUntagged(ctx, live, o)
	}
	return nil
}

// claimUntagged is [write.claim] for a resource that has no tags, and that no record shows to be the owner's.
func (w *write) claimUntagged(ctx context.Context, live map[string]any, o origin) error {
	s, facts := &w.state, w.facts()
	inOwn, err := w.ownsParent(ctx, w.address, w.r.Owner)
	if err != nil {
		return err
	}
	var note string
	switch written := w.r.Recorded.Applied != ""; {
	case inOwn && facts.has(alwaysExists), // It is a part of the owner's resource.
		w.r.Inherited && !facts.has(alwaysExists|singleton) && !wasTakenForSetting(w.address),
		o == unproven && (inOwn || w.isShown(live)): // Its name was free when the owner asked for just this resource.
		s.Ref.UID, s.Ref.Requested = uidOf(live), time.Time{}
		return nil
	case facts.has(alwaysExists | singleton), written && wasTakenForSetting(w.address):
	case isUnreadable(live):
		note = "Azure cannot show it, so Radial writes it each time and deletes it only together with its parent"
	case inOwn && (!w.isExtension() || written || w.hasCreatedAbove(w.address)), w.isShown(live):
		note = "it exists already, so Radial uses it and deletes it only together with its parent"
	default:
		return core.Errorf(core.CodeConflict, "%s exists with other values, and nothing shows that it was created for this stack or recipe, "+
			"so it is not taken over: declare it as existing, or use another name", w.address).WithTarget(w.id)
	}
	s.Found, s.Note, s.Ref.UID, s.Ref.Requested = true, note, "", time.Time{}
	return nil
}

// wasTakenForSetting reports whether earlier releases let any owner write a child, because of its name. An owner that has written
// it may go on, even if the table lacks its type.
func wasTakenForSetting(a address) bool {
	kind, name := path.Base(a.kind()), strings.ToLower(path.Base(a.id))
	switch {
	case strings.Count(a.kind(), "/") < 2,
		slices.Contains([]string{"containers", "shares", "tables", "queues", "topics", "databases", "secrets", "subnets"}, kind):
		return false
	}
	return kind == "config" || kind == "configurations" || slices.Contains([]string{"default", "current", "$default"}, name)
}

// takesTags reports whether a request may have tags. ARM's contract gives tags to every resource that needs a location. Whether
// Azure has kept them shows in its answer.
func (w *write) takesTags() bool {
	facts := w.facts()
	return !facts.has(noTags) && (facts.has(hasTags) || w.body["tags"] != nil || w.body["location"] != nil && !w.isExtension())
}
