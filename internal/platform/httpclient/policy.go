package httpclient

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// AllowFlag is the name of the server flag that configures its [Policy].
const AllowFlag = "allow-private-addresses"

const allowHint = "--" + AllowFlag + " (chart value server.allowPrivateAddresses)"

// Policy decides which addresses may be reached on behalf of users. The zero
// value allows public addresses only.
type Policy struct{ rules []rule }

// rule allows either a network or host names, on one port or, without one, on all.
type rule struct {
	network netip.Prefix
	host    string
	port    string
}

// ParsePolicy returns a policy that allows public addresses and the entries. An
// entry is a CIDR range, or one of these with an optional port: an IP address, a
// host name, "*.domain", or "*" for every host. Link-local and metadata addresses
// are allowed only by an address or range that covers nothing else.
func ParsePolicy(entries []string) (*Policy, error) {
	p := &Policy{}
	for _, entry := range entries {
		r, ok := parseRule(entry)
		if !ok {
			return nil, fmt.Errorf("invalid value %q: specify a host, *.domain or an IP address, "+
				"each with an optional port, or a range such as 10.1.0.0/16", entry)
		}
		p.rules = append(p.rules, r)
	}
	return p, nil
}

// WithHosts returns a policy that also allows the hosts that the operator named in
// another setting. Wildcards, ranges and invalid entries name no host and add nothing.
func (p *Policy) WithHosts(hosts []string) *Policy {
	wider := &Policy{rules: slices.Clone(p.rules)}
	for _, host := range hosts {
		if r, ok := parseRule(host); ok && !strings.ContainsAny(host, "*/") {
			wider.rules = append(wider.rules, r)
		}
	}
	return wider
}

var hostPattern = lazyregexp.New(`^(\*|[a-z0-9_-]+)(\.[a-z0-9_-]+)*$`)

func parseRule(entry string) (rule, bool) {
	entry = strings.TrimSpace(entry)
	if network, err := netip.ParsePrefix(entry); err == nil {
		return rule{network: network.Masked()}, true
	}
	var r rule
	if host, port, err := net.SplitHostPort(entry); err == nil {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return rule{}, false
		}
		entry, r.port = host, strconv.FormatUint(n, 10)
	}
	if ip, err := netip.ParseAddr(strings.Trim(entry, "[]")); err == nil {
		ip = canonicalIP(ip)
		r.network = netip.PrefixFrom(ip, ip.BitLen())
		return r, true
	}
	r.host = canonicalHost(entry)
	return r, hostPattern().MatchString(r.host)
}

func (r rule) allowsPort(port string) bool { return r.port == "" || r.port == port }

// allowsName reports whether the operator allowed a host by its name.
func (p *Policy) allowsName(host, port string) bool {
	host = canonicalHost(host)
	// The zone of an IPv6 address is free text, which could end like a domain.
	isName := hostPattern().MatchString(host)
	return slices.ContainsFunc(p.rules, func(r rule) bool {
		suffix, wildcard := strings.CutPrefix(r.host, "*")
		matches := r.host == host || wildcard && strings.HasSuffix(host, suffix)
		return r.allowsPort(port) && (r.host == "*" || isName && matches)
	})
}

// check refuses ip, which host resolved to, unless it is public or allowed. The
// error leaves ip out, so that users cannot read the server's DNS through it.
func (p *Policy) check(host, port string, ip netip.Addr) error {
	ip = canonicalIP(ip)
	metadata, isMetadata := findRange(metadataRanges, ip)
	for _, r := range p.rules {
		if r.allowsPort(port) && r.network.Contains(ip) && (!isMetadata || r.network.Bits() >= metadata.Bits()) {
			return nil
		}
	}
	kind, entry := "private or reserved", "it"
	switch {
	case isMetadata:
		kind, entry = "link-local or cloud metadata", "its IP address"
	case isPublic(ip), p.allowsName(host, port):
		return nil
	case ip.IsLoopback():
		kind = "loopback"
	}
	return refuse("%.260q is a %s address, which the server does not connect to for users: ask an administrator to add %s to %s",
		net.JoinHostPort(host, port), kind, entry, allowHint)
}

var (
	// metadataRanges are the link-local ranges and the other addresses at which
	// clouds hand out the credentials of a machine.
	metadataRanges = ranges("169.254.0.0/16", "fe80::/10", "168.63.129.16/32", "100.100.100.200/32",
		"192.0.0.192/32", "fd00:ec2::/32", "fd20:ce::254/128")
	// reservedRanges are not routed on the internet, so clusters may use them.
	reservedRanges = ranges("0.0.0.0/8", "100.64.0.0/10", "192.0.0.0/24", "192.0.2.0/24", "198.18.0.0/15",
		"198.51.100.0/24", "203.0.113.0/24", "240.0.0.0/4", "2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20")
	globalIPv6 = netip.MustParsePrefix("2000::/3")
	nat64      = netip.MustParsePrefix("64:ff9b::/96")
)

func isPublic(ip netip.Addr) bool {
	_, reserved := findRange(reservedRanges, ip)
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && !reserved && (ip.Is4() || globalIPv6.Contains(ip))
}

// canonicalIP drops the zone and unwraps an IPv4 address that is written as IPv6.
func canonicalIP(ip netip.Addr) netip.Addr {
	ip = ip.WithZone("").Unmap()
	if nat64.Contains(ip) {
		return netip.AddrFrom4([4]byte(ip.AsSlice()[12:]))
	}
	return ip
}

func canonicalHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ".")) }

func findRange(networks []netip.Prefix, ip netip.Addr) (netip.Prefix, bool) {
	for _, network := range networks {
		if network.Contains(ip) {
			return network, true
		}
	}
	return netip.Prefix{}, false
}

func ranges(texts ...string) []netip.Prefix {
	networks := make([]netip.Prefix, len(texts))
	for i, text := range texts {
		networks[i] = netip.MustParsePrefix(text)
	}
	return networks
}
