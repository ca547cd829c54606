package deploy

import (
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// This file has what the template language knows about Azure: its scopes, and the functions that describe them.

// Azure says where a template puts the resources of Azure. It reaches them as [applier.Settings].Environment.
type Azure struct {
	// Scope and Registered are as in [template.Azure].
	Scope      string
	Registered func(resourceType string) bool
	// KeepGroups makes a stack detach the resource groups that it would otherwise delete.
	KeepGroups bool
}

// AzureOptions returns the Azure scope with which a request is planned, for a caller that plans it before it runs.
func (e *Engine) AzureOptions(ctx context.Context, q Request) template.Azure {
	return e.newRun(q, applier.WhatIf).azureOptions(ctx)
}

// DescribeAzure reads the resource group or the subscription with an ARM ID, with the identity of a run.
func (e *Engine) DescribeAzure(ctx context.Context, s applier.Settings, id string) (map[string]any, error) {
	return e.newRun(Request{Settings: s}, applier.WhatIf).describeAzureScope(ctx, id)
}

// ResolveSecrets replaces the key vault references in the parameters and the extension configs of a request with their secrets, which
// it reads with the request's identity.
func (e *Engine) ResolveSecrets(ctx context.Context, q Request) error {
	r := e.newRun(q, applier.WhatIf)
	return q.Parsed.ResolveSecrets(q.Parameters, q.ExtensionConfigs, func(q template.Query) (any, error) { return r.query(ctx, nil, q) })
}

// changesSecret reports whether a preview has predicted a write of the secret that a query reads.
func (r *run) changesSecret(q template.Query) bool {
	args, _ := jsonvalue.At(q.Args, 0).(map[string]any)
	id := r.azureIDOf(q) + "/secrets/" + core.StringAt(args, azureid.SecretName)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.written {
		if strings.EqualFold(n.PublicID, id) && n.Predicted.Change.Action != change.None {
			return true
		}
	}
	return false
}

func (r *run) azureOptions(ctx context.Context) template.Azure {
	o := template.Azure{Scope: r.req.Azure.Scope, Registered: r.req.Azure.Registered}
	if !r.req.Environment.IsZero() {
		o.Describe = func(id string) (map[string]any, error) { return r.describeAzureScope(ctx, id) }
		o.Query = func(q template.Query) (any, error) { return r.describeSubscription(ctx, q) }
	}
	return o
}

// maxDescriptions limits the different calls of functions that describe Azure in one run, since each is a request.
const maxDescriptions = 100

// describeSubscription evaluates a function that describes Azure, once per run.
func (r *run) describeSubscription(ctx context.Context, q template.Query) (any, error) {
	type call struct{ subscription, function, arguments string }
	key := call{strings.ToLower(q.ID), q.Function, string(jsonvalue.MustEncode(q.Args))}
	return extension.Once(ctx, &r.described, key, func() (any, error) {
		if r.descriptions.Add(1) > maxDescriptions {
			return nil, core.Errorf(core.CodeInvalidTemplate, "the template asks Azure for more than %d descriptions of providers, zones "+
				"and roles: pass some as parameters", maxDescriptions)
		}
		p, id, err := r.Locate(ctx, nil, q.ID)
		if err != nil {
			return nil, err
		}
		return azureid.DescribeSubscription(ctx, p.Target, extension.Ref{ID: id, APIVersion: "2022-12-01"}, q.Function, q.Args)
	})
}

// describeAzureScope reads a resource group or a subscription, once per run. A group that the run has yet to create is described
// by its declaration.
func (r *run) describeAzureScope(ctx context.Context, id string) (map[string]any, error) {
	key, version := strings.ToLower(id), "2022-12-01"
	if strings.Contains(key, "/resourcegroups/") {
		version = "2021-04-01"
	}
	live, err := extension.Once(ctx, &r.described, key, func() (map[string]any, error) {
		p, scope, err := r.Locate(ctx, nil, id)
		if err != nil {
			return nil, err
		}
		s, err := p.Target.Get(ctx, extension.Ref{ID: scope, APIVersion: version})
		return s.Properties, err
	})
	if !core.IsCode(err, core.CodeNotFound) {
		return live, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if declared := r.azureGroups[key]; declared != nil {
		return declared, nil
	}
	return nil, core.Errorf(core.CodeInvalidTemplate, "%v: create it, or correct the environment's providers.azure", err)
}

// azureIDOf returns the ARM ID of the resource that a query names, or "" if that is not in Azure.
func (r *run) azureIDOf(q template.Query) string {
	id := template.Azure{Scope: r.req.Azure.Scope, Registered: r.req.Azure.Registered}.Locate(q.ID, r.req.Scope.Group())
	if !azureid.IsARMID(id) || (q.Resource != nil && q.Resource.Extension != nil) {
		return ""
	}
	return id
}

// withoutAzureScope says why a run that has no scope in Azure cannot reach a resource there, and what to do.
func (r *run) withoutAzureScope(title string) string {
	if r.req.Environment.IsZero() {
		return title + " is a resource of Azure, which is deployed with the subscription and the identity of an environment: " +
			azureid.NameAnEnvironment
	}
	return fmt.Sprintf("%s is a resource of Azure, but environment %q names no subscription: set its providers.azure, "+
		"as with `radial env update %[2]s --azure-subscription-id ID --azure-resource-group NAME`", title, r.req.Environment.Name())
}

// fullReference returns a live resource with the fields that ARM adds for reference(…, 'Full'), if it has an ARM ID.
func fullReference(id string, live map[string]any, version string) map[string]any {
	if !azureid.IsARMID(id) {
		return live
	}
	full := map[string]any{"apiVersion": version}
	parts := strings.Split(core.StringAt(live, "id"), "/")
	if len(parts) > 2 && strings.EqualFold(parts[1], "subscriptions") {
		full["subscriptionId"] = parts[2]
	}
	if len(parts) > 6 && strings.EqualFold(parts[3], "resourceGroups") {
		full["resourceGroupName"], full["resourceId"] = parts[4], strings.Join(parts[6:], "/")
	}
	maps.Copy(full, live)
	return full
}

// MayExistInAzure reports whether a handle describes a resource of Azure that its owner may have created.
func MayExistInAzure(h applier.Handle) bool { return azureid.IsScope(h.Scope) && h.Ref.MayBeMade() }

// JournalAffected is [applier.JournalAffected] for the journal of a deployment, which may have resources of Azure.
func JournalAffected(journal []core.Output) []Affected {
	return applier.JournalAffected(azureid.Cloud{}, journal)
}
