package deploy

import (
	"fmt"
	"testing"

	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
)

// clusterFixture runs an engine against a real cluster.
type clusterFixture struct {
	*testing.T
	e         *Engine
	client    clientset.Interface
	namespace string
	j         *journal
	runs      int
}

func (r *clusterFixture) request(text string) Request {
	r.runs++
	return Request{
		Name: "main", Template: []byte(text),
		Settings: applier.Settings{
			Base: extension.Scope{Namespace: r.namespace}, Run: fmt.Sprint(r.runs), Seed: []byte("seed"), Previous: r.j.previous(),
			Record: r.j.record,
		},
	}
}

func (r *clusterFixture) mustDeploy(q Request) *Result {
	r.Helper()
	res, err := r.e.Deploy(r.Context(), q)
	if err != nil {
		r.Fatal(err)
	}
	return res
}
