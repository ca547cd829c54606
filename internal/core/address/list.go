package address

import (
	"cmp"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file reads a value that is a list of addresses, such as a:1,b:2 or mongodb://a,b/shop.

var (
	// listItem matches an address without credentials. Its groups are the scheme, the host, the port, the path and the separator.
	listItem = lazyregexp.New(
		`^(?:jdbc:)?([a-zA-Z][a-zA-Z0-9+]*://)?([a-zA-Z0-9][\w.-]*|\[[0-9a-fA-F:]+\])(:\d{1,5})?(/[\w./-]*)?(?:$|\?|([\s,;]+))`)
	// hostListName matches the end of a name under which the items of a list need no ports, if the name is that of a host.
	hostListName = lazyregexp.New(`(?i)(?:[^s]s|host)$`)
)

// listItems returns the addresses of a value that has several. The list ends before the first part that is not plainly an address,
// because that part and all after it may belong to a password.
func listItems(s Setting) (all []mention) {
	if len(s.Value) > maxValue || !strings.ContainsAny(s.Value, ", ;") {
		return nil
	}

	// scheme is that of the URL whose hosts are being read.
	var scheme, lastPort, lastPath, separator string
	for text := withoutUser(strings.TrimSpace(s.Value)); ; {
		m := listItem().FindStringSubmatch(text)
		if m == nil {
			break
		}

		ownScheme := m[1]
		host, port := m[2], m[3]
		isSetApart := len(all) == 0 || strings.Contains(separator, ",") || strings.Contains(host, ".")
		needsNoPort := (scheme != "" && lastPort == "") || (namesHost(s.Name) && hostListName().MatchString(s.Name))
		isHost := lastPath == "" && (port != "" || (isSetApart && needsNoPort))
		if ownScheme == "" && !isHost {
			break
		}

		scheme = cmp.Or(ownScheme, scheme)
		item := Setting{Name: s.Name, Value: scheme + host + port}
		all = append(all, mention{Setting: item, isItem: true, beside: func() []Setting { return nil }})

		lastPort, lastPath = port, m[4]
		text, separator = text[len(m[0]):], m[5]
		if separator == "" {
			break
		}
		if separator != "," {
			scheme = ""
		}
	}

	if len(all) < 2 {
		return nil
	}
	return all
}

// withoutUser removes the user and the password from a URL. It returns "" if it is not clear where they end.
func withoutUser(text string) string {
	at := strings.LastIndex(text, "@")
	if at < 0 {
		return text
	}

	scheme, user, isURL := strings.Cut(text[:at], "://")
	if !isURL || strings.ContainsAny(scheme+user, "/?#;, \t\n") {
		return ""
	}
	return scheme + "://" + text[at+1:]
}
