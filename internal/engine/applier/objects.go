package applier

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// Object is a resource whose content its caller already has. Nothing in it is evaluated.
type Object struct {
	// Name is the local ID of the resource's inventory entry. Of several items with one name, the last counts.
	Name             string
	Type, APIVersion string
	// ID is the public ID of a resource in the cloud. An item without one is a Kubernetes object.
	ID string
	// Beside is a recorded object to whose cluster the item goes. The default is [Settings].Base.
	Beside *Affected
	// Body has only the types of decoded JSON. The applier does not change it.
	Body map[string]any
	// DependsOn names the items that are applied before this one, and deleted after it.
	DependsOn []string
	// NoWait and Tolerant are the options of [extension.Resource].
	NoWait, Tolerant bool
	// Read puts the resource's state into [Result].States. With Existing, the resource is read and not written.
	Read, Existing bool
}

// baseImport stands for the import of the items that go to [Settings].Base. The inventory records its version.
var baseImport = Affected{Extension: ProviderKubernetes, Version: "1.0.0"}

// givenItem is the [Producer] of an [Object].
type givenItem struct {
	*Item
	source *objectSource
	given  Object
	// state is set if given.Read is.
	state *extension.State
}

// objectSource is the source of a run that applies objects.
type objectSource struct {
	r       *Run
	objects []Object
	given   []*givenItem
}

func (s *objectSource) items() (items []*Item) {
	for _, g := range s.given {
		items = append(items, g.Item)
	}
	return items
}

// apply is the [Source].Work.
func (s *objectSource) apply(ctx context.Context) error {
	if err := s.readItems(ctx); err != nil {
		return err
	}

	items := s.items()
	err := s.r.BindEach(ctx, items, func(i int) error { return s.given[i].identify(ctx, s.r.NeedsPreflight()) },
		func(i int) bool { return len(items[i].Needs) > 0 })
	if err == nil {
		err = s.r.PlanBound(items)
	}
	if err != nil {
		return err
	}

	err = s.r.ApplyEach(ctx, items, func(ctx context.Context, i int) error { return s.given[i].execute(ctx) })
	if err != nil {
		return err
	}
	return s.r.CloseItems(ctx)
}

// Check validates objects with dry runs, and changes nothing. It reports those that are refused as Apply would, except for
// the errors that tolerate accepts.
func (a *Applier) Check(ctx context.Context, q Request, tolerate func(name string, err error) bool) error {
	ctx, err := a.execution.Enter(ctx)
	if err != nil {
		return err
	}

	s := &objectSource{r: a.NewRun(q.Settings, Validate), objects: q.Objects}
	if err := s.readItems(ctx); err != nil {
		return err
	}

	items := s.items()
	err = s.r.BindEach(ctx, items, func(i int) error { return s.given[i].identify(ctx, true) }, func(int) bool { return false })
	if err != nil {
		return err
	}
	return s.r.FailureOf(slices.DeleteFunc(items, func(it *Item) bool { return it.Err != nil && tolerate(it.Symbol, it.Err) }))
}

// readItems fills s.given in the order of the names, and resolves the destinations.
func (s *objectSource) readItems(ctx context.Context) error {
	byName := map[string]Object{}
	for _, given := range s.objects {
		byName[given.Name] = given
	}

	names := slices.Sorted(maps.Keys(byName))
	destinations := map[*Affected]*Destination{}
	for _, name := range names {
		g := s.newGivenItem(byName[name])
		for _, dependency := range g.given.DependsOn {
			i, ok := slices.BinarySearch(names, dependency)
			if !ok {
				return core.Errorf(core.CodeInternal, "item %s depends on %s, which is not among the items", name, dependency)
			}
			g.Needs = append(g.Needs, i)
		}
		slices.Sort(g.Needs)
		if err := g.resolve(ctx, destinations); err != nil {
			return err
		}
		RegisterSecretData(ctx, g.given.Type, g.given.Body)
		s.given = append(s.given, g)
	}
	return nil
}

func (s *objectSource) newGivenItem(given Object) *givenItem {
	g := &givenItem{source: s, given: given}
	g.Item = s.r.NewItem(g, Declaration{Symbol: given.Name, PublicID: given.ID, Declared: extension.Resource{
		Type: given.Type, APIVersion: given.APIVersion, NoWait: given.NoWait, Tolerant: given.Tolerant, Existing: given.Existing,
	}})
	g.hook = strings.HasPrefix(given.Name, HookPrefix)
	return g
}

// resolve sets the item's destination. known holds those of the items before it.
func (g *givenItem) resolve(ctx context.Context, known map[*Affected]*Destination) (err error) {
	if g.PublicID != "" {
		return g.BindID(ctx)
	}
	beside := cmp.Or(g.given.Beside, &baseImport)
	if known[beside] == nil {
		known[beside], err = g.r.recordedDestination(ctx, *beside)
	}
	g.Dest = known[beside]
	g.Provider = beside.Extension
	g.Version = beside.Version
	return err
}

// identify binds a Kubernetes object. With dryRun, its cluster also validates it.
func (g *givenItem) identify(ctx context.Context, dryRun bool) error {
	if g.Bound {
		return nil
	}

	_, config := g.Dest.Snapshot()
	id, err := extensionid.New(g.Provider, g.given.Type, config, g.given.Body, g.Dest.Namespace)
	if err != nil {
		return err
	}

	ask := g.Dest.Target.Identify
	if dryRun && !g.given.Existing {
		ask = g.Dest.Target.Preview
	}

	s, err := ask(ctx, g.Resource(g.given.Body))
	if err == nil {
		g.BindRef(g.Dest, id, s.Ref)
	}
	return err
}

// execute applies the item, and reads its state if that is wanted and the write has not returned it.
func (g *givenItem) execute(ctx context.Context) error {
	if !g.given.Existing {
		if err := g.Apply(ctx); err != nil {
			return err
		}
	}

	if !g.given.Read || g.state != nil {
		return nil
	}
	s, err := g.Dest.Target.Get(ctx, g.Reference())
	if err == nil {
		g.state = &s
	}
	return redact.From(ctx).Error(err)
}

// Bind implements [Producer].
func (g *givenItem) Bind(ctx context.Context) error { return g.identify(ctx, false) }

// Body implements [Producer].
func (g *givenItem) Body(context.Context) (map[string]any, error) { return g.given.Body, nil }

// Deploy implements [Producer].
func (g *givenItem) Deploy(ctx context.Context) error {
	state, err := g.Write(ctx, false)
	if g.given.Read {
		g.state = state
	}
	return err
}

// DeclaredDependencies implements [Producer].
func (g *givenItem) DeclaredDependencies() (items []*Item) {
	for _, i := range g.Needs {
		items = append(items, g.source.given[i].Item)
	}
	return items
}

// Tracked implements [Producer].
func (g *givenItem) Tracked(_ context.Context, sent map[string]any) (map[string]any, error) {
	if sent == nil {
		return g.given.Body, nil
	}
	return sent, nil
}

// Errorf implements [Producer].
func (g *givenItem) Errorf(format string, args ...any) error {
	return core.Errorf(core.CodeInvalidTemplate, format, args...)
}

// Subject implements [Producer].
func (g *givenItem) Subject() string { return "resource " + g.Title() }

// Follows implements [Producer].
func (g *givenItem) Follows(Producer) bool { return false }

// BreaksRule implements [Producer].
func (g *givenItem) BreaksRule(error) bool { return false }

// states returns the value of [Result].States.
func (s *objectSource) states() map[string]extension.State {
	states := map[string]extension.State{}
	for _, g := range s.given {
		if g.state != nil {
			states[g.Symbol] = *g.state
		}
	}
	return states
}
