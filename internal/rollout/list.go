package rollout

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// ShortDigest identifies values in stored records, so its result must never change.
func ShortDigest(parts ...any) string {
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendln(nil, parts...)))
}

// Union returns the sorted union of two lists.
func Union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

// Limit returns at most limit elements and the number of the others.
func Limit[T any](all []T, limit int) ([]T, int) {
	return all[:min(len(all), limit)], max(0, len(all)-limit)
}
