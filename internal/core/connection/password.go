package connection

import (
	"maps"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

var (
	// passwordName matches the names of values that prove who connects, and do not say as whom or to what.
	passwordName = lazyregexp.New(`(?i)(password|passwd|pass|pwd|passphrase|secret|token|(account|api|secret|secret[-_.]?access)[-_.]?key)$`)
	// These match the password in a URL and in a list of settings. Their group is the text before it.
	passwordInURL      = lazyregexp.New(`^([\w+.:-]+://[^:/?#@;]*:)[^/?#;\s]*@`)
	passwordInSettings = lazyregexp.New(`(?i)((?:^|[;&,?\s])(?:password|pwd|accountkey)=)(?:(?:"[^"]*")+|(?:'[^']*')+|[^;&,\s]*)`)
)

// WithPasswords returns a copy of values with the newer ones. It reports false if one of those is an addition, or differs in more than
// a password, because it could then lead to another database.
func WithPasswords(values, newer map[string]any) (map[string]any, bool) {
	updated := maps.Clone(values)
	for name, value := range newer {
		if values[name] == nil || withoutPassword(name, values[name]) != withoutPassword(name, value) {
			return nil, false
		}
		updated[name] = value
	}
	return updated, true
}

func withoutPassword(name string, value any) string {
	if passwordName().MatchString(name) {
		return ""
	}
	return passwordInSettings().ReplaceAllString(passwordInURL().ReplaceAllString(Text(value), "$1@"), "$1")
}
