// Command radial-helm renders Helm charts for radial-server and radial recipe test, which start it for each rendering. It is a program
// of its own so that a chart can be ended, and so that the others link neither Helm nor text/template. See docs/guides/helm.md.
package main

import (
	"fmt"
	"os"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe/helm/render"
	"github.com/radial-project/radial/internal/platform/memory"
)

func main() {
	switch {
	case len(os.Args) == 2 && os.Args[1] == "--version":
		fmt.Println("radial-helm", core.Version)
	case len(os.Args) == 2 && os.Args[1] == "serve":
		if err := render.Serve(os.Stdin, os.Stdout, memory.Limit); err != nil {
			fmt.Fprintln(os.Stderr, "radial-helm:", err)
			os.Exit(1)
		}
	default:
		fmt.Fprintln(os.Stderr, "radial-helm is started by radial-server and radial recipe test: leave it in their directory")
		os.Exit(2)
	}
}
