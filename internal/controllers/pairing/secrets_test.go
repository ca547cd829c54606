package pairing_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/internal/controllers/pairing"
)

// monitored is a monitor that reads one stable Secret a second, and its cluster. Each Secret has the version 1 until it is changed.
type monitored struct {
	kube.Reader
	pairing.SecretMonitor
	queue   pairing.Queue
	reads   atomic.Int64
	changed sync.Map
	// failing makes every read fail.
	failing atomic.Bool
}

func (m *monitored) Get(_ context.Context, key kube.ObjectKey, o kube.Object, _ ...kube.GetOption) error {
	m.reads.Add(1)
	if m.failing.Load() {
		return errors.New("the API server is down")
	}
	if _, changed := m.changed.Load(key.Name); !changed {
		o.SetResourceVersion("1")
	}
	return nil
}

const stableSecrets = 500

func startMonitor(t *testing.T, maxUnread time.Duration) *monitored {
	m := &monitored{queue: workqueue.NewTypedRateLimitingQueue(workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]())}
	t.Cleanup(m.queue.ShutDown)
	m.StableReads, m.MaxUnread = pairing.OneReadEvery(time.Second), maxUnread
	for i := range stableSecrets {
		name := fmt.Sprint("stable-", i)
		m.TrackStable(types.NamespacedName{Name: name}, name, "1", time.Hour)
	}
	if err := m.Source(m).Start(t.Context(), m.queue); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestStableSecretsAreReadRarelyButAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMonitor(t, 0)
		m.TrackStable(types.NamespacedName{Name: "new"}, "new", "1", 0)
		time.Sleep(2 * time.Minute)
		m.reads.Store(0)
		time.Sleep(time.Minute)
		if reads := m.reads.Load(); reads > 61 {
			t.Errorf("got %d reads in a minute, want one a second", reads)
		}

		m.changed.Store("stable-7", nil)
		time.Sleep((stableSecrets + 5) * time.Second)
		if n := m.queue.Len(); n != 1 {
			t.Errorf("%d objects were requeued after a round, want that of the changed Secret", n)
		}
	})
}

func TestStableSecretsAreReadFasterIfTheirTurnsTakeTooLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const maxUnread, fastRound = 2 * time.Minute, stableSecrets / 10 * time.Second
		m := startMonitor(t, maxUnread)
		time.Sleep(10 * time.Minute)
		m.reads.Store(0)
		time.Sleep(5 * maxUnread)
		if reads, limit := m.reads.Load(), int64(5*stableSecrets+10*60); reads > limit {
			t.Errorf("got %d reads, want at most %d", reads, limit)
		}

		for i := range stableSecrets {
			m.changed.Store(fmt.Sprint("stable-", i), nil)
		}
		time.Sleep(maxUnread + fastRound)
		if n := m.queue.Len(); n != stableSecrets {
			t.Errorf("%d objects were requeued, want all %d", n, stableSecrets)
		}
	})
}

func TestSecretsThatCanChangeDoNotWaitForStableOnes(t *testing.T) {
	object := types.NamespacedName{Name: "other"}
	for name, track := range map[string]func(*monitored){
		"one that others write": func(m *monitored) { m.Track(object, "other", "1") },
		"one that is new":       func(m *monitored) { m.TrackStable(object, "other", "1", 0) },
		"one that is urgent": func(m *monitored) {
			m.TrackStable(object, "other", "1", time.Hour)
			m.SetUrgent(object, true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := startMonitor(t, 0)
				track(m)
				time.Sleep(30 * time.Second)
				m.reads.Store(0)
				m.changed.Store("other", nil)
				m.queue.Get()
				if reads := m.reads.Load(); reads > 6 {
					t.Errorf("finding the change took %d reads", reads)
				}
			})
		})
	}
}

func TestASecretOfAnEarlierProcessIsStableOnlyAfterAReadHasSucceeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := startMonitor(t, 0)
		m.failing.Store(true)
		for _, name := range []string{"changed", "unchanged"} {
			m.TrackUnchecked(types.NamespacedName{Name: name}, name, "1")
		}
		m.changed.Store("changed", nil)
		time.Sleep(10 * time.Second)
		m.failing.Store(false)
		time.Sleep(4 * time.Second)
		if n := m.queue.Len(); n != 1 {
			t.Errorf("%d objects were requeued, want that of the changed Secret", n)
		}

		m.reads.Store(0)
		time.Sleep(time.Minute)
		if reads := m.reads.Load(); reads > 61 {
			t.Errorf("got %d reads in a minute, want one a second", reads)
		}
	})
}
