package template

import (
	"errors"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// invalid makes the error of a fault at a place of the template.
func invalid(path string, line, col int, format string, args ...any) *core.Error {
	return core.Errorf(core.CodeInvalidTemplate, "%s (line %d, column %d): %s",
		path, line, col, messagef(format, args)).WithTarget(path)
}

// maxQuoted bounds one text in a message, in bytes.
const maxQuoted = 4096

// clip shortens a text for a message.
func clip(text string) string {
	if len(text) <= maxQuoted {
		return text
	}
	return strings.ToValidUTF8(text[:maxQuoted], "") + "…"
}

// messagef formats a message with long arguments shortened.
func messagef(format string, args []any) string {
	short := make([]any, len(args))
	for i, a := range args {
		if text, ok := a.(string); ok {
			a = clip(text)
		}
		short[i] = a
	}
	return fmt.Sprintf(format, short...)
}

// exprError is a fault inside an expression, before the node that holds the
// expression gives it a place.
type exprError struct {
	off int // byte offset in the text of the expression
	msg string
	// safe is msg without the values that it quotes; "" when it quotes none.
	safe string
}

func (e *exprError) Error() string { return e.msg }

func exprErrorf(off int, format string, args ...any) error {
	return &exprError{off, messagef(format, args), withheld(format, args)}
}

// locate gives a fault of an expression the place of the node that holds it.
// A fault that has a place already keeps it.
func (n *node) locate(err error) error {
	var e *exprError
	if !errors.As(err, &e) {
		return err
	}
	// Column of the quote, the quote itself, and the offset in characters. In
	// a string with escapes this is a few characters early.
	col := n.col + 1 + len([]rune(n.text[:min(e.off, len(n.text))]))
	return invalid(n.path(), n.line, col, "%s", e.msg)
}

// errRuntime says that a value is known only while the deployment runs.
var errRuntime = errors.New("needs the state of a resource that is not made yet")

// runtimeError is errRuntime with the function that asked.
type runtimeError struct{ function string }

func (e *runtimeError) Error() string        { return e.function + "() " + errRuntime.Error() }
func (e *runtimeError) Is(target error) bool { return target == errRuntime }

// unknownInput is errRuntime in the preview of a nested deployment, for a value that
// the parent will know by the time the nested deployment starts.
type unknownInput struct{ what string }

func (e *unknownInput) Error() string        { return e.what + " " + errRuntime.Error() }
func (e *unknownInput) Is(target error) bool { return target == errRuntime }

// awaitsParent reports whether err only says that a partial plan lacks an input.
func (p *Plan) awaitsParent(err error) bool {
	if err == nil || !p.options.Partial {
		return false
	}
	var input *unknownInput
	return errors.As(err, &input)
}

// maxSuggested bounds the names that get a suggestion, which takes quadratic time.
const maxSuggested = 128

// nearest returns the candidate closest to name, or "" when none is close.
func nearest(name string, candidates []string) string {
	if len(name) > maxSuggested {
		return ""
	}
	best, distance := "", max(2, len(name)/3)+1
	for _, c := range candidates {
		if len(c) > 2*maxSuggested {
			continue
		}
		if d := core.Distance(strings.ToLower(name), strings.ToLower(c), distance-1); d < distance {
			best, distance = c, d
		}
	}
	return best
}

// didYouMean is the end of a message about an unknown name.
func didYouMean(name string, candidates []string) string {
	if c := nearest(name, candidates); c != "" {
		return fmt.Sprintf("; did you mean %q?", c)
	}
	return ""
}

// suggest is didYouMean during evaluation, where the search is charged.
func (e *evaluator) suggest(name string, candidates []string) string {
	if e.step(len(candidates)*min(len(name), maxSuggested)/8) != nil {
		return ""
	}
	return didYouMean(name, candidates)
}

// needsRuntime is errRuntime with its place.
type needsRuntime struct{ text string }

func (e *needsRuntime) Error() string        { return e.text }
func (e *needsRuntime) Is(target error) bool { return target == errRuntime }

// NeedsRuntime reports whether an evaluation before the deployment (with a nil
// [Runtime]) failed only for what a running deployment will know.
func NeedsRuntime(err error) bool { return errors.Is(err, errRuntime) }
