package localenv

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

var testPorts = Ports{
	{Service: "db", Namespace: "shop", Certain: true}:              {5432: 40001},
	{Service: "db", Namespace: "shop"}:                             {5432: 40002},
	{Service: "db-read", Namespace: "shop", Certain: true}:         {5432: 40003},
	{Service: "mq", Namespace: "shop", Certain: true}:              {5672: 40004, 80: 40005},
	{Pod: "db-0", Service: "db", Namespace: "shop", Certain: true}: {5432: 40006},
}

func TestRewriteChangesOnlyAddresses(t *testing.T) {
	for value, want := range map[string]string{
		"postgresql://u:5432@db.shop.svc:5432/db":          "postgresql://u:5432@127.0.0.1:40001/db",
		"postgresql://db:db@db:5432/db?user=db":            "postgresql://db:db@127.0.0.1:40002/db?user=db",
		"jdbc:postgresql://DB.shop.svc.cluster.local/x":    "jdbc:postgresql://127.0.0.1:40001/x",
		"db.shop.svc:5432,password=5432":                   "127.0.0.1:40001,password=5432",
		"Server=tcp:db.shop.svc,5432;Database=db":          "Server=tcp:127.0.0.1,40001;Database=db",
		"Host=db.shop.svc;Port=5432;Password=5432":         "Host=127.0.0.1;Port=40001;Password=5432",
		"port=5432 host=db.shop.svc":                       "port=40001 host=127.0.0.1",
		"http://mq.shop.svc/api":                           "http://127.0.0.1:40005/api",
		"db-0.db.shop.svc:5432,db-read.shop.svc:5432":      "127.0.0.1:40006,127.0.0.1:40003",
		"mongodb://u:p@db.shop.svc:5432/x?replicaSet=rs&a": "mongodb://u:p@127.0.0.1:40001/x?a&directConnection=true",
		"https://db.shop.svc.example.com:5432":             "",
		"https://example.com:5432/db":                      "",
		"db:5432":                                          "",
		"other.shop.svc:5432":                              "",
	} {
		if want == "" {
			want = value
		}
		if got, unclear := Rewrite(map[string]string{"V": value}, "shop", testPorts, nil); got["V"] != want || unclear != nil {
			t.Errorf("%s became %s (unclear: %q), want %s", value, got["V"], unclear, want)
		}
	}
}

func TestRewriteFindsTheEntriesOfLists(t *testing.T) {
	api, auth, mq := Host{Service: "api", Namespace: "shop"}, Host{Service: "auth", Namespace: "shop"}, Host{Service: "mq", Namespace: "shop"}
	ports := Ports{api: {8080: 8080}, auth: {8080: 40003}, mq: {9092: 40001, 80: 40002}}
	addresses := Addresses{api: "127.0.0.1", auth: "127.0.0.2"}
	for _, c := range []struct{ name, value, want string }{
		{"C_HOSTS", `{"api":"api.shop"}`, `{"api":"127.0.0.1"}`},
		{"C_HOSTS", `["api","other.shop"]`, `["127.0.0.1","other.shop"]`},
		{"C_HOSTS", `{"api":"api.shop","auth":"auth.shop"}`, `{"api":"127.0.0.1","auth":"127.0.0.2"}`},
		{"C_URLS", `http://auth.shop:8080`, `http://127.0.0.1:40003`},
		{"C_HOSTS", `api.shop`, `127.0.0.1`},
		{"C_BROKERS", `mq.shop:9092,api.shop:8080`, `127.0.0.1:40001,127.0.0.1:8080`},
		{"C_URLS", `["grpc://api:8080/a","http://mq/b"]`, `["grpc://127.0.0.1:8080/a","http://127.0.0.1:40002/b"]`},
		{"C_DSN", `Host=mq.shop;Port=9092;Database=mq`, `Host=127.0.0.1;Port=40001;Database=mq`},
		{"C_TAGS", `["api"]`, `["api"]`},
		{"C_HOSTS", `{"mq":"mq.shop"}`, ""}, // The program could not know the local port.
	} {
		got, unclear := Rewrite(map[string]string{c.name: c.value}, "shop", ports, addresses)
		if c.want != "" && (got[c.name] != c.want || unclear != nil) || c.want == "" && (got[c.name] != c.value || unclear == nil) {
			t.Errorf("%s=%s became %s (unclear: %q), want %q", c.name, c.value, got[c.name], unclear, c.want)
		}
	}
}

func TestRewriteKeepsHostsAndPortsTogether(t *testing.T) {
	variables, want := map[string]string{}, map[string]string{}
	for _, row := range [][3]string{
		{"C_DB_HOST", "db.shop.svc", loopback}, {"C_DB_PORT", "5432", "40001"}, {"C_DB_READHOST", "db-read.shop.svc", loopback},
		{"C_DB_PASSWORD", "5432", "5432"}, {"C_DB_DATABASE", "db", "db"}, {"C_DB_X_PORT", "5432", "5432"},
		{"C_MQ_HOST", "mq.shop.svc", loopback}, {"C_MQ_PORT", "5672", "40004"}, {"C_MQ_ADMINPORT", "80", "40005"},
		{"PGHOST", "db", loopback}, {"PGPORT", "5432", "40002"},
		{"C_LONE_HOST", "db.shop.svc", "db.shop.svc"}, {"C_ODD_URL", "amqp://mq.shop.svc:1", "amqp://mq.shop.svc:1"},
	} {
		variables[row[0]], want[row[0]] = row[1], row[2]
	}
	got, unclear := Rewrite(variables, "shop", testPorts, nil)
	if diff := cmp.Diff(want, got); diff != "" || !slices.Equal(unclear, []string{"C_LONE_HOST", "C_ODD_URL"}) {
		t.Errorf("got the unclear variables %q and (-want +got):\n%s", unclear, diff)
	}
}

// Each host is looked up in the cluster, whose audit log must not get a secret.
func TestHostsAreNotTakenFromPasswords(t *testing.T) {
	got := Hosts(map[string]string{
		"C_PASSWORD": "hunter2:80", "C_URL": "redis://hunter2:1/x@cache:6379", "C_CONNECTIONSTRING": "hunter2=x", "C_HOST": "localhost",
	}, "shop")
	if want := []Host{{Service: "cache", Namespace: "shop"}}; !slices.Equal(got, want) {
		t.Errorf("got the hosts %v, want %v", got, want)
	}
}

func checkRewrite(t *testing.T, value string) {
	variables := map[string]string{"C_ADDRESS": value}
	if got, _ := Rewrite(variables, "shop", nil, nil); !maps.Equal(got, variables) {
		t.Errorf("%q became %q, although nothing is forwarded", value, got)
	}
	got, unclear := Rewrite(variables, "shop", testPorts, nil)
	text := got["C_ADDRESS"]
	if text != value && (unclear != nil || !strings.Contains(text, loopback) && !strings.HasPrefix(text, "mongodb:")) {
		t.Errorf("%q became %q, want it unchanged or with a local address", value, text)
	}
}

func TestRewriteTakesAnyText(t *testing.T) {
	random := fuzztest.Rand(t)
	parts := []string{"db.shop.svc", "db", "mq.shop.svc", ":5432", ",5432", ";port=5432", "://", "http", "mongodb", "@", "/", "?", " ", "5432"}
	for range 3000 {
		var value strings.Builder
		for range random.IntN(8) {
			value.WriteString(parts[random.IntN(len(parts))])
		}
		checkRewrite(t, value.String())
	}
}

func FuzzRewrite(f *testing.F) {
	f.Add("Host=db.shop.svc;Port=5432 http://u@db:5432")
	f.Fuzz(checkRewrite)
}

func TestHostFindsItsPortInAnyCaseOrGetsAnAddress(t *testing.T) {
	db := Host{Service: "db", Namespace: "shop", Certain: true}
	variables := map[string]string{"host": "db.shop.svc", "port": "5432", "DB_HOST": "db.shop.svc"}
	if got := Bare(variables, "shop", db); !slices.Equal(got, []string{"DB_HOST"}) {
		t.Errorf("got the variables without a port %q, want only DB_HOST", got)
	}

	got, unclear := Rewrite(variables, "shop", testPorts, Addresses{db: "127.0.0.2"})
	if diff := cmp.Diff(map[string]string{"host": loopback, "port": "40001", "DB_HOST": "127.0.0.2"}, got); diff != "" || unclear != nil {
		t.Errorf("got the unclear variables %q and (-want +got):\n%s", unclear, diff)
	}
}
