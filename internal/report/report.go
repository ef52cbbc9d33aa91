// Package report renders policy results as text, JSON, Markdown, SARIF, JUnit and
// CI annotations, and renders plan differences. All strings in a result are
// untrusted and are escaped for the output format (docs/reference/report.md).
package report

import (
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/manual"
)

// Options describe the display's capabilities. The zero value suits a file.
type Options struct {
	Color   bool   // the reader understands SGR escape sequences
	Width   int    // columns to wrap messages at; 0 does not wrap
	Version string // of this build, for formats that name the tool

	Exceptions ExceptionScope // of the exceptions that the text format proposes
}

// A Format is one way to write a result. Write returns an error only when the result cannot be
// written, never because of its content.
type Format struct {
	Name  string
	Write func(io.Writer, api.Check, Options) error
}

// Formats lists every format, in the order of the documentation.
func Formats() []Format {
	return []Format{
		{"text", Text},
		{"json", JSON},
		{"markdown", Markdown},
		{"sarif", SARIF},
		{"junit", JUnit},
		{"github", GitHub},
	}
}

// Problem writes an error or hint after the program's name. An error may quote a file or an address
// of unknown origin, so it is shown and never interpreted, like everything else here
// (docs/reference/report.md#every-format).
func Problem(w io.Writer, kind, text string) {
	lines := page.Paragraphs(manual.WithCommands(text))
	fmt.Fprintf(w, "assize: %s: %s\n", kind, page.Disarm([]byte(strings.Join(lines, "\n  "))))
}

// pageOptions returns the options that apply to a page.
func (o Options) pageOptions() page.Options { return page.Options{Color: o.Color, Width: o.Width} }

// JSON writes the result verbatim: consumers need every byte of every value, so nothing is
// shortened or made visible (docs/reference/report.md#formats).
func JSON(w io.Writer, c api.Check, _ Options) error {
	return page.JSON(w, completeLists(c))
}

// completeLists replaces every nil list by an empty one, so that JSON consumers never get null for a
// list.
func completeLists(c api.Check) api.Check {
	c.Findings = append([]api.Finding{}, c.Findings...)
	c.Plans = append([]api.PlanCheck{}, c.Plans...)
	c.Policies = append([]api.Verdict{}, c.Policies...)
	for i := range c.Policies {
		v := &c.Policies[i]
		v.Rules = append([]api.RuleCount{}, v.Rules...)
		v.Notes = append([]string{}, v.Notes...)
	}
	return c
}
