package address

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Address is the part of a connection string that is not a credential.
type Address struct {
	Scheme, Host, Database string
	Port                   int
	// Bare means that the text was only a host name, so it may be any word. Credentials means that it had more
	// than an address.
	Bare, Credentials bool
}

var (
	urlForm     = lazyregexp.New(`^(?:jdbc:)?([a-zA-Z][a-zA-Z0-9]*)(?:\+\w+)?:///?([^/?#;]*)(?:/([\w.-]*)(?:$|[?;]))?(.*)$`)
	driverForm  = lazyregexp.New(`^.*@tcp\(([^()]+)\)/([\w.-]*)[^@]*$`)
	keywordForm = lazyregexp.New(`(?i)(\w[\w ]*?)\s*=\s*('(?:\\.|[^'])*'|"[^"]*"|\{[^}]*\}|[^;\s]*)`)
	hostAndPort = lazyregexp.New(`^([a-z0-9][a-z0-9.-]{0,252}|\[[0-9a-f:]+\])(?:[:,](\d{1,5}))?(?:,.*)?$`)
	plainValue  = lazyregexp.New(`^[\w.@-]{1,128}$`)
	passwordKey = lazyregexp.New(`(?i)(password|pwd)\s*=|:[^/]*@`)
)

// networkSchemes are the schemes, besides those of a [Technology], whose URLs begin with a host and not with a bucket or a path.
var networkSchemes = []string{"http", "https", "ws", "wss", "grpc", "grpcs", "tcp", "udp", "dns", "ldap", "ldaps", "smtp", "smtps", "mqtt"}

// Parse parses a URL, a host with an optional port, a list of those, or a connection string with keywords.
// The host is empty if there is none, or if it cannot be distinguished from a password.
func Parse(text string) (a Address) {
	if text = strings.TrimSpace(text); len(text) > maxValue || strings.Contains(text, "\n") {
		return a
	}
	if ip, _ := netip.ParseAddr(text); ip.Is6() && ip.Zone() == "" { // Any other text gives the zero address.
		return Address{Host: ip.String(), Bare: true}
	}

	a.Credentials = passwordKey().MatchString(text)
	server := text
	if m := urlForm().FindStringSubmatch(text); m != nil {
		a.Scheme = strings.ToLower(m[1])
		if strings.Contains(m[4], "@") {
			return a // A password with an unescaped delimiter may have been split.
		}
		server, a.Database = m[2][strings.LastIndex(m[2], "@")+1:], m[3]
		if a.Database == "" && strings.HasPrefix(m[4], ";") {
			a.readKeywords(m[4])
		}
	} else if m := driverForm().FindStringSubmatch(text); m != nil {
		a.Scheme = "mysql"
		server, a.Database = m[1], m[2]
	} else {
		server = cmp.Or(a.readKeywords(text), text)
	}
	if m := hostAndPort().FindStringSubmatch(strings.ToLower(server)); m != nil && !strings.Contains(server, "@") {
		a.Host, a.Bare = strings.Trim(m[1], "[]."), strings.EqualFold(m[1], text)
		if m[2] != "" {
			a.Port = ParsePort(m[2])
		}
	}
	return a
}

// readKeywords takes the port and the database from pairs such as Port=1, and returns the server among them.
func (a *Address) readKeywords(text string) (server string) {
	for _, m := range keywordForm().FindAllStringSubmatch(text, -1) {
		switch strings.ToLower(m[1]) {
		case "host", "server", "data source":
			server = strings.TrimPrefix(m[2], "tcp:")
		case "port":
			a.Port = ParsePort(m[2])
		case "database", "databasename", "dbname", "initial catalog":
			a.Database = plainValue().FindString(m[2])
		}
	}
	return server
}

// ParsePort returns 0 for text that is not a port.
func ParsePort(text string) int {
	port, err := strconv.ParseUint(strings.TrimSpace(text), 10, 16)
	if err != nil {
		return 0
	}
	return int(port)
}

// local reports whether the address is in the pod itself.
func (a Address) local() bool {
	ip, err := netip.ParseAddr(a.Host)
	return a.Host == "localhost" || (err == nil && (ip.IsLoopback() || ip.IsUnspecified()))
}

// IsPlain reports whether a value is a single word that can be the name of a database or a user.
func IsPlain(value string) bool { return plainValue().MatchString(value) }
