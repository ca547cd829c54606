package confine

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/store/seal"
)

// Whoever writes an environment, its settings or its packs decides which code gets the secrets that they link to, and where that code
// stores its state. Each of these authors therefore needs the right to those secrets, at the write and at every run.

// maxAuthors limits the authors that are recorded for one resource.
const maxAuthors = 32

// hasAuthors reports whether the authors of a type's resources are recorded.
func hasAuthors(resourceType string) bool {
	return core.IsEnvironment(resourceType) || application.IsRecipePack(resourceType) || recipeconfig.IsSettings(resourceType)
}

// CheckLink implements [recipeconfig.Policy]. The authors of an environment include those of the Terraform settings in its own group.
func (p *Policy) CheckLink(ctx context.Context, holder core.Resource, target core.ID) error {
	own := !application.IsRecipePack(holder.ID.Type())
	if err := p.checkAuthors(ctx, holder, target, own); err != nil || !core.IsEnvironment(holder.ID.Type()) {
		return err
	}
	for _, id := range recipeconfig.SettingsOf(propertiesOf(holder)) {
		if !strings.EqualFold(id.Type(), recipeconfig.TypeTerraformSettings) || !id.Scope().Equal(holder.ID.Scope()) || id.Equal(target) {
			continue
		}
		settings, _, err := p.Store.Get(ctx, id)
		if err == nil {
			err = p.checkAuthors(ctx, settings, target, false)
		}
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	return nil
}

// checkAuthors refuses a link if an author of holder may not read the secrets of the link's target. own is false if the link is in another
// resource than holder.
func (p *Policy) checkAuthors(ctx context.Context, holder core.Resource, target core.ID, own bool) error {
	authors, err := authorsOf(holder)
	if err != nil {
		return err
	}
	for _, author := range authors {
		identity, err := identityOf(author)
		if err != nil {
			return err
		}
		allowed, err := p.May(ctx, identity, auth.Access{Verb: auth.Secrets, ID: target})
		if err == nil && !allowed {
			allowed, err = p.excuses(ctx, author, identity, holder.ID, target, own)
		}
		switch {
		case err != nil:
			return err
		case !allowed && author.Assumed:
			return core.Errorf(core.CodeForbidden, "%[1]s wrote %[2]s with an earlier version, and is not known to have access to the "+
				"secrets of %[3]s that the recipe gets: give %[1]s the role Contributor at %[3]s and have them write %[4]s again, "+
				"or have root review and write it when %[1]s is no Owner by name",
				identity.Principal(), holder.ID, target, holder.ID.Name()).WithTarget(target.String())
		case !allowed:
			return core.Errorf(core.CodeForbidden, "%[1]s has written %[2]s, and may not read the secrets of %[3]s that the recipe gets: "+
				"give %[1]s the role Contributor at %[3]s, or remove their role Owner and have root or an Owner with that role write %[4]s again",
				identity.Principal(), holder.ID, target, holder.ID.Name()).WithTarget(target.String())
		}
	}
	return nil
}

// excuses reports whether a link stays allowed although the stored identity of an author may not read the secrets of its target. The
// runs of a team must not fail when one of its members leaves. So for an author who can no longer change holder, it is enough to have
// had the right at the time of the write, and such an author is ignored for a link that is in another resource than holder.
func (p *Policy) excuses(ctx context.Context, author resource.Author, who auth.Identity, holder, target core.ID, own bool) (bool, error) {
	secrets, govern := auth.Access{Verb: auth.Secrets, ID: target}, auth.Access{Verb: auth.Govern, ID: holder}
	had := slices.ContainsFunc(author.Links, target.Equal)
	governs, err := p.May(ctx, who, govern)
	switch {
	case err != nil:
		return false, err
	case !author.Assumed:
		return !governs && (had || !own), nil
	// The groups of an assumed author are unknown. They may give the right, and they may make an Owner of one who seems to have left.
	case had && governs:
		return p.anyGroupMay(ctx, secrets)
	case had:
		return true, nil
	case governs:
		return false, nil
	case target.Scope().Equal(holder.Scope()):
		return true, nil
	case own, application.IsRecipePack(target.Type()):
		return false, nil
	}
	if allowed, err := p.anyGroupMay(ctx, secrets); allowed || err != nil {
		return allowed, err
	}
	governs, err = p.anyGroupMay(ctx, govern)
	return !governs, err
}

func (p *Policy) anyGroupMay(ctx context.Context, a auth.Access) (bool, error) {
	if p.AnyGroupMay == nil {
		return false, nil
	}
	return p.AnyGroupMay(ctx, a)
}

// authorsOf returns the authors of a resource. For one that an earlier release stored, only its last writer's name is known.
// That release required the right to the secrets of every link in a request, except for recipe packs.
func authorsOf(r core.Resource) ([]resource.Author, error) {
	status, err := resource.ReadStatus(r)
	name := r.SystemData.LastModifiedBy
	if a := status.Authorship; err != nil || a.Authors != nil || a.Writers != resource.WritersOthers || name == "" {
		return a.Authors, err
	}
	identity, err := json.Marshal(auth.Identity{Name: name})
	links := slices.DeleteFunc(linksOf(r), func(id core.ID) bool { return application.IsRecipePack(id.Type()) })
	return []resource.Author{{Identity: identity, Links: links, Assumed: true}}, err
}

func identityOf(author resource.Author) (identity auth.Identity, err error) {
	err = json.Unmarshal(author.Identity, &identity)
	return identity, err
}

// authorsAfter returns the authors of a resource after a write. The writer is nil for the server itself. Only root, or a
// writer who may be an author and takes their place, removes authors.
func (p *Policy) authorsAfter(ctx context.Context, writer *auth.Identity, root bool, c resource.Change) ([]resource.Author, error) {
	before, err := authorsOf(c.Stored)
	if err != nil || writer == nil {
		return append([]resource.Author{}, before...), err
	}
	others, remaining, err := p.otherAuthors(ctx, before, writer.Name, c)
	if err != nil || root {
		return remaining, err
	}
	author, err := p.newAuthor(ctx, *writer, c)
	if err != nil {
		return nil, err
	}
	err = p.checkWriter(ctx, *writer, author, c.Next)
	unchanged := !c.Stored.ID.IsZero() && bytes.Equal(c.Stored.Properties, c.Next.Properties)
	if unchanged && core.IsCode(err, core.CodeForbidden) {
		remaining, err = others, nil
	}
	if err != nil || unchanged && len(remaining) == len(before) {
		return remaining, err // A write that neither changes the properties nor replaces an author makes no author.
	}
	return append(remaining[max(0, len(remaining)+1-maxAuthors):], author), nil
}

// otherAuthors returns the authors other than the writer, and those of them who remain after the write. They remain while they can
// change the resource, since the writer may not have looked at their work. An assumed author may do so through a group, and
// therefore also remains if the write adds a link.
func (p *Policy) otherAuthors(ctx context.Context, authors []resource.Author, writer string, c resource.Change) (
	others, remaining []resource.Author, err error,
) {
	stored := linksOf(c.Stored)
	addsLink := slices.ContainsFunc(linksOf(c.Next), func(id core.ID) bool { return !slices.ContainsFunc(stored, id.Equal) })
	others, remaining = []resource.Author{}, []resource.Author{}
	for _, author := range authors {
		identity, err := identityOf(author)
		if err != nil {
			return nil, nil, err
		}
		if identity.Name == writer {
			continue
		}
		governs, err := p.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: c.Next.ID})
		if err != nil {
			return nil, nil, err
		}
		if others = append(others, author); governs || author.Assumed && addsLink {
			remaining = append(remaining, author)
		}
	}
	return others, remaining, nil
}

// newAuthor returns the record of a writer, with the old and new links whose secrets they may read.
func (p *Policy) newAuthor(ctx context.Context, writer auth.Identity, c resource.Change) (author resource.Author, err error) {
	for _, id := range append(linksOf(c.Next), linksOf(c.Stored)...) {
		allowed, err := p.May(ctx, writer, auth.Access{Verb: auth.Secrets, ID: id})
		if err != nil {
			return author, err
		}
		if allowed && !slices.ContainsFunc(author.Links, id.Equal) {
			author.Links = append(author.Links, id)
		}
	}
	author.Identity, err = json.Marshal(writer)
	return author, err
}

// checkWriter refuses a write that leaves a link to secrets which the writer may not read. Unlike the check of a request's
// body, it also covers the links that a patch, a preview or a rollout does not mention.
func (p *Policy) checkWriter(ctx context.Context, writer auth.Identity, author resource.Author, next core.Resource) error {
	for _, id := range linksOf(next) {
		if slices.ContainsFunc(author.Links, id.Equal) {
			continue
		}
		if err := p.refuseSealed(ctx, writer, next.ID, id); err != nil {
			return err
		}
	}
	return nil
}

// refuseSealed returns the error for a link by a writer who may not read the secrets of its target. It returns nil if the target is a
// recipe pack without sealed values.
func (p *Policy) refuseSealed(ctx context.Context, writer auth.Identity, holder, target core.ID) error {
	if application.IsRecipePack(target.Type()) {
		pack, _, err := p.Store.Get(ctx, target)
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
		if !bytes.Contains(pack.Properties, []byte(seal.Envelope)) {
			return nil
		}
	}
	return core.Errorf(core.CodeForbidden, "%s refers to %s, whose secrets its recipes get and %s may not read: "+
		"ask an owner for the role Contributor at that scope, or remove the reference", holder.Name(), target, writer.Principal()).
		WithTarget(target.String())
}

// linksOf returns the resources whose secrets an environment or settings may open.
func linksOf(r core.Resource) (ids []core.ID) {
	if application.IsRecipePack(r.ID.Type()) {
		return nil
	}
	properties := propertiesOf(r)
	for _, link := range auth.Links(properties) {
		if link.Verb == auth.Secrets {
			ids = append(ids, link.ID)
		}
	}
	packs, _ := properties["recipePacks"].([]any)
	for _, v := range packs {
		if ref, _ := v.(string); ref != "" && core.IsEnvironment(r.ID.Type()) {
			ids = append(ids, recipe.PackID(r.ID, ref))
		}
	}
	return ids
}

func propertiesOf(r core.Resource) (properties map[string]any) {
	_ = json.Unmarshal(r.Properties, &properties) // Unreadable properties have no links that a run could follow.
	return properties
}

// AuthorsGovern reports whether all authors of an environment may also change something that it refers to.
func (p *Policy) AuthorsGovern(ctx context.Context, environment core.Resource, target core.ID) (bool, error) {
	authors, err := authorsOf(environment)
	if err != nil {
		return false, nil
	}
	for _, author := range authors {
		identity, err := identityOf(author)
		if err != nil {
			return false, nil
		}
		if governs, err := p.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: target}); err != nil || !governs {
			return false, err
		}
	}
	return true, nil
}
