package env

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// recoveryFlags set the property recovery of an environment.
type recoveryFlags struct{ window, maxSize, undelete string }

// noLimit is the value of --recovery-max-size that removes the limit.
const noLimit = "none"

func (r *recoveryFlags) addTo(c *cobra.Command) {
	c.Flags().StringVar(&r.window, "recovery-window", "", "how long the volumes of deleted resources are kept, such as 7d, or off")
	c.Flags().StringVar(&r.maxSize, "recovery-max-size", "", "capacity of the kept volumes beyond which Radial warns, or "+noLimit)
	c.Flags().StringVar(&r.undelete, "recovery-undelete", "", "which Recipes get their data back when they are created again: Flux or Always")
}

func (r recoveryFlags) given() bool { return r != recoveryFlags{} }

func (r recoveryFlags) apply(env *arm.Resource) {
	if !r.given() {
		return
	}
	settings, _ := env.Properties["recovery"].(map[string]any)
	if settings == nil {
		settings = map[string]any{}
	}
	if r.window != "" {
		settings["window"] = r.window
	}
	if r.undelete != "" {
		settings["undelete"] = r.undelete
	}
	if r.maxSize == noLimit {
		delete(settings, "maxSize")
	} else if r.maxSize != "" {
		settings["maxSize"] = r.maxSize
	}
	env.Properties["recovery"] = settings
}

// differs reports whether an environment has other settings than the flags ask for.
func (r recoveryFlags) differs(env *arm.Resource) bool {
	if r.undelete != "" && r.undelete != core.StringAt(env.Properties, "recovery", "undelete") {
		return true
	}
	size := core.StringAt(env.Properties, "recovery", "maxSize")
	return r.window != "" && r.window != core.StringAt(env.Properties, "recovery", "window") ||
		r.maxSize != "" && r.maxSize != size && (r.maxSize != noLimit || size != "")
}

func (r recoveryFlags) describe() (text string) {
	if r.window != "" {
		text += "; recovery window: " + r.window
	}
	if r.maxSize != "" {
		text += "; size limit of kept volumes: " + r.maxSize
	}
	if r.undelete != "" {
		text += "; undeletion of returning Recipes: " + r.undelete
	}
	return text
}
