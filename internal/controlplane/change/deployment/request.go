package deployment

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/plancheck"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/text/document"
)

// requestBody is the body of PUT, validate and whatIf.
type requestBody struct {
	armhttp.Identity
	Location   string            `json:"location"`
	Tags       map[string]string `json:"tags"`
	Properties *struct {
		Mode           string           `json:"mode"`
		Template       json.RawMessage  `json:"template"`
		TemplateLink   *arm.ContentLink `json:"templateLink"`
		Parameters     json.RawMessage  `json:"parameters"`
		ParametersLink *arm.ContentLink `json:"parametersLink"`
		// ExtensionConfigs has the form {alias: {entry: {value}}}.
		ExtensionConfigs map[string]map[string]any  `json:"extensionConfigs"`
		ExternalInputs   map[string]json.RawMessage `json:"externalInputs"`
		Expressions      json.RawMessage            `json:"expressionEvaluationOptions"`
		ProviderConfig   json.RawMessage            `json:"providerConfig"`
		// Environment is Radial's addition. It names the environment whose identity and scope in Azure are used.
		Environment    string          `json:"environment"`
		OnError        json.RawMessage `json:"onErrorDeployment"`
		WhatIfSettings *struct {
			ResultFormat string `json:"resultFormat"`
		} `json:"whatIfSettings"`
	} `json:"properties"`
}

// redactLink returns a copy of a link without its query, which often contains an access token.
func redactLink(l *arm.ContentLink) *arm.ContentLink {
	c := *l
	c.URI, c.QueryString = template.RedactURI(l.URI), ""
	return &c
}

// request is a parsed and validated request that has not been started.
type request struct {
	id       core.ID
	location string
	tags     map[string]string
	text     []byte
	template *template.Template
	in       inputs
	spec     spec
	started  time.Time
	// format is the resultFormat of a preview.
	format string
	// stack has the settings of a stack. It is nil for a deployment.
	stack *stackSpec
	// owner is the DeploymentTemplate of a stack, or zero.
	owner core.Owner
	// writesResources is false if the template is known to write no resource of the control plane.
	writesResources bool
	// moves describes the moves that the request asks for, by the key of their resource.
	moves map[string]string
	// environment is properties.environment, and writes lists the writes of resources that are known before the deployment.
	environment string
	writes      []resource.PlannedWrite
	// environmentValue is the text of the parameter "environment".
	environmentValue string
	// observe, if set, receives the changes of a preview. admission is that of a PUT.
	observe func(ctx context.Context, changes []change.Change, p *preview.Prediction)
	// links is set in the preview for a plan; see [plan.Start].
	links     plancheck.Checker
	admission plan.Admission
	// undeletion is the data that a PUT brings back.
	undeletion admission.Undeletion
	// azure caches [Service.azureOptions], and azureUnread reports that planning could not read a scope in Azure.
	azure       *template.Azure
	azureUnread bool
}

var namePattern = regexp.MustCompile(`^[-\w.()]{1,64}$`)

func checkName(id core.ID) error {
	if !id.IsResource() || len(id.Types) != 1 || len(id.Scopes) != 1 {
		return core.Errorf(core.CodeBadRequest, "%s is not a valid deployment id: deployments belong to a resource group, "+
			"as in /planes/radius/local/resourceGroups/<group>/providers/%s/<name>", id, Type).WithTarget(id.String())
	}
	if !namePattern.MatchString(id.Name()) {
		return core.Errorf(core.CodeInvalidContent, "invalid deployment name %q: it must have 1 to 64 letters, digits, dots, "+
			"hyphens, underscores and parentheses", id.Name()).WithTarget("name")
	}
	return nil
}

// badContent returns an error about the field at a path in the body.
func badContent(at, format string, args ...any) *core.Error {
	return core.Errorf(core.CodeInvalidContent, at+" "+format, args...).WithTarget(at)
}

// badTemplate converts an error in a template or its parameters to InvalidTemplate, the code that deployment
// clients expect.
func badTemplate(err error) error {
	if err == nil || !core.IsCode(err, core.CodeRecipeInvalid) {
		return err
	}
	e := core.AsError(err)
	return core.Errorf(core.CodeInvalidTemplate, "%w", err).WithTarget(e.Target).WithDetails(e.Details...)
}

// readRequest parses a request body. On success, the template and all required parameters are present and have
// valid types.
func (s *Service) readRequest(ctx context.Context, w http.ResponseWriter, id core.ID, raw []byte, known fieldSet) (*request, error) {
	var b requestBody
	if err := armhttp.Decode(raw, &b); err != nil {
		return nil, err
	}
	if err := known.check(w, raw, ""); err != nil {
		return nil, err
	}
	p := b.Properties
	if p == nil {
		return nil, badContent("properties", "is required: it contains template, parameters and mode")
	}
	b.Identity.Check(w, id, strings.EqualFold)
	if err := armhttp.CheckPrintable("location", b.Location); err != nil {
		return nil, err
	}
	a := &request{id: id, location: b.Location, tags: b.Tags, started: s.o.Now().UTC(), spec: spec{Mode: "Incremental"}}
	a.spec.Caller = caller(ctx)
	if err := checkMode(p.Mode, p.OnError); err != nil {
		return nil, err
	}
	if err := s.readTemplate(ctx, a, p.Template, p.TemplateLink); err != nil {
		return nil, err
	}
	if err := s.readParameters(ctx, a, p.Parameters, p.ParametersLink); err != nil {
		return nil, err
	}
	a.in.ExtensionConfigs = mergeExtensionConfigs(a.in.ExtensionConfigs, p.ExtensionConfigs)
	if one, other, ok := findCaseDuplicate(maps.Keys(p.ExtensionConfigs)); ok {
		return nil, badContent("properties.extensionConfigs."+one,
			"differs from %q by case only, so both name the same import: send only one", other)
	}
	if err := a.readInputs(p.ExternalInputs); err != nil {
		return nil, err
	}
	a.spec.Expressions, a.environment = p.Expressions, p.Environment
	if err := a.readProviders(p.ProviderConfig); err != nil {
		return nil, err
	}
	if p.WhatIfSettings != nil {
		a.format = p.WhatIfSettings.ResultFormat
	}
	a.spec.Parameters = wireParameters(a.template, a.in.Parameters)
	if err := s.chooseAzure(ctx, a, p.Environment); err != nil {
		return nil, err
	}
	if err := s.resolveSecrets(ctx, a); err != nil {
		return nil, err
	}
	a.spec.Withheld = a.hasKubeConfig()
	if err := a.rejectPlaintextKubeConfig(); err != nil {
		return nil, err
	}
	a.in.Seed = make([]byte, 32)
	_, _ = rand.Read(a.in.Seed) // Read never fails.
	a.in.Fingerprint = requestFingerprint(a.in.Seed, a.spec.TemplateHash, a.in)
	return a, s.plan(ctx, a)
}

// checkMode rejects unsupported deployment modes and onErrorDeployment.
func checkMode(mode string, onError json.RawMessage) error {
	switch {
	case mode == "", strings.EqualFold(mode, "Incremental"):
	case strings.EqualFold(mode, "Complete"):
		return badContent("properties.mode",
			"is Complete, which is not supported because it deletes every resource that is not in the template: "+
				"use Incremental, or a deployment stack, which deletes only the resources that it manages")
	default:
		return badContent("properties.mode", "is %q: it must be Incremental", mode)
	}
	if len(onError) > 0 && string(onError) != "null" {
		return badContent("properties.onErrorDeployment", "is not supported: send the fallback deployment yourself if this one fails")
	}
	return nil
}

func (s *Service) readTemplate(ctx context.Context, a *request, raw json.RawMessage, link *arm.ContentLink) error {
	given := len(raw) > 0 && string(raw) != "null"
	switch {
	case given && link != nil:
		return badContent("properties.templateLink", "cannot be combined with template: send only one")
	case link != nil:
		text, err := s.fetch(ctx, "properties.templateLink", *link)
		if err != nil {
			return err
		}
		a.text, a.in.URI, a.spec.TemplateLink = text, link.URI, redactLink(link)
	case !given:
		return badContent("properties.template", "is required: send the template as a JSON object, or a templateLink with a uri")
	case raw[0] == '"': // The template is encoded in a JSON string.
		var text string
		if err := json.Unmarshal(raw, &text); err != nil {
			return badContent("properties.template", "is not a valid JSON string")
		}
		a.text = []byte(text)
	default:
		a.text = raw
	}
	t, err := template.Parse(a.text)
	if errors.Is(err, template.ErrTooLarge) {
		return core.Errorf(core.CodeTooLarge, "the template cannot be deployed: %v; split it into linked templates", err).
			WithTarget("properties.template")
	}
	if err != nil {
		return badTemplate(err)
	}
	if link != nil && link.ContentVersion != "" && link.ContentVersion != t.ContentVersion() {
		return core.Errorf(core.CodeInvalidLink, "the template at %s has contentVersion %q, but the link requires %q",
			redactLink(link).URI, t.ContentVersion(), link.ContentVersion).WithTarget("properties.templateLink.contentVersion")
	}
	a.template, a.spec.TemplateHash = t, templateHash(a.text)
	return nil
}

// fetch downloads the content of a link.
func (s *Service) fetch(ctx context.Context, at string, l arm.ContentLink) ([]byte, error) {
	switch {
	case l.RelativePath != "" && l.URI == "":
		return nil, badContent(at+".relativePath", "is only valid inside a linked template: send uri instead")
	case l.ID != "":
		return nil, badContent(at+".id", "refers to a template spec, which is not supported: send uri or an inline template")
	case l.URI == "":
		return nil, badContent(at+".uri", "is required")
	case s.o.Link == nil:
		return nil, core.Errorf(core.CodeInvalidLink, "this server does not fetch linked templates: send the template inline").
			WithTarget(at + ".uri")
	}
	return s.o.Link(ctx, template.Link{URI: l.URI, QueryString: l.QueryString})
}

// readParameters reads inline parameters of the form {name: {value}} or {name: {reference}}, or a linked parameter file.
func (s *Service) readParameters(ctx context.Context, a *request, raw json.RawMessage, link *arm.ContentLink) error {
	if len(raw) > 0 && raw[0] == '"' { // The parameters are encoded in a JSON string.
		var text string
		if err := json.Unmarshal(raw, &text); err != nil {
			return badContent("properties.parameters", "is not a valid JSON string")
		}
		raw = json.RawMessage(text)
	}
	given := map[string]any{}
	if len(raw) > 0 && string(raw) != "null" {
		if err := document.DecodeJSON(raw, &given); err != nil {
			return badContent("properties.parameters", `must be a JSON object of {"value": …} by name: %v`, err)
		}
	}
	if link != nil {
		if len(given) > 0 {
			return badContent("properties.parametersLink", "cannot be combined with parameters: send only one")
		}
		return s.fetchParameters(ctx, a, link)
	}
	a.in.Parameters = make(map[string]any, len(given))
	if one, other, ok := findCaseDuplicate(maps.Keys(given)); ok {
		return badContent("properties.parameters."+one, "differs from %q by case only, so both name the same parameter: send only one", other)
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		v, err := readParameter("properties.parameters."+name, given[name])
		if err != nil {
			return err
		}
		a.in.Parameters[name] = v
	}
	return nil
}

// readParameter returns the value or the [template.SecretReference] in the entry of a parameter.
func readParameter(at string, given any) (any, error) {
	entry, ok := given.(map[string]any)
	if !ok {
		return nil, badContent(at, `must be {"value": …}`)
	}
	for field := range entry {
		switch field {
		case "value", "reference", "type", "metadata":
		case "expression":
			return nil, badContent(at+".expression",
				"is only valid in a parameters file: evaluate it on the client and send the value, as radial deploy does")
		default:
			return nil, badContent(at+"."+field, `is not known: a parameter is {"value": …}`)
		}
	}
	v, hasValue := entry["value"]
	switch reference, hasReference := entry["reference"]; {
	case hasValue && hasReference:
		return nil, badContent(at+".reference", "refers to a key vault, but the parameter also has a value: send only one")
	case hasReference:
		ref, err := template.ReadSecretReference(reference, at+".reference")
		return ref, badTemplate(err)
	case !hasValue:
		return nil, badContent(at, `has no value: a parameter is {"value": …}`)
	}
	return v, nil
}

func (s *Service) fetchParameters(ctx context.Context, a *request, link *arm.ContentLink) error {
	text, err := s.fetch(ctx, "properties.parametersLink", *link)
	if err != nil {
		return err
	}
	f, err := template.ParseParameters(text)
	if err != nil {
		return badTemplate(err)
	}
	values, configs, err := f.Values(template.ParameterSources{})
	if err != nil {
		return badTemplate(err)
	}
	a.in.Parameters, a.spec.ParametersLink = values, redactLink(link)
	if len(configs) > 0 {
		a.in.ExtensionConfigs = configs
	}
	return nil
}

// mergeExtensionConfigs overrides the entries of a linked parameter file with those of the request. Aliases and
// entry names are case-insensitive. It modifies linked.
func mergeExtensionConfigs(linked, inline map[string]map[string]any) map[string]map[string]any {
	if len(linked) == 0 {
		return inline
	}
	for alias, entries := range inline {
		merged := map[string]any{}
		for linkedAlias, linkedEntries := range linked {
			if strings.EqualFold(linkedAlias, alias) {
				alias, merged = linkedAlias, linkedEntries
			}
		}
		for name := range entries {
			maps.DeleteFunc(merged, func(key string, _ any) bool { return strings.EqualFold(key, name) })
		}
		maps.Copy(merged, entries)
		linked[alias] = merged
	}
	return linked
}

// findCaseDuplicate returns two names that differ only in case.
func findCaseDuplicate(names iter.Seq[string]) (one, other string, ok bool) {
	seen := map[string]string{}
	for _, name := range slices.Sorted(names) {
		key := strings.ToLower(name)
		if before, ok := seen[key]; ok {
			return before, name, true
		}
		seen[key] = name
	}
	return "", "", false
}

func (a *request) readInputs(given map[string]json.RawMessage) error {
	for name, raw := range given {
		var entry struct {
			Value any `json:"value"`
		}
		if document.DecodeJSON(raw, &entry) != nil {
			return badContent("properties.externalInputs."+name, `must be {"value": …}`)
		}
		if a.in.ExternalInputs == nil {
			a.in.ExternalInputs = map[string]any{}
		}
		a.in.ExternalInputs[name] = entry.Value
	}
	return nil
}

// readProviders reads the scopes that Radius clients send. The radius scope may be another group, but the
// deployments scope must be the deployment's group.
func (a *request) readProviders(raw json.RawMessage) error {
	if len(raw) == 0 || string(raw) == "null" {
		return nil
	}
	type config struct {
		Value struct {
			Scope string `json:"scope"`
		} `json:"value"`
	}
	var c struct {
		Radius      *config         `json:"radius"`
		Deployments *config         `json:"deployments"`
		Az          json.RawMessage `json:"az"`
	}
	if json.Unmarshal(raw, &c) != nil {
		return badContent("properties.providerConfig", `must be a JSON object of {"type", "value": {"scope"}} by provider`)
	}
	a.spec.ProviderConfig = raw
	if az := (config{}); json.Unmarshal(c.Az, &az) == nil {
		a.spec.Azure.Scope = readAzureScope(az.Value.Scope)
	}
	if c.Radius != nil && c.Radius.Value.Scope != "" {
		scope, err := core.ParseID(c.Radius.Value.Scope)
		if err != nil || !scope.IsScope() || len(scope.Scopes) != 1 {
			return badContent("properties.providerConfig.radius.value.scope", "is %q: it must be the id of a resource group", c.Radius.Value.Scope)
		}
		if !scope.Equal(a.id.Scope()) {
			a.spec.Scope = scope.String()
		}
	}
	if c.Deployments != nil && c.Deployments.Value.Scope != "" {
		if scope, err := core.ParseID(c.Deployments.Value.Scope); err != nil || !scope.Equal(a.id.Scope()) {
			return badContent("properties.providerConfig.deployments.value.scope", "is %q, but the deployment is in %s",
				c.Deployments.Value.Scope, a.id.Scope())
		}
	}
	return nil
}

// hasKubeConfig reports whether the request contains, or may contain, cluster credentials, which must never be
// stored.
func (a *request) hasKubeConfig() bool {
	var v any
	if document.DecodeJSON(a.text, &v) == nil && usesKubeConfig(v) {
		return true
	}
	for _, value := range a.in.Parameters {
		if findKubeConfig("value", value) != "" {
			return true
		}
	}
	for _, entries := range a.in.ExtensionConfigs {
		for name, value := range entries {
			if strings.EqualFold(name, "kubeConfig") || findKubeConfig("value", value) != "" {
				return true
			}
		}
	}
	return false
}

// rejectPlaintextKubeConfig rejects a kubeConfig in the template or in a parameter that is not secure, where it
// would be stored and shown.
func (a *request) rejectPlaintextKubeConfig() error {
	var v any
	if document.DecodeJSON(a.text, &v) == nil {
		if at := findKubeConfig("template", v); at != "" {
			return core.Errorf(core.CodeInvalidTemplate, "%s is a kubeConfig, but templates are stored and shown: "+
				"declare a parameter of type securestring and send the kubeConfig as its value", at).WithTarget("properties." + at)
		}
	}
	for _, p := range a.template.Parameters() {
		for name, value := range a.in.Parameters {
			if !p.Secure && strings.EqualFold(name, p.Name) && findKubeConfig("value", value) != "" {
				return core.Errorf(core.CodeInvalidTemplate, "parameter %q contains a kubeConfig but is not secure, "+
					"so its value would be stored and shown: declare it with type securestring", p.Name).WithTarget("properties.parameters." + name)
			}
		}
	}
	return nil
}

// storableInputs returns the inputs that may be stored. If the request has a kubeConfig, it omits all secure
// parameters and extension configs.
func (a *request) storableInputs() inputs {
	in := a.in
	if !a.spec.Withheld {
		return in
	}
	in.Parameters = maps.Clone(in.Parameters)
	for _, p := range a.template.Parameters() {
		if p.Secure {
			maps.DeleteFunc(in.Parameters, func(name string, _ any) bool { return strings.EqualFold(name, p.Name) })
		}
	}
	in.ExtensionConfigs = nil
	return in
}

// scope returns the group in which control-plane resources are created.
func (f spec) scope(id core.ID) core.ID {
	scope, err := core.ParseID(f.Scope)
	if f.Scope == "" || err != nil {
		return id.Scope()
	}
	return scope
}

// baseURI returns the URI against which relative links resolve. It omits credentials, because a template can
// copy the URI to its outputs through deployment().
func (in inputs) baseURI() string { return template.RedactURI(in.URI) }

// engineRequest builds the request for the deployment engine.
func (s *Service) engineRequest(id core.ID, text []byte, in inputs, f spec) deploy.Request {
	if IsStack(id) {
		id = stackDeploymentID(id, f.Started)
	}
	return s.withAzure(f, in, deploy.Request{
		ID: id, Name: id.Name(), Template: text, Parameters: in.Parameters, ExtensionConfigs: in.ExtensionConfigs,
		ExternalInputs: in.ExternalInputs, Scope: f.scope(id), Location: "global", Started: f.Started, URI: in.baseURI(), Fetched: in.Fetched,
		Settings: s.withClusters(f, f.DeleteStopped, applier.Settings{
			Run: f.Run, Seed: in.Seed, Parallel: s.o.Parallel, Secrets: in.Credentials,
		}),
	})
}

// plan evaluates the template as far as possible without deploying it, so that errors are reported immediately.
// It records the plan's providers, dependencies and extensions.
func (s *Service) plan(ctx context.Context, a *request) error {
	if level := a.template.Level(); level != template.LevelGroup && (level != template.LevelSubscription || a.spec.Azure.Scope == "") {
		return core.Errorf(core.CodeInvalidTemplate, "the template's $schema targets a %s, but this deployment targets a resource group; "+
			"a subscription needs an environment with providers.azure", level).WithTarget("$schema")
	}
	expansion, err := a.template.Expand(s.planOptions(ctx, a))
	var known bool
	if a.environmentValue, known = environmentIn(expansion); err != nil && a.azureUnread && known {
		return ctx.Err() // The run reports it, with Azure's reason.
	}
	if err != nil {
		return badTemplate(err)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	a.spec.Providers, a.spec.Dependencies, a.spec.Extensions = summarizeExpansion(expansion)
	a.writesResources = mayWriteResources(expansion)
	return nil
}

// planOptions returns the options for evaluating a request before it runs.
func (s *Service) planOptions(ctx context.Context, a *request) template.Options {
	n := 0
	return template.Options{
		Parameters: a.in.Parameters, ExtensionConfigs: a.in.ExtensionConfigs, ExternalInputs: a.in.ExternalInputs,
		Deployment: a.id.Name(), Scope: a.spec.scope(a.id), Location: "global", Namespace: s.base(a.spec.Caller).Namespace, Now: a.started,
		NewGUID: func() string { n++; return fmt.Sprintf("00000000-0000-4000-8000-%012d", n) },
		URI:     a.in.baseURI(), Hold: budget.From(ctx).Charge, Azure: s.azureOptions(ctx, a),
	}
}
