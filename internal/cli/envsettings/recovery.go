package envsettings

import "github.com/radial-project/radial/api/arm"

// KeepsData reports whether an environment has the rule that no edit destroys data, and whether it states that switch at all.
func KeepsData(env arm.Resource) (on, stated bool) {
	recovery, _ := env.Properties["recovery"].(map[string]any)
	on, stated = recovery["keepData"].(bool)
	return on, stated
}
