// Package dbclient works on a database with nothing but its connection data. It turns that data into a script for the product's own
// client programs, and copies one database into another with such scripts. They touch only the connection's database, and need no more
// rights than its owner has.
package dbclient

import (
	"embed"
	"encoding/pem"
	"fmt"
	"strings"

	"golang.org/x/crypto/x509roots/fallback/bundle"
)

// Product is a kind of server.
type Product struct {
	// Name is that of its script, and Title is for messages.
	Name, Title string
	// Image has client programs that also work with older servers.
	Image string
	// Row and Table are its words for these things.
	Row, Table string
	// Programs are the clients that take an [Invocation]. The first has the prompt.
	Programs []string

	port string
	// typeName is the last segment of its resource types, and schemes are those of its URLs.
	typeName string
	schemes  []string
	// systemDatabases hold the users and settings of the whole server.
	systemDatabases []string
}

// The supported products.
var (
	PostgreSQL = &Product{
		Name: "postgresql", Title: "PostgreSQL", Image: "docker.io/library/postgres:18", Row: "row", Table: "table",
		Programs: []string{"psql", "pg_dump"},
		port:     "5432", typeName: "postgreSqlDatabases", schemes: []string{"postgresql", "postgres", "postgis", "pgsql"},
	}
	MySQL = &Product{
		Name: "mysql", Title: "MySQL", Image: "docker.io/library/mysql:8.4", Row: "row", Table: "table",
		Programs: []string{"mysql"},
		port:     "3306", typeName: "mySqlDatabases", schemes: []string{"mysql", "mysql2", "mariadb"},
		systemDatabases: []string{"mysql", "sys", "information_schema", "performance_schema"},
	}
	MongoDB = &Product{
		Name: "mongodb", Title: "MongoDB", Image: "docker.io/library/mongo:7.0", Row: "document", Table: "collection",
		Programs: []string{"mongosh"},
		port:     "27017", typeName: "mongoDatabases", schemes: []string{"mongodb"}, systemDatabases: []string{"admin", "config", "local"},
	}
	Redis = &Product{
		Name: "redis", Title: "Redis", Image: "docker.io/library/redis:7.4", Row: "persistent key", Table: "database",
		Programs: []string{"redis-cli"},
		port:     "6379", typeName: "redisCaches", schemes: []string{"redis", "rediss"},
	}

	products = []*Product{PostgreSQL, MySQL, MongoDB, Redis}
)

// Named returns the product with a name, or nil.
func Named(name string) *Product {
	for _, p := range products {
		if p.Name == name {
			return p
		}
	}
	return nil
}

//go:embed scripts
var scripts embed.FS

// Script returns a bash script that runs the step in its arguments; see scripts/common.sh. It takes the login from its environment.
func (p *Product) Script() string {
	var b strings.Builder
	for _, name := range []string{"common", p.Name} {
		text, _ := scripts.ReadFile("scripts/" + name + ".sh") // Each product has one.
		b.Write(text)
	}
	return b.String() + "\"$@\"\n"
}

// Script returns the product's script for this login. It contains the password.
func (l Login) Script() string {
	var b strings.Builder
	for _, v := range [][2]string{
		{"HOST", l.host}, {"PORT", l.port}, {"DATABASE", l.Database}, {"USERNAME", l.username}, {"PASSWORD", l.password},
		{"TLS", l.tls}, {"CA", l.ca}, {"URI", l.uri}, {"ROOTS", l.roots()}, {"OWNER", l.owner},
	} {
		fmt.Fprintf(&b, "%s='%s'\n", v[0], strings.ReplaceAll(v[1], "'", `'\''`))
	}
	return b.String() + l.Product.Script()
}

// roots returns the public root certificates as PEM, if the login needs them in an image that has none.
func (l Login) roots() string {
	if l.ca != "" || !strings.HasPrefix(l.tls, "verify-") {
		return ""
	}

	var b strings.Builder
	for root := range bundle.Roots() {
		if root.Constraint == nil { // The client programs could not apply it.
			b.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}))
		}
	}
	return b.String()
}
