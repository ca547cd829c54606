package template

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// contextFunctions returns the functions that read parameters, variables, loop indexes and the scope of the
// deployment.
func contextFunctions() []function {
	return []function{
		{name: "parameters", min: 1, max: 1, lazy: byName(parameterValue)},
		{name: "variables", min: 1, max: 1, lazy: byName(func(e *evaluator, name string) (any, error) {
			if e.in == inDefault && !isGeneratedVariable(name) {
				return nil, failf("the default of a parameter may not use variables")
			}
			return e.variable(name)
		})},
		{name: "copyIndex", max: 2, lazy: copyIndex},
		{name: "newGuid", lazy: newGUID},
		{name: "utcNow", max: 1, lazy: utcNow},
		{name: "deployment", lazy: func(e *evaluator, _ *call) (any, error) { return e.deployment() }},
		{name: "extensions", min: 1, max: 1, lazy: extensionConfig},
		{name: "extensionConfigs", min: 1, max: 1, lazy: func(e *evaluator, c *call) (any, error) {
			v, err := extensionConfig(e, c)
			if err != nil {
				return nil, err
			}
			config, _ := v.(*orderedMap).Get("config")
			return config, nil
		}},
		{name: "externalInputs", min: 1, max: 1, lazy: byName(externalInput)},
		contextObjectFunction("resourceGroup"), contextObjectFunction("subscription"), contextObjectFunction("tenant"),
		contextObjectFunction("managementGroup"),
		contextObjectFunction("environment"), contextObjectFunction("deployer"),
		{name: "resourceId", min: 2, max: -1, eval: resourceID},
		{name: "subscriptionResourceId", min: 2, max: -1, eval: scopedResourceID("/subscriptions/", scopeID.subscription,
			"the deployment is not in a subscription: pass a subscription ID as the first argument")},
		{name: "managementGroupResourceId", min: 2, max: -1, eval: scopedResourceID(managementGroups, scopeID.managementGroup,
			"the deployment is not in a management group: pass a management group name as the first argument")},
		{name: "tenantResourceId", min: 2, max: -1, eval: func(_ *evaluator, args []any) (any, error) { return buildResourceID("", args) }},
		{name: "extensionResourceId", min: 3, max: -1, first: scopeOfResource, eval: func(_ *evaluator, args []any) (any, error) {
			base, err := arg[string](args, 0)
			if err != nil {
				return nil, err
			}
			return buildResourceID(strings.TrimRight(base, "/"), args[1:])
		}},
	}
}

// scopeOfResource evaluates the first argument of extensionResourceId. Bicep writes `resourceGroup('name')` there as the id of a
// group in the current subscription. A deployment in a plane has none, and means the group in that plane.
func scopeOfResource(e *evaluator, x expression) (any, error) {
	c, ok := x.(*call)
	if !ok || c.fn == nil || c.fn.name != "format" || len(c.args) != 3 || e.p.scope.group() == "" || e.p.hasSubscription() {
		return e.expr(x)
	}
	pattern, _ := literalArg(c, 0)
	id, _ := c.args[1].(*property)
	if pattern != "/subscriptions/{0}/resourceGroups/{1}" || id == nil || id.name != "subscriptionId" {
		return e.expr(x)
	}
	if source, ok := id.base.(*call); !ok || source.fn == nil || source.fn.name != "subscription" {
		return e.expr(x)
	}
	group, err := e.expr(c.args[2])
	return string(e.p.scope.withGroup(toString(group))), err
}

// hasSubscription reports whether the expansion deploys to a subscription.
func (p *Expansion) hasSubscription() bool {
	return p.scope.subscription() != "" || p.options.Azure.used ||
		containsFold(slices.Collect(maps.Keys(p.options.ContextOverrides)), "subscription")
}

// isGeneratedVariable reports whether Bicep made up a variable's name: "$fxv#0" for the content of a loaded file, or
// "_1.name" for a member of a wildcard import. Both are constants.
func isGeneratedVariable(name string) bool {
	return strings.HasPrefix(name, "$fxv#") || strings.HasPrefix(name, "_") && strings.Contains(name, ".")
}

func parameterValue(e *evaluator, name string) (any, error) {
	if e.in == inFunction {
		v, ok := e.args.Get(name)
		if !ok {
			return nil, failf("the function has no parameter %q%s", name, e.suggest(name, e.args.Keys()))
		}
		return v, nil
	}
	return e.parameter(name)
}

func newGUID(e *evaluator, _ *call) (any, error) {
	if e.in != inDefault {
		return nil, failf("allowed only in the default of a parameter")
	}
	if e.p.options.NewGUID == nil {
		return nil, failf("no GUID generator is configured")
	}
	return e.p.options.NewGUID(), nil
}

func externalInput(e *evaluator, name string) (any, error) {
	v, ok := e.p.options.ExternalInputs[name]
	if !ok {
		return nil, failf("external input %q was not provided", name)
	}
	return importValue(v)
}

func (e *evaluator) nameArgument(c *call) (string, error) {
	name, err := firstArg[string](e, c)
	if err != nil {
		return "", err
	}
	return name, e.checkBudget(0, len(name)/bytesPerStep)
}

// deployment implements deployment(). It returns the deployment's name and the parts of its request that a
// template may read. Secure parameters are omitted.
func (e *evaluator) deployment() (any, error) {
	p := e.p
	if p.deploymentObject != nil {
		return p.deploymentObject, nil
	}
	bytes := (5 + len(p.t.parameters)) * (objectBytes + 2*fieldBytes)
	o, props, meta := newOrderedMap(), newOrderedMap(), newOrderedMap()
	o.Set("name", p.options.Deployment)
	if p.scope.level() != LevelGroup {
		o.Set("location", p.location())
	}
	meta.Set("contentVersion", p.t.version)
	if m := p.t.root.get("metadata"); m != nil {
		metadata := m.raw()
		bytes += measure(metadata, p.t.limits.Bytes).bytes
		meta.Set("metadata", metadata)
		if p.tainted(m) {
			meta.markSecret("metadata")
		}
	}
	props.Set("template", meta)
	if p.options.URI != "" {
		link := objectOf("uri", p.options.URI, "contentVersion", p.t.version)
		props.Set("templateLink", link)
	}
	params := newOrderedMap()
	for _, q := range p.t.parameters {
		if cell := p.params[q]; cell != nil && cell.state == cellDone && !p.isSecure(q) {
			v := objectOf("value", cell.value)
			if cell.secret {
				v.markSecret("value")
			}
			params.Set(q.name, v)
		}
	}
	props.Set("parameters", params)
	props.Set("mode", "Incremental")
	props.Set("provisioningState", "Running")
	o.Set("properties", props)
	if e.in != inTemplate { // Defaults may still be missing.
		return o, e.charge(bytes)
	}
	p.deploymentObject = o
	return o, p.budget.allocate(bytes)
}

func (p *Expansion) location() string { return cmp.Or(p.options.Location, "global") }

// contextObjectFunction returns a function such as resourceGroup() that describes where the deployment runs.
// Options.ContextOverrides is merged over the defaults derived from the scope.
func contextObjectFunction(name string) function {
	return function{name: name, lazy: func(e *evaluator, _ *call) (any, error) {
		o, err := e.p.describeInAzure(name)
		if err != nil {
			return nil, err
		}
		if o == nil {
			o = e.p.defaultContextObject(name, e.p.scope)
		}
		if name == "deployer" || name == "environment" && e.p.options.Azure.used {
			if o, err = e.completeFromAzure(name, o); err != nil {
				return nil, err
			}
		}
		for key, values := range e.p.options.ContextOverrides {
			if !strings.EqualFold(key, name) {
				continue
			}
			v, err := importValue(values)
			if err != nil {
				return nil, err
			}
			if o == nil {
				return v, nil
			}
			return e.merge(o, v.(*orderedMap))
		}
		if o == nil {
			return nil, failf("the deployment has no %s", strings.Replace(name, "Group", " group", 1))
		}
		return o, nil
	}}
}

// completeFromAzure merges what Azure says over the default result of a function, which may be nil.
func (e *evaluator) completeFromAzure(function string, o *orderedMap) (*orderedMap, error) {
	v, err := e.queryAzure(function, nil)
	live, ok := v.(*orderedMap)
	if err != nil || !ok || o == nil {
		return cmp.Or(live, o), err
	}
	return e.merge(o, live)
}

func (p *Expansion) defaultContextObject(name string, at scopeID) *orderedMap {
	switch name {
	case "resourceGroup":
		group := at.group()
		if group == "" {
			return nil
		}
		typ := "Microsoft.Resources/resourceGroups"
		if at.subscription() == "" {
			typ = "System.Resources/resourceGroups"
		}
		return objectOf("id", string(at), "name", group, "type", typ, "location", p.location(), "tags", newOrderedMap(),
			"properties", objectOf("provisioningState", "Succeeded"))
	case "subscription":
		sub := at.subscription()
		if sub == "" {
			return nil
		}
		return objectOf("id", "/subscriptions/"+sub, "subscriptionId", sub, "tenantId", "", "displayName", sub)
	case "managementGroup":
		mg := at.managementGroup()
		if mg == "" {
			return nil
		}
		return objectOf("id", managementGroups+mg, "name", mg, "type", "Microsoft.Management/managementGroups",
			"properties", objectOf("displayName", mg))
	case "tenant":
		return objectOf("tenantId", "", "displayName", "", "countryCode", "")
	case "environment":
		return objectOf("name", "AzureCloud",
			"gallery", "https://gallery.azure.com/", "graph", "https://graph.windows.net/", "portal", "https://portal.azure.com",
			"graphAudience", "https://graph.windows.net/", "activeDirectoryDataLake", "https://datalake.azure.net/", "batch",
			"https://batch.core.windows.net/",
			"media", "https://rest.media.azure.net", "sqlManagement", "https://management.core.windows.net:8443/", "vmImageAliasDoc",
			"https://raw.githubusercontent.com/Azure/azure-rest-api-specs/master/arm-compute/quickstart-templates/aliases.json",
			"resourceManager", "https://management.azure.com/",
			"authentication", objectOf("loginEndpoint", "https://login.microsoftonline.com/",
				"audiences", []any{"https://management.core.windows.net/", "https://management.azure.com/"}, "tenant", "common",
				"identityProvider", "AAD"),
			"suffixes", objectOf("acrLoginServer", ".azurecr.io", "azureDatalakeAnalyticsCatalogAndJob", "azuredatalakeanalytics.net",
				"azureDatalakeStoreFileSystem", "azuredatalakestore.net", "azureFrontDoorEndpointSuffix", "azurefd.net",
				"keyvaultDns", ".vault.azure.net",
				"sqlServerHostname", ".database.windows.net", "storage", "core.windows.net"))
	}
	return nil
}

// extensionConfig implements extensions(). It returns {alias, name, version, config: {entry: {value}}}.
func extensionConfig(e *evaluator, c *call) (any, error) {
	alias, err := e.nameArgument(c)
	if err != nil {
		return nil, err
	}
	x := e.p.extensions[strings.ToLower(alias)]
	if x == nil {
		names := e.p.t.importAliases()
		return nil, failf("no extension has the alias %q (%s)", alias, listOr(names, "the template has none"))
	}
	values := x.Config
	if len(x.Unknown) > 0 {
		if e.rt == nil {
			return nil, &unknownInputError{"the configuration of the extension"}
		}
		resolved := *x
		if values, err = e.p.configure(&evaluator{p: e.p, rt: e.rt, depth: e.depth}, &resolved); err != nil {
			return nil, err
		}
	}
	config := newOrderedMap()
	for _, k := range slices.Sorted(maps.Keys(values)) {
		v, err := importValue(values[k])
		if err != nil {
			return nil, err
		}
		entry := objectOf("value", v)
		if x.isSecure(k) || strings.EqualFold(k, "kubeConfig") || x.d.declared && e.p.t.secureType(x.d.config.get(k)) {
			entry.markSecret("value")
		}
		config.Set(k, entry)
	}
	return objectOf("alias", x.Alias, "name", x.Provider, "version", x.Version, "config", config), nil
}

// copyIndex implements copyIndex([loop], [offset]). Without a loop name it uses the innermost resource loop or,
// if there is none, the innermost loop.
func copyIndex(e *evaluator, c *call) (any, error) {
	args, err := e.arguments(c)
	if err != nil {
		return nil, err
	}
	name, offset := "", int64(0)
	if len(args) > 0 {
		if s, ok := args[0].(string); ok {
			name, args = s, args[1:]
		}
	}
	if len(args) > 1 {
		return nil, failf("expected a loop name followed by an offset")
	}
	if len(args) == 1 {
		if offset, err = arg[int64](args, 0); err != nil {
			return nil, err
		}
	}
	var found *loop
	for i := range e.loops {
		l := &e.loops[i]
		if name != "" && strings.EqualFold(l.name, name) || name == "" && (found == nil || l.resource || !found.resource) {
			found = l
		}
	}
	switch {
	case found != nil && found.unknown:
		return nil, &unknownInputError{"the count of the loop"}
	case found != nil:
		return int64(found.index) + offset, nil
	case name != "":
		return nil, failf("no enclosing loop is named %q", name)
	}
	return nil, failf("allowed only inside a loop")
}

// utcNow returns the time of the deployment in the given format, by default the ISO 8601 basic format.
func utcNow(e *evaluator, c *call) (any, error) {
	if e.in != inDefault {
		return nil, failf("allowed only in the default of a parameter")
	}
	now := e.p.options.Now
	if now.IsZero() {
		return nil, failf("the deployment time is not configured")
	}
	form := "yyyyMMddTHHmmssZ"
	if len(c.args) == 1 {
		var err error
		if form, err = e.nameArgument(c); err != nil {
			return nil, err
		}
	}
	return formatTime(now.In(time.UTC), form)
}

// resourceID builds a resource ID in the deployment's scope, or in the subscription and resource group given
// before the type.
func resourceID(e *evaluator, args []any) (any, error) {
	var at scopeID
	var before []string
	for len(args) > 0 {
		s, err := arg[string](args, 0)
		if err != nil {
			return nil, err
		}
		if strings.Contains(s, "/") {
			at = e.p.scopeFor(strings.TrimSuffix(s, "/"))
			break
		}
		before = append(before, s)
		args = args[1:]
	}
	if len(args) == 0 {
		return nil, failf("the type (of the form Namespace/type) is missing")
	}
	switch len(before) {
	case 0:
		if at == "" && e.p.options.At == "" {
			return nil, failf("the deployment has no scope")
		}
	case 1:
		at = at.withGroup(before[0])
	case 2:
		at = scopeID("/subscriptions/" + before[0] + "/resourceGroups/" + before[1])
	default:
		return nil, failf("expected at most a subscription and a resource group before the type, got %d arguments", len(before))
	}
	return buildResourceID(string(at), args)
}

// scopedResourceID returns a function that builds an ID below prefix and the name of a scope. That name is
// the optional first argument, and defaults to that of the deployment's scope.
func scopedResourceID(prefix string, current func(scopeID) string, noScope string) evalFunc {
	return func(e *evaluator, args []any) (any, error) {
		first, err := arg[string](args, 0)
		if err != nil {
			return nil, err
		}
		scope := cmp.Or(current(e.p.scope), current(e.p.azureScope()))
		if !strings.Contains(first, "/") {
			scope, args = first, args[1:]
		}
		if scope == "" {
			return nil, &functionError{msg: noScope}
		}
		return buildResourceID(prefix+scope, args)
	}
}

func buildResourceID(base string, args []any) (any, error) {
	typ, err := arg[string](args, 0)
	if err != nil {
		return nil, err
	}
	if len(base)+measure(args, maxNameBytes).bytes > maxNameBytes {
		return nil, failf("the id has more than %d bytes: shorten it", maxNameBytes)
	}
	types := strings.Split(strings.TrimSuffix(typ, "/"), "/")
	if len(types) < 2 {
		return nil, failf("the type must have the form Namespace/type")
	}
	texts, err := allArgs[string](args)
	if err != nil {
		return nil, err
	}
	names := texts[1:] // One argument may hold several segments, as in 'a/b'.
	if len(types)-1 != len(names) {
		names = strings.Split(strings.Join(names, "/"), "/")
	}
	if len(types)-1 != len(names) {
		return nil, failf("the type needs %d name segments, got %d", len(types)-1, len(names))
	}
	return resourceIDIn(base, types, names), nil
}

// resourcePath interleaves the segments of a type and a name: Namespace/type/name/childType/child.
func resourcePath(types, names []string) string {
	segments := []string{types[0]}
	for i, name := range names {
		segments = append(segments, types[i+1], name)
	}
	return strings.Join(segments, "/")
}
