package settings

import (
	"fmt"
	"path"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/internal/support/strict"
)

// QuoteGlob returns a glob that matches only the given path.
func QuoteGlob(name string) string { return globQuoter.Replace(name) }

var globQuoter = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "]", `\]`, "{", `\{`, "}", `\}`)

// watchGlob makes a watch entry declared in dir relative to the root.
func watchGlob(dir, entry string) string {
	if path.IsAbs(entry) {
		return path.Clean(strings.TrimLeft(entry, "/"))
	}
	return path.Join(QuoteGlob(dir), entry)
}

// wrongWatch returns why a watch entry is invalid, or "".
func wrongWatch(entry string) string {
	switch {
	case strings.HasPrefix(entry, "!"):
		return fmt.Sprintf("invalid pattern %q: negation is not supported; list the files to watch", strict.Cut(entry))
	case !doublestar.ValidatePattern(entry):
		return fmt.Sprintf("invalid pattern %q: check its brackets and braces", strict.Cut(entry))
	}
	return ""
}

// resolveWatch merges the watch entries of all levels (docs/reference/configuration.md#watching-additional-files).
func (r *resolver) resolveWatch() {
	for i, layer := range r.layers {
		dir := r.key.Path
		if i == rootLayer || i == environmentLayer {
			dir = "."
		}
		check := func(entry string) string {
			if escapesRoot(watchGlob(dir, entry)) {
				return fmt.Sprintf("%q is outside the repository; patterns are relative to the file that declares them", strict.Cut(entry))
			}
			return wrongWatch(entry)
		}
		for _, entry := range r.renderList("watch", layer.Watch, check) {
			r.e.Watch = append(r.e.Watch, watchGlob(dir, entry))
		}
	}
}
