// Package naming converts between CUE paths and OpenTofu resource names.
package naming

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// Tool returns the tool's name for a CUE path: web.front becomes web--front. Names never collide,
// because any byte other than a letter, digit or underscore, including the dash, is escaped as a
// dash and its number (docs/reference/spec.md#resource-addresses).
func Tool(path string) string {
	var b strings.Builder
	for i := range len(path) {
		switch c := path[i]; {
		case c == '.':
			b.WriteString("--")
		case i == 0 && c == '_' && len(path) > 1 && !isPlainByte(path[1]):
			// Escape this leading underscore, which would otherwise look like the prefix from fixLeadingDash.
			fmt.Fprintf(&b, "_-%02x", c)
		case isPlainByte(c) && (i > 0 || c < '0' || c > '9'):
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "%s-%02x", fixLeadingDash(i), c)
		}
	}
	return b.String()
}

// Dotted converts CUE-style indexes in a path to the printed form: servers[0].name becomes
// servers.0.name.
func Dotted(path string) string { return element().ReplaceAllString(path, ".$1") }

var element = lazy.Regexp(`\[(\d+)\]`)

// isPlainByte reports whether a byte stands for itself.
func isPlainByte(c byte) bool {
	return c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
}

// fixLeadingDash returns the prefix for a name that would begin with a dash.
func fixLeadingDash(i int) string {
	if i == 0 {
		return "_"
	}
	return ""
}

// Path returns the CUE path for a tool address: data.forge_image.web--front becomes web.front. An
// address that no specification generates is returned unchanged.
func Path(address string) string {
	words := strings.Split(address, ".")
	name := words[len(words)-1]
	if strings.HasPrefix(name, "_-") {
		name = name[1:]
	}
	var b strings.Builder
	for i := 0; i < len(name); i++ {
		switch {
		case name[i] != '-':
			b.WriteByte(name[i])
		case strings.HasPrefix(name[i:], "--"):
			b.WriteByte('.')
			i++
		case len(name) < i+3:
			return address
		default:
			c, err := strconv.ParseUint(name[i+1:i+3], 16, 8)
			if err != nil {
				return address
			}
			b.WriteByte(byte(c))
			i += 2
		}
	}
	return b.String()
}
