package document

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// Text returns the content of a text file as UTF-8 without a byte order mark.
// The file is UTF-8, or UTF-16 with a byte order mark; no other encoding is
// guessed. The result may share memory with raw.
func Text(raw []byte) (text []byte, err error) {
	switch {
	case bytes.HasPrefix(raw, []byte{0xff, 0xfe}):
		text, err = fromUTF16(raw[2:], binary.LittleEndian)
	case bytes.HasPrefix(raw, []byte{0xfe, 0xff}):
		text, err = fromUTF16(raw[2:], binary.BigEndian)
	default:
		text = bytes.TrimPrefix(raw, []byte("\ufeff"))
	}
	if err != nil {
		return nil, err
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

func fromUTF16(raw []byte, order binary.ByteOrder) ([]byte, error) {
	text := make([]byte, 0, len(raw)/2)
	for len(raw) >= 2 {
		r, size := rune(order.Uint16(raw)), 2
		if utf16.IsSurrogate(r) {
			if len(raw) < 4 {
				break
			}
			if r, size = utf16.DecodeRune(r, rune(order.Uint16(raw[2:]))), 4; r == utf8.RuneError {
				break
			}
		}
		text, raw = utf8.AppendRune(text, r), raw[size:]
	}
	if len(raw) > 0 {
		return nil, errorAt(text, len(text), "the text is not valid UTF-16; save the file as UTF-8")
	}
	return text, nil
}
