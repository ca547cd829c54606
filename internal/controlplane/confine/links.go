package confine

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/resource"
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

// checkAuthors refuses a link if an author of holder may not read the secrets of its target. The runs of a team must not fail
// when one of its members leaves, so an author who can no longer change holder needs the right only to have had it. With
// own false, the link is not holder's own, and such an author does not count.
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
		if err == nil && !allowed && (!own || author.Assumed || slices.ContainsFunc(author.Links, target.Equal)) {
			var governs bool
			governs, err = p.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: holder.ID})
			allowed = !governs
		}
		if err != nil {
			return err
		}
		if !allowed {
			return core.Errorf(core.CodeForbidden, "%[1]s has written %[2]s, and may not read the secrets of %[3]s that the recipe gets: "+
				"give %[1]s the role Contributor at %[3]s, or remove their role Owner and write %[4]s again",
				identity.Principal(), holder.ID, target, holder.ID.Name()).WithTarget(target.String())
		}
	}
	return nil
}

// authorsOf returns the authors of a resource. For one that an earlier release stored, only its last writer's name is known.
func authorsOf(r core.Resource) ([]resource.Author, error) {
	status, err := resource.ReadStatus(r)
	name := r.SystemData.LastModifiedBy
	if a := status.Authorship; err != nil || a.Authors != nil || a.Writers != resource.WritersOthers || name == "" {
		return a.Authors, err
	}
	identity, err := json.Marshal(auth.Identity{Name: name})
	return []resource.Author{{Identity: identity, Assumed: true}}, err
}

func identityOf(author resource.Author) (identity auth.Identity, err error) {
	err = json.Unmarshal(author.Identity, &identity)
	return identity, err
}

// authorsAfter returns the authors of a resource after a write. The writer is nil for root and for the server itself.
// Earlier authors remain while they can change the resource, since a later writer may not have looked at their work.
func (p *Policy) authorsAfter(ctx context.Context, writer *auth.Identity, c resource.Change) ([]resource.Author, error) {
	before, err := authorsOf(c.Stored)
	if err != nil {
		return nil, err
	}
	if !c.Stored.ID.IsZero() && bytes.Equal(c.Stored.Properties, c.Next.Properties) {
		writer = nil
	}
	authors := []resource.Author{}
	for _, author := range before {
		identity, err := identityOf(author)
		if err != nil {
			return nil, err
		}
		governs, err := p.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: c.Next.ID})
		if err != nil {
			return nil, err
		}
		if governs && (writer == nil || writer.Name != identity.Name) {
			authors = append(authors, author)
		}
	}
	if writer == nil {
		return authors, nil
	}
	author, err := p.newAuthor(ctx, *writer, c)
	return append(authors[max(0, len(authors)+1-maxAuthors):], author), err
}

// newAuthor refuses a write that leaves a link to secrets which the writer may not read. Unlike the check of a request's
// body, it also covers the links that a patch, a preview or a rollout does not mention.
func (p *Policy) newAuthor(ctx context.Context, writer auth.Identity, c resource.Change) (author resource.Author, err error) {
	links := linksOf(c.Next)
	for i, id := range append(links, linksOf(c.Stored)...) {
		allowed, err := p.May(ctx, writer, auth.Access{Verb: auth.Secrets, ID: id})
		switch {
		case err != nil:
			return author, err
		case allowed && !slices.ContainsFunc(author.Links, id.Equal):
			author.Links = append(author.Links, id)
		case !allowed && i < len(links):
			if err := p.refuseSealed(ctx, writer, c.Next.ID, id); err != nil {
				return author, err
			}
		}
	}
	author.Identity, err = json.Marshal(writer)
	return author, err
}

// refuseSealed returns the error for a link by a writer who may not read the secrets of its target. It returns nil for a
// recipe pack without any.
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
		if ref, _ := v.(string); ref != "" && recipe.UsesPacks(r.ID.Type()) {
			ids = append(ids, recipe.PackID(r.ID, ref))
		}
	}
	return ids
}

func propertiesOf(r core.Resource) (properties map[string]any) {
	_ = json.Unmarshal(r.Properties, &properties) // Unreadable properties have no links that a run could follow.
	return properties
}
