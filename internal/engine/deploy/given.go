package deploy

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
)

// Item is a resource whose content its caller already has. Nothing in it is evaluated.
type Item struct {
	// Name is the local ID of the resource's inventory entry. Of several items with one name, the last counts.
	Name             string
	Type, APIVersion string
	// ID is the ARM ID of a resource of Azure. An item without one is a Kubernetes object.
	ID string
	// Beside is a recorded object to whose cluster the item goes. The default is [Request].Base.
	Beside *Affected
	// Body has only the types of decoded JSON. The engine does not change it.
	Body map[string]any
	// DependsOn names the items that are applied before this one, and deleted after it.
	DependsOn []string
	// NoWait and Tolerant are the options of [extension.Resource].
	NoWait, Tolerant bool
	// Read puts the resource's state into [Result].States. With Existing, the resource is read and not written.
	Read, Existing bool
}

// baseImport stands for the import of the items that go to [Request].Base. The inventory records its version.
var baseImport = Affected{Extension: providerKubernetes, Version: "1.0.0"}

// givenItem is the [producer] of an [Item].
type givenItem struct {
	item
	given Item
	// state is set if given.Read is.
	state *extension.State
}

// applyItems applies [Request].Items.
func (r *run) applyItems(ctx context.Context) error {
	if err := r.readItems(ctx); err != nil {
		return err
	}
	items := r.items()
	err := r.bindEach(ctx, items, func(i int) error { return r.given[i].identify(ctx, r.needsPreflight()) },
		func(i int) bool { return len(items[i].needs) > 0 })
	if err == nil {
		err = r.planBound(items)
	}
	if err != nil {
		return err
	}
	return r.applyEach(ctx, items, func(ctx context.Context, i int) error { return r.given[i].execute(ctx) })
}

// CheckItems validates [Request].Items with dry runs, and changes nothing. It reports those that are refused as Deploy would, except for
// the errors that tolerate accepts.
func (e *Engine) CheckItems(ctx context.Context, q Request, tolerate func(name string, err error) bool) error {
	ctx, err := e.execution.Enter(ctx)
	if err != nil {
		return err
	}
	r := e.newRun(q)
	if err := r.readItems(ctx); err != nil {
		return err
	}
	items := r.items()
	err = r.bindEach(ctx, items, func(i int) error { return r.given[i].identify(ctx, true) }, func(int) bool { return false })
	if err != nil {
		return err
	}
	return failureOf(slices.DeleteFunc(items, func(it *item) bool { return it.err != nil && tolerate(it.symbol, it.err) }))
}

// readItems fills r.given in the order of the names, and resolves the destinations.
func (r *run) readItems(ctx context.Context) error {
	byName := map[string]Item{}
	for _, given := range r.req.Items {
		byName[given.Name] = given
	}
	names := slices.Sorted(maps.Keys(byName))
	destinations := map[*Affected]*destination{}
	for _, name := range names {
		g := r.newGivenItem(byName[name])
		for _, dependency := range g.given.DependsOn {
			i, ok := slices.BinarySearch(names, dependency)
			if !ok {
				return core.Errorf(core.CodeInternal, "item %s depends on %s, which is not among the items", name, dependency)
			}
			g.needs = append(g.needs, i)
		}
		slices.Sort(g.needs)
		if err := g.resolve(ctx, destinations); err != nil {
			return err
		}
		registerSecretData(ctx, g.given.Type, g.given.Body)
		r.given = append(r.given, g)
	}
	return nil
}

func (r *run) newGivenItem(given Item) *givenItem {
	g := &givenItem{given: given}
	g.item = item{r: r, producer: g, symbol: given.Name, publicID: given.ID, declared: extension.Resource{
		Type: given.Type, APIVersion: given.APIVersion, NoWait: given.NoWait, Tolerant: given.Tolerant, Existing: given.Existing,
	}}
	g.hook = strings.HasPrefix(given.Name, HookPrefix)
	return g
}

// resolve sets the item's destination. known holds those of the items before it.
func (g *givenItem) resolve(ctx context.Context, known map[*Affected]*destination) (err error) {
	if g.publicID != "" {
		return g.bindID(ctx)
	}
	beside := cmp.Or(g.given.Beside, &baseImport)
	if known[beside] == nil {
		known[beside], err = g.r.recordedDestination(ctx, *beside)
	}
	g.dest, g.provider, g.version = known[beside], beside.Extension, beside.Version
	return err
}

// identify binds a Kubernetes object. With dryRun, its cluster also validates it.
func (g *givenItem) identify(ctx context.Context, dryRun bool) error {
	if g.bound {
		return nil
	}
	_, config := g.dest.snapshot()
	id, err := extensionid.New(g.provider, g.given.Type, config, g.given.Body, g.dest.namespace)
	if err != nil {
		return err
	}

	ask := g.dest.target.Identify
	if dryRun && !g.given.Existing {
		ask = g.dest.target.Preview
	}
	s, err := ask(ctx, g.resource(g.given.Body))
	if err == nil {
		g.bindRef(g.dest, id, s.Ref)
	}
	return err
}

// execute applies the item, and reads its state if that is wanted and the write has not returned it.
func (g *givenItem) execute(ctx context.Context) error {
	if !g.given.Existing {
		if err := g.apply(ctx); err != nil {
			return err
		}
	}
	if !g.given.Read || g.state != nil {
		return nil
	}
	s, err := g.dest.target.Get(ctx, g.reference())
	if err == nil {
		g.state = &s
	}
	return redact.From(ctx).Error(err)
}

func (g *givenItem) bind(ctx context.Context) error { return g.identify(ctx, false) }

func (g *givenItem) body(context.Context) (map[string]any, error) { return g.given.Body, nil }

func (g *givenItem) deploy(ctx context.Context) error {
	state, err := g.write(ctx, false)
	if g.given.Read {
		g.state = state
	}
	return err
}

func (g *givenItem) declaredDependencies() (items []*item) {
	for _, i := range g.needs {
		items = append(items, &g.r.given[i].item)
	}
	return items
}

func (g *givenItem) tracked(_ context.Context, sent map[string]any) (map[string]any, error) {
	if sent == nil {
		return g.given.Body, nil
	}
	return sent, nil
}

func (g *givenItem) errorf(format string, args ...any) error {
	return core.Errorf(core.CodeInvalidTemplate, format, args...)
}

func (g *givenItem) subject() string { return "resource " + g.title() }

// states returns the value of [Result].States.
func (r *run) states() map[string]extension.State {
	states := map[string]extension.State{}
	for _, g := range r.given {
		if g.state != nil {
			states[g.symbol] = *g.state
		}
	}
	return states
}
