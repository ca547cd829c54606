package audit

import (
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"
)

// The greatest lengths of a record's texts, in bytes.
const (
	maxID     = 1024
	maxReason = 768
	maxName   = 320 // a principal or an action
	maxWord   = 64  // every other text
)

// truncated returns the record with every text made safe to store.
func (r Record) truncated() Record {
	r.ID, r.Reason, r.Principal = truncate(r.ID, maxID), truncate(r.Reason, maxReason), truncate(r.Principal, maxName)
	for _, text := range []*string{&r.Request, &r.Authentication, &r.Source, &r.Verb, &r.Method} {
		*text = truncate(*text, maxWord)
	}
	return r
}

// truncate returns at most limit bytes of valid UTF-8. It replaces control
// characters: PostgreSQL would refuse a whole batch for one NUL, and a terminal
// would obey an escape sequence.
func truncate(text string, limit int) string {
	const ellipsis = "…"
	text = strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return utf8.RuneError
		}
		return c
	}, text[:min(len(text), limit+1)])
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit-len(ellipsis)], "") + ellipsis
}

// Caller names the party that a principal's requests count against. The
// ServiceAccounts of one namespace are one caller, because whoever controls the
// namespace can create any number of them.
func Caller(principal string) string {
	if namespace, _, ok := strings.Cut(principal, "/"); ok && strings.HasPrefix(principal, "serviceAccount:") {
		return namespace + "/*"
	}
	return principal
}

// network returns an IPv4 address as it is, and the /64 of an IPv6 address, all
// of which one machine may use.
func network(source string) string {
	address, err := netip.ParseAddr(source)
	if err != nil || address.Unmap().Is4() {
		return source
	}
	return netip.PrefixFrom(address, 64).Masked().String()
}
