package run

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/ui"
)

// These variables decide which code a program on the user's machine runs, where it keeps its files, or whom it trusts. Whoever can edit a
// workload must not set them there. The names are in upper case.
var (
	controlNames = strings.Fields(`PATH PATHEXT HOME SHELL COMSPEC ENV BASH_ENV BASHOPTS SHELLOPTS IFS CDPATH FPATH ZDOTDIR PS0 PS1 PS2 PS4
		PROMPT_COMMAND TMPDIR TEMP TMP EDITOR VISUAL PAGER MANPAGER BROWSER LESSOPEN LESSCLOSE PSQLRC PSQL_PAGER PSQL_EDITOR MAKEFLAGS MAKEFILES
		CC CXX GCONV_PATH GLIBC_TUNABLES LOCPATH NLSPATH HOSTALIASES KUBECONFIG DOCKER_HOST DOCKER_CONFIG AWS_CONFIG_FILE
		NODE_OPTIONS NODE_PATH NODE_EXTRA_CA_CERTS NODE_TLS_REJECT_UNAUTHORIZED NODE_REPL_EXTERNAL_MODULE BUN_OPTIONS ELECTRON_RUN_AS_NODE
		CLASSPATH JAVA_HOME JAVA_OPTS JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS MAVEN_OPTS GRADLE_OPTS SBT_OPTS CATALINA_OPTS
		GOFLAGS GOROOT GOPATH GOENV GOTOOLCHAIN GOPROXY PHPRC PHP_INI_SCAN_DIR ERL_FLAGS ERL_AFLAGS ERL_ZFLAGS ERL_LIBS ELIXIR_ERL_OPTIONS
		DOTNET_STARTUP_HOOKS DOTNET_ROOT DOTNET_ADDITIONAL_DEPS ASPNETCORE_HOSTINGSTARTUPASSEMBLIES
		HTTP_PROXY HTTPS_PROXY ALL_PROXY NO_PROXY SSL_CERT_FILE SSL_CERT_DIR SSLKEYLOGFILE CURL_CA_BUNDLE REQUESTS_CA_BUNDLE`)
	controlPrefixes = strings.Fields(`LD_ DYLD_ BASH_FUNC_ XDG_ GIT_ SSH_ OPENSSL_ PYTHON PIP_ UV_ PERL RUBY GEM_ BUNDLE_ LUA_
		NPM_CONFIG_ YARN_ CARGO_ RUSTC RUSTUP_ CGO_ COR_ CORECLR_ COMPLUS_ RADIAL_`)
)

// controlsProgram reports whether a variable changes how a program runs, instead of giving it data. Some systems and tools ignore case.
func controlsProgram(name string) bool {
	name = strings.ToUpper(name)
	return slices.Contains(controlNames, name) ||
		slices.ContainsFunc(controlPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// yieldToShell removes those of some variables that the shell has set to another value, unless the user prefers the pod's. One answer
// covers them all, so that the password of one database does not go to the host of another. No value is shown.
func yieldToShell(term *ui.Terminal, shell func(string) (string, bool), values map[string]string, names []string) error {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		value, isSet := shell(name)
		return !isSet || value == values[name]
	})
	if len(names) == 0 {
		return nil
	}

	list := strings.Join(names, ", ")
	if term.Interactive {
		usePod, err := term.Ask(fmt.Sprintf("Your shell has set %s, which the pod gets from its Recipe. Use the pod's instead of yours?", list))
		if err != nil {
			return err
		}
		if usePod {
			return nil
		}
	}

	maps.DeleteFunc(values, func(name, _ string) bool { return slices.Contains(names, name) })
	term.PrintLine(fmt.Sprintf("Warning: the program keeps your shell's %s, and so may use another database than the pod. "+
		"For the pod's, run: unset %s", list, strings.Join(names, " ")))
	return nil
}
