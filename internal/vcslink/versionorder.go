package vcslink

import (
	"slices"

	"golang.org/x/mod/semver"
)

// SortVersions sorts a module's versions from the lowest to the highest.
func SortVersions(versions []string) {
	slices.SortStableFunc(versions, func(a, b string) int { return semver.Compare("v"+a, "v"+b) })
}

// LatestVersion returns the highest of the sorted versions, or "". A pre-release counts only if there is no release.
func LatestVersion(sorted []string) string {
	for _, version := range slices.Backward(sorted) {
		if semver.Prerelease("v"+version) == "" {
			return version
		}
	}
	if len(sorted) == 0 {
		return ""
	}
	return sorted[len(sorted)-1]
}
