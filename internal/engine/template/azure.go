package template

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Azure is the scope in Azure that a deployment has beside its resource group in a plane.
//
// It changes nothing for a template that deploys nothing to Azure. In any other, and in its nested deployments, the types of
// Azure get their IDs in this scope, and resourceGroup() describes it.
type Azure struct {
	// Scope is the ID of a resource group or a subscription. It may be empty.
	Scope string
	// Registered, if not nil, reports whether the control plane has a type, which then is not Azure's.
	Registered func(resourceType string) bool
	// Describe, if not nil, reads the resource group or the subscription with an ID. It is called with the expansion locked.
	Describe func(id string) (map[string]any, error)
	// Query, if not nil, evaluates a function that describes Azure, in the subscription whose ID the query has: deployer(),
	// providers(), roleDefinitions() or a zone function. For environment(), it returns what differs from the public cloud.
	Query func(Query) (any, error)

	// used is set once an expansion is known to deploy to Azure.
	used bool
}

// partnerNamespaces are the resource providers of Azure whose names do not start with "Microsoft.".
var partnerNamespaces = []string{
	"ArizeAi.ObservabilityEval", "Astronomer.Astro", "Commvault.ContentStore", "Dell.Storage", "Dynatrace.Observability", "GitHub.Network",
	"Informatica.DataManagement", "LambdaTest.HyperExecute", "MongoDB.Atlas", "Neon.Postgres", "NewRelic.Observability", "NGINX.NGINXPLUS",
	"Oracle.Database", "PaloAltoNetworks.Cloudngfw", "Pinecone.VectorDb", "PureStorage.Block", "Qumulo.Storage",
}

// Has reports whether resources of a type are deployed to Azure.
func (a Azure) Has(resourceType string) bool {
	resourceType, _, _ = strings.Cut(resourceType, "@")
	namespace, _, ok := strings.Cut(resourceType, "/")
	return ok && (hasPrefixFold(namespace, "Microsoft.") || containsFold(partnerNamespaces, namespace)) &&
		!containsFold([]string{deploymentType, "Microsoft.Resources/deploymentStacks"}, resourceType) &&
		(a.Registered == nil || !a.Registered(resourceType))
}

// quotedType matches what may be a resource type at the start of a string, in JSON or in an expression.
var quotedType = lazyregexp.New(`["']([A-Za-z]+\.[A-Za-z]+/[A-Za-z]+)`)

// MentionsAzure reports whether the text of a template names a resource type of Azure, which it may deploy or read.
func MentionsAzure(text []byte) bool {
	return slices.ContainsFunc(quotedType().FindAllSubmatch(text, -1), func(m [][]byte) bool { return Azure{}.Has(string(m[1])) })
}

// Locate returns the ID in Azure of a resource that resourceId() has put into a plane, because its template declares no
// resource of Azure. group is the deployment's resource group in the plane. Any other ID is returned unchanged.
func (a Azure) Locate(id, group string) string {
	at := strings.Index(strings.ToLower(id), "/providers/")
	if kind, _ := azureid.Name(id[max(at, 0):]); a.Scope == "" || at < 0 || azureid.IsARMID(id) || !a.Has(kind) {
		return id
	}
	if other := scopeID(id).group(); !strings.EqualFold(other, group) {
		return string(scopeID(a.Scope).withGroup(other)) + id[at:]
	}
	return a.Scope + id[at:]
}

// expand expands a template without its Azure scope, and again with it if the template turns out to deploy to Azure. A template whose Azure
// resources are all switched off thus gets the same names with and without such a scope.
func (t *Template) expand(o Options, s *shared, secure map[string]secrecy) (*Expansion, error) {
	p, err := t.expandOnce(o, s, secure)
	if o.Azure.Scope == "" || o.Azure.used {
		return p, err
	}
	if err == nil && !slices.ContainsFunc(p.Resources, p.needsAzure) || err != nil && !declares(t.root, o.Azure.isDeclared) {
		return p, err
	}
	if o.Azure.used = true; t.level == LevelSubscription && o.At == "" {
		if scopeID(o.Azure.Scope).group() != "" && o.Azure.Describe != nil {
			group, _ := o.Azure.Describe(o.Azure.Scope) // The template may be about to create it.
			o.Location, _ = group["location"].(string)
		}
		o.At = "/subscriptions/" + scopeID(o.Azure.Scope).subscription()
		o.Azure.Scope = o.At
	}
	return t.expandOnce(o, s, secure)
}

// needsAzure reports whether a resource needs the Azure scope. One that is only read in a subscription that it names does not.
func (p *Expansion) needsAzure(r *Resource) bool {
	if r.Deployment {
		return p.moduleNeedsAzure(r)
	}
	return r.Extension == nil && p.options.Azure.Has(r.Type) && (!r.Existing || !azureid.IsARMID(r.ResourceID))
}

// moduleNeedsAzure is [Expansion.needsAzure] for a nested deployment. If conditions decide that, it expands the module with the values that
// are known.
func (p *Expansion) moduleNeedsAzure(r *Resource) bool {
	template, a := r.n.get("properties").get("template"), p.options.Azure
	if !declares(template, a.isDeclared) {
		return false
	}
	if slices.ContainsFunc(template.get("resources").children(), func(n *node) bool {
		return n.get("type") != nil && n.alias() == nil && n.get("condition") == nil && n.get("copy") == nil && a.isDeclared(n)
	}) {
		return true
	}
	module, err := p.nested(r, nil)
	return err != nil || module.options.Azure.used
}

// isDeclared is [Expansion.needsAzure] for a declaration that has not been evaluated.
func (a Azure) isDeclared(r *node) bool {
	return a.Has(r.get("type").text) && (!isTrue(r.get("existing")) || r.get("subscriptionId") == nil)
}

// declares reports whether a template, or one that is nested in it, has a resource without an import that matches. The
// template may be nil.
func declares(root *node, matches func(resource *node) bool) bool {
	return slices.ContainsFunc(root.get("resources").children(), func(r *node) bool {
		if r.get("type") == nil {
			return false
		}
		if isDeployment(r.get("type")) {
			return declares(r.get("properties").get("template"), matches)
		}
		if alias := r.alias(); alias != nil {
			d := cmp.Or(root.get("imports").get(alias.text), root.get("extensions").get(alias.text))
			if provider := cmp.Or(d.get("provider"), d.get("name")); provider == nil || !strings.EqualFold(provider.text, ScopeAzure) {
				return false
			}
		}
		return matches(r)
	})
}

// azureScope returns the scope in Azure that belongs to the expansion, or "" if there is none.
func (p *Expansion) azureScope() scopeID {
	if azureid.IsARMID(string(p.scope)) {
		return p.scope
	}
	return scopeID(p.options.Azure.Scope)
}

// scopeFor returns the scope in which the expansion's resources of a type are.
func (p *Expansion) scopeFor(resourceType string) scopeID {
	if a := p.options.Azure; a.used && a.Has(resourceType) {
		return p.azureScope()
	}
	return p.scope
}

// locate sets the scope of a resource without an import. A nested deployment has one in the plane, where its history is
// stored, and one in Azure. It leaves the plane with another group, unless it has resources of the control plane.
func (p *Expansion) locate(e *evaluator, r *Resource) error {
	at, err := p.resourceScope(e, r, p.scopeFor(r.Type))
	if r.At = string(at); err != nil || !r.Deployment || r.Existing || (p.azureScope() == "" && !azureid.IsARMID(r.At)) {
		return err
	}
	if r.azureAt, err = p.resourceScope(e, r, p.azureScope()); err != nil {
		return err
	}
	a := p.options.Azure
	inPlane := func(n *node) bool { return !a.Has(n.get("type").text) }
	if r.otherAt = r.azureAt; a.used && at != p.scope && !declares(r.n.get("properties").get("template"), inPlane) {
		r.At, r.otherAt = string(r.azureAt), at
	}
	return nil
}

// describeInAzure returns the result of resourceGroup(), subscription() or tenant() from Azure, or nil if the expansion's own scope
// answers.
func (p *Expansion) describeInAzure(name string) (*orderedMap, error) {
	a, at := p.options.Azure, p.azureScope()
	if at == "" || !a.used && (name != "subscription" || at == p.scope) {
		return nil, nil
	}
	id, fields := "/subscriptions/"+at.subscription(), []string{"tenantId", "displayName"}
	switch {
	case name == "resourceGroup" && at.group() == "":
		return nil, failf("the Azure scope %s has no resource group: add one to the environment's providers.azure", at)
	case name == "resourceGroup":
		id, fields = string(at), []string{"location", "tags", "managedBy"}
	case name == "tenant":
		fields = fields[:1]
	case name != "subscription":
		return nil, nil
	}
	o := p.defaultContextObject(name, at)
	if a.Describe == nil || at.subscription() == "" {
		return o, nil
	}
	live, err := a.Describe(id)
	if err != nil {
		return nil, err
	}
	for _, field := range fields {
		if v, err := importValue(live[field]); err == nil && v != nil {
			o.Set(field, v)
		}
	}
	return o, nil
}

// queryAzure evaluates a function through [Azure].Query. It returns nil if the expansion has no subscription or no identity.
func (e *evaluator) queryAzure(function string, args []any) (any, error) {
	query, subscription := e.p.options.Azure.Query, e.p.azureScope().subscription()
	if query == nil || subscription == "" {
		return nil, nil
	}
	return e.importResponse(query(Query{Function: function, ID: "/subscriptions/" + subscription, Args: args}))
}

// resourceIDIn returns the ID of a resource in a scope. That of an Azure resource group does not name its provider.
func resourceIDIn(scope string, types, names []string) string {
	if at := scopeID(scope); at.subscription() != "" && strings.EqualFold(strings.Join(types, "/"), azureid.GroupType) {
		return string(at.withGroup(names[0]))
	}
	return scope + "/providers/" + resourcePath(types, names)
}
