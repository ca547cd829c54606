package main

import (
	"flag"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/platform/kube"
	"github.com/radial-project/radial/internal/services/cloud"
)

// config holds the program's flags and the installation's settings from the ANKKA_ variables.
type config struct {
	kube.Program
	namespace string
	readyFile string

	settings cloud.Settings
}

// parse reads the flags, which default to the RADIAL_<FLAG> variables, and the installation's settings. The
// error lists every invalid setting.
func parse(args []string, lookup cloud.Lookup) (config, error) {
	var c config
	err := c.Parse(c.flags(), args, lookup, func() (err error) {
		c.settings, err = cloud.Load(lookup)
		return err
	})
	return c, err
}

// flags declares the operator's own flags.
func (c *config) flags() *flag.FlagSet {
	f := flag.NewFlagSet("radial-operator", flag.ContinueOnError)
	f.StringVar(&c.namespace, "namespace", v1alpha1.PlatformNamespace, "namespace of the leader election lease")
	f.StringVar(&c.readyFile, "ready-file", "", "`file` to write when /readyz first succeeds")
	return f
}
