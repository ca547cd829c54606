// Command radial-operator makes the services of projects run and asks the
// installation's cloud provider for what they need. It holds no power over a
// cloud and reads no Secret. What the installation's cloud is it is told by the
// ANKKA_ variables, which have no defaults; docs/cloud/services.md tells more.
package main

import "os"

func main() {
	c, err := parse(os.Args[1:], os.LookupEnv)
	c.Main(err, c.run)
}
