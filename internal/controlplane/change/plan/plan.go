package plan

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/records"
	"github.com/radial-project/radial/internal/store/seal"
)

// Type is the type of the rows of plans.
const Type = store.TypePlan

const (
	// lifetime is how long a plan can be approved and applied. Its row is deleted after twice that time.
	lifetime = 7 * 24 * time.Hour
	// nameBytes is the length of a plan's name before it is encoded.
	nameBytes = 6
	// noPlan stands for a plan in the operations that were admitted because they need no approval.
	noPlan = "000000000000"
)

// These are the authors that are not principals.
const (
	anonymous = "anonymous"
	server    = arm.PlanAuthorServer
)

// Options configures a [Service]. All fields but AuthorsGovern, RequireConsent and Metrics are required.
type Options struct {
	Store  store.Store
	Feed   *changefeed.Broker
	Sealer *seal.Sealer
	// Provider must have [Service.Gate] as its gate.
	Provider *resource.Provider
	WhatIf   *preview.Service
	// AuthorsGovern reports whether the authors of an environment may change something that it refers to. It is nil without roles.
	AuthorsGovern func(ctx context.Context, environment core.Resource, target core.ID) (bool, error)
	// DefaultWindow is the recovery window of an environment that sets none.
	DefaultWindow time.Duration
	// Connect reaches a cluster with the server's own rights.
	Connect func(ctx context.Context, cluster string) (*kubernetes.Target, error)
	// Readers names the workloads that read the Secret of a resource's Recipe, as far as the caller may see them.
	Readers func(ctx context.Context, resource core.ID, recipe core.Owner, last radapp.SecretStatus) ([]string, error)
	// Clients lists the clients of a resource, as far as the caller may see them.
	Clients func(ctx context.Context, resource core.ID) (arm.ClientList, error)
	// RequireConsent, if set, fails if one of the rows that a request writes would switch to an empty database without consent. The
	// forecasts are keyed by [core.ID.Key].
	RequireConsent func(ctx context.Context, rows []core.Resource, forecasts map[string]arm.ResourceForecast) error
	// Resumed returns when the control plane last resumed with a restored store.
	Resumed func() time.Time
	// Stopping is closed to end long polls.
	Stopping <-chan struct{}
	Log      *slog.Logger
	Metrics  *telemetry.Metrics
	Now      func() time.Time
}

// Service keeps the plans of a control plane. It is safe for concurrent use, also by several processes.
type Service struct {
	o        Options
	table    records.Table[summary]
	policies *changefeed.Cache[Policies]
	// summaries has all plans by their names, and pending the ids of the pending deletions by their keys.
	summaries *changefeed.Cache[map[string]summary]
	pending   *changefeed.Cache[map[string]core.ID]
	// running is the applied plan that an operation has read last. The operations of one plan follow each other.
	running atomic.Pointer[record]
}

// New returns a Service.
func New(o Options) *Service {
	s := &Service{o: o}
	s.table = records.Table[summary]{Type: Type, Noun: "stored plan", Store: o.Store, Feed: o.Feed, Sealer: o.Sealer, Now: o.Now}
	s.policies = changefeed.NewCache(o.Feed, changefeed.Source[Policies]{
		Concerns: changesPolicies,
		Load:     s.loadPolicies,
		Update:   s.updatePolicies,
	})
	s.summaries = records.NewCache(s.table, func(r records.Record[summary]) summary { return r.Summary.cached() })
	s.pending = changefeed.NewCache(o.Feed, changefeed.Source[map[string]core.ID]{
		Concerns: func(c store.Change) bool { return c.ID.Group() != "" },
		Load:     s.loadPending,
		Update:   s.updatePending,
	})
	return s
}

// IsPlan reports whether id is that of a plan.
func IsPlan(id core.ID) bool { return strings.EqualFold(id.Type(), Type) }

// authorKey is the key of the author in the context of a request that the server repeats.
type authorKey struct{}

// AsServer returns the context of a change that the server makes by itself. The server applies its plan once that is approved.
func AsServer(ctx context.Context) context.Context {
	return context.WithValue(ctx, authorKey{}, server)
}

// authorOf returns the author of a request.
func authorOf(ctx context.Context, kind string) string {
	repeatedFor, _ := ctx.Value(authorKey{}).(string)
	switch caller := auth.From(ctx); {
	case repeatedFor != "":
		return repeatedFor
	case caller != nil:
		return caller.Principal().String()
	case kind == arm.PlanOfRefresh:
		return server
	}
	return anonymous
}
