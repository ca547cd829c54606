package adopt

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/api/radapp"
)

func parse[T any](t testing.TB, text string) (v T) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v in:\n%s", err, text)
	}
	return v
}

func deployment(t testing.TB, name, container string) Workload {
	return parse[Workload](t, fmt.Sprintf(`{kind: Deployment, name: %s, namespace: shop, annotations: {},
		template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: main, %s}]}}}`, name, container))
}

// shop returns a namespace whose first workload has the given container. Every secret value contains "s3cret".
func shop(t testing.TB, container string) Namespace {
	ns := Namespace{
		Name:      "shop",
		Workloads: []Workload{deployment(t, "web", container), deployment(t, "api", "image: api"), deployment(t, "cache", "image: 'a/redis:7'")},
		Data: map[Object]map[string]string{
			{Kind: kindSecret, Name: "db"}: {
				"DB_URL": "postgres://s3cret:s3cret@s3cret.example/s3cret", "pw": "s3cret", "h": "s3cret.example",
			},
			{Kind: kindSecret, Name: "file"}: {
				"a.ini": "a=redis://s3cret:s3cret@cache/s3cret\nb=postgres://s3cret.example\nc=s3cret.example:5432",
			},
			{Kind: kindSecret, Name: "absent"}:    nil,
			{Kind: kindConfigMap, Name: "config"}: {"HOST": "api"},
			{Kind: kindConfigMap, Name: "files"}:  {"proxy.conf": "# redis://cache\nproxy_pass http://api:80;"},
		},
	}
	for _, w := range ns.Workloads {
		ns.Services = append(ns.Services, corev1.Service{ObjectMeta: w.ObjectMeta, Spec: corev1.ServiceSpec{
			Selector: w.Template.Labels, Ports: []corev1.ServicePort{{Port: map[bool]int32{false: 80, true: 6379}[w.Name == "cache"]}},
		}})
	}
	return ns
}

// env turns NAME=VALUE and NAME<SECRET/KEY into the env field of a container.
func env(variables ...string) string {
	for i, v := range variables {
		name, value, _ := strings.Cut(v, "=")
		variables[i] = fmt.Sprintf("{name: %s, value: %q}", name, value)
		if name, ref, ok := strings.Cut(v, "<"); ok {
			variables[i] = fmt.Sprintf("{name: %s, valueFrom: {secretKeyRef: {name: %s}}}", name, strings.Replace(ref, "/", ", key: ", 1))
		}
	}
	return "env: [" + strings.Join(variables, ",") + "]"
}

func targets(a *Adoption) string {
	var names []string
	for _, c := range a.Connections {
		names = append(names, c.Name)
	}
	return strings.Join(names, " ")
}

func TestConnectionsAreFoundOnceAndWithoutSecretValues(t *testing.T) {
	for name, c := range map[string]struct{ container, targets, contains string }{
		"URL of a Service":    {env("X=http://api.shop.svc.cluster.local/v1"), "api", `"found":true`},
		"expanded variable":   {env("A=api", "B=$(A).shop:80"), "api", "variable B points to Service api"},
		"envFrom with prefix": {"envFrom: [{prefix: API_, configMapRef: {name: config}}]", "api", "API_HOST from ConfigMap config"},
		"overridden envFrom":  {"envFrom: [{configMapRef: {name: config}}], " + env("HOST=0.0.0.0"), "", ""},
		"arguments":           {"args: [--api-host, api, -ps3cret, 'redis://cache']", "api cache", "an argument"},
		"mounted file":        {"image: a}], volumes: [{configMap: {name: files}", "api", "file proxy.conf"},
		"image":               {env("STORE_HOST=cache"), "cache", "the image of Deployment cache"},
		"URL in a Secret":     {"envFrom: [{secretRef: {name: db}}]", "postgres", `"keys":{"url":"DB_URL"}`},
		"host in a Secret":    {env("PGHOST<db/h", "X=redis://$(PGHOST)"), "postgres", `"keys":{"host":"h"}`},
		"separate variables": {
			env("DB_HOST=db.example", "DB_PORT=3306", "DB_USER=shop", "DB_PASSWORD<db/pw"), "mysql",
			`mySqlDatabases","values":{"database":"","host":"db.example","port":3306,"username":"shop"},` +
				`"valuesFrom":{"secretName":"db","keys":{"password":"pw"}}`,
		},
		"literal password":           {env("MYSQL_HOST=db.example", "MYSQL_PASSWORD=s3cret"), "mysql", "omits the credentials"},
		"password in a URL":          {env("X=mongodb://a:s3cret@a.example:1,b.example/shop?w=1"), "mongodb", `"host":"a.example","port":1`},
		"ambiguous password":         {env("X=redis://s3cret:1/s3cret@a.example"), "", "not recognized"},
		"keywords":                   {env("X=Server=tcp:a.example,1433;Database=shop;Password=s3cret"), "sqlserver", `"database":"shop"`},
		"driver syntax":              {env("DSN=a:s3cret@tcp(a.example:3306)/shop"), "mysql", typeMySQL},
		"one server":                 {env("A=redis://cache.shop:6379/1", "B_HOST=cache"), "cache", ""},
		"two databases":              {env("A=postgres://a.example/a", "B=jdbc:postgresql://a.example/b"), "postgres postgres-2", ""},
		"unreadable Secret":          {env("REDIS_URL<other/url", "REDIS_TOKEN<other/token"), "redis", "its name only"},
		"missing Secret":             {env("REDIS_URL<absent/url"), "", ""},
		"misleading words":           {env("IMAGE_SERVER_HOST=api", "IMAGE_DB_URL=postgres://a.example/a"), "api postgres", ""},
		"name of a secret":           {env("SERVICE_AUTH=http://api", "CACHE_PASSWORD=redis://:s3cret@cache/s3cret"), "api cache", ""},
		"images and clients":         {env("SIDECAR_IMAGE=cache:7", "TOOL=cache:7", "CORS_ORIGIN=http://api", "NO_PROXY=a,api.shop.svc"), "", ""},
		"weaker names":               {env("ENDPOINTS_STOCK=api", "REDIS=cache"), "api cache", ""},
		"list":                       {env("HOSTS=web,api", "OPTS=-Da=1 -Db=cache:6379"), "api cache", ""},
		"Kubernetes' variable":       {env("X=http://$(API_SERVICE_HOST)/"), "api", ""},
		"command":                    {"command: [nc, -z, api, '80']", "api", "an argument"},
		"script":                     {"args: [-c, 'redis-cli -h $C ping; echo waiting for api'], " + env("C=cache"), "cache", ""},
		"subcommand":                 {"args: [server, api]", "", ""},
		"SRV record":                 {"args: ['--store=dnssrv+_grpc._tcp.api.shop.svc.cluster.local']", "api", ""},
		"mounted Secret":             {"image: a}], volumes: [{projected: {sources: [{secret: {name: file}}]}", "cache", `"host":"cache"`},
		"database in a flag":         {"args: [--store=a.example:5432, --store-db-name=shop]", "postgres", `"database":"shop"`},
		"database by another prefix": {env("DB_HOST=a.example", "DB_PORT=5432", "POSTGRES_DB=shop"), "postgres", `"database":"shop"`},
		"database of another server": {env("PGHOST=a.example", "DB_HOST=api", "DB_NAME=s3cret"), "api postgres", ""},
		"database of JDBC":           {env("X=jdbc:sqlserver://a.example;databaseName=shop;password=s3cret"), "sqlserver", `"database":"shop"`},

		"words are not hosts":  {env("MODE=api", "USE_REDIS_SERVER=true", "ALLOWED_HOSTS=api", "API_TOKEN=api:1"), "", ""},
		"own and other places": {env("A=http://web", "B=redis://localhost", "C=http://api.other", "REDIS_DOCS_URL=https://a.example"), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			ns := shop(t, c.container)
			p := Propose(ns, Options{})
			text := string(marshal(p))
			for _, r := range p.Recipes {
				manifest := string(marshal(r.Manifest(ns.Name)))
				text, ns.Recipes = text+manifest, append(ns.Recipes, parse[radapp.Recipe](t, manifest))
			}
			if targets(p.Workloads[0]) != c.targets || !strings.Contains(text, c.contains) || strings.Contains(text, "s3cret") {
				t.Errorf("got %s, want connections to %q, the text %s and no secret", text, c.targets, c.contains)
			}
			maps.Copy(ns.Workloads[0].Annotations, p.Workloads[0].Missing)
			if again := Propose(ns, Options{}); len(again.Workloads[0].Missing) > 0 || strings.Contains(string(marshal(again)), `"exists":false`) {
				t.Errorf("the second run proposes changes: %s", marshal(again))
			}
		})
	}
}

func TestExistingRecipesAreReusedOnlyForTheSameServer(t *testing.T) {
	for recipe, want := range map[string]string{
		`{metadata: {name: own}, spec: {secretName: db}}`:                                       "own",
		`{metadata: {name: own}, spec: {valuesFrom: {secretName: db, keys: {a: DB_URL}}}}`:      "own",
		`{metadata: {name: own}, spec: {values: {host: s3cret.example}}}`:                       "own",
		`{metadata: {name: own, annotations: {radapp.io/adopted-from: secret/db/DB_URL}}}`:      "own",
		`{metadata: {name: own}, spec: {values: {host: s3cret.example}, environment: another}}`: "postgres",
		`{metadata: {name: postgres}, spec: {values: {host: other.example}}}`:                   "postgres-2",
	} {
		ns := shop(t, env("URL<db/DB_URL"))
		ns.Recipes = []radapp.Recipe{parse[radapp.Recipe](t, recipe)}
		if p := Propose(ns, Options{}); targets(p.Workloads[0]) != want || strings.Contains(string(marshal(p)), "s3cret") {
			t.Errorf("with %s, got %s, want a connection to %s", recipe, marshal(p), want)
		}
	}
}

func TestEachDatabaseOfAServerHasItsRecipe(t *testing.T) {
	ns := shop(t, env("STORE_ENDPOINT=cache:5432", "STORE_DB_NAME=a"))
	ns.Workloads[1] = deployment(t, "api", "args: [nc, cache:5432], "+env("STORE_ENDPOINT=cache:5432", "STORE_DB_NAME=b"))
	ns.Workloads[2] = deployment(t, "cache", "image: postgres")
	ns.Workloads = append(ns.Workloads, deployment(t, "backup", env("PGHOST=cache", "PGPORT=5432")))
	for range 2 { // The second run finds the Recipes of the first.
		p := Propose(ns, Options{})
		if got := targets(p.Workloads[0]) + "," + targets(p.Workloads[1]) + "," + targets(p.Workloads[3]); got != "cache,cache-2,cache-3" {
			t.Fatalf("got %s, want a Recipe for each database and one for the server", marshal(p))
		}
		for _, r := range p.Recipes {
			ns.Recipes = append(ns.Recipes, parse[radapp.Recipe](t, string(marshal(r.Manifest(ns.Name)))))
		}
	}
}

func TestRecipeLeadsToTheWorkloadBehindItsService(t *testing.T) {
	ns := shop(t, env("X=redis://cache"))
	ns.Workloads[2].Annotations[annotationRelease] = "data"
	want := map[string]string{"radapp.io/uses-cache": "workload:cache"}
	r := parse[radapp.Recipe](t, string(marshal(Propose(ns, Options{}).Recipes[0].Manifest(""))))
	if r.Annotations["radapp.io/uses-cache"] != "workload:cache" || r.Spec.Application != "data" {
		t.Errorf("got %s, want %v and the application of that workload", marshal(r), want)
	}
	delete(r.Annotations, "radapp.io/uses-cache") // An earlier release has written the Recipe.
	ns.Recipes = []radapp.Recipe{r}
	if got := Propose(ns, Options{}).Recipes[0]; !got.Exists || !maps.Equal(got.Missing, want) {
		t.Errorf("got %s, want only the annotation %v added", marshal(got), want)
	}
}

func TestServicesThatNothingUsesAreListed(t *testing.T) {
	ns := shop(t, env("A=http://api", "OWN_URL=http://web"))
	ns.Services = append(ns.Services, parse[corev1.Service](t, "{metadata: {name: api-headless}, spec: {selector: {app: api}}}"))
	if got := fmt.Sprint(Propose(ns, Options{}).UnusedServices); got != "[web cache]" {
		t.Errorf("got %s, want web and cache", got)
	}
}

func TestConnectedWorkloadIsNeitherMovedNorReleased(t *testing.T) {
	ns := shop(t, env("X=redis://cache"))
	ns.Workloads[0].Annotations["radapp.io/connection-a"] = "cache"
	got := Propose(ns, Options{Application: "new", Environment: "new"}).Workloads[0].Missing
	if want := map[string]string{"radapp.io/uses-cache-2": "cache-2"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMetadataChoosesTheApplicationOrSkipsTheWorkload(t *testing.T) {
	for fields, want := range map[string]string{
		`"labels": {"app.kubernetes.io/part-of": "My_Shop"}`:                      `"radapp.io/application":"my-shop"`,
		`"annotations": {"meta.helm.sh/release-name": "blog"}`:                    `"radapp.io/application":"blog"`,
		`"annotations": {"radapp.io/enabled": "False"}`:                           "skipped because its annotation",
		`"annotations": {"helm.sh/hook": "pre-install"}`:                          "it is a hook",
		`"ownerReferences": [{"kind": "Thing", "name": "a", "controller": true}]`: "Thing a controls it",
		`"annotations": {"radapp.io/enabled": "true"},
			"ownerReferences": [{"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledJob", "name": "a", "controller": true}]`: "ScaledJob a passes",
		`"finished": true`:                 "it has finished",
		`"name": "api", "kind": "CronJob"`: "CronJob api has the same name",
	} {
		ns := shop(t, "image: a")
		if err := json.Unmarshal([]byte("{"+fields+"}"), &ns.Workloads[0]); err != nil {
			t.Fatal(err)
		}
		if got := string(marshal(Propose(ns, Options{}))); !strings.Contains(got, want) {
			t.Errorf("with %s, got %s, want %s", fields, got, want)
		}
	}
}
