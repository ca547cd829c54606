package dbclient

import (
	"fmt"
	"strings"
	"testing"
)

func TestLoginsAreReadFromEveryFormOfConnectionData(t *testing.T) {
	type values = map[string]string
	const (
		postgres = "A.B/postgreSqlDatabases"
		mysql    = "A.B/mySqlDatabases"
		mongo    = "A.B/mongoDatabases"
		redis    = "A.B/redisCaches"
	)
	for _, c := range []struct {
		resourceType string
		values       values
		want         string
	}{
		{postgres, values{"host": "h", "database": "d", "username": "u", "password": "p"}, "postgresql u:p h 5432 d prefer"},
		{postgres, values{"url": "postgres://u:p%40+@h:1/d%20b?sslmode=require\n", "database": "default"}, "u:p@+ h 1 d b require"},
		{postgres, values{"url": "postgresql://u:p@#%@[::1],b:2/d"}, "u:p@#% ::1,b 5432,2 d"},
		{postgres, values{"url": "jdbc:postgresql://h/d?user=u&ssl=true&sslrootcert=/a", "password": "p"}, "u:p h 5432 d verify-full"},
		{postgres, values{"connectionString": `Host=h;Database=d;User ID=u;Password="a;""b";SSL Mode=VerifyCA`}, `u:a;"b h 5432 d verify-ca`},
		{postgres, values{"url": `host=h dbname=d user=u password='a; \'b'`, "ca.crt": "-----BEGIN"}, "u:a; 'b h 5432 d verify-ca"},
		{"A.B/extenders", values{"url": "postgresql+asyncpg://u@h/d"}, "postgresql u: h"},
		{"A.B/sqlDatabases", values{"server": "h", "port": "3306", "database": "d", "user": "u"}, "mysql u: h 3306 d"},
		{mysql, values{"url": "u:p/%41@tcp(h:1)/d?tls=skip-verify"}, "u:p/%41 h 1 d require"},
		{mysql, values{"url": "mysql://u:p@h/d?ssl-mode=VERIFY_IDENTITY"}, "d verify-full"},
		{mongo, values{"url": "mongodb://u:p%20@a,b:1/d?replicaSet=r&w=0"}, "//u:p%20@a:27017,b:1/?replicaSet=r&appName=radial&authSource=d"},
		{mongo, values{"url": "mongodb+srv://u:p@h/admin", "database": "d"}, "d prefer mongodb+srv://u:p@h/?appName=radial&authSource=admin"},
		{mongo, values{"url": "mongodb+srv://u:p@h/d"}, "authSource=admin"},
		{mongo, values{"endpoint": "h:1", "database": "d", "tls": "true"}, "mongodb://h:1/?appName=radial&tls=true"},
		{redis, values{"url": "rediss://:p@h/3", "tls": "false"}, "redis :p h 6379 3 verify-full"},
		{redis, values{"connectionString": "h:6380,password=p=,ssl=True"}, ":p= h 6380  verify-full"},

		{"A.B/queues", values{"url": "amqp://u:hunter2@h:5432"}, "not known to be"},
		{postgres, values{"url": "postgres://u:hunter2/x@h/d"}, "no usable address"},
		{postgres, values{"url": "postgres://u:hunter2@h"}, "names no database"},
		{postgres, values{"url": "postgres://h/d"}, "names no user"},
		{postgres, values{"url": "postgres://u@h/d?sslmode=hunter2"}, "unknown setting for TLS"},
		{mysql, values{"url": "mysql://u@h/mysql"}, "database of the server itself"},
		{redis, values{"host": "h", "database": "0/p"}, "not a number"},
	} {
		l, err := NewLogin(c.resourceType, c.values)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintln(l.Product.Name, l.username+":"+l.password, l.host, l.port, l.Database, l.tls, l.uri)
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%v gives %q, want %q", c.values, got, c.want)
		}
	}
}

func TestAnotherUserKeepsTheAddress(t *testing.T) {
	own, err := NewLogin("", map[string]string{"url": "mongodb://app:p%40ss@a:1,b:2/shop?replicaSet=r"})
	const want = "mongodb://reader:%40%2F@a:1,b:2/?replicaSet=r&appName=radial"
	if got := own.As("reader", "@/"); err != nil || got.uri != want || got.owner != "app" {
		t.Errorf("got %+v (%v), want the URL %s and the owner app", got, err, want)
	}
}

func TestRootsAreSentOnlyToVerifyWithoutACertificate(t *testing.T) {
	for login, want := range map[Login]bool{{tls: "verify-full"}: true, {tls: "verify-full", ca: "own"}: false, {tls: "require"}: false} {
		if got := login.roots() != ""; got != want {
			t.Errorf("%+v gets roots: %t, want %t", login, got, want)
		}
	}
}
