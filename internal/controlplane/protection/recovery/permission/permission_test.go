package permission

import (
	"cmp"
	"context"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/cluster"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/clustermock"
)

const shopPath = "/api/v1/namespaces/shop"

var (
	created     = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	group       = core.GroupID("shop")
	environment = core.GroupID("platform").Resource("Radius.Core/environments", "production")
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// deletedDatabase returns the record of a database in the namespace shop.
func deletedDatabase() *record.Record {
	return &record.Record{Name: "0123456789abcdef", Summary: record.Summary{
		Resource: record.Identity{ID: group.Resource("Radius.Data/redisCaches", "db"), Created: created},
		Group:    record.Identity{ID: group, Created: created}, Environment: record.Identity{ID: environment, Created: created},
		Owner: core.Owner{Cluster: core.LocalCluster, Namespace: "shop", Kind: "Recipe", Name: "db"}, Written: created,
		Namespaces: []record.RecordedNamespace{{NamespaceID: record.NamespaceID{Cluster: core.LocalCluster, Namespace: "shop"}, UID: "first"}},
	}}
}

// newChecker returns a checker whose store has the group and the environment of [deletedDatabase], and the context of a request by a user
// with one role.
func newChecker(t *testing.T, role auth.Role, scope core.ID) (*Checker, context.Context) {
	feed := changefeed.New()
	db := must(sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "radial.db"), sqlite.Options{Listener: feed.Publish}))
	t.Cleanup(func() { db.Close() })
	for _, id := range []core.ID{record.LocalPlane, group, environment.Scope(), environment} {
		row := core.Resource{ID: id, State: core.StateSucceeded, SystemData: core.SystemData{CreatedAt: created}}
		must(db.Accept(t.Context(), store.Write{Resource: row, Now: created}))
	}

	reviews := clustermock.Answers{"/apis/authentication.k8s.io/v1/tokenreviews": `{"apiVersion": "authentication.k8s.io/v1",
		"kind": "TokenReview", "status": {"authenticated": true, "user": {"username": "ann"}, "audiences": ["radial"]}}`}
	assignment := auth.Assignment{Principal: auth.Principal{Kind: auth.KindUser, Name: "ann"}, Role: role, Scope: scope}
	authorizer := auth.NewAuthorizer(auth.Options{
		Authenticator: must(auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: kubernetes.NewForConfigOrDie(reviews.Config())})),
		Assignments:   auth.NewAssignments(db, feed, nil, assignment), Root: auth.AnyReview(), Store: db,
		Audit: func(audit.Record) {}, Canonical: func(name string) (string, bool) { return name, true },
	})
	request := must(armhttp.Parse(httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/planes", nil)))
	request.Header.Set("Authorization", "Bearer token")
	must(0, authorizer.Admit(httptest.NewRecorder(), request, auth.Authenticated, "request"))

	return &Checker{Records: record.NewStore(record.Options{Store: db, Feed: feed}), Cluster: core.LocalCluster}, request.Context()
}

func TestARoleReachesOnlyTheDataOfItsOwnTenant(t *testing.T) {
	earlierGroup := func(r *record.Record) { r.Group.Created = created.Add(-time.Hour) }
	earlierEnvironment := func(r *record.Record) { r.Environment.Created = created.Add(-time.Hour) }
	for name, c := range map[string]struct {
		role  auth.Role
		scope core.ID
		edit  func(*record.Record)
		// namespace is the answer for the namespace of the data, if that is not the recorded one.
		namespace string
		// want is the most that the caller may do.
		want      string
		wantError bool
	}{
		"a Reader of its group":       {role: auth.Reader, scope: group, want: "read"},
		"an Operator of its group":    {role: auth.Operator, scope: group, want: "operate"},
		"an Owner of another group":   {role: auth.Owner, scope: core.GroupID("blog")},
		"an Owner of a later group":   {role: auth.Owner, scope: group, edit: earlierGroup},
		"a later namespace":           {role: auth.Operator, scope: group, namespace: clustermock.Namespace("second")},
		"a hidden namespace":          {role: auth.Operator, scope: group, namespace: clustermock.Forbidden},
		"a cluster that is down":      {role: auth.Operator, scope: group, namespace: clustermock.Down, wantError: true},
		"an Owner of its environment": {role: auth.Owner, scope: environment, namespace: clustermock.Down, want: "govern"},
		"an Owner of a later one":     {role: auth.Owner, scope: environment, edit: earlierEnvironment},
		"an Owner of the plane":       {role: auth.Owner, scope: record.LocalPlane, edit: earlierEnvironment, want: "govern"},
	} {
		t.Run(name, func(t *testing.T) {
			checker, ctx := newChecker(t, c.role, c.scope)
			clusters := cluster.NewConnections(clustermock.Answers{shopPath: cmp.Or(c.namespace, clustermock.Namespace("first"))}.Resolver())
			r := deletedDatabase()
			if c.edit != nil {
				c.edit(r)
			}

			rights, err := checker.RightsOf(ctx, clusters, r)
			if (err != nil) != c.wantError {
				t.Errorf("got the error %v, want one: %t", err, c.wantError)
			}
			if got := most(rights); got != c.want {
				t.Errorf("the caller may %q, want %q", got, c.want)
			}
			if visible := must(checker.Visible(ctx, clusters, rights, r)); visible != (c.want != "") {
				t.Errorf("visible is %t, want %t", visible, !visible)
			}
		})
	}
}

func most(r Rights) string {
	switch {
	case r.Governs:
		return "govern"
	case r.Allows(auth.Operate):
		return "operate"
	case r.Allows(auth.Read):
		return "read"
	}
	return ""
}

func TestOnlyAnOwnerOfThePlaneSeesVolumesWithoutARecord(t *testing.T) {
	for _, scope := range []core.ID{record.LocalPlane, environment, group} {
		checker, ctx := newChecker(t, auth.Owner, scope)
		visible := must(checker.Visible(ctx, nil, must(checker.RightsOf(ctx, nil, nil)), nil))
		if visible != scope.Equal(record.LocalPlane) {
			t.Errorf("an Owner of %s sees them: %t", scope, visible)
		}
	}
}

func TestATeamInheritsNoDataOutsideTheClusterThatWasDeletedBeforeIt(t *testing.T) {
	clusters := cluster.NewConnections(clustermock.Answers{"/api/v1/persistentvolumes": `{"apiVersion": "v1", "kind": "List"}`}.Resolver())
	r := deletedDatabase()
	r.Deferred = &record.Outside{}
	for age, want := range map[time.Duration]bool{time.Hour: true, 0: true, -time.Hour: false} {
		if got := must(isSince(t.Context(), clusters, &team.Team{Since: created.Add(-age)}, r)); got != want {
			t.Errorf("a team that is %s older than the deletion has the data: %t, want %t", age, got, want)
		}
	}
}
