//go:build integration && slow

package conformance

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/testenv/wait"
	"github.com/radial-project/radial/provider"
)

// callLimit is the number of API server calls allowed for fulfilling one request.
const callLimit = 5

// Each of 300 requests (1,000 with RADIAL_FAULT=all) needs at most callLimit API server calls, including reads.
func TestRequestsStayWithinCallLimit(t *testing.T) {
	w := newWorld(t, "", func(o *provider.Options) { o.Recheck = time.Hour })
	w.Limit = time.Minute
	x := &T{World: w, ctx: t.Context()}
	services := 100
	if exhaustive() {
		services = 334
	}
	x.do(func(x *T) {
		p := x.project()
		ns := v1alpha1.Namespace(p)
		// Every provider that a later test starts would list these requests. The API server may end a long deletion halfway.
		defer wait.For(t, "the requests are deleted", func() error {
			return w.Client.DeleteAllOf(t.Context(), &v1alpha1.CloudResource{}, client.InNamespace(ns))
		})
		all := make([]subject, services)
		each := func(f func(x *T, s *subject, i int)) {
			var wg sync.WaitGroup
			for part := range 8 {
				wg.Go(func() {
					y := &T{World: w, ctx: t.Context(), namespaces: x.namespaces}
					y.do(func(y *T) {
						for i := part; i < services; i += 8 {
							f(y, &all[i], i)
						}
					})
					for _, f := range y.failures {
						t.Error(f)
					}
				})
			}
			wg.Wait()
		}
		start := time.Now()
		each(func(x *T, s *subject, i int) {
			*s = x.service(p, fmt.Sprintf("s%03d", i))
			x.apply(x.identity(*s))
			x.apply(x.bucket(*s))
		})
		each(func(x *T, s *subject, _ int) { x.apply(x.prepareCredential(*s)) })
		each(func(x *T, s *subject, _ int) {
			if o := x.awaitResult(x.request(*s, kCredential, nil)); o.Status.Phase != v1alpha1.PhaseReady {
				x.errorf("%s is %s: %s", o.Name, o.Status.Phase, o.Status.Detail)
			}
		})
		took := time.Since(start)
		if t.Failed() {
			return
		}
		calls := w.Scripted.Audit.Calls("/namespaces/" + ns + "/")
		count := map[string]int{}
		posts := 0
		for _, c := range calls {
			parts := strings.Split(strings.TrimSuffix(c.Path, "/status"), "/")
			if strings.HasSuffix(c.Path, "/secrets") {
				posts++
				continue
			}
			count[parts[len(parts)-1]]++
		}
		maxCalls := map[string]int{}
		for name, n := range count {
			kind := "credential"
			if !strings.HasSuffix(name, "-"+v1alpha1.SuffixStorageCredential) {
				kind = "other"
			} else {
				n++ // Count the creation of its Secret.
			}
			maxCalls[kind] = max(maxCalls[kind], n)
			if n > callLimit {
				t.Errorf("%s needed %d calls, more than the limit", name, n)
			}
		}
		if posts != services || len(count) != 3*services {
			t.Errorf("got %d Secrets and %d requests, want 1 and 3 per service", posts, len(count))
		}
		if issued := w.Scripted.records(p, "issued"); len(issued) != services {
			t.Errorf("%d credentials were issued for %d services", len(issued), services)
		}
		t.Logf("fulfilled %d requests in %s with %d calls; at most %d for a credential and %d for other kinds", len(count),
			took.Round(time.Millisecond), len(calls), maxCalls["credential"], maxCalls["other"])
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}

// With an instant cloud, a request takes at most three times as long as its three API writes.
func TestLatencyIsCloseToAPIWrites(t *testing.T) {
	w := newWorld(t, "")
	x := &T{World: w, ctx: t.Context()}
	x.do(func(x *T) {
		p := x.project()
		const n = 30
		var answered, writes []time.Duration
		for i := range n {
			s := x.service(p, fmt.Sprintf("s%d", i))
			r := x.identity(s)
			start := time.Now()
			x.expectReady(r)
			answered = append(answered, time.Since(start))

			r = x.identity(x.service(p, fmt.Sprintf("w%d", i)))
			r.provider = "unknown"
			start = time.Now()
			x.apply(r)
			o := &v1alpha1.CloudResource{}
			x.must(w.Client.Get(t.Context(), client.ObjectKey{Namespace: r.namespace(), Name: r.name}, o))
			for _, phase := range []v1alpha1.Phase{v1alpha1.PhaseWaiting, v1alpha1.PhaseReady} {
				o.Status.Phase, o.Status.ObservedGeneration = phase, 1
				x.must(w.Client.Status().Update(t.Context(), o))
			}
			writes = append(writes, time.Since(start))
		}
		slices.Sort(answered)
		slices.Sort(writes)
		t.Logf("median %s until Ready is seen, %s for the three writes", answered[n/2], writes[n/2])
		if answered[n/2] > 3*writes[n/2] {
			t.Errorf("a request takes %s until Ready, more than three times the %s of its three writes", answered[n/2], writes[n/2])
		}
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}
