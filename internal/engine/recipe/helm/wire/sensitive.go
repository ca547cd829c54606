package wire

import "github.com/radial-project/radial/internal/core/lazyregexp"

var (
	secretName    = lazyregexp.New(`(?i)pass(word|wd|phrase)?|pwd|secret|token|credential|key|cookie|dsn|connection_?string`)
	referenceName = lazyregexp.New(`(?i)^existing|(name|ref|path|file|policy|(password|secret|token)keys?)$`)
	accessKey     = lazyregexp.New(`(?i)^secret_?key$`)
)

// MayHoldSecret reports whether the name of a value suggests a secret or a reference to one. Charts do not declare their secrets.
func MayHoldSecret(name string) bool { return secretName().MatchString(name) }

// NamesReference reports whether the name of a value suggests that it only says where to find something.
func NamesReference(name string) bool {
	return referenceName().MatchString(name) && !accessKey().MatchString(name)
}

// NamesSecret reports whether the name of a value suggests that it is the secret itself.
func NamesSecret(name string) bool { return MayHoldSecret(name) && !NamesReference(name) }
