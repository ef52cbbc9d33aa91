package servercmd

import (
	"bytes"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/assize-iac/assize/internal/report/page"
)

// printResult prints a message, or doc with --json.
func printResult(g *globals, r *connection, doc any, format string, values ...any) error {
	if r.JSON {
		return page.JSON(g.Out, doc)
	}
	for i, v := range values {
		if text, ok := v.(string); ok {
			values[i] = page.Visible(text)
		}
	}
	_, err := fmt.Fprintf(g.Out, format+"\n", values...)
	return err
}

// printTable prints items under their column names, or as JSON with --json.
func printTable[T any](g *globals, r *connection, items []T, columns string, row func(T) []string) error {
	if r.JSON {
		return page.JSON(g.Out, items)
	}
	var text bytes.Buffer
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for i, cells := range append([][]string{strings.Split(columns, ",")}, tableRows(items, row)...) {
		for j, cell := range cells {
			if cell == "" {
				cell = "-"
			}
			if i > 0 {
				cells[j] = page.Visible(cell)
			}
		}
		_, _ = table.Write([]byte(strings.Join(cells, "\t") + "\n")) // writing to a buffer cannot fail
	}
	_ = table.Flush()
	_, err := g.Out.Write(page.Disarm(trimLineEnds(text.Bytes())))
	return err
}

func tableRows[T any](items []T, row func(T) []string) [][]string {
	var all [][]string
	for _, item := range items {
		all = append(all, row(item))
	}
	return all
}

// trimLineEnds returns text without spaces at the ends of its lines.
func trimLineEnds(text []byte) []byte {
	lines := bytes.Split(text, []byte("\n"))
	for i := range lines {
		lines[i] = bytes.TrimRight(lines[i], " ")
	}
	return bytes.Join(lines, []byte("\n"))
}
