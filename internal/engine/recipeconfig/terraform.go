package recipeconfig

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Terraform holds the settings of OpenTofu and Terraform with their secrets resolved. It must not be logged, or
// stored unsealed.
type Terraform struct {
	// Providers holds the configurations of each provider by its local name.
	Providers map[string][]map[string]any `json:"providers,omitempty"`
	// Env holds environment variables.
	Env map[string]string `json:"env,omitempty"`
	// Tokens holds the token of each Terraform registry by host.
	Tokens map[string]string `json:"tokens,omitempty"`
	// Git holds the login of each git server by its URL.
	Git          map[string]Login `json:"git,omitempty"`
	Installation Installation     `json:"installation,omitzero"`
	// Settings is the properties of the terraformSettings resource, or recipeConfig.terraform. It may be empty.
	Settings json.RawMessage `json:"settings,omitempty"`
}

// Login is a user name with its password or token.
type Login struct {
	Username string `json:"username"`
	Password string `json:"password"`
}

// Installation says where providers are installed from.
type Installation struct {
	NetworkMirror *ProviderSource `json:"networkMirror,omitempty"`
	Direct        *ProviderSource `json:"direct,omitempty"`
}

// ProviderSource selects providers by patterns of their addresses. Only a mirror has a URL.
type ProviderSource struct {
	URL     string   `json:"url,omitempty"`
	Include []string `json:"include,omitempty"`
	Exclude []string `json:"exclude,omitempty"`
}

// hostSecrets is the wire format of references to secrets by host.
type hostSecrets map[string]struct {
	Secret string `json:"secret"`
}

// terraformSettings is the wire format of the settings.
type terraformSettings struct {
	Providers      map[string][]map[string]any `json:"providers"`
	Authentication struct {
		Git struct {
			PAT hostSecrets `json:"pat"`
		} `json:"git"`
	} `json:"authentication"`
	RC struct {
		Installation Installation `json:"providerInstallation"`
		Credentials  hostSecrets  `json:"credentials"`
	} `json:"terraformrc"`
}

// variables is the wire format of the environment variables.
type variables struct {
	Env     map[string]string `json:"env,omitempty"`
	Secrets map[string]any    `json:"envSecrets,omitempty"`
}

var (
	hostName     = lazyregexp.New(`^([\w.-]+|\[[0-9a-fA-F:]+\])(:\d+)?$`)
	variableName = lazyregexp.New(`^[^=\x00]+$`)
	// tokenText matches the tokens that need no escapes in the CLI configuration.
	tokenText = lazyregexp.New(`^[^"\\{\x00-\x20\x7f]+$`)
)

// Terraform returns the settings of OpenTofu and Terraform, and registers their secrets for redaction.
func (c *Config) Terraform(ctx context.Context) (Terraform, error) {
	s, err := c.section(ctx, "terraform")
	if err != nil {
		return Terraform{}, err
	}
	var settings terraformSettings
	if err := s.decode(s.settings, &settings); err != nil {
		return Terraform{}, err
	}
	s.forModule = true
	t := Terraform{Providers: settings.Providers, Installation: settings.RC.Installation, Settings: s.settings}
	if t.Env, err = c.variables(ctx, s); err != nil {
		return Terraform{}, err
	}
	if t.Tokens, err = c.tokens(ctx, s, settings.RC.Credentials); err != nil {
		return Terraform{}, err
	}
	if t.Git, err = c.gitLogins(ctx, s, settings.Authentication.Git.PAT); err != nil {
		return Terraform{}, err
	}
	return t, c.resolveProviders(ctx, s, t.Providers)
}

// TerraformInputs returns a value that changes with the providers' configurations and the environment variables,
// or nil if there are none. It reads no secrets.
func (c *Config) TerraformInputs(ctx context.Context) (any, error) {
	s, err := c.section(ctx, "terraform")
	if err != nil {
		return nil, err
	}
	var v variables
	var settings terraformSettings
	err = cmp.Or(s.decode(s.common, &v), s.decode(s.settings, &settings))
	if err != nil || len(settings.Providers)+len(v.Env)+len(v.Secrets) == 0 {
		return nil, err
	}
	return []any{settings.Providers, v}, nil
}

// TerraformVersion identifies the result of [Config.TerraformInputs]. It is stored with a module.
func (c *Config) TerraformVersion(ctx context.Context) string {
	settings, _ := c.TerraformInputs(ctx)
	raw, _ := json.Marshal(settings)
	return string(raw)
}

func (c *Config) variables(ctx context.Context, s section) (_ map[string]string, err error) {
	var v variables
	if err := s.decode(s.common, &v); err != nil {
		return nil, err
	}
	env := map[string]string{}
	maps.Copy(env, v.Env)
	for name, ref := range v.Secrets {
		if env[name], err = c.keyReference(ctx, s, "envSecrets."+name, ref); err != nil {
			return nil, err
		}
	}
	for name, value := range env {
		if !variableName().MatchString(name) || strings.ContainsRune(value, 0) {
			return nil, s.invalid("the environment variable %q has an invalid name or contains a NUL character", name)
		}
	}
	return env, nil
}

// resolveProviders replaces the object "secrets" of each configuration with the arguments that it refers to.
func (c *Config) resolveProviders(ctx context.Context, s section, providers map[string][]map[string]any) (err error) {
	for provider, configurations := range providers {
		for i, arguments := range configurations {
			path := fmt.Sprintf("providers.%s[%d].secrets", provider, i)
			secrets, ok := arguments["secrets"].(map[string]any)
			if !ok && arguments["secrets"] != nil {
				return s.invalid("%s must be an object", path)
			}
			delete(arguments, "secrets")
			for name, ref := range secrets {
				if arguments[name], err = c.keyReference(ctx, s, path+"."+name, ref); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// keyReference resolves a reference of the form {"source": <secret>, "key": <key>}.
func (c *Config) keyReference(ctx context.Context, s section, path string, ref any) (string, error) {
	fields, _ := ref.(map[string]any)
	source, _ := fields["source"].(string)
	key, _ := fields["key"].(string)
	if source == "" || key == "" {
		return "", s.invalid("%s must have a source and a key", path)
	}
	return c.value(ctx, s, source, key)
}

func (c *Config) tokens(ctx context.Context, s section, secrets hostSecrets) (map[string]string, error) {
	tokens := map[string]string{}
	for host, entry := range secrets {
		if !hostName().MatchString(host) {
			return nil, s.invalid("the keys of terraformrc.credentials must have the form <host>[:<port>]")
		}
		token, err := c.value(ctx, s, entry.Secret, "token")
		if err != nil {
			return nil, err
		}
		if tokens[host] = trimLine(token); !tokenText().MatchString(tokens[host]) {
			return nil, core.Errorf(CodeSecret, "the token in the secret %s is empty or has a character that is invalid in a bearer token",
				entry.Secret).WithTarget(entry.Secret)
		}
	}
	return tokens, nil
}

func (c *Config) gitLogins(ctx context.Context, s section, secrets hostSecrets) (map[string]Login, error) {
	logins := map[string]Login{}
	for server, entry := range secrets {
		scheme, host, found := strings.Cut(server, "://")
		if !found {
			scheme, host = "https", server
		}
		if !hostName().MatchString(host) || scheme != "https" && scheme != "http" {
			return nil, s.invalid("the keys of authentication.git.pat must have the form [http://]<host>[:<port>]")
		}
		login, err := c.login(ctx, s, entry.Secret, "pat", "password", "token")
		if err != nil {
			return nil, err
		}
		login.Username = cmp.Or(login.Username, "git")
		logins[scheme+"://"+host] = login
	}
	return logins, nil
}

// login returns the user name of a secret, which may be empty, and the first of the password keys that it has.
func (c *Config) login(ctx context.Context, s section, ref string, passwordKeys ...string) (Login, error) {
	password, err := c.value(ctx, s, ref, passwordKeys...)
	if err != nil {
		return Login{}, err
	}
	values, err := c.secret(ctx, s, ref)
	login := Login{Username: trimLine(values["username"]), Password: trimLine(password)}
	login.redact(ctx)
	return login, err
}

// CredentialBlocks returns the blocks of a CLI configuration file that give each registry its token.
func (t Terraform) CredentialBlocks() string {
	var b strings.Builder
	for _, host := range slices.Sorted(maps.Keys(t.Tokens)) {
		fmt.Fprintf(&b, "credentials %q {\n  token = %q\n}\n", host, t.Tokens[host])
	}
	return b.String()
}

// GitEnv returns the environment variables with which git logs in. They define a credential helper for each server.
// Unlike a login in a URL or a header, it is neither printed, saved in the clone, nor sent after a redirect.
func (t Terraform) GitEnv() []string {
	env := []string{"GIT_TERMINAL_PROMPT=0"}
	if len(t.Git) == 0 {
		return env
	}
	for i, server := range slices.Sorted(maps.Keys(t.Git)) {
		env = append(env,
			fmt.Sprintf("GIT_CONFIG_KEY_%d=credential.%s.helper", i, server),
			fmt.Sprintf(`GIT_CONFIG_VALUE_%[1]d=!f() { test "$1" != get || printf %%s "$GIT_LOGIN_%[1]d"; }; f`, i),
			fmt.Sprintf("GIT_LOGIN_%d=username=%s\npassword=%s\n", i, t.Git[server].Username, t.Git[server].Password))
	}
	return append(env, fmt.Sprint("GIT_CONFIG_COUNT=", len(t.Git)))
}
