package manual

import (
	"cmp"
	"io/fs"
	"path"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Index is the page that lists all other pages of the manual.
const Index = "README.md"

// An Address names a page of the manual, or one of its sections.
type Address struct {
	Page   string // its path in the manual's files, such as "reference/refusals.md"
	Anchor string // the anchor of a section's heading; may be empty
}

// String returns the address in the form that messages use.
func (a Address) String() string {
	if a.Anchor == "" {
		return folder + a.Page
	}
	return folder + a.Page + "#" + a.Anchor
}

// ParseAddress accepts an address as messages print it, a link to a page, or a path without "docs/" or ".md".
func ParseAddress(text string) Address {
	page, anchor, _ := strings.Cut(text, "#")
	if i := strings.LastIndex(page, folder); i >= 0 {
		page = page[i+len(folder):]
	}
	page = cmp.Or(page, Index)
	return Address{Page: strings.TrimSuffix(page, ".md") + ".md", Anchor: anchor}
}

// CheckPage returns an error if the manual lacks the page of an address. files may be nil, as in a program that does not
// embed the manual.
func CheckPage(files fs.FS, a Address) error {
	if files == nil {
		return problem.New(api.NotFound, "this program has no manual")
	}
	if info, err := fs.Stat(files, a.Page); err == nil && !info.IsDir() {
		return nil
	}

	var similar []string
	for _, page := range KnownPages() {
		if path.Base(page) == path.Base(a.Page) {
			similar = append(similar, folder+page)
		}
	}
	missing := problem.New(api.NotFound, "the manual has no page %.200q", a.Page)
	if len(similar) > 0 {
		return missing.WithHint("did you mean %s?", strings.Join(similar, " or "))
	}
	return missing.WithHint("to list the pages, run: assize manual")
}

// Read returns the Markdown of a page, or only the section that the address names.
func Read(files fs.FS, a Address) (string, error) {
	if err := CheckPage(files, a); err != nil {
		return "", err
	}
	content, err := fs.ReadFile(files, a.Page)
	if err != nil || a.Anchor == "" {
		return string(content), err
	}
	section := cutSection(string(content), a.Anchor)
	if section == "" {
		return "", problem.New(api.NotFound, "the page %s has no section %.200q", a.Page, a.Anchor).
			WithHint("to read the whole page, run: %s%s", command, Address{Page: a.Page})
	}
	return section, nil
}

var (
	headingLine = lazy.Regexp(`^(#{1,6}) (.*)`)
	notInAnchor = lazy.Regexp(`[^\pL\d _-]`)
)

// Anchor returns the anchor of a heading with this Markdown text, as GitHub derives it.
func Anchor(heading string) string {
	return strings.ReplaceAll(notInAnchor().ReplaceAllString(strings.ToLower(strings.TrimSpace(heading)), ""), " ", "-")
}

// cutSection returns the first heading with an anchor, and its text and subsections. It returns "" if there is no such heading.
func cutSection(page, anchor string) string {
	var section strings.Builder
	var code fence
	level := 0 // the level of the section's heading, once that heading is found
	for line := range strings.Lines(page) {
		var heading []string
		if !code.contains(line) {
			heading = headingLine().FindStringSubmatch(line)
		}
		if heading != nil && len(heading[1]) <= level {
			break
		}
		if heading != nil && level == 0 && Anchor(heading[2]) == anchor {
			level = len(heading[1])
		}
		if level > 0 {
			section.WriteString(line)
		}
	}
	if level == 0 {
		return ""
	}
	return strings.TrimRight(section.String(), "\r\n") + "\n"
}
