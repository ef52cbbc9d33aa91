package toolchain

import (
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

// cacheSize bounds the installed binaries, in bytes. It holds about 40 releases.
const cacheSize = 4 << 30

// Cache returns the cache of binaries that a [Store] keeps in dir. A pruned binary is installed again on its next use.
func Cache(dir string) providerhost.PackageCache {
	return providerhost.PackageCache{Dir: dir, Pattern: strings.Repeat("[0-9a-f]", 64) + "*", Size: cacheSize}
}

// markUsed records that a binary has just been used, which postpones its pruning.
func (s *Store) markUsed(pin Pin) { providerhost.MarkUsed(filepath.Dir(s.binaryPath(pin))) }
