// Command radial-controller runs the controllers of one cluster: it adopts annotated Deployments, provisions
// Recipes and releases held rollouts. It connects to the control plane and accepts connections only for health
// probes and metrics. See docs/operate/chart.md.
package main

import (
	"os"

	"github.com/radial-project/radial/internal/controlplane/model/biceptypes"
	"github.com/radial-project/radial/internal/engine/bicep/isolated"
)

func main() {
	isolated.Serve(biceptypes.WithSchemas)
	c, err := parse(os.Args[1:], os.LookupEnv)
	c.Main(err, c.run)
}
