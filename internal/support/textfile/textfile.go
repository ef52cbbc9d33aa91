// Package textfile converts text with a byte-order mark, including UTF-16, to plain
// UTF-8.
package textfile

import (
	"bytes"
	"errors"

	"golang.org/x/text/encoding/unicode"
)

// ToUTF8 removes a byte-order mark, and converts the text to UTF-8 if the mark announces UTF-16. Other text is
// returned as it is, without a copy.
func ToUTF8(src []byte) ([]byte, error) {
	switch {
	case bytes.HasPrefix(src, []byte("\xff\xfe")):
		return decodeUTF16(src, unicode.LittleEndian)
	case bytes.HasPrefix(src, []byte("\xfe\xff")):
		return decodeUTF16(src, unicode.BigEndian)
	}
	return bytes.TrimPrefix(src, []byte("\ufeff")), nil
}

// decodeUTF16 rejects text that does not encode back to src. The decoder substitutes U+FFFD for malformed input, which
// would silently change a value that a policy compares.
func decodeUTF16(src []byte, order unicode.Endianness) ([]byte, error) {
	codec := unicode.UTF16(order, unicode.ExpectBOM)
	text, errDecode := codec.NewDecoder().Bytes(src)
	encoded, errEncode := codec.NewEncoder().Bytes(text)
	if errDecode != nil || errEncode != nil || !bytes.Equal(encoded, src) {
		return nil, errors.New("invalid or truncated UTF-16")
	}
	return text, nil
}
