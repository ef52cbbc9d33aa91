package artifact

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Keys wraps data keys with key-encryption keys. It is called inside database transactions,
// so it must not use the network: KMS-protected keys are decrypted into a [Ring] at startup.
type Keys interface {
	// Current returns the ID of the key that wraps new data keys.
	Current() string

	// Wrap encrypts dataKey under the key id, bound to context.
	Wrap(ctx context.Context, id string, dataKey, context []byte) ([]byte, error)

	// Unwrap reverses Wrap. Its error wraps ErrDamaged if the key exists but did not wrap this
	// value with this context. Any other error means that unwrapping could not be attempted.
	Unwrap(ctx context.Context, id string, wrapped, context []byte) ([]byte, error)
}

// keyPrefix starts every key, so that secret scanners can detect it.
const keyPrefix = "assize_key_"

const keySize = 32

// NewKey generates a key-encryption key in key file format.
func NewKey() string { return FormatKey(randomBytes(keySize)) }

// FormatKey returns the key file entry for a raw key.
func FormatKey(key []byte) string { return keyPrefix + base64.RawURLEncoding.EncodeToString(key) }

// A Ring is an in-memory Keys. The first key wraps; the others only unwrap data that is not yet
// rotated (docs/reference/secrets.md#key-rotation).
type Ring struct {
	current string
	keys    map[string]cipher.AEAD
}

// KeyEntries splits a key file or environment variable at whitespace, skipping # comment lines.
func KeyEntries(text string) []string {
	var entries []string
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(strings.TrimSpace(line), "#") {
			entries = append(entries, strings.Fields(line)...)
		}
	}
	return entries
}

// ParseRing parses plaintext key entries, the current one first. No error shows any of the text.
func ParseRing(text string) (*Ring, error) {
	r := &Ring{keys: map[string]cipher.AEAD{}}
	for i, word := range KeyEntries(text) {
		encoded, ok := strings.CutPrefix(word, keyPrefix)
		key, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
		if !ok || err != nil || len(key) != keySize {
			return nil, problem.New(api.Invalid, "invalid artifact key at position %d", i+1).
				WithHint("a key is %s followed by 43 characters; to generate one, run: assize server keygen", keyPrefix)
		}
		id, err := r.addKey(key)
		if err != nil {
			return nil, err
		}
		if r.current == "" {
			r.current = id
		}
	}
	if r.current == "" {
		return nil, problem.New(api.Invalid, "no artifact key found").WithHint("to generate a key, run: assize server keygen")
	}
	return r, nil
}

// addKey adds a key to the ring and returns its ID. The ID is a digest of the key, so IDs cannot collide, and it
// reveals nothing about a key of 256 random bits.
func (r *Ring) addKey(key []byte) (string, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return "", problem.New(api.Internal, "invalid artifact key: %w", err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return "", problem.New(api.Internal, "invalid artifact key: %w", err)
	}
	sum := sha256.Sum256(append([]byte("assize: id of a key of artifacts\x00"), key...))
	id := "key_" + hex.EncodeToString(sum[:8])
	r.keys[id] = aead
	return id, nil
}

// IDs lists the ids of all keys, the current one first. They are not secret.
func (r *Ring) IDs() []string {
	ids := []string{r.current}
	for id := range r.keys {
		if id != r.current {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids[1:])
	return ids
}

func (r *Ring) Current() string { return r.current }

func (r *Ring) Wrap(_ context.Context, id string, dataKey, context []byte) ([]byte, error) {
	key, err := r.cipherFor(id)
	if err != nil {
		return nil, err
	}
	return key.Seal(nil, nil, dataKey, context), nil
}

func (r *Ring) Unwrap(_ context.Context, id string, wrapped, context []byte) ([]byte, error) {
	key, err := r.cipherFor(id)
	if err != nil {
		return nil, err
	}
	dataKey, err := key.Open(nil, nil, wrapped, context)
	if err != nil {
		return nil, errors.Join(ErrDamaged, err)
	}
	return dataKey, nil
}

// ErrNoKey is the cause of an error for a key that is not in the ring.
var ErrNoKey = errors.New("missing key")

func (r *Ring) cipherFor(id string) (cipher.AEAD, error) {
	key, ok := r.keys[id]
	if !ok {
		return nil, problem.New(api.Unavailable, "%w %q; available keys: %s", ErrNoKey, id, strings.Join(r.IDs(), ", ")).
			WithHint("add the key with this ID to the key file, below the current key")
	}
	return key, nil
}
