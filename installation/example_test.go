package installation_test

import (
	"fmt"
	"io/fs"
	"log"

	"github.com/radial-project/radial/installation"
)

// A program that prepares a cluster applies each of these files. Before Kubernetes 1.36, it applies [installation.WebhookFiles] in
// place of holding.yaml.
func Example() {
	names, err := fs.Glob(installation.Files, "*.yaml")
	if err != nil {
		log.Fatal(err)
	}
	for _, name := range names {
		fmt.Println(name)
	}
	// Output:
	// controller.yaml
	// crd-store.yaml
	// crd-templates.yaml
	// crd.yaml
	// holding.yaml
	// namespace.yaml
	// server-policy.yaml
	// server-tokens.yaml
	// server.yaml
	// volumes.yaml
}
