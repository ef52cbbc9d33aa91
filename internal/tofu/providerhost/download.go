package providerhost

import (
	"slices"
	"strings"
)

// RecordDownload stores the checksums that the tool wrote to the lock file after it downloaded and verified a package.
// before is the lock file's entry from before the download. source identifies the tool and its installation methods.
func (c Cache) RecordDownload(source string, before Lock, after []string) {
	c.writeEntry(downloadKey(source, before), []byte(strings.Join(after, "\n")))
}

// RecallDownload returns the checksums that [Cache.RecordDownload] stored, or none.
func (c Cache) RecallDownload(source string, before Lock) []string {
	return strings.Fields(string(c.readEntry(downloadKey(source, before))))
}

func downloadKey(source string, before Lock) string {
	return cacheKey("download", append([]string{source, before.Path()}, slices.Sorted(slices.Values(before.Hashes))...)...)
}
