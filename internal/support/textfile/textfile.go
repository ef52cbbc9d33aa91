// Package textfile converts text with a byte-order mark, including UTF-16, to plain
// UTF-8.
package textfile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// ToUTF8 removes a byte-order mark, and converts the text to UTF-8 if the mark announces UTF-16. Other text is
// returned as it is, without a copy.
func ToUTF8(src []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(src, []byte("\xff\xfe")):
		return decodeUTF16(src, binary.LittleEndian)
	case bytes.HasPrefix(src, []byte("\xfe\xff")):
		return decodeUTF16(src, binary.BigEndian)
	}
	return bytes.TrimPrefix(src, []byte("\ufeff")), nil
}

// decodeUTF16 converts UTF-16 to UTF-8, and rejects malformed input. Library decoders substitute U+FFFD instead, which would
// silently change a value that a policy compares.
func decodeUTF16(src []byte, order binary.ByteOrder) ([]byte, error) {
	if len(src)%2 != 0 {
		return nil, fmt.Errorf("truncated UTF-16 at offset %d", len(src)-1)
	}
	out := make([]byte, 0, len(src)/2)
	for i := 2; i < len(src); i += 2 {
		r := rune(order.Uint16(src[i:]))
		if utf16.IsSurrogate(r) {
			var low rune
			if i+2 < len(src) {
				low = rune(order.Uint16(src[i+2:]))
			}
			if r = utf16.DecodeRune(r, low); r == utf8.RuneError {
				return nil, fmt.Errorf("invalid UTF-16 at offset %d", i)
			}
			i += 2
		}
		out = utf8.AppendRune(out, r)
	}
	return out, nil
}
