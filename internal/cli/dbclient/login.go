package dbclient

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// ErrUnsupported means that connection data is not that of a supported product.
var ErrUnsupported = errors.New("it is not known to be PostgreSQL, MySQL, MongoDB or Redis")

// Login is what a client needs to open a database.
type Login struct {
	Product *Product
	// Database is empty for all databases of a Redis server.
	Database string

	// host and port are lists with commas if there are several servers.
	host, port         string
	username, password string
	// owner is the resource's own user, if the login is that of another.
	owner string
	// tls is one of PostgreSQL's values for sslmode, and ca holds certificates as PEM.
	tls, ca string
	// uri is set for MongoDB.
	uri string
}

var (
	hostsPattern   = lazyregexp.New(`^[\w:][\w.:,-]*$`)
	portsPattern   = lazyregexp.New(`^\d+(,\d+)*$`)
	numeralPattern = lazyregexp.New(`^\d*$`)
)

// NewLogin reads the values and secrets of a resource. A URL among them precedes the other values, which may be only the defaults of
// the resource's type. No error contains a value.
func NewLogin(resourceType string, values map[string]string) (Login, error) {
	s := connection.Settings{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		s.Set(name, values[name])
	}
	address := connection.ParseAddress(strings.TrimSpace(cmp.Or(s["url"], s["uri"], s["connectionstring"])))
	product := productOf(resourceType, address["scheme"], cmp.Or(address["port"], s["port"]))
	if product == nil {
		return Login{}, ErrUnsupported
	}
	if product == MongoDB && address["scheme"] != "" {
		implied := cmp.Or(address["database"], "admin")
		if address["scheme"] == "mongodb+srv" {
			implied = "admin" // The DNS records of hosted servers say so.
		}
		address["authsource"] = cmp.Or(address["authsource"], s["authsource"], implied)
		if address["database"] == "admin" {
			delete(address, "database")
		}
	}
	maps.Copy(s, address)

	hosts, ports := splitHosts(cmp.Or(s["host"], s["endpoint"]), cmp.Or(s["port"], product.port))
	l := Login{
		Product: product, Database: s["database"], host: strings.Join(hosts, ","), port: strings.Join(ports, ","),
		username: s["username"], password: s["password"], tls: tlsMode(s, product), ca: s["ca"],
	}
	if product == MongoDB {
		l.uri = l.mongoURI(s, hosts, ports)
	}
	return l, l.validate()
}

// As returns the login of another user to the same database.
func (l Login) As(username, password string) Login {
	l.owner = l.username
	l.username, l.password = username, password
	if l.Product != MongoDB {
		return l
	}

	// The script finds the database in which that user is defined.
	address, query, _ := strings.Cut(l.uri, "/?")
	options := slices.DeleteFunc(strings.Split(query, "&"), func(o string) bool { return strings.HasPrefix(o, "authSource=") })
	scheme, servers, _ := strings.Cut(address, "://")
	servers = servers[strings.LastIndex(servers, "@")+1:]
	l.uri = fmt.Sprintf("%s://%s:%s@%s/?%s", scheme, percentEncode(username), percentEncode(password), servers, strings.Join(options, "&"))
	return l
}

// productOf recognizes a product by a resource's type, or else by the scheme of its URL, or else by its port.
func productOf(resourceType, scheme, port string) *Product {
	scheme, _, _ = strings.Cut(strings.ToLower(scheme), "+")
	for _, matches := range []func(*Product) bool{
		func(p *Product) bool { return strings.EqualFold(p.typeName, path.Base(resourceType)) },
		func(p *Product) bool { return slices.Contains(p.schemes, scheme) },
		func(p *Product) bool { return scheme == "" && p.port == port },
	} {
		if i := slices.IndexFunc(products, matches); i >= 0 {
			return products[i]
		}
	}
	return nil
}

// Supports reports whether the resources of a type are known to be of a supported product.
func Supports(resourceType string) bool { return productOf(resourceType, "", "") != nil }

func (l Login) validate() error {
	switch {
	case !hostsPattern().MatchString(l.host) || !portsPattern().MatchString(l.port):
		return errors.New("its connection data has no usable address: give it the value url, or host and port")
	case l.tls == "":
		return errors.New("its connection data has an unknown setting for TLS: set sslmode to disable, require, verify-ca or verify-full")
	case l.Product == Redis && !numeralPattern().MatchString(l.Database):
		return errors.New("the database in its connection data is not a number")
	case l.Product != Redis && l.Database == "":
		return errors.New("its connection data names no database: give it the value database")
	case slices.Contains(l.Product.systemDatabases, strings.ToLower(l.Database)):
		return errors.New("its connection data names a database of the server itself: name that of the application")
	case l.username == "" && (l.Product == PostgreSQL || l.Product == MySQL):
		return errors.New("its connection data names no user: give it the value username")
	}
	return nil
}

// tlsMode returns "" for a setting that it does not know. MySQL's client verifies the server whenever it has a CA.
func tlsMode(s connection.Settings, p *Product) string {
	if mode := s.TLSMode(); mode != "require" || p != MySQL || s["ca"] == "" {
		return mode
	}
	return "verify-ca"
}

// splitHosts returns the hosts and the ports in a list such as "a:1,b".
func splitHosts(list, defaultPort string) (hosts, ports []string) {
	for item := range strings.SplitSeq(strings.TrimSpace(list), ",") {
		host, port, err := net.SplitHostPort(item)
		if err != nil {
			host = strings.Trim(item, "[]")
		}
		hosts = append(hosts, host)
		ports = append(ports, cmp.Or(port, strings.TrimSpace(defaultPort)))
	}
	return hosts, ports
}

// replacedOptions matches the options of a MongoDB URL that the scripts set themselves, or that suit only the application.
var replacedOptions = lazyregexp.New(`(?i)^($|appName=|authSource=|readPreference|maxStaleness|w=|(socket)?TimeoutMS=|\w*CAFile=|ssl_ca)`)

// mongoURI returns a URL without a database, which keeps the other options of the resource's own.
func (l Login) mongoURI(s connection.Settings, hosts, ports []string) string {
	options := append(slices.DeleteFunc(strings.Split(s["query"], "&"), replacedOptions().MatchString), "appName=radial")
	add := func(name, value string) {
		if value != "" && !slices.ContainsFunc(options, func(o string) bool { return strings.EqualFold(o, name+"="+value) }) {
			options = append(options, name+"="+percentEncode(value))
		}
	}
	add("replicaSet", s["replicaset"])
	if l.tls != "disable" && l.tls != "prefer" {
		add("tls", "true")
	}
	if l.tls == "require" {
		options = slices.DeleteFunc(options, func(o string) bool { return strings.HasPrefix(strings.ToLower(o), "tlsallowinvalid") })
		add("tlsInsecure", "true")
	}

	login := ""
	if l.username != "" {
		login = percentEncode(l.username) + ":" + percentEncode(l.password) + "@"
		add("authSource", s["authsource"])
	}
	scheme := cmp.Or(s["scheme"], "mongodb")
	servers := slices.Clone(hosts)
	for i := range servers {
		if scheme != "mongodb+srv" {
			servers[i] = net.JoinHostPort(hosts[i], ports[i])
		}
	}
	return fmt.Sprintf("%s://%s%s/?%s", scheme, login, strings.Join(servers, ","), strings.Join(options, "&"))
}

func percentEncode(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// Redact removes the password from what a client program has printed.
func (l Login) Redact(text string) string {
	if l.password == "" {
		return text
	}
	return strings.NewReplacer(l.password, "***", percentEncode(l.password), "***").Replace(text)
}
