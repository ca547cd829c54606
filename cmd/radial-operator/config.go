package main

import (
	"flag"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core/cloud"
	"github.com/radial-project/radial/internal/platform/kube"
)

// config is what the program is told: by flags how it runs, by the ANKKA_
// variables what the installation is.
type config struct {
	kube.Program
	namespace string

	settings cloud.Settings
}

// parse reads flags, the variable RADIAL_<FLAG> for one that is not given, and
// the installation's settings. The error names everything of the settings that
// is wrong.
func parse(args []string, lookup cloud.Lookup) (config, error) {
	var c config
	f := flag.NewFlagSet("radial-operator", flag.ContinueOnError)
	f.StringVar(&c.namespace, "namespace", v1alpha1.PlatformNamespace, "namespace of the operator's own lease")
	err := c.Parse(f, args, lookup, func() (err error) {
		c.settings, err = cloud.Load(lookup)
		return err
	})
	return c, err
}
