//go:build integration && slow

package twin

import (
	"fmt"
	"os"
	"strconv"
	"testing"

	"github.com/radial-project/radial/internal/testenv/gitopstest"
)

// By default this runs the sample: the fixed histories, and a few seeds that share their outages. `make twins` selects others.
func TestBadDaysAreNoWorseWithRadial(t *testing.T) {
	if pattern := os.Getenv("RADIAL_HISTORY"); pattern != "" {
		Start(t).Check(read(t, pattern))
		return
	}

	histories := map[string]History{}
	if os.Getenv("RADIAL_TWINS") == "" {
		histories = read(t, "testdata/helm/*.txt")
	}

	first := setting(t, "RADIAL_SEED", 0)
	for i := range setting(t, "RADIAL_TWINS", 2) {
		histories[fmt.Sprint("SEED=", first+i)] = Generate(first + i)
	}
	Start(t).Check(histories)
}

func TestWebhook(t *testing.T) { StartWithWebhook(t).Check(read(t, "testdata/webhook/*.txt")) }

func setting(t *testing.T, variable string, otherwise uint64) uint64 {
	if os.Getenv(variable) == "" {
		return otherwise
	}

	n, err := strconv.ParseUint(os.Getenv(variable), 10, 64)
	if err != nil {
		t.Fatalf("invalid %s: %v", variable, err)
	}
	return n
}

func TestArgoCD(t *testing.T) {
	if !gitopstest.Isolated(t, gitopstest.ArgoCDTool) {
		return
	}

	s := Start(t)
	s.ArgoCD = gitopstest.StartArgoCD(t, s.Cluster)
	s.ArgoCD.AddHealthChecks(t)
	s.Check(read(t, "testdata/argocd/*.txt"))
}

func TestFlux(t *testing.T) {
	if !gitopstest.Isolated(t, gitopstest.FluxTool) {
		return
	}

	s := Start(t)
	s.Flux = gitopstest.StartFlux(t, s.Cluster)
	s.Check(read(t, "testdata/flux/*.txt"))
}
