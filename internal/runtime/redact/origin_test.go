package redact

import (
	"encoding/json"
	"testing"
)

func TestRevealsFieldSearchesOnlyFieldsOfUnknownOrigin(t *testing.T) {
	var s Values
	s.Add(map[string]any{"login": "postgres", "pin": "5432", "key": "shop"})
	s.Public("/namespaces/shop")
	s.Independent("", map[string]any{
		"login": "postgres", "password": "postgres", "database": "postgres", "port": 5432, "hosts": []any{"postgres.svc"}, "both": "postgres",
		"url": "postgres://app@db", "dsn": "user=app;Password=postgres", "uri": "pg://app:postgres@db",
	})
	s.Dependent("both", "postgres")
	s.Independent("both", "postgres")
	for _, c := range []struct {
		name  string
		value any
		want  bool
	}{
		{"database", "postgres", false}, {"Database", "postgres", false}, {"port", json.Number("5432"), false},
		{"hosts", []any{"postgres.svc"}, false}, {"url", "postgres://app@db", false}, {"host", "db.shop.svc", false},
		{"any", map[string]any{"database": "postgres"}, false}, {"any", map[string]any{"database": "postgres", "copy": "postgres"}, true},
		{"copy", "postgres", true}, {"database", "postgres.svc", true}, {"login", "postgres", true}, {"both", "postgres", true},
		{"password", "postgres", true}, {"dsn", "user=app;Password=postgres", true}, {"uri", "pg://app:postgres@db", true},
		{"uri", "pg://app:shop@db", true},
	} {
		if got := s.RevealsField(c.name, c.value); got != c.want {
			t.Errorf("RevealsField(%q, %v) = %t, want %t", c.name, c.value, got, c.want)
		}
	}
}

func TestReturnedSecretsHideOnlyWhatMayComeFromThem(t *testing.T) {
	var run Values
	run.Add("orders_db")
	run.Independent("", map[string]any{"host": "postgres.shop.svc", "database": "orders_db", "note": "Zq8vLm2pXw9r", "dsn": "a:postgres@b"})
	reveals := run.WithReturned([]string{"pg://app:postgres@db", "pg://app:orders_db@db", "pg://app:Zq8vLm2pXw9r@db"})
	for _, c := range []struct {
		reason, name, value string
		want                bool
	}{
		{"A weak password may be a word of a host by chance.", "host", "postgres.shop.svc", false},
		{"The run knows that the name does not come from its secret.", "database", "orders_db", false},
		{"A strong password that the recipe has made is no coincidence.", "note", "Zq8vLm2pXw9r", true},
		{"The value presents the weak password as one.", "dsn", "a:postgres@b", true},
		{"The origin is unknown.", "other", "postgres", true},
	} {
		if got := reveals(c.name, c.value); got != c.want {
			t.Errorf("%s Got %v for %s, want %v.", c.reason, got, c.name, c.want)
		}
	}
}
