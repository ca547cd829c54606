package recipe

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/core/step"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/product"
	"github.com/radial-project/radial/internal/services/cloud"
)

// Options configures an Engine.
type Options struct {
	// Drivers maps each lower-case template kind to its driver.
	Drivers map[string]Driver
	// BuiltIn maps each lower-case resource type that needs no registered recipe to its driver.
	BuiltIn map[string]Driver
	// Grants creates the identities and roles of the workloads that recipes render. If it is nil, they get none.
	Grants Driver
	// Load reads a recipe pack.
	Load func(context.Context, core.ID) (core.Resource, error)
	// Resolver reaches the clusters of managed Secrets. If it is nil, there are none.
	Resolver extension.Resolver
	// Config reads the settings and credentials of environments. If it is nil, they have none.
	Config *recipeconfig.Reader
	// Clouds gives runs the cloud identities of their environments. If it is nil, they have none.
	Clouds cloudauth.Broker
	// Canonical resolves the alias of a resource type.
	Canonical func(resourceType string) (string, bool)
	// Cluster is used for environments that specify none. The default is the local cluster.
	Cluster string
	// Installation describes the cloud provider, which runs in that cluster.
	Installation cloud.Settings
}

// Engine runs recipes. It is stateless and safe for concurrent use.
type Engine struct {
	o      Options
	issuer authority.Issuer
}

// NewEngine returns an Engine whose runs have the authority that a policy gives them.
func NewEngine(policy authority.Policy, o Options) *Engine {
	return &Engine{o, authority.Issuer{Policy: policy, Settings: o.Config, Clouds: o.Clouds}}
}

// Drivers returns the kinds of recipes that the engine runs, and then the types with a built-in driver.
func (e *Engine) Drivers() []string {
	return slices.Concat(slices.Sorted(maps.Keys(e.o.Drivers)), slices.Sorted(maps.Keys(e.o.BuiltIn)))
}

// Request holds the inputs for running the recipe of one resource.
type Request struct {
	// Execution is required for a run, a deletion and their previews. The engine gives it the authority of the recipe.
	Execution execution.Context
	// Resource is the stored resource, and Properties are its properties in plain text.
	Resource   core.Resource
	Properties map[string]any
	// Schema is that of the resource's type. It may be nil.
	Schema *schema.Schema
	// Legacy makes the run repeat one of 0.3.0, whose values were not merged and which had no managed Secret.
	Legacy bool
	// Environment and Application are those that the resource belongs to. Application may be nil.
	Environment core.Resource
	Application *core.Resource
	// Load, if set, replaces [Options].Load and the store of guards, so that a preview can run with resources that are not stored.
	Load func(context.Context, core.ID) (core.Resource, error)
	// OpenParameters returns the environment or a recipe pack with its sealed recipe parameters opened. If nil,
	// the parameters are used as stored.
	OpenParameters func(context.Context, core.Resource) (core.Resource, error)
	// Connections holds the connected resources by connection name.
	Connections map[string]core.Resource
	// SecretProperties is as in [ContextResource]. For the connections that it has, PublicProperties holds the properties without
	// secrets, and SecretReferences what [ContextConnection].Secrets has.
	SecretProperties map[string][]string
	PublicProperties map[string]json.RawMessage
	SecretReferences map[string]map[string]SecretReference
	// ConnectionValues holds the values that each connection provides to a workload ([connection.Values]);
	// connections that may not provide any are omitted. Uses holds the other referenced resources by
	// [core.ID.Key], with their secrets opened where permitted. Both are set only for a driver that asks for
	// connection data. HashKey is a secret that is constant for the lifetime of the resource.
	ConnectionValues map[string]map[string]any
	Uses             map[string]core.Resource
	HashKey          []byte
	// GrantSources describes the connections of a workload that may need roles, by name. If there are any,
	// CloudResources returns what the resources of the environment have created in clouds, by the keys of their IDs.
	GrantSources   map[string]GrantSource
	CloudResources func() (map[string][]string, error)
	// Identities is required for the run and the deletion of a workload with roles outside Azure.
	Identities Identities
	// Previous is the inventory before the run.
	Previous []core.Output
	// Preserve, if set, selects previous outputs that are not deleted when the recipe no longer returns them.
	Preserve func(core.Output) bool
	// Cause is why [Engine.Delete] deletes the previous outputs. It defaults to the deletion of the resource. Keep is as
	// in [Result].
	Cause deletion.Cause
	Keep  map[string]deletion.Keep
	// Retention explains why the resource's data must not be deleted. It is empty if the data may be deleted.
	Retention string
	Data      DataRule
	// HoldsClients means that the database waits for its restore, or may do so after the run. A new named Service then selects nothing.
	HoldsClients bool
	// CheckSwitch, if set, is called before a recipe whose inputs have changed runs. Its error refuses the run.
	CheckSwitch func(context.Context) error
	// Recorded is the definition that the last successful run used, nil if
	// there was none.
	Recorded *Definition
	// Inputs and the environment determine [Result].Fingerprint. Compared is Inputs without the values that
	// only repeat the last run's results. If its fingerprint equals LastFingerprint and the template is
	// unchanged, Execute returns [ErrUnchanged].
	Inputs, Compared any
	LastFingerprint  string
	// Batch is shared by the previews of one change. Confined means that a caller other than root has proposed
	// the recipe that is previewed.
	Batch    *extension.RunCache
	Confined bool
	// Permit, if set, is the source of [Request.ObtainPermit].
	Permit func(context.Context) (core.Permit, error)
	// Applied and Conflicts are as in [applier.Request].
	Applied   func(applier.Applied)
	Conflicts extension.Conflicts
	// The remaining fields are as in [Run].
	Record    func(ctx context.Context, put []core.Output, drop []core.ID) error
	Progress  func(step.Line)
	State     StateStore
	Resources extension.ResourceAPI
	RunID     string
	Seed      []byte
	Started   time.Time
	Restored  time.Time
}

// ObtainPermit returns the permit under which a driver must run a program with outside effects. It returns nil for a run
// without a control plane, which nobody takes over.
func (r *Request) ObtainPermit(ctx context.Context) (core.Permit, error) {
	if r == nil || r.Permit == nil {
		return nil, nil
	}
	return r.Permit(ctx)
}

func (r Request) checkSwitch(ctx context.Context) error {
	if r.CheckSwitch == nil {
		return nil
	}
	return r.CheckSwitch(ctx)
}

// Execute runs the recipe. On success, it deletes the previous outputs that the recipe no longer returns,
// dependents first. On failure, all outputs remain in the inventory, and the result still contains the
// definition if one was found.
func (e *Engine) Execute(ctx context.Context, r Request) (Result, error) {
	return guarded(ctx, r, e.execute)
}

func (e *Engine) execute(ctx context.Context, r Request) (Result, error) {
	env, err := e.environment(ctx, r)
	if err != nil {
		return Result{}, err
	}
	driver, run, err := e.prepare(ctx, env, r)
	def := run.Definition
	partial := Result{Definition: def}
	if err != nil || env.Simulated {
		return partial, err
	}
	env.DriverSettings = def.settingsFingerprint(ctx)
	fingerprint := r.fingerprint(r.Inputs, env, run)
	if err := run.fetch(ctx, driver); err != nil {
		return partial, err
	}
	partial.Definition.Product = run.Definition.Product
	if r.unchanged(env, run) {
		return partial, ErrUnchanged
	}
	if err := run.checkPlanned(); err != nil {
		return partial, err
	}
	if err := r.checkSwitch(ctx); err != nil {
		return partial, err
	}
	if note := run.withheldNote(); note != "" {
		r.Progress(step.Note(note))
	}
	ctx, warnings := extension.CollectWarnings(ctx)
	res, err := e.executeWith(ctx, driver, run)
	res.Warnings = append(res.Warnings, warnings()...)
	res.RecipeWarning = strings.TrimSpace(res.RecipeWarning + " " + strings.Join(warnings(), " "))
	if res.Definition.Path != "" {
		partial.Definition = res.Definition
	}
	partial.Identity, partial.Emptied = res.Identity, redactAll(ctx, res.Emptied)
	if err != nil {
		return partial, run.explain(err)
	}
	if err := res.accept(ctx, def); err != nil {
		return partial, err
	}
	if err := e.managedSecretOf(run).apply(ctx, &res); err != nil {
		return partial, err
	}
	res.keepListed(r.Previous)
	if err := e.prune(ctx, r, res); err != nil {
		return partial, err
	}
	res.Definition, res.Authority, res.Fingerprint = partial.Definition, run.Execution.Authority, fingerprint
	res.Definition.Digest, res.Definition.ResolvedVersion = run.Definition.Digest, res.Version
	res.Definition.Volume = run.volume
	res.HeldService = run.Execution.HeldService
	if slices.ContainsFunc(res.Sources, func(s Source) bool { return len(s.Keys) == 0 }) {
		res.Fingerprint = "" // The same inputs may give other results.
	}
	return res, nil
}

// executeWith runs a recipe once its workload has its roles, so that no pod starts without them.
func (e *Engine) executeWith(ctx context.Context, driver Driver, run Run) (Result, error) {
	if err := e.checkEviction(ctx, driver, run); err != nil {
		return Result{}, err
	}
	emptied, err := e.checkVanished(ctx, driver, run)
	if err != nil {
		return Result{}, err
	}

	run, g, err := e.grant(ctx, driver, run, false)
	if err != nil {
		return Result{}, err
	}
	res, err := driver.Execute(ctx, run)
	res.Emptied = append(res.Emptied, emptied...)
	res.Outputs, res.Identity, res.Ungranted = append(res.Outputs, g.Outputs...), cmp.Or(g.Identity, res.Identity), g.Ungranted
	return res, run.suggestProperty(ctx, driver, err)
}

// prepare returns the driver and the run of a request. In a simulated environment and with an error, there is no
// driver and the run has at most its definition.
func (e *Engine) prepare(ctx context.Context, env Environment, r Request) (Driver, Run, error) {
	selected := r.selection()
	def, err := e.definition(env, r)
	partial := Run{Definition: def}
	if env.Simulated { // Nothing runs, so no recipe has to be registered.
		return nil, partial, nil
	}
	if err != nil {
		return nil, Run{}, err
	}
	driver, driverErr := e.driver(def.Kind, r.Resource.ID.Type())
	if driverErr != nil {
		return nil, partial, driverErr.WithTarget(env.ID.String())
	}
	scope, err := e.scope(env, r)
	if err != nil {
		return nil, partial, err
	}
	x := r.Execution
	if x.Authority, err = e.issuer.ForRun(ctx, e.subject(r, env, def)); err != nil {
		return nil, partial, err
	}
	def.Settings = x.Authority.Settings()
	c, layers := buildContext(env, def, scope, r), e.layers(env, def, r)
	c.CloudProvider = e.cloudProviderContext(r.Resource, scope)
	c.registerPublic(ctx)
	run := Run{
		Execution:  x,
		Definition: def,
		Context:    c,
		Parameters: replaceParameters(layers...),
		Inherited:  r.inherited(def, layers),
		Supplied:   slices.Collect(maps.Keys(selected.Parameters)),
		Owner:      r.Resource.ID,
		Scope:      scope,
		Registered: e.isRegistered,
		Previous:   r.Previous,
		Record:     r.Record,
		Progress:   r.Progress,
		State:      r.State,
		Resources:  r.Resources, RunID: r.RunID, Seed: r.Seed, Started: r.Started, Restored: r.Restored,
		Request: &r,
	}
	r.settleVolume(def, run.Parameters)
	run.grantPlaceholders()
	if r.HoldsClients {
		run.Execution.HeldService = run.namedService()
	}
	run.registerInputs(ctx)
	return driver, run, nil
}

// fetch adds the recipe's content to a prepared run, and applies what that declares.
func (r *Run) fetch(ctx context.Context, driver Driver) (err error) {
	r.Content, r.Definition.Digest, err = driver.Fetch(ctx, *r)
	if err != nil {
		return err
	}

	if template, ok := r.Content.(product.Template); ok {
		r.Definition.Product = product.DeclaredBy(template)
	}
	r.volume = r.Request.settleVolume(r.Definition, r.Parameters)
	return nil
}

func (e *Engine) isRegistered(resourceType string) (ok bool) {
	if e.o.Canonical != nil {
		_, ok = e.o.Canonical(resourceType)
	}
	return ok
}

// Delete deletes all resources that the recipe created, dependents first. It needs neither the environment nor
// the template, because each output records its driver.
func (e *Engine) Delete(ctx context.Context, r Request) error {
	_, err := guarded(ctx, r, func(ctx context.Context, r Request) (any, error) {
		return nil, e.delete(ctx, r.Previous, r, cmp.Or(r.Cause, deletion.OwnerDeleted), r.Keep)
	})
	return err
}

// Parameters returns the parameters that a registered recipe declares.
func (e *Engine) Parameters(
	ctx context.Context, environment core.Resource, resourceType, name string,
) (Definition, map[string]json.RawMessage, error) {
	env, err := ReadEnvironment(ctx, environment, e.o.Load)
	if err != nil {
		return Definition{}, nil, err
	}
	def, err := env.Lookup(resourceType, name, e.o.Canonical)
	if err != nil {
		return Definition{}, nil, err
	}
	def = def.runBy(core.ID{})
	driver, driverErr := e.driver(def.Kind, resourceType)
	if driverErr != nil {
		return def, nil, driverErr.WithTarget(env.ID.String())
	}
	def.Settings = e.forReading(environment)
	params, err := reading(ctx, def, driver.Parameters)
	delete(params, ParameterIdentity)
	return def, params, err
}

// KindBuiltIn is the recipe kind of the built-in drivers, as outputs store it. Such a driver is looked up by resource
// type in [Options].BuiltIn, so a recipe registered with this kind has no driver.
const KindBuiltIn = "rendered"

// builtIn returns the built-in driver of a type, or nil.
func (e *Engine) builtIn(resourceType string) Driver {
	return e.o.BuiltIn[strings.ToLower(resourceType)]
}

// definition returns the recipe that a resource has chosen, or the built-in definition if it has no choice.
func (e *Engine) definition(env Environment, r Request) (Definition, error) {
	resourceType := r.Resource.ID.Type()
	if e.builtIn(resourceType) != nil {
		return Definition{Name: DefaultName, Kind: KindBuiltIn, ConnectionSecrets: true}, nil
	}
	if def, ok := ForManual(resourceType, r.Properties); ok {
		return def, nil
	}
	def, err := env.Lookup(resourceType, r.selection().Name, e.o.Canonical)
	return def.runBy(r.Resource.ID), err
}

func (e *Engine) driver(kind, resourceType string) (Driver, *core.Error) {
	if strings.EqualFold(kind, KindBuiltIn) {
		if d := e.builtIn(resourceType); d != nil {
			return d, nil
		}
	}
	if d := e.o.Drivers[strings.ToLower(kind)]; d != nil {
		return d, nil
	}
	kinds := slices.Sorted(maps.Keys(e.o.Drivers))
	return nil, core.Errorf(core.CodeRecipeInvalid,
		"unsupported recipe kind %q (supported: %s): roll out a supported kind",
		kind, strings.Join(kinds, ", "))
}

// deleter returns the driver that deletes the outputs of a kind.
func (e *Engine) deleter(kind, resourceType string) (Driver, *core.Error) {
	if kind == KindGrants && e.o.Grants != nil {
		return e.o.Grants, nil
	}
	return e.driver(kind, resourceType)
}

// deletionOrder sorts the kinds of outputs. Grants go last, because pods need their roles.
func deletionOrder(groups map[string][]core.Output) []string {
	kinds := slices.DeleteFunc(slices.Sorted(maps.Keys(groups)), func(kind string) bool { return kind == KindGrants })
	if groups[KindGrants] != nil {
		kinds = append(kinds, KindGrants)
	}
	return kinds
}

// handle holds the fields that every driver must store in an output's handle.
type handle struct {
	// Kind is the kind of the recipe that created the output. That kind's driver deletes the output, even if
	// the environment has changed since.
	Kind string `json:"kind"`
}

// delete deletes each output with the driver that created it.
func (e *Engine) delete(ctx context.Context, outputs []core.Output, r Request, cause deletion.Cause, keep map[string]deletion.Keep) error {
	groups, drop, err := groupByKind(outputs, r.Recorded)
	if err != nil {
		return err
	}
	for _, kind := range deletionOrder(groups) {
		driver, unknown := e.deleter(kind, r.Resource.ID.Type())
		if unknown != nil {
			return unknown.WithTarget(r.Resource.ID.String())
		}
		d := e.deletion(groups[kind], r)
		d.Cause, d.Keep = cause, keep
		if workspaces := driver.Workspaces(); workspaces != nil {
			if err := workspaces.ImportPending(ctx, d); err != nil {
				return err
			}
		}
		if d.Outputs, err = deferOutsideData(ctx, driver, d); err != nil {
			return err
		}
		if err := driver.Delete(ctx, d); err != nil {
			return err
		}
	}
	if len(drop) > 0 && r.Record != nil {
		return r.Record(ctx, nil, drop)
	}
	return nil
}

// groupByKind returns the managed outputs by the kind of their driver, and the IDs of the others.
func groupByKind(outputs []core.Output, recorded *Definition) (groups map[string][]core.Output, drop []core.ID, _ error) {
	groups = map[string][]core.Output{}
	for _, o := range outputs {
		if !o.Managed {
			drop = append(drop, o.ID) // Unmanaged outputs are only dropped from the inventory.
			continue
		}
		var h handle
		if err := json.Unmarshal(o.Handle, &h); err != nil || h.Kind == "" {
			if recorded == nil {
				return nil, nil, core.Errorf(core.CodeRecipeDeletion,
					"cannot delete output %s: its inventory entry does not record which driver created it", o.ID).WithTarget(o.ID.String())
			}
			h.Kind = recorded.Kind
		}
		kind := strings.ToLower(h.Kind)
		groups[kind] = append(groups[kind], o)
	}
	return groups, drop, nil
}

// prune deletes the previous outputs that are not among those of a result. An output that the result keeps is given up at
// once, because a later deletion would not know the reason.
func (e *Engine) prune(ctx context.Context, r Request, res Result) error {
	current := make(map[string]bool, len(res.Outputs))
	for _, o := range res.Outputs {
		current[o.ID.Key()] = true
	}
	stale := slices.DeleteFunc(slices.Clone(r.Previous), func(o core.Output) bool {
		return current[o.ID.Key()] || res.Keep[o.ID.Key()] == "" && r.Preserve != nil && r.Preserve(o)
	})
	if len(stale) == 0 {
		return nil
	}
	return e.delete(ctx, stale, r, deletion.Removed, res.Keep)
}

// selection is the recipe name and parameters in a resource's properties.recipe.
type selection struct {
	Name       string
	Parameters map[string]any
}

func readSelection(properties map[string]any) selection {
	m, _ := properties["recipe"].(map[string]any)
	c := selection{}
	c.Name, _ = m["name"].(string)
	c.Parameters, _ = m["parameters"].(map[string]any)
	return c
}

// scope returns the cluster and namespace for the recipe's outputs.
func (e *Engine) scope(env Environment, r Request) (extension.Scope, error) {
	namespace := ""
	if e.builtIn(r.Resource.ID.Type()) != nil {
		namespace = NamespaceOf(r.Properties)
	}
	return env.Scope(r.Resource.Owner, HomeOf(r.Resource), r.Application, namespace, e.o.Cluster)
}

// Scope returns the cluster and namespace for a resource's outputs. The namespace is, in order of precedence,
// that of the owning Kubernetes object, the resource's own namespace, the application's, its home ([HomeOf]), or the environment's.
// cluster is the server's own.
func (e Environment) Scope(
	owner core.Owner, home core.Namespace, application *core.Resource, namespace, cluster string,
) (extension.Scope, error) {
	if application != nil && namespace == "" {
		var props map[string]any
		if json.Unmarshal(application.Properties, &props) == nil {
			namespace = NamespaceOf(props)
		}
	}

	var requester core.Namespace
	switch {
	case owner.Namespace != "":
		requester = owner.ClusterNamespace()
	case namespace == "", namespace == home.Name: // Any other namespace is one of the environment's cluster.
		requester = home
	}

	s := extension.Scope{
		Extension: "Kubernetes", Cluster: core.ClusterFor(requester.Cluster, e.Cluster, cluster),
		Namespace: cmp.Or(requester.Name, namespace, e.Namespace),
	}
	if s.Namespace == "" {
		return s, core.Errorf(core.CodeRecipeInvalid,
			"environment %q has no namespace for recipe resources; set one with: radial env update %s --namespace <namespace>",
			e.Name, e.Name).WithTarget(e.ID.String())
	}
	return s, nil
}

// NamespaceOf returns the namespace from the kubernetesNamespace extension in the properties of an application
// or a container, or "" if there is none.
func NamespaceOf(properties map[string]any) string {
	list, _ := properties["extensions"].([]any)
	for _, v := range list {
		x, _ := v.(map[string]any)
		kind, _ := x["kind"].(string)
		if ns, ok := x["namespace"].(string); ok && strings.EqualFold(kind, "kubernetesNamespace") {
			return ns
		}
	}
	return ""
}

// buildContext builds the recipe's context parameter.
func buildContext(env Environment, def Definition, scope extension.Scope, r Request) Context {
	c := Context{
		Resource: ContextResource{
			ID: r.Resource.ID.String(), Name: r.Resource.ID.Name(), Type: r.Resource.ID.Type(), Properties: r.Properties,
		},
		Environment: ContextRef{ID: env.ID.String(), Name: env.Name},
		Runtime: ContextRuntime{Kubernetes: &ContextKubernetes{
			Namespace: scope.Namespace, EnvironmentNamespace: env.Namespace,
		}},
	}
	c.Azure, c.AWS = cloudContext(r.Environment, r.Resource.ID)
	if version := workload.OwnerAPIVersion(r.Resource.Owner.Kind); version != "" && r.Resource.Owner.UID != "" {
		o := r.Resource.Owner
		c.Runtime.Kubernetes.Owner = &ContextOwner{APIVersion: version, Kind: o.Kind, Name: o.Name, UID: o.UID, Controller: true}
	}
	if r.Application != nil {
		c.Application = ContextRef{ID: r.Application.ID.String(), Name: r.Application.ID.Name()}
	}
	c.Resource.connect(r, def)
	return c
}
