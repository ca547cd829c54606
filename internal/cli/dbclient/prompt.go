package dbclient

import (
	"cmp"
	"net"
	"slices"
	"strconv"
	"strings"
)

// This file turns a login into the arguments and the variables of the product's client on the user's machine.

const loopback = "127.0.0.1"

// Invocation is how a client program gets a login. The password is never among the arguments, which other users can read.
type Invocation struct {
	Arguments []string
	// Variables replace those of the user. An empty one must be removed, because it could lead the client elsewhere.
	Variables map[string]string
}

// InvocationOptions say how a client reaches its server.
type InvocationOptions struct {
	// LocalPort, unless it is 0, is the port of 127.0.0.1 that is forwarded to [Login.Address].
	LocalPort int
	// RootsFile is the path of a file with [Login.Roots], if those are not empty.
	RootsFile string
	// Arguments are the user's own.
	Arguments []string
}

// Address returns the host and the port of the first server.
func (l Login) Address() (host string, port int) {
	host, _, _ = strings.Cut(l.host, ",")
	text, _, _ := strings.Cut(l.port, ",")
	port, _ = strconv.Atoi(text) // NewLogin has checked the digits.
	return host, port
}

// Roots returns the certificates that a client must trust, as PEM. It is empty if the client verifies none.
func (l Login) Roots() string { return cmp.Or(l.ca, l.roots()) }

// Invoke returns the invocation of one of the product's [Product.Programs].
func (l Login) Invoke(o InvocationOptions) (i Invocation) {
	if l.tls == "verify-ca" && l.ca == "" {
		l.tls = "verify-full" // Anyone can get a certificate from a public root.
	}
	switch l.Product {
	case PostgreSQL:
		i = l.invokePsql(o)
	case MySQL:
		i = l.invokeMySQL(o)
	case MongoDB:
		i = l.invokeMongosh(o)
	case Redis:
		i = l.invokeRedis(o)
	}
	i.Arguments = append(i.Arguments, o.Arguments...)
	return i
}

// endpoint returns the host and the port to which a client connects.
func (l Login) endpoint(o InvocationOptions) (host, port string) {
	if o.LocalPort != 0 {
		return loopback, strconv.Itoa(o.LocalPort)
	}
	host, number := l.Address()
	return host, strconv.Itoa(number)
}

func (l Login) invokePsql(o InvocationOptions) Invocation {
	v := map[string]string{
		"PGHOST": l.host, "PGPORT": l.port, "PGUSER": l.username, "PGPASSWORD": l.password, "PGDATABASE": l.Database,
		"PGSSLMODE": l.tls, "PGSSLROOTCERT": o.RootsFile, "PGHOSTADDR": "", "PGSERVICE": "",
	}
	switch {
	case o.LocalPort != 0 && l.tls == "verify-full":
		v["PGHOST"], _ = l.Address()
		v["PGHOSTADDR"], v["PGPORT"] = l.endpoint(o)
	case o.LocalPort != 0:
		v["PGHOST"], v["PGPORT"] = l.endpoint(o)
	case strings.Contains(l.host, ","):
		v["PGTARGETSESSIONATTRS"] = "read-write"
	}
	return Invocation{Variables: v}
}

// mysqlModes lacks the default, so that MariaDB's client, which has no --ssl-mode, works with most servers.
var mysqlModes = map[string]string{"disable": "DISABLED", "require": "REQUIRED", "verify-ca": "VERIFY_CA", "verify-full": "VERIFY_IDENTITY"}

func (l Login) invokeMySQL(o InvocationOptions) Invocation {
	host, port := l.endpoint(o)
	arguments := []string{
		"--no-defaults", // A password in ~/.my.cnf would precede the variable.
		"--protocol=TCP", "--host=" + host, "--port=" + port, "--user=" + l.username, "--database=" + l.Database,
		"--default-character-set=utf8mb4", "--loose-get-server-public-key",
	}
	if o.LocalPort != 0 && l.tls == "verify-full" {
		l.tls = "verify-ca" // The cluster has identified the pod, whose certificate lacks the local address.
	}
	if mode := mysqlModes[l.tls]; mode != "" {
		arguments = append(arguments, "--ssl-mode="+mode)
	}
	if strings.HasPrefix(l.tls, "verify-") {
		arguments = append(arguments, "--ssl-ca="+o.RootsFile)
	}
	return Invocation{arguments, map[string]string{"MYSQL_PWD": l.password}}
}

// mongoConnect signs in from the variables, because mongosh otherwise takes a password only as an argument or from the keyboard.
// Connection data without a URL does not say whether the user is defined in admin or in the database.
const mongoConnect = `{
  const { RADIAL_MONGODB_URL: url, RADIAL_MONGODB_DATABASE: name } = process.env;
  try {
    db = new Mongo(url).getDB(name);
  } catch (error) {
    if (error.codeName !== "AuthenticationFailed" || /[?&]authSource=/.test(url)) throw error;
    db = new Mongo(url + "&authSource=" + encodeURIComponent(name)).getDB(name);
  }
}; undefined`

func (l Login) invokeMongosh(o InvocationOptions) Invocation {
	address, query, _ := strings.Cut(l.uri, "/?")
	options := strings.Split(query, "&")
	if o.LocalPort != 0 {
		_, servers, _ := strings.Cut(address, "://")
		address = "mongodb://" + servers[:strings.LastIndex(servers, "@")+1] + net.JoinHostPort(l.endpoint(o))
		options = append(slices.DeleteFunc(options, func(option string) bool {
			name, _, _ := strings.Cut(strings.ToLower(option), "=")
			return name == "replicaset" || name == "directconnection" || name == "tlsallowinvalidhostnames"
		}), "directConnection=true")
		if strings.HasPrefix(l.tls, "verify-") {
			options = append(options, "tlsAllowInvalidHostnames=true")
		}
	}
	if l.ca != "" {
		options = append(options, "tlsCAFile="+percentEncode(o.RootsFile))
	}

	arguments := []string{"--nodb", "--eval", mongoConnect}
	if !slices.ContainsFunc(o.Arguments, isMongoScript) {
		arguments = append(arguments, "--shell")
	}
	url := address + "/?" + strings.Join(options, "&")
	return Invocation{arguments, map[string]string{"RADIAL_MONGODB_URL": url, "RADIAL_MONGODB_DATABASE": l.Database}}
}

// isMongoScript reports whether an argument gives mongosh something to run in place of its prompt.
func isMongoScript(argument string) bool {
	return !strings.HasPrefix(argument, "-") || strings.HasPrefix(argument, "--eval") || strings.HasPrefix(argument, "--file")
}

func (l Login) invokeRedis(o InvocationOptions) Invocation {
	host, port := l.endpoint(o)
	arguments := []string{"-h", host, "-p", port, "-n", cmp.Or(l.Database, "0")}
	if l.username != "" && l.username != "default" {
		arguments = append(arguments, "--user", l.username)
	}

	switch name, _ := l.Address(); l.tls {
	case "require":
		arguments = append(arguments, "--tls", "--sni", name, "--insecure")
	case "verify-ca", "verify-full":
		arguments = append(arguments, "--tls", "--sni", name, "--cacert", o.RootsFile)
	}
	return Invocation{arguments, map[string]string{"REDISCLI_AUTH": l.password}}
}
