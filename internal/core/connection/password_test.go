package connection

import "testing"

func TestWithPasswordsTakesNothingElse(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after any
		taken         bool
	}{
		{"password", "a", "b", true},
		{"REDIS_PASSWORD", "a", "b\n", true},
		{"accountKey", "a", "b", true},
		{"host", "a", "a", true},
		{"url", "redis://:a@one:6379/0", "redis://:b%2F@one:6379/0", true},
		{"url", "mongodb://shop:a@one:1,two:2/db", "mongodb://shop:b@one:1,two:2/db", true},
		{"url", "jdbc:postgresql://one/db?password=a&ssl=true", "jdbc:postgresql://one/db?password=b&ssl=true", true},
		{"connectionString", "Server=one;Password=a;Database=db", `Server=one;Password="b;""c";Database=db`, true},
		{"dsn", "host=one password=a dbname=db", "host=one password='b c' dbname=db", true},

		{"password", nil, "b", false},
		{"host", "one", "two", false},
		{"username", "a", "b", false},
		{"routingKey", "a", "b", false},
		{"url", "redis://:a@one/0", "redis://:b@two/0", false},
		{"url", "redis://:a@one/0", "redis://:b@one/1", false},
		{"url", "amqp://a:a@one", "amqp://b:b@one", false},
		{"url", "sqlserver://one:1;database=a;user=me@one", "sqlserver://one:1;database=b;user=me@one", false},
		{"connectionString", "Password=a;Database=a", "Password=b;Database=b", false},
	} {
		values := map[string]any{c.name: c.before, "port": 1}
		got, taken := WithPasswords(values, map[string]any{c.name: c.after})
		if taken != c.taken || (taken && (got[c.name] != c.after || got["port"] != 1)) || values[c.name] != c.before {
			t.Errorf("%s from %q to %q: got %v and %t, want %t", c.name, c.before, c.after, got, taken, c.taken)
		}
	}
}
