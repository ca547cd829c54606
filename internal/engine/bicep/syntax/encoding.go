package syntax

import (
	"bytes"
	"errors"
	"fmt"
	"unicode/utf16"
)

// encoding is a Unicode encoding that a byte order mark announces. The zero value is UTF-8 without a mark.
type encoding struct {
	mark string
	// width is the size of a code unit in bytes, or zero for UTF-8.
	width     int
	bigEndian bool
}

// The mark of little-endian UTF-32 starts with that of UTF-16, so it comes first.
var encodings = [...]encoding{
	{"\xef\xbb\xbf", 0, false},
	{"\xff\xfe\x00\x00", 4, false}, {"\x00\x00\xfe\xff", 4, true},
	{"\xff\xfe", 2, false}, {"\xfe\xff", 2, true},
}

// decode converts source to UTF-8. The lexer reports invalid UTF-8, because it knows where that matters.
func decode(source []byte) (string, encoding, error) {
	for _, e := range encodings {
		if content, ok := bytes.CutPrefix(source, []byte(e.mark)); ok {
			text := e.decode(content)
			if !bytes.Equal(e.encode([]byte(text)), source) {
				return "", e, fmt.Errorf("the file is marked as UTF-%d but is not valid in that encoding", 8*e.width)
			}
			return text, e, nil
		}
	}
	if bytes.IndexByte(source[:min(len(source), 16)], 0) >= 0 {
		return "", encoding{}, errors.New("the file is binary, or UTF-16 without a byte order mark")
	}
	return string(source), encoding{}, nil
}

// shift returns the position, in bits, of the i-th byte of a code unit.
func (e encoding) shift(i int) int {
	if e.bigEndian {
		return 8 * (e.width - 1 - i)
	}
	return 8 * i
}

func (e encoding) decode(content []byte) string {
	if e.width == 0 {
		return string(content)
	}
	runes := make([]rune, 0, len(content)/e.width)
	for ; len(content) >= e.width; content = content[e.width:] {
		var unit rune
		for i := range e.width {
			unit |= rune(content[i]) << e.shift(i)
		}
		if last := len(runes) - 1; last >= 0 && utf16.IsSurrogate(runes[last]) {
			runes[last] = utf16.DecodeRune(runes[last], unit)
		} else {
			runes = append(runes, unit)
		}
	}
	return string(runes)
}

func (e encoding) encode(text []byte) []byte {
	out := []byte(e.mark)
	if e.width == 0 {
		return append(out, text...)
	}
	write := func(unit rune) {
		for i := range e.width {
			out = append(out, byte(unit>>e.shift(i)))
		}
	}
	for _, r := range string(text) {
		if e.width == 2 && utf16.RuneLen(r) == 2 {
			high, low := utf16.EncodeRune(r)
			write(high)
			r = low
		}
		write(r)
	}
	return out
}
