package document

import (
	"bytes"
	"cmp"
	"encoding/json"
	"reflect"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// scanner checks JSON, in one pass, for everything that encoding/json would
// silently drop or change. It builds no values. Afterwards text is standard
// JSON: comments are replaced by spaces in a copy.
type scanner struct {
	text        []byte
	knownFields bool
	// file limits the count of values instead of the range of numbers.
	file bool
	// maxValues is [Options.MaxValues].
	maxValues int

	pos, values int
	hasNumbers  bool
	edited      bool // text is a copy with comments removed.
	malformed   bool // The error is one of syntax, so the text may be YAML.
}

func (s *scanner) document(shape reflect.Type) error {
	if s.next(); s.pos == len(s.text) {
		return ErrEmpty
	}
	if err := s.value(shape, 0); err != nil {
		if s.malformed {
			err.Path = "" // Behind a misplaced quote, a value can look like a key.
		}
		return err
	}
	s.next()
	if rest := bytes.TrimSpace(s.text[s.pos:]); len(rest) > 0 && (string(rest) != "---" || s.text[s.pos-1] != '\n') {
		s.malformed = true
		return errorAt(s.text, s.pos, trailingText)
	}
	s.text = s.text[:s.pos]
	return nil
}

func (s *scanner) expected(what string) *Error {
	s.malformed = true
	if s.pos == len(s.text) {
		return errorAt(s.text, s.pos, "it is not valid JSON: it ends too early")
	}
	return errorAt(s.text, s.pos, "it is not valid JSON: expected "+what)
}

// next skips white space and comments. It returns the next byte, or 0 at the end.
func (s *scanner) next() byte {
	for ; s.pos < len(s.text); s.pos++ {
		c := s.text[s.pos]
		if c != ' ' && c != '\n' && c != '\r' && c != '\t' && (c != '/' || !s.blankComment()) {
			return c
		}
	}
	return 0
}

// blankComment replaces the comment at the current position, if there is one.
func (s *scanner) blankComment() bool {
	rest, size := s.text[s.pos:], 0
	if bytes.HasPrefix(rest, []byte("//")) {
		if size = bytes.IndexAny(rest, "\r\n"); size < 0 {
			size = len(rest)
		}
	} else if bytes.HasPrefix(rest, []byte("/*")) {
		if end := bytes.Index(rest[2:], []byte("*/")); end >= 0 {
			size = end + 4
		}
	}
	if size > 0 && !s.edited {
		s.text, s.edited = bytes.Clone(s.text), true
	}
	for i := s.pos; i < s.pos+size; i++ {
		if s.text[i] != '\n' {
			s.text[i] = ' '
		}
	}
	return size > 0
}

// token consumes c if it is the next token.
func (s *scanner) token(c byte) bool {
	if s.next() != c {
		return false
	}
	s.pos++
	return true
}

// oneOf consumes the current byte if it is in set.
func (s *scanner) oneOf(set string) bool {
	if s.pos == len(s.text) || strings.IndexByte(set, s.text[s.pos]) < 0 {
		return false
	}
	s.pos++
	return true
}

// literal consumes word if the text continues with it.
func (s *scanner) literal(word string) bool {
	if !bytes.HasPrefix(s.text[s.pos:], []byte(word)) {
		return false
	}
	s.pos += len(word)
	return true
}

func (s *scanner) value(shape reflect.Type, depth int) *Error {
	s.values++
	switch c := s.next(); {
	case s.file && s.values > cmp.Or(s.maxValues, maxValues):
		return errorAt(s.text, s.pos, tooMany(s.maxValues))
	case c == '"':
		return s.quoted()
	case (c == '{' || c == '[') && depth == maxDepth:
		return errorAt(s.text, s.pos, tooDeep)
	case c == '{':
		return s.object(shape, depth+1)
	case c == '[':
		return s.array(elementOf(shape), depth+1)
	case c == '-' || c >= '0' && c <= '9':
		return s.number()
	case s.literal("true") || s.literal("false") || s.literal("null"):
		return nil
	}
	return s.expected("a value")
}

func (s *scanner) object(shape reflect.Type, depth int) *Error {
	s.pos++
	keys := newKeySet(shape, s.knownFields)
	for first := true; !s.token('}'); first = false {
		if !first && !s.token(',') {
			return s.expected("a comma or }")
		}
		if s.next() != '"' {
			return s.expected("a key in double quotes")
		}
		start := s.pos
		if err := s.quoted(); err != nil {
			return err
		}
		key := unquote(s.text[start:s.pos])
		if !s.token(':') {
			return s.expected("a colon")
		}
		valueShape, reason := keys.add(key)
		if reason != "" {
			return errorAt(s.text, start, reason).inKey(string(key))
		}
		if err := s.value(valueShape, depth); err != nil {
			return err.inKey(string(key))
		}
	}
	return nil
}

// unquote returns the content of a string that the scanner has accepted.
func unquote(quoted []byte) []byte {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1]
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // The string is valid.
	return []byte(text)
}

func (s *scanner) array(element reflect.Type, depth int) *Error {
	s.pos++
	for i := 0; !s.token(']'); i++ {
		if i > 0 && !s.token(',') {
			return s.expected("a comma or ]")
		}
		if err := s.value(element, depth); err != nil {
			return err.inIndex(i)
		}
	}
	return nil
}

func (s *scanner) quoted() *Error {
	for s.pos++; ; {
		text, i := s.text, s.pos
		for i < len(text) && text[i] != '"' && text[i] != '\\' && text[i] >= ' ' {
			i++
		}
		if s.pos = i; i == len(text) || text[i] < ' ' {
			return s.expected("a closing quote")
		}
		if s.pos++; text[i] == '"' {
			return nil
		}
		if s.oneOf(`"\/bfnrt`) {
			continue
		}
		r := s.codeUnit("u")
		if r < 0 {
			return s.expected(`an escape such as \\, \n or \u00e9`)
		}
		if utf16.IsSurrogate(r) && utf16.DecodeRune(r, s.codeUnit(`\u`)) == utf8.RuneError {
			return errorAt(text, i, "half of a surrogate pair is not a character")
		}
	}
}

// codeUnit consumes prefix and four hexadecimal digits. It returns -1 if the text
// continues in another way.
func (s *scanner) codeUnit(prefix string) rune {
	if !s.literal(prefix) || s.pos+4 > len(s.text) {
		return -1
	}
	unit, err := strconv.ParseUint(string(s.text[s.pos:s.pos+4]), 16, 16)
	if err != nil {
		return -1
	}
	s.pos += 4
	return rune(unit)
}

func (s *scanner) number() *Error {
	start := s.pos
	s.hasNumbers = true
	s.oneOf("-")
	valid := s.oneOf("0") || s.digits()
	if valid && s.oneOf(".") {
		valid = s.digits()
	}
	exponent := valid && s.oneOf("eE")
	if exponent {
		s.oneOf("+-")
		valid = s.digits()
	}
	if !valid {
		return s.expected("a digit")
	}
	if !s.file && (exponent || s.pos-start > 308) {
		if _, err := strconv.ParseFloat(string(s.text[start:s.pos]), 64); err != nil {
			return errorAt(s.text, start, "the number is too large (the limit is about 1.8e308); write it as a string")
		}
	}
	return nil
}

func (s *scanner) digits() bool {
	start := s.pos
	for s.pos < len(s.text) && s.text[s.pos] >= '0' && s.text[s.pos] <= '9' {
		s.pos++
	}
	return s.pos > start
}
