package resource

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store/seal"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// toWire returns a resource as it appears in a GET response: the user's properties with sensitive values set to
// null, the computed values that the schema declares, and provisioningState, recipe and status. live is its operation, or nil.
func (p *Provider) toWire(ctx context.Context, r core.Resource, live *core.Operation, tv *manifest.TypeVersion) (arm.Resource, error) {
	tv = p.StoredVersion(r, tv)
	if tv != nil && tv.Synchronous() {
		return p.toWireWithOutputs(r, live, tv, nil, p.warningsIn(ctx)) // Synchronous types have no operations, and so no outputs.
	}
	outputs, err := p.Store.Outputs(ctx, r.ID)
	if err != nil {
		return arm.Resource{}, err
	}
	return p.toWireWithOutputs(r, live, tv, outputs, p.warningsIn(ctx))
}

// toWireWithOutputs is like toWire for a caller that already has the outputs and the type version that r was
// written with.
func (p *Provider) toWireWithOutputs(
	r core.Resource, live *core.Operation, tv *manifest.TypeVersion, outputs []core.Output, warning warningFunc,
) (arm.Resource, error) {
	props, err := jsonvalue.Decode(r.Properties)
	if err != nil {
		return arm.Resource{}, err
	}
	status, err := ReadStatus(r)
	if err != nil {
		return arm.Resource{}, err
	}
	p.showParameters(r, props)
	RedactProperties(props, tv)
	manual := IsManual(props)
	computed, sensitive := SplitSensitive(status.ComputedValues, tv)
	mergeComputed(props, computed, tv)
	for name := range sensitive {
		if tv.Schema.Sensitive(name) && !manifest.IsCommon(name) {
			props[name] = nil
		}
	}
	for name := range r.Secrets { // A secret that the schema declares appears as null.
		if tv != nil && tv.Schema != nil && tv.Schema.Declares(name) && !manifest.IsCommon(name) {
			props[name] = nil
		}
	}
	if status.RecipeStatus != "" && !manual {
		props[PropRecipe] = recipeToWire(props[PropRecipe], status)
	}
	status.Warning = warning(r, tv, props, status)
	status.ShowIdentity(r, props)
	status.ShowManagedSecret(props)
	wire := statusToWire(status, computed, outputs)
	if status.Drift != nil {
		if shown := status.Drift.Shown(r, live); shown != nil {
			wire["drift"] = shown
		}
	}
	if moves := status.Data.Shown(r); len(moves) > 0 {
		wire["abandoned"] = asJSON(moves)
	}
	if source := status.Data.CopiedFrom(); !source.IsZero() {
		wire["copiedFrom"] = source.String()
	}
	if status.Backups != (arm.BackupStatus{}) {
		wire["backups"] = asJSON(status.Backups)
	}
	if len(status.HeldPacks) > 0 {
		wire["heldPacks"] = heldPackIDs(status)
	}
	if len(wire) > 0 {
		props[propStatus] = wire
	}
	props[propProvisioningState] = string(cmp.Or(r.State, core.StateSucceeded))
	return envelope(r, props)
}

// envelope returns a resource of the API with the given properties.
func envelope(r core.Resource, props map[string]any) (out arm.Resource, err error) {
	out = arm.Resource{ID: r.ID.String(), Name: r.ID.Name(), Type: r.ID.Type(), Location: r.Location, Tags: r.Tags, Properties: props}
	if r.SystemData != (core.SystemData{}) {
		if out.SystemData, err = jsonvalue.Encode(r.SystemData); err != nil {
			return out, err
		}
	}
	if !r.Owner.IsZero() {
		owner := arm.Owner(r.Owner)
		out.Owner = &owner
	}
	return out, nil
}

// statusToWire returns the value of properties.status.
func statusToWire(status Status, computed map[string]any, outputs []core.Output) map[string]any {
	wire := map[string]any{}
	if len(computed) > 0 {
		wire["computedValues"] = computed
	}
	if len(status.SealedValues) > 0 {
		wire["sealedValues"] = status.SealedValues
	}
	if len(status.Askers) > 0 {
		wire[recipe.FieldConnectionSecrets] = asJSON(slices.Sorted(maps.Keys(status.Askers)))
	}
	if status.ManagedSecret != "" {
		wire["managedSecret"] = status.ManagedSecret
	}
	if d := status.Recipe; d != nil {
		ran := map[string]any{"templateKind": d.Kind, "templatePath": d.Path}
		if d.Version != "" {
			ran["templateVersion"] = d.Version
		}
		if d.ResolvedVersion != "" {
			ran["resolvedVersion"] = d.ResolvedVersion
		}
		if d.Digest != "" {
			ran["digest"] = d.Digest
		}
		wire["recipe"] = ran
	}
	if len(status.Grants) > 0 {
		wire["grants"] = asJSON(status.Grants)
	}
	if status.Identity != nil {
		wire["identity"] = asJSON(status.Identity)
	}
	if status.Refused != "" {
		wire["refused"] = status.Refused
		status.Warning = strings.TrimSuffix(status.Refused+"; "+status.Warning, "; ")
	}
	for field, text := range map[string]string{
		"warning": status.Warning, "noVolume": status.noVolumeWarning(), "dataReturned": status.returnedNotice(),
		"pvcTerminating": status.PVCTerminating, "recipeWarning": status.recipeWarning(),
	} {
		if text != "" {
			wire[field] = text
		}
	}
	if len(status.RetainedOutputs) > 0 {
		wire["retainedOutputs"] = status.RetainedOutputs
	}
	if len(status.ReplacedOutputs) > 0 {
		wire["replacedOutputs"] = status.ReplacedOutputs
	}
	if len(outputs) > 0 {
		wire["outputResources"] = outputsToWire(outputs)
	}
	return wire
}

// asJSON converts a wire type to maps and slices, which the expressions of templates can read.
func asJSON(v any) (out any) {
	raw, _ := json.Marshal(v) // Wire types are always encodable.
	_ = json.Unmarshal(raw, &out)
	return out
}

// StoredVersion returns the type version that r was written with, or tv if that version is no longer
// registered.
func (p *Provider) StoredVersion(r core.Resource, tv *manifest.TypeVersion) *manifest.TypeVersion {
	if tv != nil && tv.APIVersion == r.APIVersion {
		return tv
	}
	if own, err := p.Types.Lookup(r.ID.Type(), r.APIVersion); err == nil {
		return own
	}
	return tv
}

// SplitSensitive separates the public computed values from those that the schema marked sensitive after the
// recipe returned them.
func SplitSensitive(computed map[string]any, tv *manifest.TypeVersion) (public, secret map[string]any) {
	if tv == nil || tv.Schema == nil {
		return computed, nil
	}
	for name, v := range computed {
		if !tv.Schema.SensitiveOutput(name) {
			continue
		}
		if secret == nil {
			public, secret = maps.Clone(computed), map[string]any{}
		}
		delete(public, name)
		secret[name] = v
	}
	if secret == nil {
		return computed, nil
	}
	return public, secret
}

// mergeComputed copies computed values into the declared properties that are read-only or that the user did not
// set. If the schema allows additional properties, undeclared values are copied too. A value with the name of a common property
// appears only in the status.
func mergeComputed(props map[string]any, values map[string]any, tv *manifest.TypeVersion) {
	if tv == nil || tv.Schema == nil {
		return
	}
	for name, v := range values {
		if manifest.IsCommon(name) {
			continue
		}

		_, specified := props[name]
		if (tv.Schema.Declares(name) || tv.Schema.Open()) && (!specified || tv.Schema.ReadOnly(name)) {
			props[name] = v
		}
	}
}

func recipeToWire(specified any, s Status) map[string]any {
	out := map[string]any{}
	if g, ok := specified.(map[string]any); ok {
		maps.Copy(out, g)
	}
	if _, ok := out["name"]; !ok {
		out["name"] = "default"
		if s.Recipe != nil && s.Recipe.Name != "" {
			out["name"] = s.Recipe.Name
		}
	}
	out[propRecipeStatus] = s.RecipeStatus
	return out
}

func outputsToWire(outputs []core.Output) []any {
	list := make([]any, len(outputs))
	for i, o := range outputs {
		fields := map[string]any{"id": azureid.PublicID(o.ID), "localID": o.LocalID, "radiusManaged": o.Managed}
		if uid := settingsUID(o); uid != "" {
			fields["uid"] = uid
		}
		if _, inAzure := azureid.ARMID(o.ID); inAzure && o.State == core.OutputPlanned { // Nobody else can look it up.
			fields["planned"] = true
		}
		list[i] = fields
	}
	return list
}

// settingsUID returns the UID of an output that is a ConfigMap or an ObjectStore. A client that reads settings from one can thus tell
// whether its kubeconfig leads to the right cluster. Other outputs are skipped, because decoding every handle would slow down lists.
func settingsUID(o core.Output) string {
	var handle struct{ Ref struct{ UID string } }
	hasSettings := len(o.ID.Types) == 1 && (o.ID.Types[0].Type == "ConfigMap" || o.ID.Types[0].Type == "ObjectStore")
	if !hasSettings || json.Unmarshal(o.Handle, &handle) != nil {
		return ""
	}
	return handle.Ref.UID
}

// Secrets implements listSecrets. It returns the sensitive properties of a resource, the connection data that has a secret
// string, and the secrets of its recipe in plaintext. A recipe's secret takes precedence over a property with the same name.
func (p *Provider) Secrets(ctx context.Context, req Request) (map[string]any, error) {
	id, tv, err := p.resolve(req.ID, req.APIVersion)
	if err != nil {
		return nil, err
	}
	r, _, err := p.ReadToDecode(ctx, id)
	if err != nil {
		return nil, err
	}
	secrets, err := p.SecretsOf(r, p.StoredVersion(r, tv))
	if err != nil {
		return nil, err
	}
	data, err := p.hiddenData(r)
	if err != nil {
		return nil, err
	}

	data = jsonvalue.OrEmpty(data)
	maps.Copy(data, secrets)
	return data, nil
}

// SecretsOf is [Provider.Secrets] for a resource that has been read, without the data that only has a secret string.
func (p *Provider) SecretsOf(r core.Resource, tv *manifest.TypeVersion) (map[string]any, error) {
	out := map[string]any{}
	if tv != nil && tv.Schema != nil {
		props, err := p.Plaintext(r, tv)
		if err != nil {
			return nil, err
		}
		out = tv.Schema.Secrets(props)
	}
	status, err := ReadStatus(r)
	if err != nil {
		return nil, err
	}
	_, sensitive := SplitSensitive(status.ComputedValues, tv)
	maps.Copy(out, sensitive)
	for name, sealed := range r.Secrets {
		if IsInternalSecret(name) {
			continue
		}
		v, err := p.OpenSecret(r.ID, name, sealed)
		if err != nil {
			return nil, err
		}
		out[name] = v
	}
	return out, nil
}

// OpenSecret opens one of the secrets of a resource.
func (p *Provider) OpenSecret(id core.ID, name string, sealed json.RawMessage) (any, error) {
	var v any
	if err := json.Unmarshal(sealed, &v); err != nil {
		return nil, core.Errorf(core.CodeInternal, "cannot read a stored secret of %s", id)
	}
	return p.Sealer.Open(id, seal.SecretPath(name), v)
}

// Fields returns what was requested for a resource, by the names of its properties, tags and other fields. The values are in
// plaintext, because equal values differ when they are sealed. They must never be stored or shown.
func (p *Provider) Fields(ctx context.Context, r core.Resource) map[string]any {
	fields := map[string]any{"location": r.Location, "application": r.Application.Key(), "environment": r.Environment.Key()}
	opened, _ := p.WithOpenParameters(ctx, r) // An unreadable value is compared as it is stored.
	tv := p.StoredVersion(r, nil)
	props, _ := p.ReadableProperties(opened, tv)
	for name, v := range props {
		fields["properties."+name] = jsonvalue.Normalize(v)
	}
	for name, v := range requestedTags(r) {
		if fields["tags."+name] = v; name == radapp.TagRetained {
			fields["tags."+name] = true // Its value is the time of the request.
		}
	}
	if status, _ := ReadStatus(r); status.Existing {
		values, _ := p.SecretsOf(r, tv)
		fields["existing"] = []any{p.OpenValues(r), values}
	}
	maps.DeleteFunc(fields, func(_ string, v any) bool { return v == nil })
	return fields
}

// Shown returns a stored or a pending resource as the API shows it, without its outputs.
func (p *Provider) Shown(r core.Resource) (map[string]any, error) {
	wire, err := p.toWireWithOutputs(r, nil, p.StoredVersion(r, nil), nil, storedWarning)
	if err != nil {
		return nil, err
	}
	return resourceToObject(wire)
}
