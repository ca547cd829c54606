package main

import (
	"os"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

// envRunProvider makes the test binary run as the provider named by the variable's value, so that tests can
// start and kill a real process.
const envRunProvider = "RADIAL_TEST_RUN_PROVIDER_GCP"

func TestMain(m *testing.M) {
	if name := os.Getenv(envRunProvider); name != "" {
		runAsProvider(name)
	}
	tier.Parallel(4)
	ctrl.SetLogger(logr.Discard())
	clustertest.Main(m)
}
