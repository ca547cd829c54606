package template

import (
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Options are the inputs of an expansion.
type Options struct {
	// Parameters are the values of declared parameters, as decoded by encoding/json. Strings are never
	// evaluated as expressions.
	Parameters map[string]any
	// ExtensionConfigs overrides the configuration of extensions, by alias and entry name. Each entry is {"value": …}.
	ExtensionConfigs map[string]map[string]any
	// ExternalInputs are the values of externalInputs(), by name.
	ExternalInputs map[string]any
	// Deployment is the deployment's name, for deployment().name.
	Deployment string
	// Scope is the resource group of the deployment. It is used to build resource IDs.
	Scope core.ID
	// At replaces Scope for scopes outside a plane. It is the ID of an Azure resource group, subscription or
	// management group, or "/" for the tenant.
	At string
	// Azure is the scope of the resources of Azure in a deployment whose own scope is in a plane.
	Azure Azure
	// Location is the location of the resource group or deployment. It defaults to "global".
	Location string
	// Namespace is the default for Kubernetes objects whose body and import set no namespace. If it is empty,
	// such objects are an error.
	Namespace string
	// ContextOverrides overrides the results of resourceGroup(), subscription(), tenant(), managementGroup(),
	// environment() and deployer(), by function name.
	ContextOverrides map[string]map[string]any
	// Now and NewGUID provide the results of utcNow() and newGuid(). If they are unset, calling those functions
	// is an error.
	Now     time.Time
	NewGUID func() string
	// ConfigureNested, if not nil, may change the options of a nested deployment before it is planned. Options
	// that the deployment does not set are inherited from the parent.
	ConfigureNested func(r *Resource, o *Options)
	// Redact, if not nil, is called with the supplied or default value of every secure parameter before it is
	// used, and with every value computed from a secret.
	Redact func(v any)
	// Run, if not nil, holds the secrets of the run. The expansion records in it which fields are computed from one.
	Run *redact.Values
	// FindSecrets makes the expansion search its parameters that are not declared secure, such as the context of a recipe, and the
	// resources that it reads, for the secrets of Run.
	FindSecrets bool
	// Link loads a linked template or parameters file. If it is nil, links are rejected.
	Link func(Link) ([]byte, error)
	// URI is where this template came from, for relative links.
	URI string
	// CheckQuery, if not nil, rejects a query that the [Querier] does not support. It is also called in
	// previews.
	CheckQuery func(Query) error
	// Partial is for previews of nested deployments. If it is set, an [Unknown] parameter in a condition, count
	// or name marks the resource as [Resource.Uncertain] instead of causing an error.
	Partial bool
	// Hold, if not nil, is called whenever the memory of the run, with its nested deployments, has reached a new peak. Its
	// error ends the run.
	Hold func(moreBytes int) error
}

// Runtime provides the state of a running deployment.
type Runtime interface {
	// Reference returns the live properties of a resource of the expansion. For a nested deployment it returns
	// {"outputs": …}; see [OutputsValue]. It is called with the expansion locked, so it must not do I/O.
	//
	// Errors reach the caller of the evaluation unchanged, so an engine can report a cache miss, fetch the
	// resource outside the lock and evaluate again.
	Reference(r *Resource) (map[string]any, error)
}

// Query is a request for runtime data other than the properties of the template's own resources.
type Query struct {
	// Function is "reference" (for an external resource or with Full), "target", a name that starts with
	// "list", [extension.GetSecret], or a function handled by [Azure].Query.
	Function string
	// Resource is the queried resource of the expansion, or nil for an external resource.
	Resource *Resource
	// ID and APIVersion identify the resource.
	ID, APIVersion string
	// Full requests the whole resource, not only its properties.
	Full bool
	// Args are the remaining arguments of the call.
	Args []any
}

// Querier is a [Runtime] that supports queries. With any other Runtime, list*() functions and references to
// external resources fail.
type Querier interface {
	Runtime
	Query(Query) (any, error)
}

// Expansion is a template with its parameters applied: the resources to deploy and their dependencies. Its methods
// are safe for concurrent use.
type Expansion struct {
	// Resources lists the resources in template order, with loops expanded and without those whose condition is
	// false.
	Resources []*Resource
	// Extensions are the imports in the order of the template.
	Extensions []*Extension
	// Deleted lists the entries of deletedResources. They are deleted after the resources are deployed.
	Deleted []*Deletion

	t          *Template
	options    Options
	scope      scopeID
	extensions map[string]*Extension
	*shared
	// secure records the parameters that the parent derived from secrets, even if they are not declared secure.
	secure map[string]secrecy

	mu     sync.Mutex // guards the fields below and serializes evaluation
	params map[*parameter]*lazyValue
	vars   map[*node]*lazyValue
	// charged is the memory charged to the current evaluation. chargedOutputs and chargedAsserts hold the
	// charges of the last evaluation of the outputs and asserts.
	charged, chargedOutputs, chargedAsserts int
	// secretReads counts how often an evaluation has read a secret.
	secretReads int
	// passedOn holds the secrets that [Expansion.Warnings] names.
	passedOn map[*Resource][]redactedValue
	// deploymentObject caches the result of deployment().
	deploymentObject *orderedMap
	// assumed is set by [Expansion.Assume].
	assumed func(Query) (any, bool)

	all   []*Resource // includes skipped resources
	index map[string][]*Resource
	ids   map[string]*Resource
	// aliases are the other names of resources, used when index has no match.
	aliases map[string][]*Resource
	// hasUnknownNames is true if a partial expansion has resources whose names are not known yet.
	hasUnknownNames bool
	// loopNames holds the names of all loops, including empty ones.
	loopNames map[string]bool
}

// shared is the state that an expansion has in common with its nested deployments.
type shared struct {
	budget  budget
	secrets redact.Values
	linked  sync.Map // parsed templates by linkedKey
}

func newShared(limits Limits) *shared { return &shared{budget: budget{limits: limits}} }

// Resource is one resource of an expansion.
type Resource struct {
	// Symbol identifies the resource in errors and is the local ID of its output resource. It is the symbolic
	// name, such as redis or workers[2], or Type/name in a classic template.
	Symbol string
	// Extension is the resource's import, or nil for a control plane resource.
	Extension *Extension
	// Type and APIVersion are, for example, apps/Deployment and v1.
	Type       string
	APIVersion string
	// Name and ID identify a control plane resource. They are empty for an extension resource.
	Name string
	ID   core.ID
	// ResourceID is the ID as a string, for any plane. At is the ID of the resource's scope.
	ResourceID string
	At         string
	// Existing is true if the resource is only read, not deployed.
	Existing bool
	// Skipped is true if the resource's condition is false.
	Skipped bool
	// Uncertain is true if the resource's condition, count or name is not known before the deployment; see
	// [Options.Partial].
	Uncertain bool
	// Deployment is true for a nested deployment; see [Expansion.Nested].
	Deployment bool
	// Patch is true if the body is merged into the live resource.
	Patch bool
	// DependsOn lists the resources to deploy first, in expansion order and without duplicates. They come from
	// dependsOn, reference() and serial loops.
	DependsOn []*Resource
	// Line is the line of the resource's declaration in the template.
	Line int

	n     *node
	loops []loop
	order int
	// namedBy is the ID of a Kubernetes object that has one in place of a type.
	namedBy extensionid.ID
	// azureAt is the scope in Azure of a nested deployment, and otherAt whichever of its two scopes is not At.
	azureAt, otherAt scopeID
	// charged is the memory of the last evaluation of each kind, see Expansion.beginEvaluation.
	charged struct{ body, nested, ready int }
}

// Errorf returns an error located at the resource.
func (r *Resource) Errorf(format string, args ...any) *core.Error {
	return r.n.errorAt(r.n.col, format, args...)
}

// Expand evaluates the parameters, conditions, loops and dependencies, which must be known before the deployment
// starts.
func (t *Template) Expand(o Options) (*Expansion, error) {
	s := newShared(t.limits)
	s.budget.hold = o.Hold
	return t.expand(o, s, nil)
}

func (t *Template) expandOnce(o Options, s *shared, secure map[string]secrecy) (*Expansion, error) {
	p := &Expansion{t: t, options: o, params: map[*parameter]*lazyValue{}, vars: map[*node]*lazyValue{}, shared: s, secure: secure,
		index: map[string][]*Resource{}, aliases: map[string][]*Resource{},
		ids: map[string]*Resource{}, loopNames: map[string]bool{}, extensions: map[string]*Extension{}}
	switch {
	case o.At != "":
		p.scope = scopeID(strings.TrimRight(o.At, "/"))
	case !o.Scope.IsZero():
		p.scope = scopeID(o.Scope.String())
	}
	return p, p.publicError(p.build())
}

func (p *Expansion) build() error {
	if n := utf8.RuneCountInString(p.options.Deployment); n > p.t.limits.DeploymentName {
		return core.Errorf(core.CodeInvalidTemplate, "the name of a deployment has %d characters; the limit is %d", n, p.t.limits.DeploymentName)
	}
	if err := p.readParameters(p.options.Parameters); err != nil {
		return err
	}
	if err := p.readExtensions(); err != nil {
		return err
	}
	e := &evaluator{p: p}
	for _, n := range p.t.resources {
		if err := p.expand(e, n); err != nil {
			return err
		}
	}
	for _, x := range p.Extensions {
		if err := p.readConfig(x); err != nil {
			return err
		}
	}
	for _, r := range p.all {
		if !r.Skipped {
			p.Resources = append(p.Resources, r)
		}
	}
	if err := p.readDeleted(e); err != nil {
		return err
	}
	for _, x := range p.Extensions {
		if len(x.Unknown) > 0 {
			x.deps = p.referencedResources(e, x.d.config)
		}
	}
	for _, r := range p.Resources {
		if err := p.resolveDependencies(r); err != nil {
			return err
		}
	}
	if err := p.checkCycles(); err != nil {
		return err
	}
	// Some errors are tolerated above; an exceeded budget is not one of them.
	if err := p.budget.step(0); err != nil {
		return err
	}
	return p.checkDeleted()
}

// checkDeleted rejects a resource that is both deployed and deleted. Resources whose IDs are not known yet are
// checked when their IDs are computed.
func (p *Expansion) checkDeleted() error {
	if len(p.Deleted) == 0 {
		return nil
	}
	for _, r := range p.Resources {
		if r.Extension == nil || r.Existing {
			continue
		}
		if s, err := r.Extension.Scope(r.Extension.Config); err == nil && s != nil && jsonvalue.Lookup(r.Extension.Config, "namespace") == nil {
			continue // The scope's target may provide the namespace.
		}
		if _, _, err := p.ExtensionID(r, nil); err != nil {
			return err
		}
	}
	return nil
}

func (p *Expansion) readParameters(values map[string]any) error {
	if err := p.t.checkSupplied(values); err != nil {
		return err
	}
	supplied := make(map[string]any, len(values))
	for name, v := range values {
		supplied[strings.ToLower(name)] = v
	}
	for _, q := range p.t.parameters {
		cell := &lazyValue{secret: q.secure || p.secure[strings.ToLower(q.name)] == isSecret}
		p.params[q] = cell
		raw, given := supplied[strings.ToLower(q.name)]
		switch _, isReference := raw.(SecretReference); {
		case isReference:
			return unresolvedSecretError("parameters." + q.name)
		case given && raw == Unknown:
			cell.state = cellUnknown
		case given:
			v, err := importValue(raw)
			if err != nil {
				return core.Errorf(core.CodeRecipeInvalid, "parameter %q: %w", q.name, err)
			}
			if isNull(v) && q.def.get("defaultValue") != nil && !q.nullable {
				if err := checkDefault(q, v); err != nil {
					return err
				}
				break // A null value selects the default.
			}
			cell.state, cell.value, cell.supplied = cellDone, v, true
			if p.options.FindSecrets && p.t.depth == 0 && !cell.secret {
				cell.secret = markKnownSecrets(q.name, v, p.options.Run.RevealsField)
			}
		case q.def.get("defaultValue") != nil:
		case q.nullable:
			cell.state = cellDone
		default:
			return core.Errorf(core.CodeRecipeInvalid, "parameter %q (%s) has no value and the template has no default for it",
				q.name, p.t.declaredType(q.def)).
				WithTarget("parameters." + q.name)
		}
	}
	return p.checkParameters()
}

// checkParameters evaluates defaults, registers secrets and checks types.
func (p *Expansion) checkParameters() error {
	e := &evaluator{p: p, in: inDefault}
	for _, q := range p.t.parameters {
		if p.isSecure(q) && p.params[q].supplied && p.t.depth == 0 {
			p.registerSecret(p.params[q].value) // The request size limit already covers this value.
		}
		v, err := e.parameter(q.name)
		if p.awaitsParent(err) {
			p.params[q].state = cellUnknown // The default depends on an unknown parameter.
			continue
		}
		if err != nil {
			return e.locate(q.def, err)
		}
		if p.isSecure(q) {
			if err := e.registerComputedSecret(v); err != nil {
				return err
			}
		}
		if typeErr := p.checkValue(q.def, v, "parameter "+strconv.Quote(q.name), p.params[q].secret); typeErr != nil {
			return typeErr.WithTarget("parameters." + q.name)
		}
		if typeErr := checkResourceParameter(q, v); typeErr != nil {
			return typeErr.WithTarget("parameters." + q.name)
		}
	}
	return nil
}

// Known evaluates the properties of a resource that are known before the deployment. unknown lists the JSON
// pointers of the others.
func (p *Expansion) Known(r *Resource) (props map[string]any, unknown []string, err error) {
	p.beginEvaluation(&r.charged.body)
	defer p.endEvaluation(&r.charged.body)
	unknown = []string{}
	props, err = p.properties(&evaluator{p: p, loops: r.loops, unknown: &unknown}, r)
	return props, unknown, err
}

// Properties evaluates the properties of a resource whose dependencies have been deployed. Those that are null
// are absent. The caller owns the returned map.
func (p *Expansion) Properties(r *Resource, rt Runtime) (map[string]any, error) {
	p.beginEvaluation(&r.charged.body)
	defer p.endEvaluation(&r.charged.body)
	return p.properties(&evaluator{p: p, loops: r.loops, rt: rt}, r)
}

func (p *Expansion) properties(e *evaluator, r *Resource) (map[string]any, error) {
	e.resource, e.states = r, map[*Resource]any{}
	props, err := p.object(e, r.n.get("properties"))
	omitNulls(r, props, e.unknown)
	r.completeMetadata(props, e.unknown)
	return props, p.publicError(err)
}

func (p *Expansion) object(e *evaluator, n *node) (map[string]any, error) {
	if n == nil {
		return map[string]any{}, nil
	}
	v, err := e.result(n, "")
	if err != nil {
		return nil, err
	}
	if _, isUnresolved := v.(unresolved); isUnresolved {
		return map[string]any{}, nil
	}
	o, ok := v.(*orderedMap)
	if !ok {
		return nil, n.errorf("properties must be an object, got %s", typeName(v))
	}
	return Export(o).(map[string]any), nil
}
