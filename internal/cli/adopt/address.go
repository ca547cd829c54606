package adopt

import (
	"cmp"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// technology is a kind of server that a Recipe can represent.
type technology struct {
	title, resourceType string
	port                int
	// urlProperty is the name under which the resource type has a whole connection string.
	urlProperty string
	// names are the URL schemes, images and words that indicate the technology. The first names its Recipes.
	names []string
}

const (
	typeRedis     = "Radius.Data/redisCaches"
	typePostgres  = "Radius.Data/postgreSqlDatabases"
	typeMySQL     = "Radius.Data/mySqlDatabases"
	typeSQLServer = "Radius.Data/sqlServerDatabases"
	typeMongo     = "Radius.Data/mongoDatabases"
	typeRabbitMQ  = "Radius.Messaging/rabbitMQ"
	typeKafka     = "Radius.Messaging/kafka"
	// These Applications.* types require no property, so they are used where no Radius.* type fits.
	typeSQL      = "Applications.Datastores/sqlDatabases"
	typeExtender = "Applications.Core/extenders"
)

var technologies = []*technology{
	{"Redis", typeRedis, 6379, "url", []string{"redis", "rediss", "valkey"}},
	{"PostgreSQL", typePostgres, 5432, "url", []string{"postgres", "postgresql", "pg", "pghost", "postgis", "pgsql"}},
	{"MySQL", typeMySQL, 3306, "connectionString", []string{"mysql", "mysql2", "mariadb"}},
	{"SQL Server", typeSQLServer, 1433, "connectionString", []string{"sqlserver", "mssql", "sqlsrv"}},
	{"MongoDB", typeMongo, 27017, "connectionString", []string{"mongodb", "mongo"}},
	{"RabbitMQ", typeRabbitMQ, 5672, "uri", []string{"rabbitmq", "amqp", "amqps"}},
	{"Kafka", typeKafka, 9092, "connectionString", []string{"kafka"}},
	{"Memcached", typeExtender, 11211, "url", []string{"memcached", "memcache"}},
	{"NATS", typeExtender, 4222, "url", []string{"nats"}},
}

// formerType returns the type that earlier releases proposed in place of one.
func formerType(resourceType string) string {
	switch resourceType {
	case typeRedis:
		return "Applications.Datastores/redisCaches"
	case typeSQLServer:
		return typeSQL
	case typeMongo:
		return "Applications.Datastores/mongoDatabases"
	case typeRabbitMQ:
		return "Applications.Messaging/rabbitMQQueues"
	}
	return resourceType
}

// defaultedNames returns the properties whose defaults name something that only a recipe would have created.
func defaultedNames(resourceType string) []string {
	switch resourceType {
	case typePostgres, typeMySQL, typeSQLServer, typeMongo:
		return []string{"database"}
	case typeRabbitMQ:
		return []string{"queue", "username"}
	case typeKafka:
		return []string{"topic"}
	}
	return nil
}

// hasDatabases reports whether one server has several databases. t may be nil.
func (t *technology) hasDatabases() bool {
	return t != nil && strings.HasSuffix(t.resourceType, "Databases")
}

// technologyNamed returns the technology that one of the names indicates, or nil.
func technologyNamed(names ...string) *technology {
	for _, name := range names {
		for _, t := range technologies {
			if slices.Contains(t.names, name) {
				return t
			}
		}
	}
	return nil
}

func technologyOnPort(port int) *technology {
	if i := slices.IndexFunc(technologies, func(t *technology) bool { return t.port == port }); i >= 0 {
		return technologies[i]
	}
	return nil
}

// address is the part of a connection string that is not a credential.
type address struct {
	scheme, host, database string
	port                   int
	// bare means that the text was only a host name, so it may be any word. credentials means that it had more
	// than an address.
	bare, credentials bool
}

var (
	urlForm     = lazyregexp.New(`^(?:jdbc:)?([a-zA-Z][a-zA-Z0-9]*)(?:\+\w+)?:///?([^/?#;]*)(?:/([\w.-]*)(?:$|[?;]))?(.*)$`)
	driverForm  = lazyregexp.New(`^.*@tcp\(([^()]+)\)/([\w.-]*)[^@]*$`)
	keywordForm = lazyregexp.New(`(?i)(\w[\w ]*?)\s*=\s*('(?:\\.|[^'])*'|"[^"]*"|\{[^}]*\}|[^;\s]*)`)
	hostAndPort = lazyregexp.New(`^([a-z0-9][a-z0-9.-]{0,252}|\[[0-9a-f:]+\])(?:[:,](\d{1,5}))?(?:,.*)?$`)
	plainValue  = lazyregexp.New(`^[\w.@-]{1,128}$`)
	passwordKey = lazyregexp.New(`(?i)(password|pwd)\s*=|:[^/]*@`)
)

// parseAddress parses a URL, a host with an optional port, a list of those, or a connection string with keywords.
// The host is empty if there is none, or if it cannot be distinguished from a password.
func parseAddress(text string) (a address) {
	if text = strings.TrimSpace(text); len(text) > maxValue || strings.Contains(text, "\n") {
		return a
	}
	a.credentials = passwordKey().MatchString(text)
	server := text
	if m := urlForm().FindStringSubmatch(text); m != nil {
		if a.scheme = strings.ToLower(m[1]); strings.Contains(m[4], "@") {
			return a // A password with an unescaped delimiter may have been split.
		}
		server, a.database = m[2][strings.LastIndex(m[2], "@")+1:], m[3]
		if a.database == "" && strings.HasPrefix(m[4], ";") {
			a.readKeywords(m[4])
		}
	} else if m := driverForm().FindStringSubmatch(text); m != nil {
		a.scheme, server, a.database = "mysql", m[1], m[2]
	} else {
		server = cmp.Or(a.readKeywords(text), text)
	}
	if m := hostAndPort().FindStringSubmatch(strings.ToLower(server)); m != nil && !strings.Contains(server, "@") {
		a.host, a.bare = strings.Trim(m[1], "[]."), strings.EqualFold(m[1], text)
		if m[2] != "" {
			a.port = parsePort(m[2])
		}
	}
	return a
}

// readKeywords takes the port and the database from pairs such as Port=1, and returns the server among them.
func (a *address) readKeywords(text string) (server string) {
	for _, m := range keywordForm().FindAllStringSubmatch(text, -1) {
		switch strings.ToLower(m[1]) {
		case "host", "server", "data source":
			server = strings.TrimPrefix(m[2], "tcp:")
		case "port":
			a.port = parsePort(m[2])
		case "database", "databasename", "dbname", "initial catalog":
			a.database = plainValue().FindString(m[2])
		}
	}
	return server
}

// parsePort returns 0 for text that is not a port.
func parsePort(text string) int {
	port, err := strconv.ParseUint(strings.TrimSpace(text), 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}

// local reports whether the address is in the pod itself.
func (a address) local() bool {
	ip, err := netip.ParseAddr(a.host)
	return a.host == "localhost" || err == nil && (ip.IsLoopback() || ip.IsUnspecified())
}

// shortHost removes the namespace and the cluster's domain from a host name in that namespace.
func shortHost(host, namespace string) string {
	if name, _, ok := strings.Cut(host+".", "."+namespace+".svc."); ok {
		return name
	}
	if name, rest, _ := strings.Cut(host, "."); rest == namespace {
		return name
	}
	return host
}
