package provider

import (
	"regexp"
	"strings"
	"unicode"

	"github.com/radial-project/radial/internal/runtime/redact"
)

// Error messages from clouds appear in statuses and logs. Package redact removes known secrets from them, and
// these patterns match strings that look like secrets.

var (
	privateKey = regexp.MustCompile(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(-----END [A-Z ]*PRIVATE KEY-----|$)`)
	scheme     = regexp.MustCompile(`(?i)\b(bearer|basic)\s+[A-Za-z0-9._~+/=-]{8,}`)
	userinfo   = regexp.MustCompile(`://[^/\s@"']+@`)
	accessKey  = regexp.MustCompile(`\b(AKIA|ASIA|GOOG)[0-9A-Z]{12,}\b|\bey[A-Za-z0-9_-]{8,}\.[A-Za-z0-9._-]+`)
	token      = regexp.MustCompile(`[A-Za-z0-9+/_=-]{32,}`)
	// assignment matches name=value and name: value where the name suggests a secret.
	assignment = regexp.MustCompile(`(?i)\b([a-z0-9_-]*(?:authorization|token|secret|password|passwd|signature|credential|` +
		`access_?key|x-amz-[a-z-]+|x-goog-[a-z-]+))(["']?\s*[=:]\s*)("[^"]*"|'[^']*'|[^\s"'&,;]+)`)
)

// scrubObvious redacts only unmistakable secrets. It is used for messages written for project members.
func scrubObvious(text string) string {
	text = privateKey.ReplaceAllString(head(text), redact.Mark)
	text = scheme.ReplaceAllString(text, "$1 "+redact.Mark)
	text = userinfo.ReplaceAllString(text, "://"+redact.Mark+"@")
	text = accessKey.ReplaceAllString(text, redact.Mark)
	return token.ReplaceAllStringFunc(text, func(s string) string {
		if strings.ContainsFunc(s, unicode.IsUpper) && strings.ContainsFunc(s, unicode.IsLower) && strings.ContainsFunc(s, unicode.IsDigit) {
			return redact.Mark
		}
		return s
	})
}

// scrub also redacts possible secrets. It is used for all other messages.
func scrub(text string) string {
	return scrubObvious(assignment.ReplaceAllString(head(text), "${1}${2}"+redact.Mark))
}

// head returns the start of a message, to limit the cost of matching a very long one.
func head(text string) string { return text[:min(len(text), 16<<10)] }
