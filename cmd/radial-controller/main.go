// Command radial-controller serves one cluster: it adopts annotated
// Deployments, provisions Recipes and releases held rollouts. It connects
// outwards to the control plane; nothing connects to it but probes and
// scrapers. docs/controller.md describes it.
package main

import "os"

func main() {
	c, err := parse(os.Args[1:], os.LookupEnv)
	c.Main(err, c.run)
}
