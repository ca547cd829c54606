package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
)

// loggingFixture deploys to a real cluster with an in-memory inventory, and logs the calls to both in order.
type loggingFixture struct {
	*testing.T
	namespace string
	cluster   *kubernetes.Cluster
	client    clientset.Interface

	mu        sync.Mutex
	log       []string
	inventory []core.Output
	failOn    func(entry string) error
}

func (b *loggingFixture) logCall(format string, args ...any) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	entry := fmt.Sprintf(format, args...)
	b.log = append(b.log, entry)
	if b.failOn != nil {
		return b.failOn(entry)
	}
	return nil
}

func (b *loggingFixture) drainLog() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	log := b.log
	b.log = nil
	return log
}

func (b *loggingFixture) Resolve(
	_ context.Context, _ *extension.RunCache, s extension.Scope, _ extension.Secrets,
) (extension.Target, error) {
	return &loggingTarget{b.cluster.Target(s.Namespace), b}, nil
}

// loggingTarget logs the Apply and Delete calls to a target.
type loggingTarget struct {
	extension.Target
	b *loggingFixture
}

func nameOf(r extension.Resource) string {
	return r.Properties["metadata"].(map[string]any)["name"].(string)
}

func (n *loggingTarget) Apply(ctx context.Context, r extension.Resource) (extension.State, error) {
	if err := n.b.logCall("apply %s", nameOf(r)); err != nil {
		return extension.State{}, err
	}
	s, err := n.Target.Apply(ctx, r)
	_ = n.b.logCall("applied %s", nameOf(r))
	return s, err
}

func (n *loggingTarget) Delete(ctx context.Context, ref extension.Ref) error {
	if err := n.b.logCall("delete %s", ref.ID.Name()); err != nil {
		return err
	}
	err := n.Target.Delete(ctx, ref)
	_ = n.b.logCall("deleted %s", ref.ID.Name())
	return err
}

func (b *loggingFixture) record(_ context.Context, put []core.Output, drop []core.ID) error {
	var parts []string
	b.mu.Lock()
	for _, o := range put {
		parts = append(parts, o.ID.Name()+"="+string(o.State))
		i := slices.IndexFunc(b.inventory, func(k core.Output) bool { return k.ID.Equal(o.ID) })
		if i < 0 {
			b.inventory = append(b.inventory, o)
		} else {
			b.inventory[i] = o
		}
	}
	for _, id := range drop {
		parts = append(parts, "-"+id.Name())
		b.inventory = slices.DeleteFunc(b.inventory, func(k core.Output) bool { return k.ID.Equal(id) })
	}
	b.mu.Unlock()
	return b.logCall("record %s", strings.Join(parts, " "))
}

var owner = core.MustParseID("/planes/radius/local/resourceGroups/g/providers/Test.X/things/t")

// request returns a request like a recipe's, with an owner and previews enabled.
func (b *loggingFixture) request(text string) Request {
	return Request{
		Template: []byte(text),
		Settings: applier.Settings{
			Base: extension.Scope{Extension: "Kubernetes", Namespace: b.namespace}, Owner: owner, Kind: "template", Preflight: true,
			Previous: slices.Clone(b.inventory), Record: b.record,
		},
	}
}
