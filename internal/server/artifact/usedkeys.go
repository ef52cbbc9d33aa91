package artifact

import (
	"context"
	"sync"
)

// UsedKeys are Keys that remember which of them have encrypted or decrypted something.
type UsedKeys struct {
	Keys
	used sync.Map // the IDs of the keys that were used
}

// Wrap implements [Keys].
func (k *UsedKeys) Wrap(ctx context.Context, id string, dataKey, context []byte) ([]byte, error) {
	k.used.Store(id, true)
	return k.Keys.Wrap(ctx, id, dataKey, context)
}

// Unwrap implements [Keys].
func (k *UsedKeys) Unwrap(ctx context.Context, id string, wrapped, context []byte) ([]byte, error) {
	k.used.Store(id, true)
	return k.Keys.Unwrap(ctx, id, wrapped, context)
}

// IsUnused reports whether the key with the given ID has not encrypted or decrypted anything so far.
func (k *UsedKeys) IsUnused(id string) bool {
	_, used := k.used.Load(id)
	return !used
}

// WithKeys returns the same store with other keys. Close only the original.
func (s *Store) WithKeys(keys Keys) *Store {
	same := *s
	same.keys = keys
	return &same
}
