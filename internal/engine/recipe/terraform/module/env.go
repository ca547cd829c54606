package module

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipeconfig"
	"github.com/radial-project/radial/internal/platform/sandbox"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Env returns the environment of a program that fetches modules in dir. It has the variables and git logins of the
// settings, and the defaults that these do not override.
func Env(settings recipeconfig.Terraform, dir *sandbox.Dir, defaults ...string) (env []string) {
	for name, value := range settings.Env {
		env = append(env, name+"="+value)
	}
	for _, entry := range append(defaults, baseEnv(dir)...) {
		if name, _, _ := strings.Cut(entry, "="); settings.Env[name] == "" {
			env = append(env, entry)
		}
	}
	return append(env, settings.GitEnv()...)
}

func baseEnv(dir *sandbox.Dir) []string {
	return []string{"PATH=" + sandbox.SystemPath, "HOME=" + dir.Path("."), "TMPDIR=" + dir.Path("."), "GIT_CONFIG_NOSYSTEM=1"}
}

// gitVariable and gitSetting match the variables and the keys of git's configuration that only say how to reach a server.
// Others can make git run a program or write elsewhere.
var (
	gitVariable = lazyregexp.New(`^((?i:(https?|all|no)_proxy)|SSL_CERT_(FILE|DIR)|CURL_CA_BUNDLE|` +
		`GIT_(PROXY_)?SSL_(CAINFO|CAPATH|CERT|CERT_TYPE|KEY|KEY_TYPE|CIPHER_LIST|NO_VERIFY|VERSION)|` +
		`GIT_HTTP_(LOW_SPEED_LIMIT|LOW_SPEED_TIME|MAX_REQUESTS|PROXY_AUTHMETHOD|USER_AGENT))$`)
	gitSetting = lazyregexp.New(`(?i)^(url\..+\.insteadOf|protocol\.version|credential\.(.+\.)?(username|useHttpPath)|http\.(.+\.)?(` +
		`extraHeader|proxy|proxyAuthMethod|(proxy)?ssl(CAInfo|CAPath|Cert|Key|CipherList|Verify|Version)|pinnedPubkey|curloptResolve|` +
		`emptyAuth|proactiveAuth|followRedirects|version|userAgent|postBuffer|lowSpeed(Limit|Time)))$`)
	gitSettingVariable = lazyregexp.New(`^GIT_CONFIG_(COUNT|(KEY|VALUE)_\d+)$`)
)

const gitCountVariable = "GIT_CONFIG_COUNT"

// gitEnv returns the logins and the listed variables of the settings. ignored names what else they have for git.
func gitEnv(settings recipeconfig.Terraform) (env, ignored []string) {
	for _, name := range slices.Sorted(maps.Keys(settings.Env)) {
		if gitVariable().MatchString(name) {
			env = append(env, name+"="+settings.Env[name])
		} else if strings.HasPrefix(name, "GIT_") && !gitSettingVariable().MatchString(name) {
			ignored = append(ignored, name)
		}
	}
	env = append(env, slices.DeleteFunc(settings.GitEnv(), func(v string) bool { return strings.HasPrefix(v, gitCountVariable+"=") })...)
	count := len(settings.Git) // Each login is one setting.
	given, _ := strconv.Atoi(settings.Env[gitCountVariable])
	for i := range min(given, len(settings.Env)) {
		name := fmt.Sprint("GIT_CONFIG_KEY_", i)
		if !gitSetting().MatchString(settings.Env[name]) {
			ignored = append(ignored, name)
			continue
		}
		env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", count, settings.Env[name]),
			fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", count, settings.Env[fmt.Sprint("GIT_CONFIG_VALUE_", i)]))
		count++
	}
	return append(env, fmt.Sprint(gitCountVariable, "=", count), "GIT_ALLOW_PROTOCOL=http:https"), ignored
}
