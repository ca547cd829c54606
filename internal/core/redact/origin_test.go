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
