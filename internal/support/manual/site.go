package manual

import (
	"cmp"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// A Site is the base URL of a copy of the manual, without the docs/ folder and without a final slash. A server's URL is a
// Site. The zero value adds no links.
type Site string

// revisionPattern captures the commit in the output of git describe or in a Go pseudo-version, or else a release's tag.
var revisionPattern = lazy.Regexp(`(?:(?:^|-g?)([0-9a-f]{7,40})|^(v\d+\.\d+\.\d+(?:-[a-z]+\.?\d+)?))(?:[-+]dirty)?$`)

// SourceSite returns the project's source tree at a version of the program. Outputs link to it if they have no server.
func SourceSite(version string) Site {
	revision := "main"
	if m := revisionPattern().FindStringSubmatch(version); m != nil {
		revision = cmp.Or(m[1], m[2])
	}
	return Site("https://github.com/assize-iac/assize/blob/" + revision)
}

// URL returns the link to an address.
func (s Site) URL(a Address) string { return string(s) + "/" + a.String() }

// LinkText returns a plain text in which each reference is a URL.
func (s Site) LinkText(text string) string {
	if s == "" {
		return text
	}
	return replaceReferences(text, func(r Reference) string { return s.URL(r.Address) })
}

var (
	htmlTag = lazy.Regexp(`<[^>]*>`)
	// linkFreeTag matches the tags of the elements that cannot contain a link. It captures the slash of an end tag.
	linkFreeTag = lazy.Regexp(`^<(/?)(?:a|button|option|script|style|summary|svg|textarea|title)[\s>]`)
)

// LinkHTML returns a server's page in which each reference links to the same server's manual. All text and
// attribute values in the page must be escaped, as html/template does.
func LinkHTML(page string) string {
	if !strings.Contains(page, folder) {
		return page
	}
	var b strings.Builder
	done, depth := 0, 0 // depth counts the open elements that cannot contain a link
	for _, tag := range htmlTag().FindAllStringIndex(page, -1) {
		text := page[done:tag[0]]
		if depth == 0 {
			text = replaceReferences(text, func(r Reference) string { return `<a href="/` + r.String() + `">` + r.String() + "</a>" })
		}
		b.WriteString(text)
		b.WriteString(page[tag[0]:tag[1]])
		done = tag[1]

		switch m := linkFreeTag().FindStringSubmatch(page[tag[0]:tag[1]]); {
		case m == nil:
		case m[1] == "":
			depth++
		default:
			depth--
		}
	}
	b.WriteString(page[done:])
	return b.String()
}
