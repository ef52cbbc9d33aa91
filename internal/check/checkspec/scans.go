package checkspec

import (
	"slices"

	"github.com/bmatcuk/doublestar/v4"
)

// IsScanned reports whether a file, named from the root, is stack code or declared in Scans. A check
// with Scans takes no other file from a pull request (docs/reference/checks.md#pull-requests).
func (d Definition) IsScanned(name string) bool {
	// A configuration file does not count as scanned, even if a wide glob in Scans covers it.
	isConfiguration := matchesAny(d.Globs, name) || scannerConfig().MatchString(name)
	return stackCode().MatchString(name) || matchesAny(d.Scans, name) && !isConfiguration
}

func matchesAny(globs []string, name string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool {
		return doublestar.MatchUnvalidated(glob, name) || doublestar.MatchUnvalidated(glob+"/**", name)
	})
}
