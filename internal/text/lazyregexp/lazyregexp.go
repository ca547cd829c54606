// Package lazyregexp compiles regular expressions on first use. Package-level expressions would otherwise be compiled at
// the start of every command, although most commands use none of them.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that returns the compiled expression. Like [regexp.MustCompile], that function panics if the
// expression is invalid.
func New(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
