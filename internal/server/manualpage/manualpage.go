// Package manualpage renders the pages of the manual as HTML for the web UI.
package manualpage

import (
	"io/fs"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	tables "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/text"

	"github.com/assize-iac/assize/internal/support/manual"
)

// A Page is a rendered page of the manual.
type Page struct {
	Title string
	HTML  string // without scripts, styles or any HTML from the page's source
}

// Render renders a page of files. Its links to files that are not in the manual lead to source.
func Render(files fs.FS, name string, source manual.Site) (Page, error) {
	content, err := fs.ReadFile(files, name)
	if err != nil {
		return Page{}, err
	}
	// Align table cells with the align attribute, because the content security policy forbids style attributes.
	markdown := goldmark.New(goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))))
	document := markdown.Parser().Parse(text.NewReader(content))

	var page Page
	uses := map[string]int{} // by anchor
	err = ast.Walk(document, func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch node := node.(type) {
		case *ast.Heading:
			heading := string(node.Lines().Value(content))
			if page.Title == "" {
				page.Title = heading
			}
			node.SetAttributeString("id", []byte(uniqueAnchor(manual.Anchor(heading), uses)))
		case *tables.Table: // a wide table scrolls, which a keyboard can do only if the table takes the focus
			node.SetAttributeString("tabindex", []byte("0"))
		case *ast.Link:
			node.Destination = []byte(resolveLink(files, name, string(node.Destination), source))
		}
		return ast.WalkContinue, nil
	})
	if err != nil {
		return Page{}, err
	}

	var html strings.Builder
	err = markdown.Renderer().Render(&html, content, document)
	page.HTML = html.String()
	return page, err
}

// uniqueAnchor numbers the repetitions of an anchor, as GitHub does.
func uniqueAnchor(anchor string, uses map[string]int) string {
	earlier := uses[anchor]
	uses[anchor]++
	if earlier == 0 {
		return anchor
	}
	return anchor + "-" + strconv.Itoa(earlier)
}

// resolveLink returns the target of a link on a page. A relative link stays as it is if files has its target.
func resolveLink(files fs.FS, page, link string, source manual.Site) string {
	u, err := url.Parse(link)
	if err != nil || u.IsAbs() || u.Path == "" {
		return link
	}
	target := path.Join(path.Dir(page), u.Path)
	if _, err := fs.Stat(files, target); err == nil {
		return link
	}
	u.Path = path.Join("docs", target)
	return string(source) + "/" + u.String()
}
