package cloud

import (
	"fmt"
	"slices"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// Reserved reports whether a variable is reserved for the platform, that is, listed in [CloudKeys] or
// [ChoiceKeys].
func Reserved(variable string) bool {
	return slices.ContainsFunc(slices.Concat(CloudKeys(), ChoiceKeys()), func(k Key) bool { return k.Variable == variable })
}

// CheckVariable refuses a variable that a service's descriptor may not set,
// whether by value or by reference to a Secret.
func CheckVariable(name string) error {
	if Reserved(name) {
		return fmt.Errorf("env var '%s' is set by the platform and cannot be declared", name)
	}
	return nil
}

// CheckSecretReference rejects reserved Secret names, which neither descriptors nor project secrets may use.
func CheckSecretReference(name string) error {
	if v1alpha1.ReservedSecret(name) {
		return fmt.Errorf("secret '%s' is reserved for the platform, as are all names that end in %s or %s", name,
			v1alpha1.ReservedSecretEnding, v1alpha1.SyncedSecretEnding)
	}
	return nil
}
