package abandonment

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode"
)

// Address says how clients reach data outside the cluster. It has only hashes, because a recipe may return any value as a secret.
type Address struct {
	// Recipe is the path of the recipe that has returned it.
	Recipe string `json:"recipe,omitempty"`
	// Hosts are the servers, and Names the databases, buckets or queues on them.
	Hosts []string `json:"hosts,omitempty"`
	Names []string `json:"names,omitempty"`
}

var (
	hostKeys = []string{"host", "hostname", "server", "endpoint", "address", "fqdn", "url", "uri", "connectionstring"}
	nameKeys = []string{"database", "bucket", "bucketname", "container", "containername", "queue", "topic", "table"}
)

// AddressIn reads an address from the values and the secrets of a recipe.
func AddressIn(recipe string, values map[string]any) Address {
	a := Address{Recipe: recipe}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		text, _ := values[key].(string)
		switch key = strings.ToLower(key); {
		case text == "":
		case slices.Contains(nameKeys, key):
			a.Names = append(a.Names, hashOf(text))
		case slices.Contains(hostKeys, key) && hostIn(text) != "":
			a.Hosts = append(a.Hosts, hashOf(hostIn(text)))
		}
	}
	return a
}

// hostIn returns the host of a URL or of "host:port". It is empty for a Service, whose name passes from one recipe to the next.
func hostIn(text string) string {
	if !strings.Contains(text, "://") {
		text = "//" + text
	}
	u, err := url.Parse(text)
	if err != nil || strings.Contains(u.Hostname()+".", ".svc.") || strings.ContainsFunc(u.Hostname(), isSeparator) {
		return ""
	}
	return u.Hostname()
}

func isSeparator(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_", r)
}

func hashOf(word string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.ToLower(word))))
}

// FoundIn reports whether a text names the server, and whether it names this very data on it.
func (a Address) FoundIn(text string) (server, data bool) {
	var host, name bool
	for word := range strings.FieldsFuncSeq(text, isSeparator) {
		hash := hashOf(word)
		host, name = host || slices.Contains(a.Hosts, hash), name || slices.Contains(a.Names, hash)
	}

	if len(a.Hosts) == 0 { // A name alone may be any word.
		return name, false
	}
	return host, host && (name || len(a.Names) == 0)
}
