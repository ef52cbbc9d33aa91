// Package markup adapts GitHub's Markdown for forges that render less of it. It works on the parsed text, so it needs
// no knowledge of a comment's layout, and never changes the code spans and blocks that keep users' text inert.
package markup

import (
	"html"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"

	"github.com/assize-iac/assize/internal/support/lazy"
)

var (
	alertLine = lazy.Regexp(`^\[!([A-Z])([A-Z]+)\]\s*$`)
	htmlPart  = lazy.Regexp(`(?s)<!--.*?-->|<code>.*?</code>|</?[a-zA-Z][^<>]*>`)
	backticks = lazy.Regexp("`+")
)

// An edit replaces a part of the source.
type edit struct {
	start, stop int
	text        string
}

// rewrite applies the edits that visit returns for the nodes, which it sees in the order of the source.
func rewrite(source string, visit func(ast.Node) (edit, bool)) string {
	var out strings.Builder
	done := 0
	document := goldmark.DefaultParser().Parse(text.NewReader([]byte(source)))
	_ = ast.Walk(document, func(n ast.Node, entering bool) (ast.WalkStatus, error) { // the function returns no error
		if !entering {
			return ast.WalkContinue, nil
		}
		if e, found := visit(n); found && e.start >= done {
			out.WriteString(source[done:e.start] + e.text)
			done = e.stop
		}
		return ast.WalkContinue, nil
	})
	return out.String() + source[done:]
}

// WithoutAlerts turns the first line of an alert, such as [!CAUTION], into a bold paragraph of its block quote.
func WithoutAlerts(source string) string {
	return rewrite(source, func(n ast.Node) (edit, bool) {
		if n.Kind() != ast.KindParagraph || n.Parent().Kind() != ast.KindBlockquote || n.Lines().Len() == 0 {
			return edit{}, false
		}
		line := n.Lines().At(0)
		content := strings.TrimRight(source[line.Start:line.Stop], "\n")
		match := alertLine().FindStringSubmatch(content)
		if match == nil {
			return edit{}, false
		}
		title := "**" + match[1] + strings.ToLower(match[2]) + "**\n>"
		return edit{start: line.Start, stop: line.Start + len(content), text: title}, true
	})
}

// WithoutHTML removes all tags and HTML comments. A collapsed section stays open, with its summary in bold.
func WithoutHTML(source string) string {
	return rewrite(source, func(n ast.Node) (edit, bool) {
		var start, stop int
		switch n := n.(type) {
		case *ast.HTMLBlock:
			start = n.Lines().At(0).Start
			stop = n.Lines().At(n.Lines().Len() - 1).Stop
			if n.HasClosure() {
				stop = n.ClosureLine.Stop
			}
		case *ast.RawHTML:
			start = n.Segments.At(0).Start
			stop = n.Segments.At(n.Segments.Len() - 1).Stop
			if source[start:stop] == "<code>" {
				if content, _, closed := strings.Cut(source[stop:], "</code>"); closed {
					stop += len(content + "</code>")
				}
			}
		default:
			return edit{}, false
		}
		return edit{start: start, stop: stop, text: htmlPart().ReplaceAllStringFunc(source[start:stop], convertHTML)}, true
	})
}

// convertHTML returns the Markdown for a tag, an HTML comment or a whole code element.
func convertHTML(part string) string {
	if content, isCode := strings.CutPrefix(part, "<code>"); isCode {
		return formatCode(html.UnescapeString(strings.TrimSuffix(content, "</code>")))
	}
	switch part {
	case "<summary>", "</summary>":
		return "**"
	case "<br>":
		return " "
	}
	return ""
}

// formatCode returns a code span that its content cannot close.
func formatCode(content string) string {
	fence := "`"
	for _, run := range backticks().FindAllString(content, -1) {
		if len(run) >= len(fence) {
			fence = run + "`"
		}
	}
	return fence + " " + strings.ReplaceAll(content, "\n", " ") + " " + fence
}
