package sealed

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// A box is a secret's stored form: its wrapped data key and its ciphertext
// (docs/reference/secrets.md#encryption). The bytes are magic, version, the key ID after its length
// (one byte), the wrapped key after its length (two bytes), and the body: nonce, ciphertext and tag.
type box struct {
	keyID   string // of the key-encryption key, 1 to 255 bytes
	wrapped []byte // the data key, 1 to 65,535 bytes
	body    []byte
}

// magic starts every encrypted secret. The format version follows it, and must change with any addition that an
// older reader could miss.
const (
	magic        = "SEALED\x00"
	version byte = 1
	fixed        = len(magic) + 1 // bytes before the key ID
)

// associatedData returns the body's associated data. It excludes the key-encryption key, which a rotation
// changes without touching the body.
func associatedData(at Location) []byte {
	return append(append([]byte(magic), version), at.encode()...)
}

// keyContext returns the data key's associated data.
func (b box) keyContext(at Location) []byte { return append(b.encodePrefix(), at.encode()...) }

// encodePrefix returns the bytes before the wrapped key. They encode their own length.
func (b box) encodePrefix() []byte {
	out := append([]byte(magic), version, byte(len(b.keyID)))
	return append(out, b.keyID...)
}

// encode returns the canonical form of b, the only one that decode accepts.
func (b box) encode() []byte {
	out := binary.BigEndian.AppendUint16(b.encodePrefix(), uint16(len(b.wrapped)))
	return append(append(out, b.wrapped...), b.body...)
}

// decodeBox accepts only the output of encode.
func decodeBox(text []byte) (box, error) {
	if len(text) < fixed+1 || string(text[:len(magic)]) != magic {
		return box{}, errors.New("invalid encrypted secret format")
	}
	if v := text[len(magic)]; v != version {
		return box{}, fmt.Errorf("unsupported format version %d: must be %d", v, version)
	}
	id, rest := int(text[fixed]), text[fixed+1:]
	if id == 0 || len(rest) < id+2 {
		return box{}, errors.New("data is truncated or corrupt")
	}
	b := box{keyID: string(rest[:id])}
	n := int(binary.BigEndian.Uint16(rest[id:]))
	rest = rest[id+2:]
	if n == 0 || len(rest) < n {
		return box{}, errors.New("data is truncated or corrupt")
	}
	b.wrapped, b.body = rest[:n], rest[n:]
	return b, nil
}
