package auth

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// approvalRetry is how long a team counts as not approved after its approval could not be checked.
const approvalRetry = 10 * time.Second

// Approval reports whether the author of a team had rights over its namespace. It may ask the [Authorizer] only about [Govern].
type Approval func(context.Context, team.Team) (bool, error)

// Teams knows the approved teams, and which resources come from their namespaces. It reads the store only when it is asked, and is safe for
// concurrent use.
type Teams struct {
	store    Store
	feed     *changefeed.Broker
	approval Approval
	log      *slog.Logger

	roster  *changefeed.Cache[*Roster]
	origins *changefeed.Cache[*originIndex]
}

// NewTeams returns the teams of s, whose changes must be published to feed.
func NewTeams(s Store, feed *changefeed.Broker, approval Approval, log *slog.Logger) *Teams {
	t := &Teams{store: s, feed: feed, approval: approval, log: log}
	t.roster = changefeed.NewCache(feed, changefeed.Source[*Roster]{Concerns: changesRoster, Load: t.loadRoster})
	t.origins = changefeed.NewCache(feed, changefeed.Source[*originIndex]{
		Concerns: func(c store.Change) bool { return mayHaveOrigin(c.ID) }, Load: t.loadOrigins, Update: t.updateOrigins,
	})
	return t
}

// changesRoster reports whether a change may add, remove or approve a team.
func changesRoster(c store.Change) bool { return ChangesRoles(c) || core.IsEnvironment(c.ID.Type()) }

// Roster returns the approved teams. A nil receiver has none.
func (t *Teams) Roster(ctx context.Context) (*Roster, error) {
	if t == nil {
		return noTeams, nil
	}
	r, err := t.roster.Get(ctx)
	if err != nil {
		return nil, err
	}
	if r.unchecked.IsZero() || time.Since(r.read) < approvalRetry {
		return r, nil
	}

	t.feed.Invalidate(r.unchecked)
	return t.roster.Get(ctx)
}

func (t *Teams) loadRoster(ctx context.Context) (*Roster, error) {
	var approved []team.Team
	var unchecked core.ID
	for stored, err := range store.All(ctx, t.store, store.Query{Type: arm.TeamType}) {
		if err != nil {
			return nil, core.Errorf(core.CodeUnavailable, "cannot read the teams: %w", err)
		}
		one, err := team.Read(stored)
		if err != nil {
			continue // [Assignments] reports it.
		}

		counts, err := t.approval(ctx, one)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case err != nil: // One tenant's unreadable environment must not affect the other teams.
			t.log.Warn("cannot check whether a team is approved; will retry", "team", one.ID.String(), "error", err.Error())
			unchecked = one.ID
		case counts:
			approved = append(approved, one)
		}
	}

	r := NewRoster(approved...)
	r.unchecked, r.read = unchecked, time.Now()
	return r, nil
}

// Roster is an immutable list of approved teams.
type Roster struct {
	teams []team.Team
	// named and byGroup index the teams without a prefix by the name of their namespace and by the keys of their groups.
	named, byGroup map[string][]*team.Team
	prefixed       []*team.Team
	// unchecked is a team whose approval could not be checked at the time read, or zero.
	unchecked core.ID
	read      time.Time
}

var noTeams = NewRoster()

// NewRoster indexes approved teams.
func NewRoster(teams ...team.Team) *Roster {
	r := &Roster{teams: teams, named: map[string][]*team.Team{}, byGroup: map[string][]*team.Team{}}
	for i := range teams {
		t := &teams[i]
		if t.IsPrefix() {
			r.prefixed = append(r.prefixed, t)
			continue
		}

		r.named[t.Namespace.Name] = append(r.named[t.Namespace.Name], t)
		for _, group := range slices.Compact([]string{t.ID.Scope().Key(), t.RecipeGroup().Key()}) {
			r.byGroup[group] = append(r.byGroup[group], t)
		}
	}
	return r
}

// SameTeams reports whether two rosters give every resource to the same teams.
func (r *Roster) SameTeams(other *Roster) bool {
	return slices.EqualFunc(r.teams, other.teams, func(a, b team.Team) bool {
		return a.ID.Equal(b.ID) && a.Environment.Equal(b.Environment) && a.Namespace == b.Namespace && a.Application() == b.Application()
	})
}

// Origin says whose objects have asked for a resource, and where. It is zero for a resource that no namespace has asked for.
type Origin struct {
	Namespace   core.Namespace
	Environment core.ID
}

// OriginOf returns the origin that a stored resource shows by itself: its owner, the DeploymentTemplate that has created it, or the
// object for which Radial has created an application and its group.
func OriginOf(r core.Resource) Origin {
	n, _ := NamespaceNamed(r.SystemData.CreatedBy) // It is zero for any other author.
	switch {
	case !r.Owner.IsZero():
		n = r.Owner.ClusterNamespace()
	case r.Implicit && n.IsZero():
		if cluster, derived := clusterOfGroup(r); derived {
			n = core.Namespace{Cluster: cluster, Name: creatorOf(r)}
		}
	}
	if n.Name == "" || r.Environment.IsZero() {
		return Origin{}
	}
	return Origin{n, r.Environment}
}

// creatorOf returns the name of the namespace for which an application was created. Only the server writes an implicit application, so no
// tenant can choose that name.
func creatorOf(app core.Resource) string {
	if !app.Implicit || !core.IsApplication(app.ID.Type()) {
		return ""
	}
	var properties map[string]any
	_ = json.Unmarshal(app.Properties, &properties) // The server has encoded them.
	return recipe.NamespaceOf(properties)
}

// clusterOfGroup returns the cluster whose controller derives the group of an application from its name and its environment.
func clusterOfGroup(app core.Resource) (cluster string, derived bool) {
	group, environment := strings.ToLower(app.ID.Group()), strings.ToLower(app.Environment.Name())
	prefix, _, _ := strings.Cut(group, "-"+environment+"-")
	for _, cluster := range []string{core.LocalCluster, prefix} {
		if group == core.ImplicitGroup(cluster, environment, app.ID.Name()) {
			return cluster, true
		}
	}
	return "", false
}

// teamsAt returns the teams that have the namespace of an origin in its environment. A team counts in its own environment and in the
// default one, where a prefix yields to the teams that name the namespace. Overlapping prefixes of different teams count for neither.
func (r *Roster) teamsAt(o Origin) []*team.Team {
	if o.Namespace.Name == "" {
		return nil
	}
	having := func(candidates []*team.Team) (teams []*team.Team) {
		for _, t := range candidates {
			if t.Has(o.Namespace) && (t.Environment.Equal(o.Environment) || team.IsDefaultEnvironment(o.Environment)) {
				teams = append(teams, t)
			}
		}
		return teams
	}
	if named := having(r.named[o.Namespace.Name]); len(named) > 0 {
		return named
	}

	prefixed := having(r.prefixed)
	if slices.ContainsFunc(prefixed, func(t *team.Team) bool { return !strings.EqualFold(t.ID.Name(), prefixed[0].ID.Name()) }) {
		return nil
	}
	return prefixed
}

// teamsOf returns the teams that have a resource through their namespace. An application in the group of a team is that team's, even if
// another namespace has named it first.
func (r *Roster) teamsOf(id core.ID, o Origin) []*team.Team {
	if !core.IsApplication(id.Type()) {
		return r.teamsAt(o)
	}
	ofGroup := r.byGroup[id.Scope().Key()]
	if len(ofGroup) > 0 && !slices.ContainsFunc(ofGroup, func(t *team.Team) bool { return t.Has(o.Namespace) }) {
		return nil
	}
	return r.teamsAt(o)
}

// Label returns the name of the team that a resource belongs to, or "". That is the team of its namespace or, for an application and for
// a resource without an origin, the team of its group.
func (r *Roster) Label(id core.ID, o Origin) string {
	if len(r.teams) == 0 {
		return ""
	}
	teams := r.teamsOf(id, o)
	if len(teams) == 0 && (o.Namespace.IsZero() || core.IsApplication(id.Type())) {
		teams = r.byGroup[id.Scope().Key()]
	}
	if len(teams) == 0 {
		return ""
	}
	return teams[0].ID.Name()
}
