package address

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// listed returns the external hosts and the unresolved addresses of a pod, in order. Every Secret and ConfigMap has the files.
func listed(pod corev1.PodSpec, files map[string]string) string {
	var all []string
	read := func(Object) (map[string]string, bool) { return files, true }
	for c := range (Workload{Namespace: "shop", Pod: &pod}).Candidates(read) {
		r := Resolve(services, "shop", c)
		host, port := c.Typed(false)
		if r.ExternalHost != "" {
			host, port = r.ExternalHost, r.Port
		}
		if host != "" && r.Target() == nil {
			all = append(all, strings.TrimSuffix(fmt.Sprintf("%s:%d", host, port), ":0"))
		}
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}

func TestEachAddressOfAListIsShown(t *testing.T) {
	for variable, want := range map[string]string{
		"KAFKA_BOOTSTRAP_SERVERS=x1:9092,x2:9092":                "x1:9092 x2:9092",
		"MONGO_URL=mongodb://m1:27017,m2:27017/d":                "m1:27017 m2:27017",
		"X=mongodb://u:s3cret@m1,m2/d?replicaSet=a,b":            "m1 m2",
		"ES_HOSTS=e1.es.example:9200,e2.es.example:9200":         "e1.es.example:9200 e2.es.example:9200",
		"ES_HOSTS=e1.example, e2.example":                        "e1.example e2.example",
		"ES_HOSTS=e1.example:9200 e2.example:9200":               "e1.example:9200 e2.example:9200",
		"BROKERS=b1:1234;b2:1234":                                "b1:1234 b2:1234",
		"PGHOST=p1,p2":                                           "p1 p2",
		"Z_ADDRS=api:80,g5.x.svc:5432":                           "g5.x.svc:5432",
		"Y_URLS=http://g3.x.svc:80 http://g4.x.svc:80":           "g3.x.svc:80 g4.x.svc:80",
		"X=https://a.example/v1;https://b.example/v1":            "a.example b.example",
		"X=postgres://u@b.db.example:5432,a.db.example:5432/x":   "a.db.example:5432 b.db.example:5432",
		"X=jdbc:postgresql://p1:5432,p2:5433/x":                  "p1:5432 p2:5433",
		"REDIS_ADDR=r1:6379,r2:6379,password=a,s3cret.example:1": "r1:6379 r2:6379",
	} {
		name, value, _ := strings.Cut(variable, "=")
		if got := listed(withVariable(name, value), nil); got != want {
			t.Errorf("%s is shown as %q, want %q", variable, got, want)
		}
		if got := listed(withSecret, map[string]string{name: value}) + listed(withVariable("DB_PASSWORD", value), nil); got != "" {
			t.Errorf("the secret %s is shown as %q, want nothing", variable, got)
		}
	}

	for text, want := range map[string]string{
		"url: mongodb://u:s3cret@m1:27017,m2:27017/d": "m1:27017 m2:27017",
		"urls=https://a.example,https://b.example":    "a.example b.example",
	} {
		if got := listed(withConfigMap, map[string]string{"a": text}); got != want {
			t.Errorf("%q is shown as %q, want %q", text, got, want)
		}
	}
}

func TestWhatOnlyLooksLikeAnItemIsNotShown(t *testing.T) {
	for _, variable := range []string{
		"DB_URL=postgres://u:1,s3cret.example:1/a@db", "DB_URL=postgres://u:1 http://s3cret.example a@db", "DB_ADDR=u:1,s3cret:1,a@db",
		"DB_URL=postgres://u:a@b,s3cret:1@db", "DB_URL=postgres://db/a?password=b,s3cret:1", "DB_URL=redis://db,password=a,s3cret:1",
		"DB_ADDR=db:5432,admin,s3cret", "DB_SERVER=db:5432 s3cret.example", "DB_HOSTS=no s3cret here", "FILES=a.txt,s3cret.txt",
		"DB_URL=sqlserver://db:1433;password=a;s3cret.example:1", "HOOK_URL=https://a.example/b,s3cret.example:1",
		"NO_PROXY=a.example:80,s3cret.example:80",
	} {
		name, value, _ := strings.Cut(variable, "=")
		if got := listed(withVariable(name, value), nil); strings.Contains(got, "s3cret") {
			t.Errorf("%s is shown as %q, want no s3cret", variable, got)
		}
	}
}

func TestListStandsForOneServer(t *testing.T) {
	pod := withVariable("DB_URL", "postgres://a.example:5432,b.example:5432/shop")
	var servers []string
	for r := range Find(Workload{Pod: &pod}.Settings(nil), nil) {
		if r.MayBeServer(true) {
			servers = append(servers, r.Host)
		}
	}
	if !slices.Equal(servers, []string{"a.example"}) {
		t.Errorf("the list has the servers %q, want only a.example", servers)
	}
}
