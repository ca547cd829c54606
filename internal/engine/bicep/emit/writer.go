package emit

import (
	"bytes"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
)

// maxOutput bounds the size of a document. Values are shared, so a small file can describe an enormous one.
const maxOutput = 64 << 20

// ErrTooLarge reports a document that exceeds the limit on size.
var ErrTooLarge = errors.New("the compiled JSON is larger than 64 MiB; " +
	"use fewer nested modules, or fewer variables that repeat the properties of resources")

// Marshal returns a value as JSON that is indented by two spaces.
func Marshal(v Value) ([]byte, error) {
	w := writer{buf: make([]byte, 0, 4096)}
	w.value(v)
	return w.result()
}

// ExpressionText returns a value as a template expression with its square brackets.
func ExpressionText(v Value) (string, error) {
	w := writer{plain: true}
	w.write("[")
	w.operand(v)
	w.write("]")
	text, err := w.result()
	return string(text), err
}

// writer writes values as JSON and, inside JSON strings, as template expressions.
type writer struct {
	buf   []byte
	depth int
	// plain is set when the output is an expression by itself, which needs no JSON escapes.
	plain bool
	err   error
}

func (w *writer) result() ([]byte, error) {
	if !w.reserve() {
		return nil, w.err
	}
	return w.buf, nil
}

// reserve reports whether writing may continue. It doubles a buffer that is nearly full, since append grows large
// slices in small steps.
func (w *writer) reserve() bool {
	if len(w.buf) > maxOutput {
		w.err = ErrTooLarge
	} else if cap(w.buf)-len(w.buf) < 512 {
		w.buf = slices.Grow(w.buf, min(len(w.buf), maxOutput-len(w.buf))+1024)
	}
	return w.err == nil
}

func (w *writer) write(s string) { w.buf = append(w.buf, s...) }

func (w *writer) newline() {
	const spaces = "                                                                "
	if !w.reserve() {
		return
	}
	w.write("\n")
	for n := 2 * w.depth; n > 0; n -= len(spaces) {
		w.write(spaces[:min(n, len(spaces))])
	}
}

func (w *writer) value(v Value) {
	if w.err != nil {
		return
	}
	switch v := v.(type) {
	case String:
		w.string(string(v), true)
	case Text:
		w.string(string(v), false)
	case Int:
		w.buf = strconv.AppendInt(w.buf, int64(v), 10)
	case Number:
		w.write(string(v))
	case Bool:
		w.buf = strconv.AppendBool(w.buf, bool(v))
	case Null, nil:
		w.write("null")
	case Raw:
		w.raw(v)
	case Array:
		w.block("[", len(v), "]", func(i int) { w.value(v[i]) })
	case *Object:
		w.block("{", v.Len(), "}", func(i int) { w.member(&v.Members[i]) })
	default:
		w.write(`"[`)
		w.operand(v)
		w.write(`]"`)
	}
}

func (w *writer) raw(document Raw) {
	out := bytes.NewBuffer(w.buf)
	w.err = json.Indent(out, bytes.TrimSpace(document), strings.Repeat("  ", w.depth), "  ")
	w.buf = out.Bytes()
}

// block writes n items between brackets, one on each line.
func (w *writer) block(opening string, n int, closing string, item func(int)) {
	w.write(opening)
	w.depth++
	for i := 0; i < n && w.err == nil; i++ {
		if i > 0 {
			w.write(",")
		}
		w.newline()
		item(i)
	}
	w.depth--
	if n > 0 {
		w.newline()
	}
	w.write(closing)
}

func (w *writer) member(m *Member) {
	switch {
	case m.Key != nil:
		w.value(m.Key)
	case m.Escape && len(m.Name) == len("copy") && strings.EqualFold(m.Name, "copy"):
		w.value(computed{String(m.Name)})
	default:
		w.string(m.Name, m.Escape)
	}
	w.write(": ")
	w.value(m.Value)
}

func (w *writer) string(s string, escapeBracket bool) {
	w.write(`"`)
	if escapeBracket && len(s) > 1 && s[0] == '[' && s[len(s)-1] == ']' {
		w.write("[")
	}
	w.escaped(s)
	w.write(`"`)
}

// escaped writes text inside a JSON string.
func (w *writer) escaped(s string) {
	const hex = "0123456789abcdef"
	start := 0
	for i := 0; i < len(s) && !w.plain; i++ {
		c := s[i]
		if c >= ' ' && c != '"' && c != '\\' {
			continue
		}
		w.write(s[start:i])
		start = i + 1
		if short := strings.IndexByte("\"\\\n\r\t\b\f", c); short >= 0 {
			w.buf = append(w.buf, '\\', `"\nrtbf`[short])
		} else {
			w.buf = append(w.buf, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		}
	}
	w.write(s[start:])
}

// operand writes an expression where the template language allows no bare literal.
func (w *writer) operand(v Value) {
	switch literal := v.(type) {
	case computed:
		w.operand(literal.Value)
		return
	case String, Text:
		v = call("string", v)
	case Int:
		if fitsLiteral(literal) {
			v = call("int", v)
		}
	}
	w.expression(v)
}

// fitsLiteral reports whether the template language has a literal for an integer.
func fitsLiteral(n Int) bool { return n >= math.MinInt32 && n <= math.MaxInt32 }

func (w *writer) expression(v Value) {
	if !w.reserve() {
		return
	}
	switch v := v.(type) {
	case String:
		w.quoted(string(v))
	case Text:
		w.quoted(string(v))
	case Int:
		if fitsLiteral(v) {
			w.value(v)
		} else {
			w.expression(Number(strconv.FormatInt(int64(v), 10)))
		}
	case Number:
		w.call("json", Array{String(v)})
	case Bool, Null, nil:
		w.value(v)
		w.write("()")
	case Array:
		w.call("createArray", v)
	case *Object:
		w.createObject(v)
	case *Call:
		w.call(v.Name, v.Args)
	case *Access:
		w.access(v)
	case computed:
		w.expression(v.Value)
	}
}

func (w *writer) call(name string, args []Value) {
	w.escaped(name)
	w.write("(")
	for i, arg := range args {
		if i > 0 {
			w.write(", ")
		}
		w.expression(arg)
	}
	w.write(")")
}

func (w *writer) createObject(o *Object) {
	w.write("createObject(")
	for i, m := range o.Members {
		if i > 0 {
			w.write(", ")
		}
		if m.Key != nil {
			w.expression(m.Key)
		} else {
			w.quoted(m.Name)
		}
		w.write(", ")
		w.expression(m.Value)
	}
	w.write(")")
}

func (w *writer) access(a *Access) {
	w.operand(a.Base)
	if name, ok := a.Key.(String); ok && isIdentifier(string(name)) {
		w.write(".")
		w.write(string(name))
		return
	}
	w.write("[")
	w.expression(a.Key)
	w.write("]")
}

// quoted writes a string literal of the template language.
func (w *writer) quoted(s string) {
	w.write("'")
	w.escaped(strings.ReplaceAll(s, "'", "''"))
	w.write("'")
}

// isIdentifier reports whether a property's name can follow a dot in a template expression.
func isIdentifier(s string) bool {
	for i := range len(s) {
		c := s[i]
		letter := c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_'
		if !letter && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return s != ""
}
