// Package sealed encrypts small secrets stored in the database, such as variable
// values and SSH keys. Each ciphertext is bound to its table, column and row; a moved
// or altered value fails to decrypt. See docs/guides/secrets.md.
package sealed

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Max is the size of the largest secret, in bytes.
const Max = 256 << 10

// A Location is a secret's storage location. It is bound into the encryption, so the secret cannot be
// decrypted elsewhere (docs/reference/secrets.md#encryption).
type Location struct {
	ID    string // of the row
	Field string // the table and the column, such as "variables.value"
}

// encode returns the location as bytes. They include the ID's length, so that the encoding is unambiguous.
func (p Location) encode() []byte { return fmt.Appendf(nil, "%d:%s/%s", len(p.ID), p.ID, p.Field) }

// Encrypt encrypts a secret for a place (docs/reference/secrets.md#encryption). An oversized secret is a
// too_large error; errors from keys are returned as they are.
func Encrypt(ctx context.Context, keys artifact.Keys, at Location, secret []byte) ([]byte, error) {
	if len(secret) > Max {
		return nil, problem.New(api.TooLarge, "secret too large: the limit is %d bytes, got %d", Max, len(secret))
	}
	dataKey := make([]byte, dataKeySize)
	_, _ = rand.Read(dataKey) // never fails
	aead, err := newCipher(dataKey)
	if err != nil {
		return nil, err
	}
	return wrapKey(ctx, keys, at, dataKey, aead.Seal(nil, nil, secret, associatedData(at)))
}

// Open decrypts the secret stored at a place. Its error wraps [artifact.ErrDamaged] if the text was
// not encrypted for that place, and is unavailable if the key is missing or unreachable
// (docs/reference/secrets.md#encryption). No error holds any of the secret.
func Open(ctx context.Context, keys artifact.Keys, at Location, text []byte) ([]byte, error) {
	box, dataKey, err := unwrapKey(ctx, keys, at, text)
	if err != nil {
		return nil, err
	}
	aead, err := newCipher(dataKey)
	if err != nil {
		return nil, err
	}
	secret, err := aead.Open(nil, nil, box.body, associatedData(at))
	if err != nil {
		return nil, damagedError(at, errors.New("decryption failed"))
	}
	return secret, nil
}

// Rotate rewraps a secret's data key with the current key, and reports whether the text changed
// (docs/reference/secrets.md#key-rotation). It does not decrypt the secret.
func Rotate(ctx context.Context, keys artifact.Keys, at Location, text []byte) ([]byte, bool, error) {
	if box, err := decodeBox(text); err == nil && box.keyID == keys.Current() {
		return text, false, nil
	}
	box, dataKey, err := unwrapKey(ctx, keys, at, text)
	if err != nil {
		return nil, false, err
	}
	rewrapped, err := wrapKey(ctx, keys, at, dataKey, box.body)
	return rewrapped, err == nil, err
}

const dataKeySize = 32

// newCipher returns the cipher for one secret. Its key encrypts nothing else.
func newCipher(dataKey []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(dataKey)
	if err != nil {
		return nil, problem.New(api.Internal, "invalid data key for the secret: %w", err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return nil, problem.New(api.Internal, "invalid data key for the secret: %w", err)
	}
	return aead, nil
}

// wrapKey puts a body and its key together, wrapped with the current key.
func wrapKey(ctx context.Context, keys artifact.Keys, at Location, dataKey, body []byte) ([]byte, error) {
	b := box{keyID: keys.Current(), body: body}
	var err error
	if b.wrapped, err = keys.Wrap(ctx, b.keyID, dataKey, b.keyContext(at)); err != nil {
		return nil, err
	}
	if n := len(b.keyID); n == 0 || n > 255 {
		return nil, problem.New(api.Internal, "invalid key ID length %d: must be 1 to 255 bytes", n)
	}
	if n := len(b.wrapped); n == 0 || n > 65535 {
		return nil, problem.New(api.Internal, "invalid wrapped key length %d: must be 1 to 65535 bytes", n)
	}
	return b.encode(), nil
}

// unwrapKey reverses wrap. It reports damage only if the key store does; an unreachable key store
// implies nothing about the secret.
func unwrapKey(ctx context.Context, keys artifact.Keys, at Location, text []byte) (box, []byte, error) {
	b, err := decodeBox(text)
	if err != nil {
		return box{}, nil, damagedError(at, err)
	}
	dataKey, err := keys.Unwrap(ctx, b.keyID, b.wrapped, b.keyContext(at))
	if errors.Is(err, artifact.ErrDamaged) {
		return box{}, nil, damagedError(at, errors.New("cannot decrypt its data key"))
	}
	if err != nil {
		return box{}, nil, err
	}
	if len(dataKey) != dataKeySize {
		return box{}, nil, damagedError(at, errors.New("it contains no valid data key"))
	}
	return b, dataKey, nil
}

// damagedError does not quote the key's ID, which may itself be damaged.
func damagedError(at Location, what error) error {
	return problem.New(api.Internal, "the secret %s of %s %w", at.Field, at.ID, fmt.Errorf("%w: %w", artifact.ErrDamaged, what)).
		WithHint("set the secret again, or restore the database from a backup; see docs/guides/secrets.md")
}
