package recipeconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/runtime/redact"
)

// dockerConfigKey is the key of a Kubernetes image pull Secret.
const dockerConfigKey = ".dockerconfigjson"

// registryLogin is the wire format of a registry's login. recipeConfig uses Secret, and bicepSettings the others.
type registryLogin struct {
	Secret      string `json:"secret"`
	Method      string `json:"authenticationMethod"`
	BasicSecret string `json:"basicAuthSecretId"`
	// The remaining fields may name another application or role than the environment's credential.
	ClientID string `json:"azureWiClientId"`
	TenantID string `json:"azureWiTenantId"`
	RoleARN  string `json:"awsIamRoleArn"`
}

// IdentityMethods returns the authentication methods of registries that use the environment's identity, by their cloud.
func IdentityMethods() map[cloudauth.Cloud]string {
	return map[cloudauth.Cloud]string{cloudauth.InAzure: "AzureWI", cloudauth.InAWS: "AwsIrsa", cloudauth.InGoogle: "GoogleWI"}
}

// registrySettings is the wire format of the settings of OCI registries. The keys are <host>[/<path>].
type registrySettings struct {
	Authentication  map[string]registryLogin `json:"authentication"`
	Authentications map[string]registryLogin `json:"registryAuthentications"`
	SignatureKeys   map[string][]string      `json:"signatureKeys"`
}

// Access implements [oci.Settings].
func (c *Config) Access(ctx context.Context, repository string) (oci.Access, error) {
	var access oci.Access
	var settings registrySettings
	s, err := c.section(ctx, "bicep")
	if err == nil {
		err = s.decode(s.settings, &settings)
	}
	if err != nil {
		return access, err
	}
	if access.Keys, err = s.signatureKeys(settings.SignatureKeys, repository); err != nil {
		return access, err
	}
	entry, ok := longestMatch(settings.Authentications, repository)
	if !ok {
		entry, ok = longestMatch(settings.Authentication, repository)
	}
	if !ok {
		return access, nil
	}
	login, err := c.registryLogin(ctx, s, entry, repository)
	access.Username, access.Password, access.LoginError = login.Username, login.Password, err
	return access, nil
}

func (s section) signatureKeys(all map[string][]string, repository string) ([]oci.PublicKey, error) {
	for prefix := range all {
		// A pattern or a tag would match no repository, and so switch the check off unnoticed.
		if host, path, _ := strings.Cut(normalize(prefix), "/"); !hostName().MatchString(host) || strings.ContainsAny(path, "*:@? ") {
			return nil, s.invalid("%q in signatureKeys must have the form <host>[/<path>], without a tag or a wildcard", prefix)
		}
	}
	texts, ok := longestMatch(all, repository)
	if ok && len(texts) == 0 {
		return nil, s.invalid("signatureKeys lists no key for %s: add one, or remove the entry", repository)
	}
	var keys []oci.PublicKey
	for _, text := range texts {
		key, err := oci.ParsePublicKey(text)
		if err != nil {
			return nil, s.invalid("signatureKeys for %s: %w", repository, err)
		}
		keys = append(keys, key)
	}
	return keys, nil
}

func (c *Config) registryLogin(ctx context.Context, s section, entry registryLogin, repository string) (Login, error) {
	for cloud, method := range IdentityMethods() {
		if entry.Method == method {
			return c.identityLogin(ctx, cloud, repository,
				cloudauth.Principal{TenantID: entry.TenantID, ClientID: entry.ClientID, RoleARN: entry.RoleARN})
		}
	}
	if entry.Method != "" && entry.Method != "BasicAuth" {
		return Login{}, s.invalid("the authentication method %s is not supported: use BasicAuth, AzureWI, AwsIrsa or GoogleWI for %s",
			entry.Method, repository)
	}
	ref := cmp.Or(entry.BasicSecret, entry.Secret)
	values, err := c.secret(ctx, s, ref)
	if err != nil {
		return Login{}, err
	}
	// These are the keys of the secret stores of the types azureWorkloadIdentity and awsIRSA.
	as := cloudauth.Principal{TenantID: trimLine(values["tenantId"]), ClientID: trimLine(values["clientId"])}
	if role := trimLine(values["roleARN"]); values["password"] == "" && values[dockerConfigKey] == "" {
		if role != "" {
			return c.identityLogin(ctx, cloudauth.InAWS, repository, cloudauth.Principal{RoleARN: role})
		} else if as.ClientID != "" {
			return c.identityLogin(ctx, cloudauth.InAzure, repository, as)
		}
	}
	var login Login
	if config, ok := values[dockerConfigKey]; ok {
		login = dockerLogin(config, repository)
		login.redact(ctx)
	} else if login, err = c.login(ctx, s, ref, "password"); err != nil {
		return Login{}, err
	}
	if login.Username == "" || login.Password == "" {
		return Login{}, core.Errorf(CodeSecret, "the secret %s has no credentials for %s: give it the keys username and password, "+
			"or a %s with an entry for that registry", ref, repository, dockerConfigKey).WithTarget(ref)
	}
	return login, nil
}

// identityLogin returns the login for a cloud's registry that the environment's identity gets there.
func (c *Config) identityLogin(ctx context.Context, cloud cloudauth.Cloud, repository string, as cloudauth.Principal) (Login, error) {
	identity, err := c.identity(ctx, cloud)
	if err != nil {
		return Login{}, err
	}
	host, _, _ := strings.Cut(normalize(repository), "/")
	login, err := extension.Once(ctx, &c.cache, [3]any{cloud, host, as}, func() (login Login, err error) {
		login.Username, login.Password, err = identity.RegistryLogin(ctx, host, as)
		return login, err
	})
	if err != nil {
		return Login{}, err
	}
	login.redact(ctx)
	return login, nil
}

// dockerLogin returns the login for a repository in Docker's config.json, or the zero value. It never runs the
// credential helpers that the file names.
func dockerLogin(config, repository string) Login {
	var file struct {
		Auths map[string]struct {
			Login
			Auth []byte
		}
	}
	if json.Unmarshal([]byte(config), &file) != nil {
		return Login{}
	}
	entry, _ := longestMatch(file.Auths, repository)
	if username, password, ok := strings.Cut(string(entry.Auth), ":"); ok {
		return Login{username, password}
	}
	return entry.Login
}

// redact registers the password for redaction, also in the form that basic authentication encodes.
func (l Login) redact(ctx context.Context) {
	if l.Password != "" {
		redact.Add(ctx, []any{l.Password, l.Username + ":" + l.Password})
	}
}

// longestMatch returns the entry whose key is the longest prefix of repository that consists of whole segments.
func longestMatch[T any](entries map[string]T, repository string) (match T, found bool) {
	longest, repository := 0, normalize(repository)
	for _, key := range slices.Sorted(maps.Keys(entries)) {
		if prefix := normalize(key); len(prefix) > longest && strings.HasPrefix(repository, prefix) {
			match, longest = entries[key], len(prefix)
		}
	}
	return match, longest > 0
}

// normalize returns one spelling, which ends with a slash, for the names of a registry or of a path in it.
func normalize(name string) string {
	name = strings.TrimRight(strings.ToLower(name), "/")
	if scheme, rest, ok := strings.Cut(name, "://"); ok {
		if name = rest; scheme != "oci" { // Docker's keys may be the URL of the registry's API.
			name = strings.TrimSuffix(strings.TrimSuffix(name, "/v1"), "/v2")
		}
	}
	host, path, _ := strings.Cut(name+"/", "/")
	host = strings.TrimSuffix(strings.TrimSuffix(host, ":443"), ".")
	if host == "index.docker.io" || host == "registry-1.docker.io" {
		host = "docker.io"
	}
	return host + "/" + path
}
