package terraform

import (
	"path"
	"slices"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Up to version 4, the provider azurerm begins by registering dozens of resource providers in the subscription, and fails if it may
// not. A role on a resource group does not allow that, so a run turns it off unless its settings or its modules decide it.
const (
	registrationsVariable = "ARM_RESOURCE_PROVIDER_REGISTRATIONS"
	// Version 3 knows only the next two. Version 4 refuses them beside the variable above.
	skipVariable = "ARM_SKIP_PROVIDER_REGISTRATION"
	skipArgument = "skip_provider_registration"
)

// beforeVersion4 matches the entry of a lock file.
var beforeVersion4 = lazyregexp.New(`\bversion\s*=\s*"[0-3]\.`)

// withoutRegistrations returns the variables that keep the provider azurerm from registering resource providers. installed holds the
// entries of the lock file.
func (w *workspace) withoutRegistrations(installed map[string][]byte) (env []string) {
	for source, entry := range installed {
		switch {
		case path.Base(source) != "azurerm" || w.decidesRegistrations():
		case beforeVersion4().Match(entry):
			env = append(env, skipVariable+"=true")
		default:
			env = append(env, registrationsVariable+"=none")
		}
	}
	return env
}

// decidesRegistrations reports whether the settings or a module have their own choice that a variable must not contradict. The
// argument resource_provider_registrations needs no check, because it overrides its variable.
func (w *workspace) decidesRegistrations() bool {
	for _, blocks := range w.Settings.Providers {
		if slices.ContainsFunc(blocks, func(block object) bool { return block[skipArgument] != nil }) {
			return true
		}
	}
	return w.Settings.Env[registrationsVariable]+w.Settings.Env[skipVariable] != "" ||
		w.driver.program.SetsProviderArgument(w.dir, skipArgument)
}
