package rollout

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
)

// ShortDigest returns a short hash of parts. Stored records hold such digests, so the way in which they are computed
// must never change.
func ShortDigest(parts ...any) string {
	sum := sha256.Sum256(fmt.Appendln(make([]byte, 0, 2048), parts...))
	return hex.EncodeToString(sum[:12])
}

// Union returns the sorted union of two lists.
func Union(a, b []string) []string {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// Limit returns at most limit elements and the number of the others.
func Limit[T any](all []T, limit int) ([]T, int) {
	return all[:min(len(all), limit)], max(0, len(all)-limit)
}
