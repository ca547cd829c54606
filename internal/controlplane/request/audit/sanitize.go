package audit

import (
	"net/netip"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/radial-project/radial/internal/core"
)

// These are the maximum lengths of a record's strings, in bytes.
const (
	maxID     = 1024
	maxReason = 768
	maxName   = 320 // a principal or an action
	maxField  = 64  // every other string
)

// sanitize returns the record with every string truncated and safe to store.
func (r Record) sanitize() Record {
	r.ID, r.Reason, r.Principal = sanitizeText(r.ID, maxID), sanitizeText(r.Reason, maxReason), sanitizeText(r.Principal, maxName)
	for _, text := range []*string{&r.Request, &r.Authentication, &r.Source, &r.Verb, &r.Method} {
		*text = sanitizeText(*text, maxField)
	}
	return r
}

// sanitizeText returns at most limit bytes of valid UTF-8. It replaces control
// characters: PostgreSQL would refuse a whole batch for one NUL, and a terminal
// would obey an escape sequence.
func sanitizeText(text string, limit int) string {
	text = strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return utf8.RuneError
		}
		return c
	}, text[:min(len(text), limit+1)])
	if len(text) <= limit {
		return text
	}
	return core.Truncate(text, limit-len(core.Ellipsis))
}

// callerKey returns the caller that a principal's requests count against. The ServiceAccounts of one namespace
// are one caller, because the namespace's administrators can create any number of them.
func callerKey(principal string) string {
	if namespace, _, ok := strings.Cut(principal, "/"); ok && strings.HasPrefix(principal, "serviceAccount:") {
		return namespace + "/*"
	}
	return principal
}

// sourceNetwork returns an IPv4 address unchanged. For an IPv6 address it returns the /64 prefix, because one
// machine may use all of it.
func sourceNetwork(source string) string {
	address, err := netip.ParseAddr(source)
	if err != nil || address.Unmap().Is4() {
		return source
	}
	return netip.PrefixFrom(address, 64).Masked().String()
}
