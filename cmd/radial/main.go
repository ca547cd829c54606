// Command radial is Radial's command line, also usable as `kubectl radial`.
package main

import (
	"os"

	"github.com/radial-project/radial/internal/cli"
	_ "github.com/radial-project/radial/internal/cli/delaygc"
)

func main() { os.Exit(cli.Main()) }
