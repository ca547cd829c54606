package syntax

import (
	"bytes"
	"errors"
	"fmt"

	textencoding "golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// encoding is a Unicode encoding that a byte order mark announces. The zero value is UTF-8 without a mark.
type encoding struct {
	mark, name string
	// codec is nil for UTF-8.
	codec textencoding.Encoding
}

// The mark of little-endian UTF-32 starts with that of UTF-16, so it comes first.
var encodings = [...]encoding{
	{mark: "\xef\xbb\xbf"},
	{"\xff\xfe\x00\x00", "UTF-32", utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{"\x00\x00\xfe\xff", "UTF-32", utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{"\xff\xfe", "UTF-16", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
	{"\xfe\xff", "UTF-16", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
}

// decode converts source to UTF-8. The lexer reports invalid UTF-8, because it knows where that matters.
func decode(source []byte) (string, encoding, error) {
	for _, e := range encodings {
		text, marked := bytes.CutPrefix(source, []byte(e.mark))
		if !marked {
			continue
		}
		if e.codec != nil {
			text, _ = e.codec.NewDecoder().Bytes(text) // It replaces what it cannot decode.
		}
		if !bytes.Equal(e.encode(text), source) {
			return "", e, fmt.Errorf("the file is marked as %s but is not valid in that encoding", e.name)
		}
		return string(text), e, nil
	}

	if bytes.IndexByte(source[:min(len(source), 16)], 0) >= 0 {
		return "", encoding{}, errors.New("the file is binary, or UTF-16 without a byte order mark")
	}
	return string(source), encoding{}, nil
}

func (e encoding) encode(text []byte) []byte {
	if e.codec != nil {
		text, _ = e.codec.NewEncoder().Bytes(text) // These encodings have every character.
	}
	return append([]byte(e.mark), text...)
}
