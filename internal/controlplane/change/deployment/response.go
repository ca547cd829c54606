package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/template"
)

// storedOutput is the stored form of an output. A secure output has no value.
type storedOutput struct {
	Name   string `json:"name"`
	Type   string `json:"type"`
	Value  any    `json:"value,omitempty"`
	IsNull bool   `json:"isNull,omitempty"`
}

func wireParameters(t *template.Template, given map[string]any) map[string]arm.TypedValue {
	parameters := map[string]arm.TypedValue{}
	for _, p := range t.Parameters() {
		for name, v := range given {
			if !strings.EqualFold(name, p.Name) {
				continue
			}
			out := arm.TypedValue{Type: p.Type, Value: v}
			if p.Secure {
				out.Value = nil
			}
			parameters[p.Name] = out
		}
	}
	return parameters
}

// summarizeExpansion returns the providers, dependencies and extensions of a template's expansion.
func summarizeExpansion(
	expansion *template.Expansion,
) (providers []arm.DeploymentProvider, dependencies []arm.Dependency, extensions []arm.TemplateExtension) {
	types := map[string][]string{}
	name := func(r *template.Resource) arm.ResourceReference {
		d := arm.ResourceReference{ID: r.ResourceID, ResourceType: r.Type, ResourceName: r.Name}
		if r.Extension == nil {
			return d
		}
		d.ResourceName = r.Symbol
		if id, known, err := expansion.ExtensionID(r, nil); err == nil && known {
			d.ID = id.String()
		}
		return d
	}
	for _, r := range expansion.Resources {
		namespace, kind, ok := strings.Cut(r.Type, "/")
		if r.Extension == nil && ok && !r.Existing &&
			!slices.ContainsFunc(types[namespace], func(t string) bool { return strings.EqualFold(t, kind) }) {
			types[namespace] = append(types[namespace], kind)
		}
		if len(r.DependsOn) == 0 || r.Existing {
			continue
		}
		d := arm.Dependency{ResourceReference: name(r)}
		for _, needed := range r.DependsOn {
			d.DependsOn = append(d.DependsOn, name(needed))
		}
		dependencies = append(dependencies, d)
	}
	for namespace, kinds := range types {
		p := arm.DeploymentProvider{Namespace: namespace}
		slices.Sort(kinds)
		for _, k := range kinds {
			p.ResourceTypes = append(p.ResourceTypes, arm.DeployedType{ResourceType: k, Locations: []*string{nil}})
		}
		providers = append(providers, p)
	}
	slices.SortFunc(providers, func(a, b arm.DeploymentProvider) int { return cmp.Compare(a.Namespace, b.Namespace) })
	for _, x := range expansion.Extensions {
		extensions = append(extensions, arm.TemplateExtension{Alias: x.Alias, Name: x.Provider, Version: x.Version})
	}
	return providers, dependencies, extensions
}

// wireResource converts a resource to its API form. If graph is true, cluster objects get the ids that graphs
// and statuses use, because Radius clients parse every id as a plane resource id.
func wireResource(a deploy.Affected, graph bool) arm.DeploymentResource {
	out := a.Wire()
	if graph && a.Scope != nil && a.Output != "" {
		out.ID, out.ExtensionID = a.Output, a.ID
	}
	return out
}

func wireResources(list []deploy.Affected, graph bool) []arm.DeploymentResource {
	out := make([]arm.DeploymentResource, len(list))
	for i, a := range list {
		out[i] = wireResource(a, graph)
	}
	return out
}

// fromRadiusClient reports whether a Radius client sent the deployment.
func (f spec) fromRadiusClient() bool { return len(f.ProviderConfig) > 0 }

// deploymentState converts a resource state to the provisioning state of a deployment.
func deploymentState(s core.State) string {
	switch s {
	case core.StateUpdating, core.StateDeleting:
		return "Running"
	case "":
		return string(core.StateSucceeded)
	}
	return string(s)
}

// deploymentResponse builds the GET response for a deployment.
func (s *Service) deploymentResponse(ctx context.Context, r core.Resource) (arm.Deployment, error) {
	f, err := readSpec(r)
	if err != nil {
		return arm.Deployment{}, err
	}
	o, err := readOutcome(r)
	if err != nil {
		return arm.Deployment{}, err
	}
	state := r.State
	if !state.Terminal() && f.Root != "" {
		if state, err = s.rootState(ctx, r, f); err != nil {
			return arm.Deployment{}, err
		}
	}
	if o.Operation != f.Operation { // The outcome is stale: the operation is running, or it finished without its controller.
		o = outcome{}
		if state.Terminal() && state != core.StateSucceeded && f.Operation != "" {
			if op, err := s.o.Store.Operation(ctx, f.Operation); err == nil {
				o.Error, o.Ended = op.Error, op.Ended
			}
		}
	}
	out := arm.Deployment{ID: r.ID.String(), Name: r.ID.Name(), Type: Type, Location: r.Location, Tags: r.Tags}
	if out.SystemData, err = json.Marshal(r.SystemData); err != nil {
		return out, err
	}
	out.Properties = f.properties(state)
	p := &out.Properties
	p.ParametersLink, p.ExpressionOptions, p.ProviderConfig = f.ParametersLink, f.Expressions, f.ProviderConfig
	if p.Providers == nil {
		p.Providers = []arm.DeploymentProvider{}
	}
	if p.Dependencies == nil {
		p.Dependencies = []arm.Dependency{}
	}
	ended := o.Ended
	if ended.IsZero() && !state.Terminal() {
		ended = s.o.Now()
	}
	if !ended.IsZero() {
		p.Timestamp = ended.UTC().Format(time.RFC3339Nano)
		p.Duration = deploy.ISODuration(ended.Sub(f.Started))
	}
	if state.Terminal() {
		o.addTo(p, f.fromRadiusClient())
	}
	return out, nil
}

// properties returns the properties that both GET and validate respond with.
func (f spec) properties(state core.State) arm.DeploymentProperties {
	return arm.DeploymentProperties{
		ProvisioningState: deploymentState(state), CorrelationID: f.Correlation, Mode: f.Mode, Operation: f.Operation,
		TemplateHash: f.TemplateHash, TemplateLink: f.TemplateLink, Parameters: f.Parameters,
		Providers: f.Providers, Dependencies: f.Dependencies, Extensions: f.Extensions,
	}
}

// addTo adds the results of a finished deployment to its properties. See [wireResource] for graph.
func (o outcome) addTo(p *arm.DeploymentProperties, graph bool) {
	p.Outputs = map[string]arm.TypedValue{}
	for _, v := range o.Outputs {
		p.Outputs[v.Name] = arm.TypedValue{Type: v.Type, Value: v.Value, IsNull: v.IsNull}
	}
	p.OutputResources = wireResources(o.Resources, graph)
	p.DeletedResources = wireResources(o.Deleted, graph)
	p.Error = o.Error.Wire()
	for _, w := range o.Warnings {
		p.Diagnostics = append(p.Diagnostics, arm.Diagnostic{Level: "Warning", Code: "DeploymentWarning", Message: w})
	}
}

// rootState derives the state of a nested deployment from its root's operation, which may have stopped without
// updating the nested row.
func (s *Service) rootState(ctx context.Context, r core.Resource, f spec) (core.State, error) {
	op, err := s.o.Store.Operation(ctx, f.Operation)
	if core.IsCode(err, core.CodeNotFound) {
		return core.StateCanceled, nil
	}
	if err != nil || !op.State.Terminal() {
		return r.State, err
	}
	return op.State, nil
}
