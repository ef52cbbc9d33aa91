package tofu

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

func (s Session) providerLocks() []providerhost.Lock {
	text, _ := os.ReadFile(filepath.Join(s.dir, tfconfig.LockFileName))
	return providerhost.ParseLocks(text)
}

// describeSelections lists the providers that were added to a lock file or removed from it, or whose version in it has changed.
func describeSelections(before, after []providerhost.Lock) string {
	versions := map[string]string{}
	for _, lock := range before {
		versions[lock.Address] = lock.Version
	}
	var changes []string
	for _, lock := range after {
		if old, found := versions[lock.Address]; !found {
			changes = append(changes, fmt.Sprintf("%s %s is new", lock.Address, lock.Version))
		} else if old != lock.Version {
			changes = append(changes, fmt.Sprintf("%s goes from %s to %s", lock.Address, old, lock.Version))
		}
		delete(versions, lock.Address)
	}
	for _, address := range slices.Sorted(maps.Keys(versions)) {
		changes = append(changes, address+" is no longer needed")
	}
	return strings.Join(changes, ", ")
}
