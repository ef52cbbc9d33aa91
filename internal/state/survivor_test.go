package state

import (
	"testing"
	"time"
)

func TestOrderOfStoredStates(t *testing.T) {
	now := time.Unix(1e9, 0)
	before, after := now.Add(-time.Hour), now.Add(time.Hour)
	current := Stored{Serial: 5, Lineage: "a", Written: now}
	for _, tc := range []struct {
		name              string
		found             Stored
		newer, supersedes bool
	}{
		{name: "later apply", found: Stored{Serial: 6, Lineage: "a", Written: after}, newer: true, supersedes: true},
		{name: "same second", found: Stored{Serial: 6, Lineage: "a", Written: now}, newer: true, supersedes: true},
		{name: "wrong clock", found: Stored{Serial: 6, Lineage: "a", Written: before}, newer: true},
		{name: "forced serial", found: Stored{Serial: 2, Lineage: "a", Written: after}, newer: true},
		{name: "forced lineage", found: Stored{Serial: 9, Lineage: "b", Written: after}, newer: true},
		{name: "old stale upload", found: Stored{Serial: 5, Lineage: "a", Written: before}},
		{name: "old import into the wrong stack", found: Stored{Serial: 9, Lineage: "b", Written: before}},
	} {
		newer, supersedes := tc.found.MayBeNewer(current), tc.found.Supersedes(current)
		if newer != tc.newer || supersedes != tc.supersedes {
			t.Errorf("%s: may be newer %t, supersedes %t", tc.name, newer, supersedes)
		}
	}
}
