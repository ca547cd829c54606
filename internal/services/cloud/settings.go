// Package cloud loads an installation's cloud settings: the six ANKKA_CLOUD_* variables and, for the operator
// and the control plane, the choice of features that use the cloud. That choice has defaults only as a whole.
// Otherwise, a process that lacks a setting exits with an error that names it.
package cloud

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/core"
)

// These variables configure the cloud. They are the only settings that a provider receives.
const (
	EnvProvider             = "ANKKA_CLOUD_PROVIDER"
	EnvAccount              = "ANKKA_CLOUD_ACCOUNT"
	EnvLocation             = "ANKKA_CLOUD_LOCATION"
	EnvKMSKey               = "ANKKA_CLOUD_KMS_KEY"
	EnvAcknowledgementBound = "ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND"
	EnvRotationGrace        = "ANKKA_CLOUD_ROTATION_GRACE"
)

// These variables select the features that use the cloud. Only the operator and the control plane read them.
const (
	envObjectStorage           = "ANKKA_OBJECT_STORAGE"
	envProjectSecrets          = "ANKKA_PROJECT_SECRETS"
	envBackups                 = "ANKKA_BACKUPS"
	envKeyring                 = "ANKKA_KEYRING"
	envObjectStorageNamePrefix = "ANKKA_OBJECT_STORAGE_NAME_PREFIX"
)

// None is the provider name of an installation without a cloud provider.
const None = "none"

// providers lists the supported provider names. A provider for another cloud only needs to be added here.
var providers = []string{"gcp", "s3"}

// A Key is one setting: its key in ConfigMap ankka-platform and the variable
// that the overlay copies it to.
type Key struct{ ConfigMap, Variable string }

// CloudKeys returns the six settings that configure the cloud.
func CloudKeys() []Key {
	return []Key{
		{"cloudProvider", EnvProvider},
		{"cloudAccount", EnvAccount},
		{"cloudLocation", EnvLocation},
		{"cloudKmsKey", EnvKMSKey},
		{"cloudAcknowledgementBound", EnvAcknowledgementBound},
		{"cloudRotationGrace", EnvRotationGrace},
	}
}

// ChoiceKeys returns the five settings that only the operator and the control plane receive.
func ChoiceKeys() []Key {
	return []Key{
		{"objectStorage", envObjectStorage},
		{"projectSecrets", envProjectSecrets},
		{"backups", envBackups},
		{"keyring", envKeyring},
		{"objectStorageNamePrefix", envObjectStorageNamePrefix},
	}
}

// These values select where a feature stores its data.
const (
	inCloud   = "cloud"
	inCluster = "cluster"
	atLocal   = "local"
)

// defaultNamePrefix is the default prefix of bucket names, as in the chart and the default overlay.
const defaultNamePrefix = "ankka"

// choices lists the valid values of each feature setting. The first is the default, and the only one that is valid without a provider.
var choices = []struct {
	variable, feature string
	values            []string
}{
	{envObjectStorage, "object storage in the cloud account", []string{None, inCloud}},
	{envProjectSecrets, "storing project secrets in the cloud account", []string{inCluster, inCloud}},
	{envBackups, "storing backups in the cloud account", []string{None, inCloud}},
	{envKeyring, "wrapping the keyring in the cloud account", []string{atLocal, inCloud}},
}

// Settings are the cloud settings of an installation. The zero value has no provider.
type Settings struct {
	// Provider is None (or empty), or a provider's name.
	Provider string
	// Account is the cloud account in which all resources are created.
	Account string
	// Location is an opaque string that only the provider interprets.
	Location string
	// KMSKey is the name of the installation's key, if any.
	KMSKey string
	// AcknowledgementBound is how long a request may remain unacknowledged before the status reports it.
	// RotationGrace is how long a replaced credential remains valid.
	AcknowledgementBound, RotationGrace time.Duration

	// These fields are true for the features that use the cloud.
	ObjectStorage, ProjectSecrets, Backups, Keyring bool
	// NamePrefix is the prefix of bucket names.
	NamePrefix string
}

// HasProvider reports whether a cloud provider is configured. Without one, no cloud requests are created.
func (s Settings) HasProvider() bool { return s.Provider != "" && s.Provider != None }

// LogValue implements [slog.LogValuer] with the keys of the ConfigMap. It leaves out the name of the KMS key, which only owners may see.
func (s Settings) LogValue() slog.Value {
	where := func(usesCloud bool, otherwise string) string {
		if usesCloud {
			return inCloud
		}
		return otherwise
	}
	return slog.GroupValue(
		slog.String("cloudProvider", s.Provider),
		slog.String("cloudAccount", s.Account),
		slog.String("cloudLocation", s.Location),
		slog.Bool("hasKmsKey", s.KMSKey != ""),
		slog.String("cloudAcknowledgementBound", s.AcknowledgementBound.String()),
		slog.String("cloudRotationGrace", s.RotationGrace.String()),
		slog.String("objectStorage", where(s.ObjectStorage, None)),
		slog.String("projectSecrets", where(s.ProjectSecrets, inCluster)),
		slog.String("backups", where(s.Backups, None)),
		slog.String("keyring", where(s.Keyring, atLocal)),
		slog.String("objectStorageNamePrefix", s.NamePrefix),
	)
}

// Lookup reads a variable, as os.LookupEnv does.
type Lookup func(name string) (value string, ok bool)

// Present reports whether any of the variables is set. If none is, the control plane is not part of an Ankka
// installation.
func Present(lookup Lookup) bool {
	return anySet(lookup, CloudKeys()) || anySet(lookup, ChoiceKeys())
}

func anySet(lookup Lookup, keys []Key) bool {
	return slices.ContainsFunc(keys, func(k Key) bool { _, ok := lookup(k.Variable); return ok })
}

// Load reads the settings of the operator or the control plane. The error lists every invalid variable, and the
// caller should treat it as fatal.
func Load(lookup Lookup) (Settings, error) {
	r := reader{lookup: lookup}
	s := r.cloud(func(name string) error {
		if name != None && !slices.Contains(providers, name) {
			return fmt.Errorf("unknown cloud provider %s; valid values are %s, %s", quote(name), None, strings.Join(providers, ", "))
		}
		return nil
	})
	r.choices(&s)
	return s, r.err()
}

// LoadForProvider reads the six cloud settings for the named provider. It fails unless the installation is
// configured for that provider.
func LoadForProvider(lookup Lookup, name string) (Settings, error) {
	r := reader{lookup: lookup}
	s := r.cloud(func(configured string) error {
		if configured != name || name == None {
			return fmt.Errorf("the installation is configured for provider %s, but this provider is %s", quote(configured), quote(name))
		}
		return nil
	})
	return s, r.err()
}

type reader struct {
	lookup   Lookup
	problems []error
}

func (r *reader) errorf(variable, format string, args ...any) {
	r.problems = append(r.problems, fmt.Errorf("%s: %w", variable, fmt.Errorf(format, args...)))
}

func (r *reader) err() error { return errors.Join(r.problems...) }

// value reads a variable verbatim. It rejects non-printable characters and surrounding white space, which a
// YAML block scalar easily adds and which would become part of a name.
func (r *reader) value(variable string, required bool) (string, bool) {
	v, ok := r.lookup(variable)
	switch {
	case !ok:
		if required {
			r.errorf(variable, "is not set; the installation's overlay copies it from ConfigMap %s", v1alpha1.SettingsConfigMap)
		}
	case strings.TrimSpace(v) != v || strings.ContainsFunc(v, func(c rune) bool { return !unicode.IsPrint(c) }):
		r.errorf(variable, "has leading or trailing white space or non-printable characters")
		return "", false
	}
	return v, ok
}

// cloud reads the six cloud settings. checkProvider validates the provider name.
func (r *reader) cloud(checkProvider func(string) error) Settings {
	var s Settings
	provider, ok := r.value(EnvProvider, true)
	s.Provider = provider
	configured := ok && provider != None
	if ok {
		if provider == "" {
			r.errorf(EnvProvider, "is empty; set it to %s or a provider (%s)", None, strings.Join(providers, ", "))
			configured = false
		} else if err := checkProvider(provider); err != nil {
			r.errorf(EnvProvider, "%w", err)
		}
	}
	s.Account = r.nonEmpty(EnvAccount, configured, provider)
	s.Location = r.nonEmpty(EnvLocation, configured, provider)
	s.KMSKey, _ = r.value(EnvKMSKey, configured)
	s.AcknowledgementBound = r.duration(EnvAcknowledgementBound, configured)
	s.RotationGrace = r.duration(EnvRotationGrace, configured)
	return s
}

// nonEmpty reads a variable that must not be empty when a provider is configured.
func (r *reader) nonEmpty(variable string, required bool, provider string) string {
	before := len(r.problems)
	v, _ := r.value(variable, false)
	if required && v == "" && len(r.problems) == before {
		r.errorf(variable, "is not set, but cloud provider %s requires it", quote(provider))
	}
	return v
}

func (r *reader) duration(variable string, required bool) time.Duration {
	text, ok := r.value(variable, required)
	if !ok || text == "" && !required {
		return 0
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		r.errorf(variable, "%s is not a positive duration, such as 2m or 1h", quote(text))
	}
	return d
}

// choices reads the five further settings. They default only if none is set, so that a misspelled one is noticed as missing.
func (r *reader) choices(s *Settings) {
	if s.HasProvider() && !anySet(r.lookup, ChoiceKeys()) {
		s.NamePrefix = defaultNamePrefix
		return
	}

	into := map[string]*bool{
		envObjectStorage: &s.ObjectStorage, envProjectSecrets: &s.ProjectSecrets, envBackups: &s.Backups, envKeyring: &s.Keyring,
	}
	for _, c := range choices {
		v, ok := r.value(c.variable, s.HasProvider())
		switch {
		case !ok || v == "" && !s.HasProvider():
		case !slices.Contains(c.values, v):
			r.errorf(c.variable, "%s is neither %s", quote(v), strings.Join(c.values, " nor "))
		case v == inCloud && !s.HasProvider():
			r.errorf(c.variable, "%s needs a cloud provider, and the installation has none (%s)", c.feature, EnvProvider)
		default:
			*into[c.variable] = v == inCloud
		}
	}
	if s.Keyring && s.KMSKey == "" {
		r.errorf(envKeyring, "wrapping the keyring in the cloud account needs a key, but %s is empty", EnvKMSKey)
	}
	prefix, ok := r.value(envObjectStorageNamePrefix, s.HasProvider())
	s.NamePrefix = prefix
	if ok && (prefix != "" || s.ObjectStorage || s.Backups) {
		if err := v1alpha1.ValidateNamePrefix(prefix); err != nil {
			r.errorf(envObjectStorageNamePrefix, "%w", err)
		}
	}
}

func quote(s string) string {
	return fmt.Sprintf("%q", core.TruncateRunes(s, 80))
}
