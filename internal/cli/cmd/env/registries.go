package env

import (
	"io"
	"maps"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// registryFlags are the flags of radial env update that set the logins and keys of registries.
type registryFlags struct{ oci, terraform, git, keys, identities []string }

func (o *registryFlags) addTo(c *cobra.Command) {
	c.Flags().StringArrayVar(&o.oci, "registry-secret", nil, "credentials for an OCI registry, as HOST[/PATH]=SECRET")
	c.Flags().StringArrayVar(&o.identities, "registry-identity", nil,
		"cloud whose identity signs in to an OCI registry, as HOST[/PATH]=azure, aws or gcp")
	c.Flags().StringArrayVar(&o.terraform, "terraform-registry-secret", nil, "token for a Terraform registry, as HOST=SECRET")
	c.Flags().StringArrayVar(&o.git, "git-secret", nil, "credentials for a git server with Terraform modules, as HOST=SECRET")
	c.Flags().StringArrayVar(&o.keys, "signature-key", nil,
		"public key that must have signed the recipes of an OCI registry, as HOST[/PATH]=FILE")
}

// registryChanges maps the dotted path of an object in recipeConfig to its new entries. A nil entry is removed.
type registryChanges map[string]map[string]any

// changes validates the flags and reads the files of the keys.
func (o *registryFlags) changes(stdin io.Reader) (registryChanges, error) {
	const keysPath = "bicep.signatureKeys"
	changes := registryChanges{}
	for _, flag := range []struct {
		name, path string
		values     []string
	}{
		{"registry-secret", "bicep.authentication", o.oci},
		{"registry-identity", "bicep.authentication", o.identities},
		{"terraform-registry-secret", "terraform.terraformrc.credentials", o.terraform},
		{"git-secret", "terraform.authentication.git.pat", o.git},
		{"signature-key", keysPath, o.keys},
	} {
		entries := map[string]any{}
		maps.Copy(entries, changes[flag.path])
		for _, pair := range flag.values {
			switch host, value, ok := strings.Cut(pair, "="); {
			case !ok || host == "" || value != "" && strings.ContainsAny(host, "@* "):
				return nil, exit.Usagef("invalid value for --%s: use HOST=VALUE, or HOST= to remove the entry", flag.name)
			case value == "":
				entries[host] = nil
			case flag.name == "registry-identity":
				method, known := recipeconfig.IdentityMethods()[cloudauth.Cloud(value)]
				if !known {
					return nil, exit.Usagef("invalid value for --registry-identity: the cloud must be azure, aws or gcp")
				}
				entries[host] = map[string]any{"authenticationMethod": method}
			case flag.path == keysPath:
				key, err := readPublicKey(value, stdin)
				if err != nil {
					return nil, err
				}
				keys, _ := entries[host].([]string)
				entries[host] = append(keys, key)
			case !recipeconfig.IsSecretReference(value):
				return nil, exit.Usagef("invalid value for --%s: name a Kubernetes Secret as [NAMESPACE/]NAME, or give the ID of a secret store",
					flag.name)
			default:
				entries[host] = map[string]any{"secret": value}
			}
			changes[flag.path] = entries
		}
	}
	return changes, nil
}

func readPublicKey(file string, stdin io.Reader) (string, error) {
	text, err := input.File(file, stdin)
	if err != nil {
		return "", err
	}
	if _, err := oci.ParsePublicKey(string(text)); err != nil {
		return "", exit.Usagef("%s: %v", file, err)
	}
	return string(text), nil
}

// apply changes the properties of an environment.
func (changes registryChanges) apply(properties map[string]any) {
	for path, entries := range changes {
		object := setup.Object(properties, "recipeConfig")
		for name := range strings.SplitSeq(path, ".") {
			object = setup.Object(object, name)
		}
		for host, entry := range entries {
			if object[host] = entry; entry == nil {
				delete(object, host)
			}
		}
	}
}
