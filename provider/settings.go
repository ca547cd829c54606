package provider

import (
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/radial-project/radial/internal/services/cloud"
)

// EnvInstallation is the environment variable for the installation id, set in the provider's Deployment. The id
// keeps installations that share an account from claiming each other's resources.
const EnvInstallation = "RADIAL_PROVIDER_INSTALLATION"

// Settings is a provider's configuration.
type Settings struct {
	// Provider is the provider name used in requests.
	Provider string
	// Account and Location are where all resources are created, exactly as configured. KMSKey is the
	// installation's key and may be empty.
	Account, Location, KMSKey string
	// RotationGrace is how long a replaced credential remains valid.
	RotationGrace time.Duration
	// Installation is the id that cloud resources are marked with.
	Installation string
}

var installationID = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)

// LoadSettings reads the six ANKKA_CLOUD_* variables and [EnvInstallation] for the named provider. lookup
// behaves like os.LookupEnv. The error lists every invalid variable.
func LoadSettings(name string, lookup func(string) (string, bool)) (Settings, error) {
	c, err := cloud.LoadForProvider(lookup, name)
	s := Settings{Provider: c.Provider, Account: c.Account, Location: c.Location, KMSKey: c.KMSKey, RotationGrace: c.RotationGrace}
	id, ok := lookup(EnvInstallation)
	switch {
	case !ok || id == "":
		err = errors.Join(err,
			fmt.Errorf("%s: is not set; give the installation an id in the provider's Deployment, and never change it", EnvInstallation))
	case !installationID.MatchString(id):
		err = errors.Join(err,
			fmt.Errorf("%s: must be 1 to 63 characters of a-z, 0-9 and hyphens, with no hyphen at either end", EnvInstallation))
	}
	s.Installation = id
	return s, err
}
