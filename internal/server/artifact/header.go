package artifact

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A bodyID distinguishes an owner's bodies. It is random for every write, so that concurrent
// writers of the same bytes do not collide.
type bodyID [16]byte

func (id bodyID) String() string { return hex.EncodeToString(id[:]) }

// A header identifies an artifact's body and holds its wrapped key. Key rotation rewrites only
// headers.
type header struct {
	body    bodyID
	size    int64  // bytes of the plain text
	keyID   string // the ID of the key-encryption key, 1 to 255 bytes
	wrapped []byte // the data key, 1 to 65,535 bytes
	inside  []byte // the body of a small artifact; otherwise it is a separate object
}

// magic starts every header. The format version follows it, and must change with any addition that an
// older reader could miss.
const (
	magic             = "ASSIZE\x00"
	bodySeparate byte = 1                                  // the body is an object of its own
	bodyInline   byte = 2                                  // the body follows the wrapped key in the header
	fixed             = len(magic) + 1 + len(bodyID{}) + 8 // bytes before the key ID
	headerMax         = fixed + 1 + 255 + 2 + 65535        // the largest header without an inline body
)

// Small is the size in bytes up to which an artifact's body is stored in its header. Writing and
// syncing one object takes half as long as two.
const Small = 64 << 10

// encode returns the canonical form of h, the only one that decoding accepts.
func (h header) encode() []byte {
	out := h.encodePrefix()
	out = binary.BigEndian.AppendUint16(out, uint16(len(h.wrapped)))
	return append(append(out, h.wrapped...), h.inside...)
}

// encodePrefix returns the bytes before the wrapped key, which are authenticated with it.
func (h header) encodePrefix() []byte {
	out := append([]byte(magic), bodySeparate)
	if h.inside != nil {
		out[len(magic)] = bodyInline
	}
	out = append(out, h.body[:]...)
	out = binary.BigEndian.AppendUint64(out, uint64(h.size))
	out = append(out, byte(len(h.keyID)))
	return append(out, h.keyID...)
}

// decodeHeader accepts only the output of encode (docs/operations/artifacts.md#verification).
func decodeHeader(data []byte) (header, error) {
	var h header
	if len(data) < fixed+1 || string(data[:len(magic)]) != magic {
		return h, errors.New("invalid header")
	}
	form := data[len(magic)]
	if form != bodySeparate && form != bodyInline {
		return h, fmt.Errorf("unsupported header version %d: must be %d or %d", form, bodySeparate, bodyInline)
	}
	copy(h.body[:], data[len(magic)+1:])
	h.size = int64(binary.BigEndian.Uint64(data[fixed-8:]))
	id, rest := int(data[fixed]), data[fixed+1:]
	if h.size < 0 || id == 0 || len(rest) < id+2 {
		return h, errors.New("header is truncated or corrupt")
	}
	h.keyID, rest = string(rest[:id]), rest[id:]
	n, follows := int(binary.BigEndian.Uint16(rest)), int64(0)
	if form == bodyInline && h.size <= Small {
		follows = bodySize(h.size, smallSegment)
	}
	if n == 0 || form == bodyInline && follows == 0 || int64(len(rest)) != 2+int64(n)+follows {
		return h, errors.New("header length does not match its length fields")
	}
	h.wrapped = rest[2 : 2+n]
	if form == bodyInline {
		h.inside = rest[2+n:]
	}
	return h, nil
}

// keyContext returns the data that a data key is bound to: the artifact's name and the header's fields. The key cannot
// be unwrapped under another name or in another header (docs/operations/artifacts.md#storage-format). The header's
// prefix encodes its own length, so the boundary between it and the name is unambiguous.
func (h header) keyContext(n Name) []byte {
	return append(h.encodePrefix(), n.String()...)
}

// wrapKey wraps dataKey with the current key.
func (h header) wrapKey(ctx context.Context, keys Keys, n Name, dataKey []byte) (header, error) {
	h.keyID = keys.Current()
	if len(h.keyID) == 0 || len(h.keyID) > 255 {
		return h, problem.New(api.Internal, "invalid key ID length %d: must be 1 to 255 bytes", len(h.keyID))
	}
	wrapped, err := keys.Wrap(ctx, h.keyID, dataKey, h.keyContext(n))
	if err != nil {
		return h, err
	}
	if len(wrapped) == 0 || len(wrapped) > 65535 {
		return h, problem.New(api.Internal, "invalid wrapped key length %d: must be 1 to 65535 bytes", len(wrapped))
	}
	h.wrapped = wrapped
	return h, nil
}

// unwrapKey returns the data key. It reports damage only if the key store returns ErrDamaged; an
// unreachable key store implies nothing about the artifact.
func (h header) unwrapKey(ctx context.Context, keys Keys, n Name) ([]byte, error) {
	dataKey, err := keys.Unwrap(ctx, h.keyID, h.wrapped, h.keyContext(n))
	if errors.Is(err, ErrDamaged) {
		return nil, damagedError(n, "cannot decrypt the header with key %s", h.keyID)
	}
	if err != nil {
		return nil, err
	}
	if len(dataKey) != dataKeySize {
		return nil, damagedError(n, "header contains no valid data key")
	}
	return dataKey, nil
}

// randomBytes returns random bytes. Go terminates the program if the random source fails.
func randomBytes(n int) []byte {
	out := make([]byte, n)
	rand.Read(out)
	return out
}
