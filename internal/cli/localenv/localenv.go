// Package localenv rewrites the addresses of a cluster in a workload's variables to ports of the user's machine. It does
// no I/O, and its results quote no value of a variable other than host names.
package localenv

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

const loopback = "127.0.0.1"

var (
	word = lazyregexp.New(`[A-Za-z0-9][-A-Za-z0-9.]*`)
	// adjacentPort follows a host. The connection strings of SQL Server have a comma before it.
	adjacentPort = lazyregexp.New(`^[:,]([0-9]{1,5})\b`)
	// mongoURL captures all up to the end of the first host, the database and the options.
	mongoURL    = lazyregexp.New(`^(mongodb://(?:[^/]*@)?[^,/?]+)[^/?]*/?([^?]*)\??(.*)$`)
	portSetting = lazyregexp.New(`(?i)(?:^|[;&?\s])port\s*=\s*([0-9]{1,5})\b`)
	// hostSetting precedes a host in a connection string.
	hostSetting = lazyregexp.New(`(?i)\b(host|server|source|address)\s*=\s*(tcp:)?$`)

	// listSuffixes end the names of the variables that hold several addresses, separated by commas or as JSON.
	listSuffixes = []string{"HOSTS", "HOSTNAMES", "SERVERS", "BROKERS", "NODES", "ADDRESSES", "ENDPOINTS", "URLS"}
	// hostSuffixes end the names of the variables that hold only a host, and addressSuffixes of those that may begin with one.
	hostSuffixes    = []string{"HOST", "HOSTNAME", "SERVER"}
	addressSuffixes = []string{"HOST", "HOSTNAME", "SERVER", "CONNECTIONSTRING", "ADDRESS", "ADDR", "ENDPOINT"}
	schemePorts     = map[string]int{"http": 80, "ws": 80, "https": 443, "wss": 443}
)

// Host is the Service that a host name may mean, or one pod behind it.
type Host struct {
	Pod, Service, Namespace string
	// Certain is true if the name has ".svc", so that it cannot mean anything outside the cluster.
	Certain bool
}

// ParseHost returns the Service that a name would mean for a pod in a namespace, and false if it cannot mean any.
func ParseHost(name, namespace string) (Host, bool) {
	short, certain := strings.CutSuffix(strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(name), "."), ".cluster.local"), ".svc")
	labels := strings.Split(short, ".")
	if slices.ContainsFunc(labels, func(label string) bool { return len(validation.IsDNS1123Label(label)) > 0 }) {
		return Host{}, false
	}
	switch n := len(labels); {
	case n == 1 && !certain && short != "localhost":
		return Host{Service: short, Namespace: namespace}, true
	case n == 2:
		return Host{Service: labels[0], Namespace: labels[1], Certain: certain}, true
	case n == 3 && certain:
		return Host{Pod: labels[0], Service: labels[1], Namespace: labels[2], Certain: true}, true
	}
	return Host{}, false
}

// mention is a host in a value.
type mention struct {
	Host
	start, end int
	// bare means that the host is an entry of a list and has no port, so that the program must know the port by itself.
	bare bool
}

func hasSuffix(name string, suffixes []string) bool {
	return slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(strings.ToUpper(name), suffix) })
}

// mentions finds the hosts in a variable. A short name counts only where a host must be, because a user, a password or a
// database may have the same name.
func mentions(name, value, namespace string) (all []mention) {
	hostAt := -1
	if i := strings.Index(value, "://"); i >= 0 {
		hostAt = max(i+len("://"), strings.LastIndexByte(value, '@')+1)
	} else if hasSuffix(name, addressSuffixes) {
		hostAt = 0
	}
	for _, span := range word().FindAllStringIndex(value, -1) {
		rest := value[span[1]:]
		isHost := span[0] == hostAt && (rest == "" || adjacentPort().MatchString(rest) || hostAt > 0 && strings.ContainsAny(rest[:1], "/?#"))
		listed, bare := inList(name, value[:span[0]], rest)
		if host, ok := ParseHost(value[span[0]:span[1]], namespace); ok && (host.Certain || isHost || listed || followsSetting(value, span[0])) {
			all = append(all, mention{host, span[0], span[1], bare})
		}
	}
	return all
}

// followsSetting reports whether a position in a connection string is that of its host.
func followsSetting(value string, at int) bool {
	const longestSetting = 24
	return hostSetting().MatchString(value[max(at-longestSetting, 0):at])
}

// inList reports whether the word between two texts is the host of an entry in a list of addresses, and whether it is the whole entry.
func inList(name, before, after string) (listed, bare bool) {
	if !hasSuffix(name, listSuffixes) || strings.HasPrefix(after, `":`) { // The key of a JSON object is no host.
		return false, false
	}
	ends, hasPort := after == "" || strings.ContainsAny(after[:1], `", `), adjacentPort().MatchString(after)
	if before == "" || strings.ContainsAny(before[len(before)-1:], `", `) {
		return ends || hasPort, ends && !hasPort
	}
	entry, _, _ := strings.Cut(after, ",")
	inURL := strings.HasSuffix(before, "://") || strings.HasSuffix(before, "@")
	return inURL && !strings.Contains(entry, "@") && (ends || hasPort || after[0] == '/'), false
}

// Bare returns the names of the variables that have a host without a port, also in no other variable. They lead to it only if its ports
// keep their numbers.
func Bare(variables map[string]string, namespace string, host Host) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		isBare := func(m mention) bool {
			isAlone := m.end-m.start == len(variables[name]) && len(portsOf(variables, name)) == 0
			return m.Host == host && (m.bare || isAlone)
		}
		if slices.ContainsFunc(mentions(name, variables[name], namespace), isBare) {
			names = append(names, name)
		}
	}
	return names
}

// Hosts returns the Services that the variables of a pod in a namespace may mean. One may appear with several spellings.
func Hosts(variables map[string]string, namespace string) (all []Host) {
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		for _, m := range mentions(name, variables[name], namespace) {
			if !slices.Contains(all, m.Host) {
				all = append(all, m.Host)
			}
		}
	}
	return all
}

// Ports holds the ports of 127.0.0.1 by the host and the port that they are forwarded to.
type Ports map[Host]map[int]int

// Addresses holds for a host the local address at which all its ports are forwarded with their own numbers.
type Addresses map[Host]string

// Rewrite returns the variables with local addresses in place of the forwarded ones. unclear names those that have such a
// host with a port that is not known or not forwarded. Their addresses stay as they are.
func Rewrite(variables map[string]string, namespace string, ports Ports, addresses Addresses,
) (rewritten map[string]string, unclear []string) {
	rewritten = maps.Clone(variables)
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		value, ok := variables[name], true
		found := slices.DeleteFunc(mentions(name, value, namespace), func(m mention) bool { return ports[m.Host] == nil })
		switch {
		case len(found) == 1 && !found[0].bare && found[0].end-found[0].start == len(value):
			rewritten[name], ok = rewriteHost(variables, rewritten, name, ports[found[0].Host])
			if address := addresses[found[0].Host]; address != "" && len(portsOf(variables, name)) == 0 {
				rewritten[name], ok = address, true
			}
		case len(found) > 0:
			rewritten[name], ok = rewriteText(value, found, ports, addresses)
		}
		if !ok {
			unclear = append(unclear, name)
		}
	}
	return rewritten, unclear
}

// portsOf returns the names of the ports that belong to a variable with only a host, such as DB_PORT and DB_ADMINPORT for DB_HOST. Each
// maps to true if that is its own host, and to false if it only shares the port, as DB_READHOST does. Case does not matter.
func portsOf(variables map[string]string, name string) map[string]bool {
	name = strings.ToUpper(name)
	prefix, primary := name[:strings.LastIndexByte(name, '_')+1], false
	for other, text := range variables {
		for _, suffix := range hostSuffixes {
			if own, cut := strings.CutSuffix(name, suffix); cut && text != "" && strings.EqualFold(other, own+"PORT") {
				prefix, primary = own, true
			}
		}
	}

	ports := map[string]bool{}
	for other := range variables {
		rest, near := strings.CutPrefix(strings.ToUpper(other), prefix)
		if near && strings.HasSuffix(rest, "PORT") && !strings.Contains(rest, "_") && (primary || prefix != "") {
			ports[other] = primary
		}
	}
	return ports
}

// rewriteHost rewrites the ports that belong to a variable with only a host, and returns its own value. A host that shares the ports
// of another thus leads to the same server.
func rewriteHost(variables, rewritten map[string]string, name string, local map[int]int) (value string, ok bool) {
	for other, primary := range portsOf(variables, name) {
		port, _ := strconv.Atoi(variables[other]) // Zero is never forwarded.
		if local[port] == 0 {
			continue
		}
		ok = true
		if primary || rewritten[other] == variables[other] {
			rewritten[other] = strconv.Itoa(local[port])
		}
	}
	if !ok {
		return variables[name], false
	}
	return loopback, true
}

// rewriteText rewrites a URL or a connection string.
func rewriteText(value string, found []mention, ports Ports, addresses Addresses) (string, bool) {
	type edit struct {
		start, end int
		text       string
	}
	var edits []edit
	setting := portSetting().FindStringSubmatchIndex(value)
	for _, m := range found {
		local, port, end := ports[m.Host], 0, m.end
		if m.bare && addresses[m.Host] != "" {
			edits = append(edits, edit{m.start, m.end, addresses[m.Host]})
			continue
		}
		scheme, isURL := schemeBefore(value[:m.start])
		address := loopback + ":"
		switch adjacent := adjacentPort().FindStringSubmatch(value[m.end:]); {
		case adjacent != nil:
			port, _ = strconv.Atoi(adjacent[1])
			address, end = loopback+adjacent[0][:1], m.end+len(adjacent[0])
		case setting != nil && len(found) == 1 && (setting[3] <= m.start || setting[2] >= m.end):
			port, _ = strconv.Atoi(value[setting[2]:setting[3]])
			edits = append(edits, edit{m.start, m.end, loopback})
			address, m.start, end = "", setting[2], setting[3]
		case isURL && !m.bare && schemePorts[strings.ToLower(scheme)] != 0:
			port = schemePorts[strings.ToLower(scheme)]
		case isURL && !m.bare && len(local) == 1:
			port = slices.Collect(maps.Keys(local))[0]
		}
		if local[port] == 0 || len(edits) > 0 && address != "" && edits[len(edits)-1].end > m.start {
			return value, false
		}
		edits = append(edits, edit{m.start, end, address + strconv.Itoa(local[port])})
	}
	slices.SortFunc(edits, func(a, b edit) int { return b.start - a.start })
	for _, e := range edits {
		value = value[:e.start] + e.text + value[e.end:]
	}
	return connectDirectly(value), true
}

// schemeBefore returns the scheme of the last URL that begins in a text.
func schemeBefore(text string) (scheme string, isURL bool) {
	i := strings.LastIndex(text, "://")
	if i < 0 {
		return "", false
	}
	return text[strings.LastIndexAny(text[:i], `", `)+1 : i], true
}

// connectDirectly limits a MongoDB URL to its first host. A client would otherwise learn the members' names in the cluster
// from the replica set, and use those.
func connectDirectly(value string) string {
	parts := mongoURL().FindStringSubmatch(value)
	if parts == nil {
		return value
	}
	options := slices.DeleteFunc(strings.Split(parts[3], "&"), func(option string) bool {
		return option == "" || strings.HasPrefix(option, "replicaSet=") || strings.HasPrefix(option, "directConnection=")
	})
	return parts[1] + "/" + parts[2] + "?" + strings.Join(append(options, "directConnection=true"), "&")
}
