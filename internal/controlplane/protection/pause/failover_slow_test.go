//go:build integration && slow

package pause

import (
	"context"
	"errors"
	"testing"
	"time"

	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

func TestRunningReplicasPauseOnlyWhenPostgreSQLGoesBack(t *testing.T) {
	w := newWorld(t)
	config, primary := clustertest.Start(t).Config, pgtest.Start(t)
	standby, address := primary.Standby(t), pgtest.NewAddress(t, primary)
	var replicas []*Service
	for range 3 {
		feed := changefeed.New()
		db, err := postgres.Open(t.Context(), address.DSN("postgres"), postgres.Options{Listener: feed.Publish, Hint: feed.Hint})
		w.must(err)
		w.useStore(db, feed)
		w.o.Connect = func(context.Context, string) (dynamic.Interface, error) { return dynamic.NewForConfig(config) }
		s := New(w.o)
		s.Start(t.Context())
		replicas = append(replicas, s)
	}
	if w.want(replicas[0], "").MarkError == "" {
		t.Error("the missing CRD is not reported")
	}
	crdtest.FromFile(t, config, "../../../../installation/crd-store.yaml")

	work := func() {
		before, err := replicas[0].readMark(t.Context())
		w.must(err)
		wait.For(t, "the mark advances", func() (failure error) {
			for _, s := range replicas {
				_, err := s.o.Store.Accept(t.Context(), store.Write{Resource: core.Resource{ID: core.GroupID("shop")}, Expect: "*", Now: time.Now()})
				failure = errors.Join(failure, err)
			}
			now, err := replicas[0].readMark(t.Context())
			advanced := now.Generation > before.Generation+10 || (before.Store != "" && now.Store != before.Store)
			return errors.Join(failure, err, wait.Unless(advanced, "it is %v", now.mark))
		})
	}
	await := func(reason string) {
		for _, s := range replicas {
			wait.For(t, "the reason "+reason, func() error {
				status, err := s.Status(t.Context())
				return errors.Join(err, wait.Unless(status.Reason == reason, "got %+v", status))
			})
		}
	}
	work()
	primary.Crash(t)
	standby.Promote(t)
	address.LeadTo(standby)
	work()
	await("")

	primary.Restart(t)
	primary.Exec(t, "postgres", "ALTER SYSTEM SET synchronous_standby_names = ''")
	primary.Exec(t, "postgres", "SELECT pg_reload_conf()")
	address.LeadTo(primary)
	standby.Crash(t)
	await(arm.PauseOlderStore)

	wait.For(t, "the end of the pause", func() error { return replicas[1].endPause(t.Context()) })
	work()
	await("")
}
