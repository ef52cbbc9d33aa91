//go:build integration

package artifact

import (
	"testing"
)

// TestAnyDamage checks that any flipped bit, truncation or extension of an object is detected.
func TestAnyDamage(t *testing.T) {
	for _, size := range sizes {
		s := newTreeStore(t, mustRing(t, NewKey()))
		name := putState(t, s, string(testContent(size)))
		anyDamage(t, s, name, onlyObject(t, s, headerPrefix), onlyObject(t, s, bodyPrefix))
	}
	for _, size := range []int{0, 1, smallSegment, Small} {
		s := newDefaultStore(t, mustRing(t, NewKey()))
		name := putState(t, s, string(testContent(size)))
		anyDamage(t, s, name, onlyObject(t, s, headerPrefix))
	}
}
