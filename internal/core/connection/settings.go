package connection

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Settings holds connection data under standard names in lower case.
type Settings map[string]string

// standardNames maps the names that drivers and charts use, without their punctuation, to the standard ones.
var standardNames = map[string]string{
	"server": "host", "hostname": "host", "datasource": "host",
	"user": "username", "userid": "username", "uid": "username", "pwd": "password",
	"dbname": "database", "db": "database", "databasename": "database", "initialcatalog": "database", "defaultdatabase": "database",
	"ssl": "tls", "usessl": "tls", "cacertificate": "ca", "cacert": "ca", "cacrt": "ca", "sslrootcert": "ca", "sslca": "ca",
}

var punctuation = strings.NewReplacer(" ", "", "-", "", "_", "", ".", "")

// Set ignores an empty value, and the path of a certificate, which only the application has. A standard name precedes its synonyms.
func (s Settings) Set(name, value string) {
	name = strings.ToLower(punctuation.Replace(name))
	standard := cmp.Or(standardNames[name], name)
	isPath := standard == "ca" && !strings.Contains(value, "-----BEGIN")
	if value != "" && !isPath && (name == standard || s[standard] == "") {
		s[standard] = value
	}
}

var (
	// Unlike net/url, urlPattern accepts several hosts, and the characters that drivers tolerate in a password.
	urlPattern = lazyregexp.New(`^(?:jdbc:)?([\w+]+)://(?:([^:/?]*)(?::([^/]*))?@)?([^/?@]*)(?:/([^?]*))?(?:\?(.*))?$`)
	// dsnPattern is the format of Go's driver for MySQL, with the same groups.
	dsnPattern  = lazyregexp.New(`^()([^:]*)(?::(.*))?@tcp\((.*)\)/([^?]*)(?:\?(.*))?$`)
	adoPattern  = lazyregexp.New(`([\w ]+)=\s*("(?:[^"]|"")*"|'(?:[^']|'')*'|[^;]*)`)
	pairPattern = lazyregexp.New(`(\w+)\s*=\s*(?:'((?:[^'\\]|\\.)*)'|(\S*))`)
	escape      = lazyregexp.New(`\\(.)`)
	// These recognize the formats of ADO.NET and StackExchange.Redis by their first item.
	adoStart  = lazyregexp.New(`^[\w ]+=[^=;]*;`)
	listStart = lazyregexp.New(`^[\w.:\[\]-]+(,|$)`)
)

// ParseAddress reads a URL, or a connection string of ADO.NET, libpq, StackExchange.Redis or Go's driver for MySQL.
func ParseAddress(text string) Settings {
	s := Settings{}
	switch {
	case urlPattern().MatchString(text):
		s.setParts(urlPattern().FindStringSubmatch(text), unescape)
	case dsnPattern().MatchString(text):
		s.setParts(dsnPattern().FindStringSubmatch(text), func(part string) string { return part })
		s["scheme"] = "mysql"
	case adoStart().MatchString(text):
		for _, m := range adoPattern().FindAllStringSubmatch(text, -1) {
			s.Set(m[1], unquote(strings.TrimSpace(m[2])))
		}
	case listStart().MatchString(text):
		for item := range strings.SplitSeq("host="+text, ",") {
			name, value, _ := strings.Cut(item, "=")
			s.Set(name, value)
		}
	default:
		for _, m := range pairPattern().FindAllStringSubmatch(text, -1) {
			s.Set(m[1], escape().ReplaceAllString(m[2]+m[3], "$1"))
		}
	}
	return s
}

// setParts sets the groups of urlPattern, and the parameters in its query.
func (s Settings) setParts(groups []string, decode func(string) string) {
	for i, name := range []string{"scheme", "username", "password", "host", "database"} {
		s.Set(name, decode(groups[i+1]))
	}
	for parameter := range strings.SplitSeq(groups[6], "&") {
		name, value, _ := strings.Cut(parameter, "=")
		s.Set(name, unescape(value))
	}
	s["query"] = groups[6]
}

// unescape takes a text that is not percent-encoded as it is.
func unescape(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

func unquote(value string) string {
	for _, quote := range []string{`"`, `'`} {
		if len(value) > 1 && strings.HasPrefix(value, quote) && strings.HasSuffix(value, quote) {
			return strings.ReplaceAll(value[1:len(value)-1], quote+quote, quote)
		}
	}
	return value
}
