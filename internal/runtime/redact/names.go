package redact

import (
	"slices"
	"strings"
)

// maxNameSearches limits how often the redaction of one text searches the public names. Further matches are redacted.
const maxNameSearches = 1000

// publicNames decides which matches of one text stay readable. A gap in a known name would also tell which word is hidden.
type publicNames struct {
	texts    []string
	searches int
}

// explain reports whether a match is in a text only because a public name is.
func (p *publicNames) explain(text string, m match) bool {
	if p.searches++; p.searches > maxNameSearches {
		return false
	}
	switch m.kind {
	case fragment:
		part := text[m.start:m.end]
		if strings.ContainsAny(part[len(part)-1:], ":./,-") { // A sentence, an address and a name may go on alike after a name.
			part = part[:len(part)-1]
		}
		return slices.ContainsFunc(p.texts, func(public string) bool { return strings.Contains(public, part) })
	case wholeMasked:
		return p.have(widen(text, m, isAlphanumeric))
	}
	// A weak secret is hidden wherever it stands alone, and a strong one also in a name, which may have been computed from it.
	secret, name := text[m.start:m.end], widen(text, m, func(c byte) bool { return isAlphanumeric(c) || c == '-' })
	return IsWord(secret) && name != secret && p.have(name)
}

// have reports whether a public text has the given words as a whole.
func (p *publicNames) have(words string) bool {
	return slices.ContainsFunc(p.texts, func(public string) bool {
		for from := 0; ; {
			i := strings.Index(public[from:], words)
			if i < 0 {
				return false
			}
			at := match{start: from + i, end: from + i + len(words)}
			if (at.start == 0 || !isAlphanumeric(public[at.start-1])) && !isAlphanumeric(public[min(at.end, len(public)-1)]) {
				return true
			}
			from = at.start + 1
		}
	})
}

// widen returns a match together with the adjacent bytes that belong to the same name.
func widen(text string, m match, belongs func(byte) bool) string {
	const maxName = 256
	start, end := m.start, m.end
	for start > max(m.start-maxName, 0) && belongs(text[start-1]) {
		start--
	}
	for end < min(m.end+maxName, len(text)) && belongs(text[end]) {
		end++
	}
	return text[start:end]
}

func isAlphanumeric(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9'
}
