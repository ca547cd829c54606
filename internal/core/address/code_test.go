package address

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestDefaultIsAnAddressUnlessTheWorkloadSetsItsVariable(t *testing.T) {
	fromSecret := corev1.EnvVar{Name: "A_HOST", ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{Key: "a"}}}
	for _, text := range []string{
		`"host": env("A_HOST", "api"),`, `connect(os.environ.get('A_HOST', 'api'))`, `a = os.getenv("A_HOST") or "api"`,
		`a = env("A_HOST", default="api")`, `host: process.env.A_HOST || 'api',`, `const a = process.env["A_HOST"] ?? "api"`,
		`host: <%= ENV.fetch("A_HOST") { "api" } %>`, `'host' => env('A_HOST', 'api'),`, `$a = getenv('A_HOST') ?: 'api';`,
		`System.getenv().getOrDefault("A_HOST", "api")`, `a = env("A_HOST", "http://api:80/v1")`,
		`host: ${A_HOST:-api}`, `: "${A_HOST:=api}"`, `psql -h "${A_HOST:-api}"`, `nc -z ${A_HOST-api} 80`, `url=http://${A_HOST:api}:80/`,
		`host=${a.host:api}`, `endpoint: ${env:A_HOST:-api:80}`, `host: ${A_HOST:-${B:-api}}`, "\ufeffa=1\r\nhost=${A_HOST:-api}\r\n",
		"A_HOST = os.environ.get(\n    \"A_HOST\", \"api\"\n)", "a = os.getenv(\r\n  'A_HOST',\r\n  default='api',\r\n)\r\n",
		`A_HOST = config("A_HOST", default="api")`, `a = decouple.config('A_HOST', 'api', cast=str)`,
		"a = config(\n  'A_HOST', cast=str, default='api'\n)",
	} {
		if got := routes(services, withConfigMap, text); got != "shop/api" {
			t.Errorf("%q leads to %q, want shop/api", text, got)
		}

		for _, variable := range []corev1.EnvVar{{Name: "A_HOST", Value: "other"}, fromSecret} {
			pod := withConfigMap
			pod.Containers = []corev1.Container{{Env: []corev1.EnvVar{variable}}}
			read := func(o Object) (map[string]string, bool) { return map[string]string{"a": text}, o.Kind == KindConfigMap }
			for c := range (Workload{Pod: &pod}).Candidates(read) {
				if c.Host == "api" && c.List != (List{}) {
					t.Errorf("%q has the address api beside the variable %v", text, variable)
				}
			}
		}
	}
}

func TestDefaultsCountInVariablesAndArguments(t *testing.T) {
	for name, pod := range map[string]corev1.PodSpec{
		"a variable":            withVariable("X", "http://${A:-api}/"),
		"a variable's own name": withVariable("A_HOST", "${A_HOST:-api}"),
		"a flag":                {Containers: []corev1.Container{{Args: []string{"--host", "${A:-api}"}}}},
		"a script":              {Containers: []corev1.Container{{Args: []string{"sh", "-c", "exec app ${A_HOST:-api}"}}}},
	} {
		if got := routes(services, pod, ""); got != "shop/api" {
			t.Errorf("%s leads to %q, want shop/api", name, got)
		}
	}
}

func TestCodeIsNoHost(t *testing.T) {
	for line, want := range map[string]string{
		`a.py {"HOST": os.environ.get("POSTGRES_HOST", "")}`: "",
		`a.py host = settings.database.host`:                 "",
		`a.py host = api`:                                    "",
		`a.JS server: config.server,`:                        "",
		`a host: process.env.HOST`:                           "",
		`a host = cfg.hosts[0]`:                              "",
		`a server = http.createServer(app)`:                  "",
		`a MODE = env("MODE", "api")`:                        "",
		`a CORS_ORIGINS = env("FRONT_URL", "http://api")`:    "",
		`a url: ${HOOK_TOKEN:-https://s3cret.example}`:       "",
		`a host: ${A_HOST:?api} ${A_HOST:+api}`:              "",
		`a.py host = "db.example"`:                           "db.example",
		`a.py dsn = "port=1 host=db.example"`:                "db.example",
		`a.py host = env("A", "db.example")`:                 "db.example",
		`a.yaml host: db.example`:                            "db.example",
	} {
		file, text, _ := strings.Cut(line, " ")
		read := func(Object) (map[string]string, bool) { return map[string]string{file: text}, true }
		got := ""
		for c := range (Workload{Pod: &withConfigMap}).Candidates(read) {
			r := Resolve(services, "shop", c)
			host, _ := c.Typed(r.Target() != nil)
			got += r.ExternalHost + host
		}
		if got != want {
			t.Errorf("%s has the hosts %q, want %q", line, got, want)
		}
	}
}
