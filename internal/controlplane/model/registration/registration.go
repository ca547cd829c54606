// Package registration checks and changes the registrations of recipes, and stores their rollouts. The recipe set of a recipe is the
// environment or the recipe pack in which it is registered.
package registration

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/recipes"
)

// Registrations reads and changes the recipes that are registered in recipe sets.
type Registrations struct{ provider *resource.Provider }

// New returns the registrations in a provider's store.
func New(p *resource.Provider) Registrations { return Registrations{p} }

// Proposal is a validated change of a registered recipe. It contains secrets.
type Proposal struct {
	RecipeSet core.ID          `json:"catalog"`
	Change    arm.RecipeChange `json:"change"`
	// Version, if set, is the template that the registration runs after the change, because it follows the server.
	Version string `json:"version,omitempty"`
	// IsUpgrade means that the server has made the proposal, which changes only the version.
	IsUpgrade bool `json:"upgrade,omitempty"`
	// Secrets holds the parameter values that the recipe set would seal.
	Secrets []any `json:"secrets,omitempty"`
	// Sealed names the changed parameters of which the recipe set would seal a part.
	Sealed []string `json:"sealed,omitempty"`
	// Current is false if an earlier release has stored the proposal. It then replaces the values of a chart instead of merging
	// them, and its new source gets the secret values of connections.
	Current bool `json:"current,omitempty"`
	// WholeParameters is as in [arm.RecipeWhatIf].
	WholeParameters bool `json:"wholeParameters,omitempty"`
	// Authorship is what the recipe set would record if the caller registered the change.
	Authorship resource.Authorship `json:"authorship"`
	// Empty means that the change equals the registration.
	Empty bool `json:"empty,omitempty"`
	// From and To describe the template before and after the change. Only [Registrations.Propose] sets them.
	From, To string `json:"-"`
	// Delta lists the changes of parameters, locks, rules and the like, and LostProtection names a protection of data that the change
	// removes. Only [Registrations.Propose] sets them.
	Delta          []arm.PropertyChange `json:"-"`
	LostProtection string               `json:"-"`
}

// addsSecret reports whether the change sets a parameter that the recipe set would seal.
func (p Proposal) addsSecret() bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(p.Change.Parameters)), p.isSecret)
}

func (p Proposal) isSecret(parameter string) bool {
	v := p.Change.Parameters[parameter]
	given, _ := jsonvalue.Encode(jsonvalue.Normalize(v))
	isGiven := func(secret any) bool {
		text, _ := jsonvalue.Encode(jsonvalue.Normalize(secret))
		return bytes.Equal(text, given)
	}
	return v != nil && (slices.Contains(p.Sealed, parameter) || slices.ContainsFunc(p.Secrets, isGiven))
}

// entry is the registration of a recipe in the properties of its recipe set.
type entry struct {
	fields map[string]any
	// kind and path are the names of two fields, which differ between environments and packs.
	kind, path string
	// key is its [recipe.RegistrationKey], and version is set if it follows the server.
	key     string
	version recipe.Version
}

// canonicalRecipe returns ref with its default name and canonical type.
func (c Registrations) canonicalRecipe(ref arm.RecipeRef) arm.RecipeRef {
	if name, ok := c.provider.Types.Canonical(ref.ResourceType); ok {
		ref.ResourceType = name
	}
	ref.Name = cmp.Or(ref.Name, recipe.DefaultName)
	return ref
}

// findRegistration returns the entry of a recipe. Changing it changes props.
func (c Registrations) findRegistration(recipeSet core.Resource, props map[string]any, ref arm.RecipeRef) (entry, error) {
	isPack := recipe.IsPack(recipeSet.ID.Type())
	for resourceType, v := range jsonvalue.Object(props["recipes"]) {
		if c.canonicalRecipe(arm.RecipeRef{ResourceType: resourceType, Name: ref.Name}) != ref {
			continue
		}
		fields, _ := v.(map[string]any)
		key := recipe.RegistrationKey(resourceType, ref.Name)
		if named, _ := fields[ref.Name].(map[string]any); named != nil && !isPack {
			return entry{named, "templateKind", "templatePath", key, recipe.VersionsOf(recipeSet)[key]}, nil
		}
		if fields != nil && isPack && ref.Name == recipe.DefaultName {
			return entry{fields, "kind", "source", key, recipe.VersionsOf(recipeSet)[key]}, nil
		}
	}
	return entry{}, core.Errorf(core.CodeNotFound, "%s has no recipe %.80q for %.200q: register it first",
		recipeSet.ID, ref.Name, ref.ResourceType).WithTarget(recipeSet.ID.String())
}

// text returns the first of the fields that is set.
func (r entry) text(names ...string) string {
	for _, name := range names {
		if s, _ := r.fields[name].(string); s != "" {
			return s
		}
	}
	return ""
}

// template describes the registered template.
func (r entry) template() string {
	path := r.text(r.path, "recipeLocation")
	if recipes.Follows(path) {
		path = r.version.Path
	}
	return strings.TrimSpace(path + " " + r.text("templateVersion"))
}

// runsOnly reports whether the registration follows the server, and all its resources have one template.
func (r entry) runsOnly(path string) bool { return r.version.Path == path && len(r.version.Kept) == 0 }

// apply writes a proposal into the registration, and reports whether that changes the source of its template.
func (r entry) apply(p Proposal) (moved bool) {
	change := p.Change
	if change.TemplateKind != "" {
		r.fields[r.kind] = change.TemplateKind
	}
	if change.TemplatePath != "" {
		moved = !recipe.SameSource(r.text(r.path, "recipeLocation"), change.TemplatePath)
		r.fields[r.path] = change.TemplatePath
	}
	if v := change.TemplateVersion; v != nil && *v == "" {
		delete(r.fields, "templateVersion")
	} else if v != nil {
		r.fields["templateVersion"] = *v
	}
	if change.PlainHTTP != nil {
		r.fields["plainHttp"] = *change.PlainHTTP
	}
	switch {
	case change.ConnectionSecrets != nil:
		r.fields[recipe.FieldConnectionSecrets] = *change.ConnectionSecrets
	case moved && p.Current:
		delete(r.fields, recipe.FieldConnectionSecrets)
	case moved:
		r.fields[recipe.FieldConnectionSecrets] = true
	}
	r.applyParameters(p)
	r.applySettings(change)
	return moved
}

// applySettings writes the fields of a change that concern neither the template nor the values of its parameters.
func (r entry) applySettings(change arm.RecipeChange) {
	r.editNames("lockedParameters", change.LockParameters, change.UnlockParameters)
	r.editNames("unlockedParameters", recipe.TemplateLocks(change.UnlockParameters), nil)
	r.editNames("secretParameters", change.SecretParameters, change.PublicParameters)
	r.editNames("publicParameters", change.PublicParameters, change.SecretParameters)
	if change.Rules != nil {
		r.setOrRemove("rules", jsonvalue.Clone(change.Rules), len(change.Rules) > 0)
	}
	if change.Outputs != nil {
		r.setOrRemove("outputs", jsonvalue.Clone(change.Outputs), len(change.Outputs) > 0)
	}
	if change.DeletionPolicy != "" {
		r.fields["deletionPolicy"] = change.DeletionPolicy
	}
}

// editNames adds names to a list of parameters, and removes others.
func (r entry) editNames(field string, added, removed []string) {
	if len(added)+len(removed) == 0 {
		return
	}

	var current []string
	registered, _ := r.fields[field].([]any)
	for _, name := range registered {
		current = append(current, fmt.Sprint(name))
	}

	var names []any
	for _, name := range rule.NamesAfter(current, added, removed) {
		names = append(names, name)
	}
	r.setOrRemove(field, names, len(names) > 0)
}

func (r entry) setOrRemove(field string, value any, set bool) {
	if set {
		r.fields[field] = value
	} else {
		delete(r.fields, field)
	}
}

func (r entry) applyParameters(p Proposal) {
	kind := ""
	if p.Current && !p.WholeParameters {
		kind = r.text(r.kind, "recipeKind")
	}
	registered, had := r.fields["parameters"].(map[string]any)
	changed := jsonvalue.Clone(p.Change.Parameters)
	parameters := recipe.MergeParameters(kind, registered, changed)
	for name, v := range changed {
		if v == nil {
			delete(parameters, name)
		}
	}
	if had || len(parameters) > 0 {
		r.fields["parameters"] = parameters
	}
}

// checkChange refuses a change that no rollout can carry out.
func checkChange(recipeSet core.ID, change arm.RecipeChange) error {
	if recipe.IsPack(recipeSet.Type()) && change.TemplateVersion != nil {
		return core.Errorf(core.CodeInvalidContent, "a recipe pack has no template version: put the version in the template path").
			WithTarget("templateVersion")
	}
	if secrecy.HasPlaceholder(change.Parameters) { // The stages of a rollout run with the values as they are given.
		return core.Errorf(core.CodeInvalidContent, "a parameter has the placeholder %q: give the value of its secret",
			secrecy.Placeholder).WithTarget("parameters")
	}

	changesTemplate := change.TemplateKind != "" || change.TemplatePath != "" || change.TemplateVersion != nil
	changesInputs := len(change.Parameters) > 0 || change.ConnectionSecrets != nil || change.Outputs != nil
	if change.DeletionPolicy != "" && (changesTemplate || changesInputs) {
		return core.Errorf(core.CodeInvalidContent, "a deletion policy applies only after its rollout, so it would not cover the rest "+
			"of this change: roll it out on its own first").WithTarget("deletionPolicy")
	}
	return nil
}

// Propose validates a change as if the caller wrote it to the recipe set. It stores nothing.
func (c Registrations) Propose(ctx context.Context, recipeSet core.ID, change arm.RecipeChange) (Proposal, error) {
	if err := checkChange(recipeSet, change); err != nil {
		return Proposal{}, err
	}
	stored, _, err := c.provider.Store.Get(ctx, recipeSet)
	if err != nil {
		return Proposal{}, err
	}
	change.RecipeRef = c.canonicalRecipe(change.RecipeRef)
	proposal := Proposal{RecipeSet: stored.ID, Change: change, Current: true}
	if recipes.Follows(change.TemplatePath) {
		proposal.Version = recipes.Pinned(change.TemplatePath)
	}
	w, empty, err := c.prepareRegistration(ctx, stored, proposal, resource.Request{})
	if err != nil {
		return Proposal{}, err
	}
	props, err := jsonvalue.Decode(w.Resource.Properties)
	if err != nil {
		return Proposal{}, err
	}
	secrets, err := c.provider.OpenParameters(ctx, stored.ID, props)
	if err != nil {
		return Proposal{}, err
	}
	status, err := resource.ReadStatus(w.Resource)
	if err != nil {
		return Proposal{}, err
	}
	proposal.Authorship, proposal.Empty = status.Authorship, empty
	proposal.Secrets, proposal.Sealed = resource.ValuesOf(secrets), c.sealedOf(w.Resource, change)
	entry, err := c.storedRegistration(stored, change.RecipeRef)
	if err != nil {
		return Proposal{}, err
	}

	proposal.describe(entry)
	if change.DeletionPolicy != "" {
		proposal.LostProtection = c.provider.LostProtection(ctx, stored, w.Resource)
	}
	if proposal.LostProtection != "" && recipe.IsPack(stored.ID.Type()) { // Only a write lets its environments hold the earlier version.
		return Proposal{}, core.Errorf(core.CodeInvalidContent, "a rollout cannot weaken the %s in a recipe pack: update the pack instead",
			proposal.LostProtection).WithTarget("deletionPolicy")
	}
	return proposal, nil
}

// sealedOf returns the value of [Proposal].Sealed for a recipe set that has the change.
func (c Registrations) sealedOf(recipeSet core.Resource, change arm.RecipeChange) []string {
	entry, _ := c.storedRegistration(recipeSet, change.RecipeRef) // The change has found it.
	stored, _ := entry.fields["parameters"].(map[string]any)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(change.Parameters)), func(name string) bool { return !seal.IsSealed(stored[name]) })
}

// storedRegistration returns a copy of the entry of a recipe, with its parameters still sealed.
func (c Registrations) storedRegistration(recipeSet core.Resource, ref arm.RecipeRef) (entry, error) {
	props, _ := jsonvalue.Decode(recipeSet.Properties) // Unreadable properties have no registration.
	return c.findRegistration(recipeSet, props, ref)
}

// prepareRegistration returns the write that registers a change, and whether the registration stays the same.
func (c Registrations) prepareRegistration(
	ctx context.Context, recipeSet core.Resource, proposal Proposal, req resource.Request,
) (w store.Write, empty bool, err error) {
	tv, err := c.provider.Types.Lookup(recipeSet.ID.Type(), recipeSet.APIVersion)
	if err != nil {
		return w, false, err
	}
	props, err := c.provider.Plaintext(recipeSet, tv)
	if err != nil {
		return w, false, err
	}
	opened, err := c.provider.OpenParameters(ctx, recipeSet.ID, props)
	if err != nil {
		return w, false, err
	}
	entry, err := c.findRegistration(recipeSet, props, proposal.Change.RecipeRef)
	if err != nil {
		return w, false, err
	}
	before := jsonvalue.Clone(entry.fields)
	entry.apply(proposal)
	empty = reflect.DeepEqual(jsonvalue.Normalize(before), jsonvalue.Normalize(entry.fields)) &&
		(proposal.Version == "" || entry.runsOnly(proposal.Version))
	resource.ClearUnchangedParameters(recipeSet.ID, props, opened)
	body := arm.Resource{Location: recipeSet.Location, Tags: recipeSet.Tags, Properties: props, Owner: (*arm.Owner)(&recipeSet.Owner)}
	w, err = c.provider.Prepare(ctx, recipeSet.ID, tv, req, recipeSet, arm.Put{Resource: body})
	return w, empty, err
}

// WithProposal returns an opened recipe set with a proposal applied.
func (c Registrations) WithProposal(ctx context.Context, recipeSet core.Resource, proposal Proposal) (core.Resource, error) {
	redact.Mask(ctx, proposal.Secrets)
	props, err := jsonvalue.Decode(recipeSet.Properties)
	if err != nil {
		return recipeSet, err
	}
	entry, err := c.findRegistration(recipeSet, props, proposal.Change.RecipeRef)
	if err != nil {
		return recipeSet, err
	}
	if entry.apply(proposal) && entry.fields[recipe.FieldConnectionSecrets] == nil {
		entry.fields[recipe.FieldConnectionSecrets] = false // The recipe set's status may be that of an earlier release.
	}
	if proposal.Version != "" {
		entry.fields[entry.path] = proposal.Version
	}
	if recipe.IsPack(recipeSet.ID.Type()) && proposal.addsSecret() {
		entry.fields[recipe.SealedField] = true
	}
	recipeSet.Properties, err = jsonvalue.Encode(props)
	return recipeSet, err
}

// UsersOf returns the resources that use a recipe, ordered by key.
func (c Registrations) UsersOf(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef) (users []core.ID, err error) {
	err = c.visitUsers(ctx, recipeSet, ref, func(r core.Resource) { users = append(users, r.ID) })
	slices.SortFunc(users, func(a, b core.ID) int { return strings.Compare(a.Key(), b.Key()) })
	return users, err
}

// visitUsers calls visit for each resource that uses a recipe.
func (c Registrations) visitUsers(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef, visit func(core.Resource)) error {
	environments := []core.ID{recipeSet}
	if recipe.IsPack(recipeSet.Type()) {
		var err error
		if environments, err = c.environmentsOf(ctx, recipeSet, ref); err != nil {
			return err
		}
	}
	for _, environment := range environments {
		for r, err := range store.All(ctx, c.provider.Store, store.Query{Environment: environment, Type: ref.ResourceType}) {
			if err != nil {
				return err
			}
			if c.UsesRecipe(r, ref.Name) {
				visit(r)
			}
		}
	}
	return nil
}

// environmentsOf returns the environments that get a recipe from a pack.
func (c Registrations) environmentsOf(ctx context.Context, pack core.ID, ref arm.RecipeRef) (environments []core.ID, err error) {
	dependents, err := c.provider.Store.Dependents(ctx, store.DependentsQuery{Of: pack})
	if err != nil {
		return nil, err
	}
	for _, id := range dependents.IDs {
		if !core.IsEnvironment(id.Type()) {
			continue
		}
		environment, _, err := c.provider.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if c.takesFromPack(environment, pack, ref) {
			environments = append(environments, id)
		}
	}
	return environments, nil
}

// takesFromPack reports whether an environment that lists a pack neither registers the recipe itself nor holds another version of the pack.
func (c Registrations) takesFromPack(environment core.Resource, pack core.ID, ref arm.RecipeRef) bool {
	_, missing := c.storedRegistration(environment, ref)
	return missing != nil && !recipe.HoldsPack(environment, pack)
}

// UsesRecipe reports whether r is provisioned by the recipe of its type that has the given name.
func (c Registrations) UsesRecipe(r core.Resource, name string) bool {
	props, err := jsonvalue.Decode(r.Properties)
	status, _ := resource.ReadStatus(r) // A run reports a status that cannot be read.
	tv := c.provider.StoredVersion(r, nil)
	return err == nil && tv != nil && resource.RunsRecipe(tv, props) && !c.provider.DriverOf(r.ID).BuiltIn &&
		!resource.IsManual(props) && !resource.SkippedRecipe(r, props, status) && resource.SelectedRecipe(props) == name
}
