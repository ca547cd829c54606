package template

import (
	"cmp"
	"net/url"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/engine/extensionid"
)

// resolveURI implements uri(). Its result is normalized as in .NET: see RFC 3986, sections 6.2.2 and 6.2.3.
func resolveURI(base, relative string) (any, error) {
	b, err := url.Parse(normalizeEscapes(base))
	if err != nil || !b.IsAbs() {
		return nil, failf("argument 1 is not an absolute URI")
	}
	r, err := url.Parse(normalizeEscapes(relative))
	if err != nil {
		return nil, failf("argument 2 is not a URI")
	}
	u := b.ResolveReference(r)
	if u.Host = strings.ToLower(u.Host); u.Host != "" {
		u.Path = cmp.Or(u.Path, "/")
	}
	if port, ok := defaultPorts[u.Scheme]; ok {
		u.Host = strings.TrimSuffix(u.Host, ":"+strconv.FormatInt(port, 10))
	}
	return u.String(), nil
}

// normalizeEscapes escapes the bytes that a URI cannot contain, and unescapes those that never need it. A backslash in
// the path becomes a slash.
func normalizeEscapes(uri string) string {
	var b strings.Builder
	inPath := true
	for i := 0; i < len(uri); i++ {
		c := uri[i]
		inPath = inPath && c != '?' && c != '#'
		escaped, isEscape := hexAfter(uri[i:], "%", 2)
		switch {
		case isEscape && extensionid.IsUnreserved(byte(escaped)):
			b.WriteByte(byte(escaped))
			i += 2
		case c == '\\' && inPath:
			b.WriteByte('/')
		case isEscape || strings.IndexByte(":/?#[]@!$&'()*+,;=", c) >= 0:
			b.WriteByte(c)
		default:
			b.WriteString(extensionid.Escape(uri[i : i+1]))
		}
	}
	return b.String()
}

// decodeURIComponent decodes as a form is decoded: + is a space, and a % that starts no escape is itself.
func decodeURIComponent(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if c, ok := hexAfter(s[i:], "%", 2); ok {
			b.WriteByte(byte(c))
			i += 2
		} else if c, ok := hexAfter(s[i:], "%u", 4); ok {
			b.WriteRune(c)
			i += 5
		} else if s[i] == '+' {
			b.WriteByte(' ')
		} else {
			b.WriteByte(s[i])
		}
	}
	return b.String()
}

// hexAfter reads a number of hexadecimal digits that follow a prefix at the start of s.
func hexAfter(s, prefix string, digits int) (rune, bool) {
	rest, ok := strings.CutPrefix(s, prefix)
	if !ok || len(rest) < digits {
		return 0, false
	}
	n, err := strconv.ParseUint(rest[:digits], 16, 16)
	return rune(n), err == nil
}

var defaultPorts = map[string]int64{"http": 80, "https": 443, "ftp": 21, "ws": 80, "wss": 443}

// parseURI returns the components of a URI.
func parseURI(_ *evaluator, s string) (any, error) {
	u, err := url.Parse(s)
	if err != nil || !u.IsAbs() || u.Host == "" {
		return nil, failf("the string is not an absolute URI")
	}
	o := objectOf("scheme", strings.ToLower(u.Scheme), "host", strings.ToLower(u.Hostname()))
	port := defaultPorts[strings.ToLower(u.Scheme)]
	if u.Port() != "" {
		if port, err = strconv.ParseInt(u.Port(), 10, 64); err != nil || port > 65535 {
			return nil, failf("the port of the URI is not a number up to 65535")
		}
	}
	if port != 0 {
		o.Set("port", port)
	}
	o.Set("path", cmp.Or(u.EscapedPath(), "/"))
	query := ""
	if u.RawQuery != "" {
		query = "?" + u.RawQuery
	}
	o.Set("query", query)
	return o, nil
}

// buildURI is the inverse of parseURI. It omits the default port of the scheme.
func buildURI(_ *evaluator, o *orderedMap) (any, error) {
	text := map[string]string{}
	for _, k := range []string{"scheme", "host", "path", "query"} {
		v, ok := o.Get(k)
		if !ok || v == nil {
			continue
		}
		s, ok := v.(string)
		if !ok {
			return nil, failf("the part %q must be a string, got %s", k, typeName(v))
		}
		text[k] = s
	}
	if text["scheme"] == "" || text["host"] == "" {
		return nil, failf("a URI must have a scheme and a host")
	}
	host := text["host"]
	if strings.Contains(host, ":") && !strings.HasPrefix(host, "[") {
		host = "[" + host + "]"
	}
	if v, ok := o.Get("port"); ok && v != nil {
		port, ok := v.(int64)
		if !ok || port < -1 || port > 65535 {
			return nil, failf("the port must be an int up to 65535")
		}
		implied := defaultPorts[strings.ToLower(text["scheme"])]
		if port > 0 && port != implied {
			host += ":" + strconv.FormatInt(port, 10)
		}
	}
	path := "/" + strings.TrimPrefix(text["path"], "/")
	query := text["query"]
	if query != "" && !strings.HasPrefix(query, "?") {
		query = "?" + query
	}
	return strings.ToLower(text["scheme"]) + "://" + host + path + query, nil
}
