package graph

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// MatrixMax is GitHub Actions' limit on jobs per matrix.
const MatrixMax = 256

// The limits of a step summary, of which GitHub shows 1 MiB; other commands of
// the step may add to it.
const (
	summaryMax = 300_000 // the most bytes for each of the summary's table rows, errors and warnings sections
	nameMax    = 200     // the most runes shown of a stack's name or a path
	warningMax = 1_000   // the most runes shown of one warning
)

// Matrix combines the affected stacks with the details that their jobs need.
func Matrix(a api.Affected, stacks []api.Stack) api.Matrix {
	byKey := map[string]api.Stack{}
	for _, s := range stacks {
		byKey[s.Key] = s
	}
	m := api.Matrix{Include: []api.MatrixEntry{}}
	for wave, keys := range a.Waves {
		for _, key := range keys {
			s := byKey[key]
			m.Include = append(m.Include, api.MatrixEntry{
				Key: key, Path: s.Path, Instance: s.Instance, Workspace: s.Workspace, Environment: s.Environment,
				Tool: s.Tool, ToolVersion: s.ToolVersion, Wave: wave, Slug: fileSlug(key),
			})
		}
	}
	return m
}

// fileSlug converts a key to a file name: / and : become dashes, and a suffix distinguishes a/b from
// a-b.
func fileSlug(key string) string {
	sum := sha256.Sum256([]byte(key))
	return fmt.Sprintf("%s-%x", strings.NewReplacer("/", "-", ":", "-").Replace(key), sum[:4])
}

// Outputs writes matrix, waves, affected and count as the outputs of a step of GitHub Actions
// (docs/concepts/stacks.md#github-actions). Each is one line of JSON between delimiter lines. The
// delimiter is a random word that starts with a letter, unlike any value, so a name cannot inject
// another output.
func Outputs(w io.Writer, a api.Affected, stacks []api.Stack, delimiter string) error {
	var b strings.Builder
	keys := append([]string{}, slices.Concat(a.Waves...)...)
	for _, o := range []struct {
		name  string
		value any
	}{
		{"matrix", Matrix(a, stacks)}, {"waves", a.Waves}, {"affected", keys}, {"count", len(keys)},
	} {
		value, err := json.Marshal(o.value)
		if err != nil {
			return fmt.Errorf("encoding the output %s: %w", o.name, err)
		}
		fmt.Fprintf(&b, "%s<<%s\n%s\n%s\n", o.name, delimiter, page.Inert(value), delimiter)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// Summary writes the affected stacks as Markdown for a GitHub Actions step summary. Problems are
// read errors, which make the result incomplete (docs/concepts/scan.md#parsing-and-errors).
//
// The table and the lists are HTML. A Markdown cell cannot hold arbitrary text, and inside of
// <code> nothing is markup, a mention or a reference.
func Summary(w io.Writer, a api.Affected, problems []string) error {
	var b strings.Builder
	fmt.Fprintf(&b, "### %s\n", affectedHeadline(a, len(problems)))
	writeStackTable(&b, a)
	var blocked []string
	for _, s := range a.Blocked {
		blocked = append(blocked, s.Key+": "+s.Reason)
	}
	writeList(&b, "Blocked", blocked)
	writeList(&b, "Errors", problems)
	writeList(&b, "Warnings", a.Warnings)
	_, err := w.Write(page.DisarmXML([]byte(b.String())))
	return err
}

func affectedHeadline(a api.Affected, problems int) string {
	text := "No stack is affected"
	switch n := len(a.Stacks); {
	case len(a.Blocked) > 0:
		text = fmt.Sprintf("%s affected, %d blocked by a dependency cycle", page.Plural(n+len(a.Blocked), "stack"), len(a.Blocked))
	case n == 1:
		text = "1 stack is affected"
	case n > 1:
		text = fmt.Sprintf("%d stacks are affected, in %s", n, page.Plural(len(a.Waves), "wave"))
	}
	if problems > 0 {
		text = "⚠️ The scan is incomplete. Partial result: " + strings.ToLower(text[:1]) + text[1:]
	}
	return text
}

// writeStackTable writes the stacks as a table, wave by wave, as many as fit.
func writeStackTable(b *strings.Builder, a api.Affected) {
	if len(a.Stacks) == 0 {
		return
	}
	stacks := map[string]api.AffectedStack{}
	for _, s := range a.Stacks {
		stacks[s.Key] = s
	}
	var rows []string
	for i, wave := range a.Waves {
		for _, key := range wave {
			why := strings.Join(describeCauses(stacks[key].Via, displayName), "<br>")
			rows = append(rows, fmt.Sprintf("<tr><td>%d</td><td>%s</td><td>%s</td></tr>\n", i+1, displayName(key), why))
		}
	}
	b.WriteString("\n<table>\n<tr><th>wave</th><th>stack</th><th>why</th></tr>\n")
	left := page.Fit(b, rows, summaryMax)
	b.WriteString("</table>\n")
	if left > 0 {
		fmt.Fprintf(b, "\nOmitted %s; run `assize affected` for the full list.\n", page.Plural(left, "more stack"))
	}
}

// writeList writes texts under a title, as many as fit.
func writeList(b *strings.Builder, title string, texts []string) {
	if len(texts) == 0 {
		return
	}
	items := make([]string, len(texts))
	for i, text := range texts {
		items[i] = "<li>" + page.Code(text, warningMax) + "</li>\n"
	}
	fmt.Fprintf(b, "\n**%s**\n\n<ul>\n", title)
	left := page.Fit(b, items, summaryMax)
	b.WriteString("</ul>\n")
	if left > 0 {
		fmt.Fprintf(b, "\nOmitted %d more; see the log.\n", left)
	}
}

// displayName shows a stack, a module or a path.
func displayName(text string) string { return page.Code(text, nameMax) }
