//go:build integration

package deploy

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
)

// crasher simulates a crash just before or after a chosen call to the target or the journal. All later calls
// fail.
type crasher struct {
	mu    sync.Mutex
	at, n int
	late  bool
	dead  bool
}

func (m *crasher) intercept(call func() error) error {
	m.mu.Lock()
	m.n++
	now := m.n == m.at
	if m.dead = m.dead || now && !m.late; m.dead {
		m.mu.Unlock()
		return errKilled
	}
	m.mu.Unlock()
	err := call()
	if now {
		m.mu.Lock()
		m.dead = true
		m.mu.Unlock()
		return errKilled
	}
	return err
}

type crashingTarget struct {
	extension.Target
	m *crasher
}

func (t *crashingTarget) Apply(ctx context.Context, r extension.Resource) (s extension.State, err error) {
	err = t.m.intercept(func() error {
		s, err = t.Target.Apply(ctx, r)
		return err
	})
	if err == errKilled {
		return extension.State{}, err
	}
	return s, err
}

func (t *crashingTarget) Delete(ctx context.Context, ref extension.Ref) error {
	return t.m.intercept(func() error { return t.Target.Delete(ctx, ref) })
}

// This is TestDeployResumesAfterCrashAtAnyCall against a real API server, with and without an owner. Without
// one, a crash right after an apply leaves an object with neither an owner mark nor a recorded UID. A recipe stores its progress
// last, so its crash leaves several objects without a recorded UID.
func TestDeployResumesAfterCrashOnRealCluster(t *testing.T) {
	for name, c := range map[string]struct {
		owner    core.ID
		kind     string
		minCalls int
	}{
		"without an owner": {minCalls: 8},
		"with an owner":    {owner: owner, minCalls: 8},
		"as a recipe":      {owner: owner, kind: "template", minCalls: 6},
	} {
		t.Run(name, func(t *testing.T) {
			r := newClusterFixture(t)
			text := templateJSON(`"parameters":{"g":{"type":"string","defaultValue":"[newGuid()]"}},"resources":{` +
				cm("a", `{"g":"[parameters('g')]"}`, "") + `,` +
				module("m", `{}`, templateJSON(`"parameters":{"g":{"type":"string","defaultValue":"[newGuid()]"}},"resources":{`+
					`"s":{"import":"k","type":"core/Secret@v1",
						"properties":{"metadata":{"name":"s","annotations":{"radapp.io/keep":"pw"}},
						"stringData":{"pw":"[parameters('g')]"}}}},
					"outputs":{"pw":{"type":"securestring","value":"[base64ToString(reference('s').data.pw)]"}}`), "") + `,` +
				cm("b", `{"a":"[reference('a').data.g]",
					"pw":"[listOutputsWithSecureValues('m','2025-04-01').pw]"}`, "") + `},"deletedResources":[%s]`)
			// deployWithCrash deploys to a separate namespace and retries after the crash.
			deployWithCrash := func(at int, late bool) (state string, calls int) {
				ns := r.namespace
				if at > 0 {
					ns = fmt.Sprintf("%s-%d-%t", r.namespace, at, late)
				}
				if at > 0 {
					if _, err := r.client.CoreV1().Namespaces().Create(t.Context(), newNamespace(ns), metav1.CreateOptions{}); err != nil {
						t.Fatal(err)
					}
				}
				if _, err := r.client.CoreV1().ConfigMaps(ns).Create(t.Context(), newConfigMap("old"), metav1.CreateOptions{}); err != nil {
					t.Fatal(err)
				}
				m := &crasher{at: at, late: late}
				j := &journal{w: newFakeBackend()}
				resolver := r.e.opts.Resolver
				crashing := resolverFunc(func(s extension.Scope, secrets extension.Secrets) (extension.Target, error) {
					target, err := resolver.Resolve(t.Context(), nil, s, secrets)
					return &crashingTarget{target, m}, err
				})
				e := New(execution.Local, EngineOptions{Resolver: crashing})
				q := Request{
					Template: []byte(strings.Replace(text, "%s",
						fmt.Sprintf(`{"import":"k","id":"/planes/Kubernetes/import.namespace/%s/type/core%%2FConfigMap/properties.metadata.name/old"}`, ns),
						1)),
					Settings: applier.Settings{
						Base: extension.Scope{Namespace: ns}, Run: "run", Seed: []byte("seed"), Parallel: 1,
						Record: func(ctx context.Context, put []core.Output, drop []core.ID) error {
							return m.intercept(func() error { return j.record(ctx, put, drop) })
						},
					},
				}
				q.Owner, q.Kind = c.owner, c.kind
				for attempt := 1; ; attempt++ {
					q.Previous = j.previous()
					_, err := e.Deploy(t.Context(), q)
					if err == nil {
						break
					}
					if !m.dead || attempt > 1 {
						t.Fatalf("killed at call %d (late %t): attempt %d: %v", at, late, attempt, err)
					}
					m.dead, m.at = false, 0
				}
				found, err := r.client.CoreV1().ConfigMaps(ns).List(t.Context(), metav1.ListOptions{})
				if err != nil {
					t.Fatal(err)
				}
				all := map[string]string{}
				for _, o := range found.Items {
					if o.Name != "kube-root-ca.crt" {
						all[o.Name] = fmt.Sprint(o.Data, o.Annotations["radapp.io/resource-id"])
					}
				}
				secret, err := r.client.CoreV1().Secrets(ns).Get(t.Context(), "s", metav1.GetOptions{})
				if err != nil {
					t.Fatal(err)
				}
				all["s"] = string(secret.Data["pw"])
				var lines []string
				for _, k := range slices.Sorted(maps.Keys(all)) {
					lines = append(lines, k+" "+all[k])
				}
				for _, o := range j.previous() {
					h, err := applier.ReadHandle(o)
					if err != nil || h.Ref.UID == "" || !h.Done {
						t.Errorf("killed at call %d (late %t): %s has handle %s, want it done and with a UID", at, late, o.ID, o.Handle)
					}
					lines = append(lines, o.LocalID+" "+string(o.State))
				}
				slices.Sort(lines)
				return strings.Join(lines, "\n"), m.n
			}
			want, calls := deployWithCrash(0, false)
			if strings.Contains(want, "old") || !strings.Contains(want, "m/s Made") || calls < c.minCalls {
				t.Fatalf("uninterrupted run: got %d calls and state %s, want at least %d calls, m/s created and old deleted",
					calls, want, c.minCalls)
			}
			for _, late := range []bool{false, true} {
				for at := 1; at <= calls; at++ {
					if got, n := deployWithCrash(at, late); n > 0 {
						if diff := cmp.Diff(want, got); diff != "" {
							t.Errorf("killed at call %d (late %t): state (-want +got):\n%s", at, late, diff)
						}
					}
				}
			}
		})
	}
}

func newNamespace(name string) *corev1.Namespace {
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
}

func newConfigMap(name string) *corev1.ConfigMap {
	return &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}}
}
