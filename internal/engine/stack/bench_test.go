package stack_test

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/stack"
)

// BenchmarkUpdate measures a stack that alternates between 700 and 350 objects in an in-memory cluster.
func BenchmarkUpdate(b *testing.B) {
	names := make([]string, 700)
	for i := range names {
		names[i] = fmt.Sprintf("m-%d", i)
	}
	many, few := templateOf(names...), templateOf(names[:350]...)
	w := newFakeClusters()
	s := &session{record: stack.Record{ID: stackID}}
	m := stack.New(stack.Options{Engine: deploy.New(execution.Local, deploy.EngineOptions{Resolver: w})})
	bench := &fixture{w: w, s: s, m: m}
	for b.Loop() {
		for _, text := range []string{many, few} {
			out, err := m.Update(b.Context(), s, stack.Update{Request: bench.request(text), Unmanage: stack.Delete})
			if err != nil || out.Failure != nil {
				b.Fatal(err, out.Failure)
			}
		}
		w.calls = nil
	}
}
