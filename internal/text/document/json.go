package document

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"errors"
	"io"
	"reflect"
	"strconv"

	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// checker reads the tokens of JSON, and refuses everything that encoding/json would silently drop or change. It builds no values.
// Afterwards text is standard JSON.
type checker struct {
	text        []byte
	knownFields bool
	// file limits the count of values instead of the range of numbers.
	file bool
	// maxValues is [Options.MaxValues].
	maxValues int

	tokens *jsontext.Decoder
	values int
	// malformed means that the error is one of syntax, and mayBeYAML that no comment precedes it. YAML would read that as text.
	malformed, mayBeYAML bool
}

func (c *checker) document(shape reflect.Type) error {
	var firstComment int
	c.text, firstComment = blankComments(c.text)
	if c.next(0) == len(c.text) {
		return ErrEmpty
	}

	c.tokens = jsontext.NewDecoder(bytes.NewBuffer(c.text), jsontext.AllowDuplicateNames(true)) // A keySet finds them in any case.
	err := c.value(shape, 0)
	end := int(c.tokens.InputOffset())
	rest := c.next(end)
	if err == nil {
		if rest >= len(c.text) || (string(bytes.TrimSpace(c.text[rest:])) == "---" && c.text[rest-1] == '\n') {
			c.text = c.text[:end]
			return nil
		}
		c.malformed, err = true, errorAt(c.text, rest, trailingText)
	}

	if c.malformed {
		err.Path = "" // Behind a misplaced quote, a value can look like a key.
		c.mayBeYAML = firstComment > c.nextToken()
	}
	return err
}

// blankComments returns a text with spaces in place of its comments, and the position of the first one, or else one past its end.
func blankComments(text []byte) (blanked []byte, first int) {
	blanked, first = text, len(text)+1
	for i, quoted := 0, false; i < len(text); i++ {
		switch {
		case text[i] == '"':
			quoted = !quoted
		case quoted && text[i] == '\\':
			i++
		case !quoted && text[i] == '/':
			size := len(comment().Find(text[i:]))
			if size == 0 { // The text is no JSON from here on.
				return blanked, first
			}
			if first > i {
				blanked, first = bytes.Clone(text), i
			}
			for at := i; at < i+size; at++ {
				if text[at] != '\n' {
					blanked[at] = ' '
				}
			}
			i += size - 1
		}
	}
	return blanked, first
}

var (
	comment   = lazyregexp.New(`^(?://[^\r\n]*|/\*(?s:.*?)\*/)`)
	surrogate = lazyregexp.New(`^\\u[dD][89a-fA-F][0-9a-fA-F]{2}`)
)

// next returns the position of the first byte from an offset on that is no white space.
func (c *checker) next(offset int) int {
	return len(c.text) - len(bytes.TrimLeft(c.text[offset:], " \t\r\n"))
}

// nextToken returns the position of the token that has not been read yet.
func (c *checker) nextToken() int {
	at := c.next(int(c.tokens.InputOffset()))
	if at < len(c.text) && (c.text[at] == ',' || c.text[at] == ':') {
		return c.next(at + 1)
	}
	return at
}

// syntaxError replaces an error of the library, which quotes the text.
func (c *checker) syntaxError(err error) *Error {
	at := c.nextToken()
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		at = min(max(at, int(syntax.ByteOffset)), len(c.text))
	}
	if surrogate().Match(c.text[at:]) {
		return errorAt(c.text, at, "half of a surrogate pair is not a character")
	}

	c.malformed = true
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return errorAt(c.text, len(c.text), "it is not valid JSON: it ends too early")
	}
	return errorAt(c.text, at, "it is not valid JSON: check the commas, quotes and brackets up to here")
}

func (c *checker) value(shape reflect.Type, depth int) *Error {
	c.values++
	switch kind := c.tokens.PeekKind(); {
	case c.file && c.values > cmp.Or(c.maxValues, maxValues):
		return errorAt(c.text, c.nextToken(), tooMany(c.maxValues))
	case (kind == '{' || kind == '[') && depth == maxDepth:
		return errorAt(c.text, c.nextToken(), tooDeep)
	case kind == '{':
		return c.object(shape, depth+1)
	case kind == '[':
		return c.array(elementOf(shape), depth+1)
	}

	text, start, err := c.scalar()
	if err != nil {
		return err
	}
	if !c.file && text.Kind() == '0' {
		if _, err := strconv.ParseFloat(string(text), 64); err != nil {
			return errorAt(c.text, start, "the number is too large (the limit is about 1.8e308); write it as a string")
		}
	}
	return nil
}

// scalar reads a key, or a value that has no members. It returns that part of the text, and its position.
func (c *checker) scalar() (text jsontext.Value, start int, _ *Error) {
	text, err := c.tokens.ReadValue()
	if err != nil {
		return nil, 0, c.syntaxError(err)
	}
	end := int(c.tokens.InputOffset())
	return c.text[end-len(text) : end], end - len(text), nil
}

func (c *checker) bracket() *Error {
	if _, err := c.tokens.ReadToken(); err != nil {
		return c.syntaxError(err)
	}
	return nil
}

func (c *checker) object(shape reflect.Type, depth int) *Error {
	if err := c.bracket(); err != nil {
		return err
	}
	for keys := newKeySet(shape, c.knownFields); c.tokens.PeekKind() == '"'; {
		quoted, start, err := c.scalar()
		if err != nil {
			return err
		}
		key := quoted[1 : len(quoted)-1]
		if bytes.IndexByte(key, '\\') >= 0 {
			key, _ = jsontext.AppendUnquote(nil, quoted) // The decoder has accepted it.
		}
		if c.tokens.PeekKind() == jsontext.KindInvalid { // Without its colon, this may be no key.
			return c.bracket()
		}

		valueShape, reason := keys.add(key)
		if reason != "" {
			return errorAt(c.text, start, reason).inKey(string(key))
		}
		if err := c.value(valueShape, depth); err != nil {
			return err.inKey(string(key))
		}
	}
	return c.bracket()
}

func (c *checker) array(element reflect.Type, depth int) *Error {
	if err := c.bracket(); err != nil {
		return err
	}
	for i := 0; c.tokens.PeekKind() != ']'; i++ {
		if err := c.value(element, depth); err != nil {
			return err.inIndex(i)
		}
	}
	return c.bracket()
}
