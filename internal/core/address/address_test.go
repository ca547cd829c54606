package address

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

type cluster []*corev1.Service

func (c cluster) find(matches func(*corev1.Service) bool) *corev1.Service {
	if i := slices.IndexFunc(c, matches); i >= 0 {
		return c[i]
	}
	return nil
}

func (c cluster) ServiceNamed(namespace, name string) *corev1.Service {
	return c.find(func(s *corev1.Service) bool { return s.Namespace == namespace && s.Name == name })
}

func (c cluster) ServiceAt(ip string) *corev1.Service {
	return c.find(func(s *corev1.Service) bool { return s.Spec.ClusterIP == ip })
}

func service(namespace, name string, spec corev1.ServiceSpec) *corev1.Service {
	if spec.ExternalName == "" {
		spec.Ports = []corev1.ServicePort{{Port: 80}}
	}
	return &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Spec: spec}
}

var services = cluster{
	service("shop", "api", corev1.ServiceSpec{}),
	service("shop", "kafka", corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone}),
	service("shop", "alias", corev1.ServiceSpec{ExternalName: "writer.ledger.svc.cluster.local."}),
	service("shop", "relative", corev1.ServiceSpec{ExternalName: "writer.ledger"}),
	service("shop", "rds", corev1.ServiceSpec{ExternalName: "DB.rds.example"}),
	service("shop", "loop", corev1.ServiceSpec{ExternalName: "loop.shop.svc.cluster.local"}),
	service("ledger", "writer", corev1.ServiceSpec{ClusterIP: "10.0.0.7"}),
	service("ledger", "db", corev1.ServiceSpec{ClusterIP: corev1.ClusterIPNone}),
	service("kafka", "my-bootstrap", corev1.ServiceSpec{}),
}

// routes describes where the addresses of a pod in the namespace shop lead. Every Secret and ConfigMap has the key a with a text.
func routes(c cluster, pod corev1.PodSpec, text string) string {
	var all []string
	read := func(Object) (map[string]string, bool) { return map[string]string{"a": text}, true }
	for candidate := range (Workload{Namespace: "shop", Name: "web", Pod: &pod}).Candidates(read) {
		r := Resolve(c, "shop", candidate)
		var hops []string
		for _, s := range r.Services {
			hops = append(hops, s.Namespace+"/"+s.Name)
		}
		if r.ExternalHost != "" {
			hops = append(hops, strings.TrimSuffix(fmt.Sprintf("%s:%d", r.ExternalHost, r.Port), ":0"))
		}
		if route := strings.Join(hops, ">"); route != "" && !slices.Contains(all, route) {
			all = append(all, route)
		}
	}
	return strings.Join(all, " ")
}

// typed lists the addresses of a pod as they are shown without a target.
func typed(pod corev1.PodSpec, text string, confirmed bool) string {
	var all []string
	read := func(Object) (map[string]string, bool) { return map[string]string{"a": text}, true }
	for c := range (Workload{Namespace: "shop", Name: "web", Pod: &pod}).Candidates(read) {
		if host, port := c.Typed(confirmed); host != "" {
			all = append(all, strings.TrimSuffix(fmt.Sprintf("%s:%d", host, port), ":0"))
		}
	}
	return strings.Join(slices.Compact(all), " ")
}

func withVariable(name, value string) corev1.PodSpec {
	return corev1.PodSpec{Containers: []corev1.Container{{Env: []corev1.EnvVar{{Name: name, Value: value}}}}}
}

var (
	withConfigMap = corev1.PodSpec{Volumes: []corev1.Volume{{VolumeSource: corev1.VolumeSource{ConfigMap: &corev1.ConfigMapVolumeSource{}}}}}
	withSecret    = corev1.PodSpec{
		Containers: []corev1.Container{{EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{}}}}},
		Volumes:    []corev1.Volume{{VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{}}}},
	}
)

func TestVariablesResolveAsInTheDNSOfTheCluster(t *testing.T) {
	for variable, want := range map[string]string{
		"API_HOST=api":                           "shop/api",
		"X=api:80":                               "shop/api",
		"X=HTTP://API.Shop.svc/v1":               "shop/api",
		"X=writer.ledger":                        "ledger/writer",
		"X=writer.ledger.svc.cluster.local.:80":  "ledger/writer",
		"X=http://writer.ledger.svc.example.com": "ledger/writer",
		"X=http://10.0.0.7":                      "ledger/writer",
		"X=kafka-0.kafka:9092":                   "shop/kafka",
		"X=my-bootstrap.kafka:80":                "kafka/my-bootstrap",
		"X=db-0.db.ledger:5432":                  "ledger/db",
		"X=db-0.db.ledger.svc.cluster.local":     "ledger/db",
		"HOSTS=api,writer.ledger":                "shop/api ledger/writer",
		"X=http://alias":                         "shop/alias>ledger/writer",
		"X=http://relative":                      "shop/relative>writer.ledger",
		"X=postgres://rds:5432":                  "shop/rds>db.rds.example:5432",
		"X=http://loop":                          "shop/loop",

		"X=https://pay.example/v1":         "pay.example",
		"DB_HOST=db.example":               "db.example",
		"DB_ADDR=192.0.2.1:5432":           "192.0.2.1:5432",
		"X=postgres://[2001:db8::1]/shop":  "2001:db8::1",
		"DB_HOST=2001:db8::1":              "2001:db8::1",
		"DB_HOST=::1":                      "",
		"X=Server=a.example;Database=shop": "a.example",

		"WRITER_HOST=writer":                    "",
		"X=http://a-0.writer.ledger.svc":        "",
		"X=http://missing.ledger.svc":           "",
		"X=http://a.b.svc.cluster.local":        "",
		"X=a.example":                           "",
		"X=a.example:80":                        "",
		"X=http://nodot":                        "",
		"SERVER=1.2":                            "",
		"DB_HOST=127.0.0.1":                     "",
		"MODE=api":                              "",
		"IMAGE=api:7":                           "",
		"NO_PROXY=writer.ledger.svc,a.example":  "",
		"ALLOWED_HOSTS=a.example":               "",
		"HOOK_TOKEN=https://s3cret.example/abc": "",
	} {
		name, value, _ := strings.Cut(variable, "=")
		if got := routes(services, withVariable(name, value), ""); got != want {
			t.Errorf("%s leads to %q, want %q", variable, got, want)
		}
	}
}

func TestFilesResolveAcrossNamespaces(t *testing.T) {
	for text, want := range map[string]string{
		"endpoint: writer.ledger:80":                   "ledger/writer",
		"\ufeffhost: api\r\nurl: http://a.example\r\n": "shop/api a.example",
		"proxy_pass http://writer.ledger$uri;":         "ledger/writer",
		"until nc -z writer.ledger 80; do :; done":     "ledger/writer",
		"replicaof api 80":                             "shop/api",
		"the api 10 times, and writer.ledger":          "",
		"# url: https://a.example":                     "",
		"password: s3cret.example:1234":                "",
	} {
		if got := routes(services, withConfigMap, text); got != want {
			t.Errorf("%q leads to %q, want %q", text, got, want)
		}
	}
}

func TestOnlyDefiniteAddressesAreShownWithoutATarget(t *testing.T) {
	for variable, want := range map[string]string{
		"DB_HOST=pg.data.svc.cluster.local": "pg.data.svc.cluster.local",
		"X=pg.data.svc:5432":                "pg.data.svc:5432",
		"X=postgres://u:s3cret@pg:5433/a":   "pg:5433",
		"X=http://apii/v1":                  "apii",
		"X=Server=sql;Database=shop":        "sql",
		"X=cache:6379":                      "cache:6379",
		"BROKERS=queue:1234":                "queue:1234",
		"DB_HOST=postgress":                 "postgress",
		"POSTGRES_SERVER=db":                "db",

		"MODE=api": "", "CACHE_BACKEND=memory": "", "DB_CONNECTION=mysql": "", "WEB_SERVER=puma": "", "USE_HOST=true": "",
		"RABBITMQ_VHOST=orders": "", "BUCKET_URL=s3://pictures": "", "DB_URL=sqlite:///data": "", "TOOL=cache:7": "", "IMAGE=cache:6379": "",
		"NO_PROXY=a.b.svc": "", "LISTEN_ADDR=web:80": "", "DB_PASSWORD=a.b.svc": "", "DOMAIN=svc.cluster.local": "", "DB_HOST=localhost": "",
		"API_URL=http://api-${STAGE}/v1": "", "DB_HOST=5432": "", "X=a.example:5432": "",
	} {
		name, value, _ := strings.Cut(variable, "=")
		if got := typed(withVariable(name, value), "", false); got != want {
			t.Errorf("%s is shown as %q, want %q", variable, got, want)
		}
	}

	for text, want := range map[string]string{
		"database:\n  host: pg-rw\n":                                     "pg-rw",
		"until nc -z pg-rw 5432; do :; done":                             "pg-rw",
		"upstream app { server web:8080; }\nproxy_pass http://app/path;": "web:8080",
		"host: the name of the server":                                   "",
		"retry api 10 times":                                             "",
		"url: http://%s.shop.svc":                                        "",
	} {
		if got := typed(withConfigMap, text, false); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
	}
}

func TestServiceSelectsOnlyServersWithAllItsLabels(t *testing.T) {
	s := service("shop", "api", corev1.ServiceSpec{Selector: map[string]string{"app": "api", "tier": ""}})
	all := map[string]string{"app": "api", "tier": "", "more": "x"}
	if !Selects(s, workload.Deployment, all) {
		t.Error("the Service does not select a Deployment with its labels")
	}
	if Selects(s, workload.Job, all) || Selects(s, workload.Deployment, map[string]string{"app": "api"}) ||
		Selects(services[0], workload.Deployment, all) {
		t.Error("a Job or a part of the labels is selected, or a Service without a selector selects")
	}
}

// checkText checks the guarantees of the package for any text.
func checkText(t *testing.T, text string) {
	for _, form := range []string{"postgres://user:%s@db/shop", "postgres://db/shop?password=%s", "user:%s@tcp(db:1)/shop"} {
		url := fmt.Sprintf(form, text)
		if a := Parse(url); a.Host != "" && (a.Host != "db" || a.Database != "shop") {
			t.Fatalf("%q gives %+v, want db and shop, or no host", url, a)
		}
	}

	for _, pod := range []corev1.PodSpec{withSecret, withVariable("DB_PASSWORD", text)} {
		if got := routes(nil, pod, text) + typed(pod, text, true); got != "" {
			t.Fatalf("the secret %q gives the hosts %q, want none", text, got)
		}
	}

	// Without the Services of other namespaces, an address has the same route unless it had one of them.
	own := slices.DeleteFunc(slices.Clone(services), func(s *corev1.Service) bool { return s.Namespace != "shop" })
	read := func(Object) (map[string]string, bool) { return map[string]string{"a": text}, true }
	for _, pod := range []corev1.PodSpec{withConfigMap, withVariable("DB_URL", text)} {
		for c := range (Workload{Namespace: "shop", Pod: &pod}).Candidates(read) {
			with, without := Resolve(services, "shop", c), Resolve(own, "shop", c)
			foreign := slices.ContainsFunc(with.Services, func(s *corev1.Service) bool { return s.Namespace != "shop" })
			if len(with.Services) > 0 && !foreign && !slices.Equal(with.Services, without.Services) {
				t.Fatalf("%+v of %q has the route %+v, but %+v without other namespaces", c, text, with, without)
			}
			if with.ExternalHost != "" && !strings.ContainsAny(with.ExternalHost, ".:") {
				t.Fatalf("%q gives the external host %q, want an IP address or a name with a dot", text, with.ExternalHost)
			}
		}
	}
}

func TestSecretsNeverBecomeHosts(t *testing.T) {
	random := fuzztest.Rand(t)
	parts := []string{
		"a", "1", "@", "/", ":", "?", "#", ";", ",", " ", "\n", "host=", "@tcp(", ")", "https://", "a.example", "api", "alias", ".ledger",
		"writer", ".svc", ":80", "kafka-0.", "kafka", "psql -h", "url: ", "- ", "${A_HOST:-", "}", `env("B", "`, `")`,
	}
	for range 2000 {
		var text strings.Builder
		for range random.IntN(9) {
			text.WriteString(parts[random.IntN(len(parts))])
		}
		checkText(t, text.String())
	}
}

func TestPasswordOfAURLIsNoExternalHost(t *testing.T) {
	random := fuzztest.Rand(t)
	parts := []string{"s3cret.example", "s3cret", "s3cret.a.svc", ":1", "@", "/", ":", "?", "#", ";", ",", "host=", "https://"}
	for range 2000 {
		var password strings.Builder
		for range random.IntN(6) {
			password.WriteString(parts[random.IntN(len(parts))])
		}

		url := "postgres://user:" + password.String() + "@db.example/shop"
		got := routes(nil, withVariable("DB_URL", url), "") + routes(nil, withConfigMap, "url: "+url) +
			typed(withVariable("DB_URL", url), "", false) + typed(withConfigMap, "url: "+url, false)
		if strings.Contains(got, "s3cret") {
			t.Fatalf("%q gives the external hosts %q, want no part of the password", url, got)
		}
	}
}

func FuzzCandidates(f *testing.F) {
	f.Add("1/a@b")
	f.Add("host: api\nurl: postgres://a:b@writer.ledger:80/c\nnc -z alias 80")
	f.Add("a: ${A_HOST:-${B:-api}}\nb = os.getenv('C', 'api') or process.env.D || 'api'")
	f.Fuzz(func(t *testing.T, text string) {
		fuzztest.LimitAllocations(t, len(text), func() { checkText(t, text) })
	})
}
