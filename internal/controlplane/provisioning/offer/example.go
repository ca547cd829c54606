package offer

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/rule"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const (
	// defaultName is that of the environment and the group that a Recipe uses unless it names others.
	defaultName = "default"
	// describeTimeout limits the wait for a registry. The example is useful without the template.
	describeTimeout = 10 * time.Second
)

// withExample completes the catalog of one type. It has no example if no environment offers the type.
func (s Source) withExample(ctx context.Context, c arm.Catalog, q Query, offers map[string][]arm.CatalogOffer) (arm.Catalog, error) {
	version, err := s.Types.Default(q.Type)
	if err != nil {
		return c, err
	}
	c.Types = []arm.CatalogType{s.entry(version.Type, offers)}
	candidates := slices.DeleteFunc(slices.Clone(offers[version.Type]), func(o arm.CatalogOffer) bool {
		return q.Recipe != "" && !slices.Contains(o.Recipes, q.Recipe)
	})
	if len(candidates) == 0 && q.Recipe != "" {
		return c, core.Errorf(core.CodeNotFound, "recipe %.80q is not offered for %s", q.Recipe, version.Type).WithTarget("recipe")
	}
	if len(candidates) == 0 {
		return c, nil
	}
	isDefault := func(o arm.CatalogOffer) bool { return strings.HasSuffix(o.Environment, "/"+defaultName) }
	offer := candidates[max(slices.IndexFunc(candidates, isDefault), 0)]
	e := example{version: version, name: exampleName(version.Type), recipe: q.Recipe}
	if e.recipe == "" && len(offer.Recipes) > 0 {
		e.recipe = offer.Recipes[max(slices.Index(offer.Recipes, recipe.DefaultName), 0)]
	}
	id, err := core.ParseID(offer.Environment)
	if err == nil {
		e.environment, _, err = s.Store.Get(ctx, id)
	}
	// An administrator who asks for an environment may use it from a namespace that belongs to no team.
	if err == nil && (q.Environment.IsZero() || !s.MayGovern(id)) {
		e.forTeam, err = s.hasTeam(ctx, id)
	}
	if err == nil {
		c.Example, err = s.build(ctx, &e)
	}
	return c, err
}

// hasTeam reports whether the caller may read a team of an environment.
func (s Source) hasTeam(ctx context.Context, environment core.ID) (bool, error) {
	for r, err := range store.All(ctx, s.Store, store.Query{Type: arm.TeamType}) {
		if err != nil {
			return false, err
		}
		if t, err := team.Read(r); err == nil && t.Environment.Equal(environment) && s.MayRead(r.ID) {
			return true, nil
		}
	}
	return false, nil
}

// exampleName returns a short name for a resource of a type, such as redis for redisCaches.
func exampleName(resourceType string) string {
	_, name, _ := strings.Cut(resourceType, "/")
	for _, suffix := range []string{"Caches", "Databases", "Queues"} {
		name = strings.TrimSuffix(name, suffix)
	}
	name = strings.ToLower(name[:min(len(name), 30)])
	if plain, _ := document.MarshalYAML(name); string(plain) != name+"\n" { // YAML reads a word such as null as another value.
		return "example"
	}
	return name
}

// example is a request for a type that is being put together.
type example struct {
	version      *manifest.TypeVersion
	environment  core.Resource
	name, recipe string
	notes        []string
	// forTeam means that the namespace supplies the environment.
	forTeam bool
}

func (e *example) note(format string, args ...any) {
	e.notes = append(e.notes, fmt.Sprintf(format, args...))
}

func (s Source) build(ctx context.Context, e *example) (*arm.CatalogExample, error) {
	properties, description := s.sample(e), s.describe(ctx, e)
	parameters := maps.Clone(properties)
	for name, declaration := range description.Required {
		parameters[name] = sampleParameter(declaration)
	}
	parametersFrom := e.takeSecrets(parameters, description)
	if len(parameters) > 0 {
		e.note("Replace the example values of %s.", strings.Join(slices.Sorted(maps.Keys(parameters)), ", "))
	}
	spec := map[string]any{"environment": s.reference(ctx, e.environment.ID), "recipe": e.recipe, "parameters": parameters}
	maps.DeleteFunc(spec, func(key string, v any) bool {
		return key == "parameters" && len(parameters) == 0 || key != "parameters" && (v == "" || v == defaultName)
	})
	if parametersFrom != nil {
		spec["parametersFrom"] = parametersFrom
	}
	if e.forTeam {
		delete(spec, "environment")
		e.note("The example names no environment, so it fits all of them: each namespace of a team supplies its own.")
	} else if spec["environment"] != nil {
		e.note("In a team's chart, leave out the environment: each namespace of the team supplies its own.")
	}
	text, err := manifestOf(e.name, e.version.Type, spec)
	if err != nil {
		return nil, err
	}
	e.noteAccess()
	variables := e.variables(properties, description.Results)
	rules, locked := s.constraints(ctx, e)
	locked = rule.NamesAfter(locked, description.Locked, nil)
	return &arm.CatalogExample{
		Environment: e.environment.ID.String(), Manifest: text, Variables: variables, Notes: e.notes, Rules: rules, LockedParameters: locked,
		Parameters: catalogParameters(parametersOf(s.outline(e), description, locked)),
		Annotations: fmt.Sprintf("metadata:\n  annotations:\n    %s%s: %s\n", radapp.AnnotationConnection, e.name, e.name) +
			environmentAnnotation(spec),
	}, nil
}

// environmentAnnotation returns the line that puts a workload into the environment of its Recipe, if it needs one.
func environmentAnnotation(spec map[string]any) string {
	if spec["environment"] == nil {
		return ""
	}
	return fmt.Sprintf("    %s: %q\n", radapp.AnnotationEnvironment, spec["environment"])
}

func manifestOf(name, resourceType string, spec map[string]any) (string, error) {
	text := fmt.Sprintf("apiVersion: radapp.io/v1\nkind: Recipe\nmetadata:\n  name: %s\nspec:\n  type: %s\n", name, resourceType)
	if len(spec) == 0 {
		return text, nil
	}
	rest, err := document.MarshalYAML(spec)
	for line := range strings.Lines(string(rest)) {
		text += "  " + line
	}
	return text, err
}

// outline returns the outline of the example's schema.
func (s Source) outline(e *example) (o outline.Outline) {
	namespace, short, _ := strings.Cut(e.version.Type, "/")
	if m, ok := s.Types.Manifest(namespace); ok && m.Types[short] != nil && m.Types[short].APIVersions[e.version.APIVersion] != nil {
		o, _ = outline.Read(m.Types[short].APIVersions[e.version.APIVersion].Schema)
	}
	return o
}

// sample returns example values for the properties that a Recipe must set.
func (s Source) sample(e *example) map[string]any {
	o := s.outline(e)
	sample := o.Sample()
	complete := o.Sample()
	complete["environment"], complete["application"] = "", ""
	delete(sample, "environment")
	delete(sample, "application")
	e.version.Schema.ApplyDefaults(complete)
	if err := e.version.Schema.Validate(complete); err != nil {
		e.note("The example is not valid as it is. %v", err)
	}
	return sample
}

// takeSecrets removes the secret strings from parameters, and returns the parametersFrom that reads them from a Secret instead.
func (e *example) takeSecrets(parameters map[string]any, d recipe.Description) []any {
	keys, flags := map[string]any{}, ""
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		isSecret := e.version.Schema.Sensitive(name)
		if !e.version.Schema.Declares(name) {
			isSecret = isSecret || isSecure(d.Required[name])
		}
		if !isSecret {
			continue
		}

		_, isString := parameters[name].(string)
		if !isString || !secretKey().MatchString(name) {
			e.note("Everyone who can read the Recipe sees %s. Move its secret fields into a Secret, and name that in parametersFrom.", name)
			continue
		}
		delete(parameters, name)
		keys[name] = name
		flags += fmt.Sprintf(" --from-literal=%s=VALUE", name)
	}
	if len(keys) == 0 {
		return nil
	}

	secret := e.name + "-parameters"
	e.note("The Recipe waits for the Secret that its parametersFrom names. Create it with: kubectl create secret generic %s%s", secret, flags)
	return []any{map[string]any{"secretName": secret, "keys": keys}}
}

// secretKey matches the names that are valid as the key of a Secret, and that select no field in parametersFrom.
var secretKey = lazyregexp.New(`^\w[-\w]*$`)

// isSecure reports whether a template or a module declares a parameter as secret.
func isSecure(raw json.RawMessage) bool {
	var d declaration
	_ = document.Unmarshal(raw, &d) // A field of another type stays empty.
	return d.Secure || strings.HasPrefix(strings.ToLower(d.Type), "secure")
}

// sampleParameter returns an example value for a parameter of a template or a variable of a module.
func sampleParameter(raw json.RawMessage) any {
	var d declaration
	_ = document.Unmarshal(raw, &d) // Any other declaration gets a string.
	kind, _, _ := strings.Cut(strings.ToLower(d.Type), "(")
	switch kind {
	case "array", "list", "set", "tuple":
		return []any{}
	case "object", "secureobject", "map":
		return map[string]any{}
	case "bool":
		return false
	}
	switch {
	case len(d.AllowedValues) > 0:
		return d.AllowedValues[0]
	case kind == "int" || kind == "number":
		return cmp.Or(d.MinValue, "1")
	}
	return "example"
}

func (s Source) describe(ctx context.Context, e *example) recipe.Description {
	if e.recipe == "" {
		e.note("Resources of this type are only stored: nothing is created for them.")
		return recipe.Description{}
	}
	unknown := recipe.Description{Results: recipe.ResultNames{Incomplete: true}}
	if s.Recipes == nil {
		return unknown
	}
	ctx, cancel := context.WithTimeout(ctx, describeTimeout)
	defer cancel()
	d, err := s.Recipes.Describe(ctx, e.environment, e.version.Type, e.recipe)
	if err != nil {
		e.note("The recipe cannot be read, so a request would fail now: %v", err)
		return unknown
	}
	return d
}

// reference returns the shortest text by which an object in a cluster names an environment.
func (s Source) reference(ctx context.Context, id core.ID) string {
	if !strings.EqualFold(id.Group(), defaultName) {
		return id.String()
	}
	other := "Radius.Core/environments"
	if strings.EqualFold(id.Type(), other) {
		other = "Applications.Core/environments"
	}
	if namesake := id.WithType(other); s.MayRead(namesake) {
		if _, _, err := s.Store.Get(ctx, namesake); !core.IsCode(err, core.CodeNotFound) {
			return id.String()
		}
	}
	return id.Name()
}

// noteAccess says what a namespace needs before it may make the request.
func (e *example) noteAccess() {
	var settings struct {
		AllowedNamespaces []string `json:"allowedNamespaces"`
	}
	_ = document.Unmarshal(e.environment.Properties, &settings) // The environment has been read before.
	switch allowed := settings.AllowedNamespaces; {
	case e.forTeam:
	case len(allowed) == 0:
		e.note("No namespace may use environment %q yet (see radial env update --allow-namespace).", e.environment.ID.Name())
	case !slices.Contains(allowed, "*"):
		e.note("Only these namespaces may use environment %q: %s.", e.environment.ID.Name(), strings.Join(allowed, ", "))
	}
	if !auth.RecipeMayRequest(e.version.Type) {
		e.note("A namespace needs a role of its own to request this type, because it runs code of the requester's choice.")
	}
}

// variables returns the variables that a connected workload always gets, and notes those that it may get.
func (e *example) variables(properties map[string]any, results recipe.ResultNames) []string {
	always, sometimes := map[string]any{}, map[string]any{}
	maps.Copy(always, properties)
	e.version.Schema.ApplyDefaults(always)
	for name, certain := range results.Always {
		if certain {
			always[name] = true
		} else if always[name] == nil {
			sometimes[name] = true
		}
	}
	if always["cloudAccess"] != nil && e.version.Type == "Radius.Storage/objectStorage" { // The controller resolves this reference.
		delete(always, "cloudAccess")
		for _, name := range []string{"accountKey", "accountName", "connectionString", "host", "port", "secrets"} {
			always[name] = true
		}
	}
	names := func(values map[string]any) []string {
		variables, _ := connection.Merge(map[string]map[string]any{e.name: connection.Values(values, nil, nil)})
		return append([]string{}, slices.Sorted(maps.Keys(variables))...)
	}
	if len(sometimes) > 0 {
		e.note("Depending on the settings, the workload also gets %s.", strings.Join(names(sometimes), ", "))
	}
	if results.Incomplete {
		e.note("The recipe may return further values, whose names only a run shows. Each becomes a variable too.")
	}
	return names(always)
}
