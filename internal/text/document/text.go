package document

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
)

var byteOrders = map[string]unicode.Endianness{"\xff\xfe": unicode.LittleEndian, "\xfe\xff": unicode.BigEndian}

// Text returns the content of a text file as UTF-8 without a byte order mark.
// The file is UTF-8, or UTF-16 with a byte order mark; no other encoding is
// guessed. The result may share memory with raw.
func Text(raw []byte) ([]byte, error) {
	text := bytes.TrimPrefix(raw, []byte("\ufeff"))
	for mark, order := range byteOrders {
		if !bytes.HasPrefix(raw, []byte(mark)) {
			continue
		}
		utf16 := unicode.UTF16(order, unicode.UseBOM)
		text, _ = utf16.NewDecoder().Bytes(raw) // It replaces what it cannot decode, which then does not come back.
		if back, _ := utf16.NewEncoder().Bytes(text); len(text) > 0 && !bytes.Equal(back, raw) {
			return nil, errorAt(text, max(0, bytes.IndexRune(text, utf8.RuneError)), "the text is not valid UTF-16; save the file as UTF-8")
		}
	}

	if i := bytes.IndexByte(text, 0); i >= 0 {
		return nil, errorAt(text, i, "a NUL byte is not text; save the file as UTF-8")
	}
	if utf8.Valid(text) {
		return text, nil
	}
	for i := 0; ; {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size <= 1 {
			return nil, errorAt(text, i, "the text is not valid UTF-8; save the file as UTF-8")
		}
		i += size
	}
}

// Line is [Text] without the end of its line, for a password or another value that comes from a file.
func Line(raw []byte) (string, error) {
	text, err := Text(raw)
	return strings.Trim(string(text), "\r\n"), err
}
