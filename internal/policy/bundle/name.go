package bundle

import (
	"io/fs"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// maxName limits the length of an entry's name; real paths are far shorter.
const maxName = 1024

// checkName accepts names that resolve to the same path on every system, below the bundle's root
// (docs/reference/bundle.md#verification). Assize never extracts bundles, but other programs do.
func checkName(name string) error {
	switch {
	case name == "":
		return problem.New(api.Invalid, "the bundle contains a file without a name")
	case len(name) > maxName:
		return problem.New(api.Invalid, "the bundle contains a file whose name has %d bytes; the limit is %d", len(name), maxName)
	}
	if why := nameFault(name); why != "" {
		return problem.New(api.Invalid, "the bundle contains a file %q, whose name %s", name, why)
	}
	return nil
}

// nameFault describes why a name is invalid, or returns "".
func nameFault(name string) string {
	switch {
	case !utf8.ValidString(name):
		return "is not UTF-8"
	case strings.ContainsFunc(name, isUnprintable):
		return "contains a non-printable character"
	case strings.Contains(name, `\`):
		return "contains a backslash"
	case strings.HasPrefix(name, "/"):
		return "is absolute"
	case len(name) > 1 && name[1] == ':':
		return "begins with a drive letter"
	case strings.HasSuffix(name, "/"):
		return "ends in a slash"
	case !fs.ValidPath(name) || name == ".":
		return "has an empty, . or .. path segment"
	}
	return ""
}

// isUnprintable reports characters that can make different names look alike: controls, direction
// marks, unusual spaces and unassigned code points.
func isUnprintable(r rune) bool { return !unicode.IsPrint(r) }
