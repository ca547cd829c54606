package adopt

import (
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core/address"
)

// mounting returns a namespace whose first workload mounts a file from a ConfigMap or a Secret.
func mounting(t testing.TB, kind, text string) Namespace {
	ns := shop(t, "image: a}], volumes: [{projected: {sources: [{"+strings.ToLower(kind[:1])+kind[1:]+": {name: a}}]}")
	ns.Data[Object{Kind: kind, Name: "a"}] = map[string]string{"a": text}
	return ns
}

func withFile(t testing.TB, kind, text string) *Proposal {
	return Propose(mounting(t, kind, text), Options{})
}

func TestAddressesAreFoundInFilesButProseIsNot(t *testing.T) {
	for text, want := range map[string]struct{ targets, contains string }{
		"endpoint: api:80":                        {targets: "api"},
		`{"stock": {"host": "api"}}`:              {targets: "api"},
		"hosts:\n  - api\n  - 'cache'":            {targets: "api cache"},
		"upstream a {\n  server api;\n}":          {targets: "api"},
		"proxy_pass http://api$request_uri;":      {targets: "api"},
		"<c><host>api</host></c>":                 {targets: "api"},
		`<add key="Host" value="api"/>`:           {targets: "api"},
		"<name>a.host</name>\n<value>api</value>": {targets: "api"},
		"<b>api</b><!--\n<host>api</host> -->":    {},
		"replicaof cache 6379":                    {targets: "cache"},
		"until nslookup api; do sleep 1; done":    {targets: "api"},
		"addresses: dns+cache.shop:6379":          {targets: "cache"},
		"url=redis://api:80@cache/api":            {targets: "cache"},
		"brokers = a.example:9092":                {targets: "kafka"},
		"a:\n  host: a.example\n  port: 5432\n  database: shop\nb:\n  database: other":   {"postgres", `"database":"shop"`},
		"- host: a.example\n  port: 80\n- host: web\n  port: 5432":                       {},
		"url: postgres://a:b.c:5432/d@e":                                                 {},
		"allowed_origins:\n  - http://api":                                               {},
		"image: a/api:80\ntool: cache:7\napi:\n  name: api\n  service: api":              {},
		"The host api has a cache 10 times as large.\n# api:80\nredis-server redis.conf": {},
	} {
		p := withFile(t, kindConfigMap, text)
		if targets(p.Workloads[0]) != want.targets || !strings.Contains(string(marshal(p)), want.contains) {
			t.Errorf("%q gives %s, want %+v", text, marshal(p), want)
		}
	}
}

func checkSecretFileIsNotCopied(t *testing.T, text string) {
	withFile(t, kindConfigMap, text) // Any text is accepted.
	for _, r := range withFile(t, kindSecret, text).Recipes {
		values := parse[map[string]any](t, string(r.Spec.Values.Raw))
		maps.DeleteFunc(values, func(_ string, v any) bool { return v == "" }) // These only override the defaults of the type.
		port, _ := values["port"].(float64)
		if host := values["host"]; len(values) != 2 || (host != "api" && host != "cache") ||
			(port != 80 && address.TechnologyOnPort(int(port)) == nil) {
			t.Fatalf("%q gives the values %v, want only the name and the port of a Service", text, values)
		}
	}
}

func TestOnlyNamesOfServicesAreTakenFromSecretFiles(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	parts := []string{
		"postgres://", "cache", "a.example", ":5432", ":1", "@", "/a", " ", "\n", "host: ", "database=a", "- ", ",", ".shop.svc",
		"psql -h", " -d a", "[db]\n", "name=a", "<host>", "</host>", `\`,
	}
	for range 300 {
		text := ""
		for range random.IntN(10) {
			text += parts[random.IntN(len(parts))]
		}
		checkSecretFileIsNotCopied(t, text)
	}
}

func FuzzAddressesInFile(f *testing.F) {
	f.Add("host: cache\ndatabase: a\nurl: postgres://a:b@api:1/c")
	f.Fuzz(checkSecretFileIsNotCopied)
}
