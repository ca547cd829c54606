package connection

import (
	"fmt"
	"maps"
	"testing"
)

func TestTLSFollowsFromTheConnectionData(t *testing.T) {
	type values = map[string]any
	for name, c := range map[string]struct {
		values values
		want   string
	}{
		"bundled PostgreSQL":   {values{"url": "postgresql://u:p@h:5432/d?sslmode=disable"}, "disable false"},
		"RDS":                  {values{"url": "postgresql://u:p%3Fsslmode%3Ddisable@h:5432/d?sslmode=require"}, "require true"},
		"a shared server":      {values{"url": "postgresql://u:p@h/d?sslmode=verify-full", "caCertificate": "-----BEGIN"}, "verify-full true"},
		"bundled MySQL":        {values{"url": "mysql://u:p@h:3306/d"}, "prefer false"},
		"managed MySQL":        {values{"url": "mysql://u:p@h/d?ssl-mode=REQUIRED"}, "require true"},
		"bundled MongoDB":      {values{"connectionString": "mongodb://u:p@h:27017/d?authSource=admin", "endpoint": "h:27017"}, "prefer false"},
		"hosted MongoDB":       {values{"connectionString": "mongodb+srv://u:p@h/d"}, "verify-full true"},
		"MongoDB without TLS":  {values{"connectionString": "mongodb+srv://u:p@h/d?tls=false"}, "prefer false"},
		"managed Redis":        {values{"connectionString": "h:6380,password=p,ssl=True"}, "verify-full true"},
		"managed RabbitMQ":     {values{"uri": "amqps://u:p@h/%2F"}, "verify-full true"},
		"bundled Neo4j":        {values{"host": "h", "port": 7687, "password": nil}, "prefer false"},
		"a bundled bucket":     {values{"connectionString": "http://u:p@h:7070/b"}, "prefer false"},
		"an endpoint alone":    {values{"endpoint": "https://s3.eu-west-1.amazonaws.com"}, "verify-full true"},
		"an existing database": {values{"host": "h", "sslMode": "require"}, "require true"},
		"an unknown setting":   {values{"url": "postgresql://h/d?sslmode=hunter2"}, "<nil> <nil>"},
	} {
		if derived := Derived(c.values); fmt.Sprintf("%v %v", derived["sslmode"], derived["tls"]) != c.want {
			t.Errorf("%s: got %v, want %s", name, derived, c.want)
		}
	}
}

func TestOnlyWantedVariablesAreDerived(t *testing.T) {
	connections := map[string]map[string]any{
		"db": {"url": "postgresql://h/d?sslmode=require"}, "old": {"sslMode": "REQUIRED"}, "empty": nil,
	}
	before, _ := Merge(connections)

	got, collisions := Merge(WithDerived(connections, func(variable string) bool {
		return Refers(variable, "$(CONNECTION_DB_SSLMODE) $$(CONNECTION_DB_TLS)", "$(CONNECTION_OLD_SSLMODE)$(CONNECTION_EMPTY_TLS)")
	}))
	want := maps.Clone(before)
	want["CONNECTION_DB_SSLMODE"] = "require"
	if !maps.Equal(got, want) || len(collisions) > 0 {
		t.Errorf("got %v and the collisions %v, want %v", got, collisions, want)
	}
	if after, _ := Merge(connections); !maps.Equal(after, before) {
		t.Errorf("the argument has become %v", after)
	}
}
