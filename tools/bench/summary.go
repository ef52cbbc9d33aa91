package main

import (
	"errors"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// The summary stands between these two lines of the page.
const summaryBegin, summaryEnd = "<!-- make bench writes the summary from here -->\n", "<!-- to the summary's end -->\n"

// chartFile is the path of the chart, relative to the page.
const chartFile = "images/benchmarks.svg"

// writeSummary rewrites the page's opening table and its chart from the tables below them.
func writeSummary(page string) error {
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	summarised, chart, err := summarise(string(text), listHeadlines())
	if err != nil {
		return fmt.Errorf("%s: %w", page, err)
	}
	return errors.Join(os.WriteFile(page, []byte(summarised), 0o644), os.WriteFile(filepath.Join(filepath.Dir(page), chartFile), []byte(chart), 0o644))
}

// A result is a headline with its figure.
type result struct {
	headline
	ratio float64
}

// isMiss reports whether Assize misses the target or, without a target, costs more than the baseline.
func (r result) isMiss() bool {
	if r.target == 0 {
		return r.ratio > 1
	}
	return r.ratio > r.target
}

// summarise returns the page with a new summary, and the chart.
func summarise(page string, headlines []headline) (summarised, chart string, _ error) {
	head, rest, ok := strings.Cut(page, summaryBegin)
	_, tail, also := strings.Cut(rest, summaryEnd)
	if !ok || !also {
		return "", "", fmt.Errorf("the page lacks the markers %q and %q", summaryBegin, summaryEnd)
	}

	var results []result
	var b strings.Builder
	b.WriteString("\n| Work | Measure | Baseline | Assize / baseline | Target | Result |\n|---|---|---|---:|---:|---|\n")
	for _, h := range headlines {
		target := ""
		if h.target > 0 {
			target = fmt.Sprintf("%.2f", h.target)
		}
		ratio, measured := h.readRatio(tail)
		if !measured {
			fmt.Fprintf(&b, "| %s | %s | %s | | %s | not measured |\n", h.work, h.measure, h.baseline, target)
			continue
		}
		r := result{h, ratio}
		results = append(results, r)
		anchor := strings.ReplaceAll(strings.ToLower(h.section), " ", "-")
		fmt.Fprintf(&b, "| [%s](#%s) | %s | %s | %.2f | %s | %s |\n", h.work, anchor, h.measure, h.baseline, ratio, target, r.describe())
	}
	fmt.Fprintf(&b, "\n![The table's ratios as bars, with a mark at each target](%s)\n\n", chartFile)
	return head + summaryBegin + b.String() + summaryEnd + tail, drawChart(results), nil
}

func (r result) describe() string {
	switch {
	case r.target > 0 && r.isMiss():
		return "**missed**"
	case r.target > 0:
		return "met"
	case r.isMiss():
		return "**worse**"
	}
	return "no worse"
}

// readRatio returns the headline's figure, if the page has it.
func (h headline) readRatio(page string) (ratio float64, found bool) {
	_, section, _ := strings.Cut(page, "\n## "+h.section+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for _, table := range strings.Split(section, "\n### ")[1:] {
		if heading, _, _ := strings.Cut(table, "\n"); !regexp.MustCompile(h.table).MatchString(heading) {
			continue
		}
		ratio, found = readCell(table, h.row, h.column)
		if !found || h.baseRow == "" {
			return ratio, found
		}
		base, _ := readCell(table, h.baseRow, h.column)
		return ratio / base, base > 0
	}
	return 0, false
}

// readCell returns a number from the first Markdown table in text.
func readCell(text, row, column string) (number float64, found bool) {
	var header []string
	for line := range strings.Lines(text) {
		if !strings.HasPrefix(line, "|") {
			continue
		}
		cells := strings.Split(line, "|")[1:]
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if header == nil {
			header = cells
		} else if i := slices.Index(header, column); cells[0] == row && i >= 0 && i < len(cells) {
			number, err := strconv.ParseFloat(cells[i], 64)
			return number, err == nil
		}
	}
	return 0, false
}

// drawChart returns an SVG image with a bar for each result.
func drawChart(results []result) string {
	const (
		width, left, top, rowHeight = 900, 430, 50, 22
		unit, ratioMax              = 220, 2 // pixels for a ratio of 1; longer bars are cut off
	)
	bottom := top + rowHeight*len(results)
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%[1]d" height="%[2]d" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#1f2328">
  <title>The cost of Assize as a share of each baseline</title>
  <rect width="%[1]d" height="%[2]d" rx="8" fill="#fff"/>
  <text x="%d" y="20" text-anchor="middle">Shorter is better. A black mark is a target. An orange bar misses its target or, without one, exceeds the baseline.</text>
`, width, bottom+10, width/2)
	for i, label := range []string{"0", "baseline", "twice"} {
		x := left + i*unit
		fmt.Fprintf(&b, `  <path d="M%d %dV%d" stroke="#8c959f"/><text x="%[1]d" y="%[4]d" text-anchor="middle">%s</text>`+"\n", x, top, bottom, top-6, label)
	}

	for i, r := range results {
		y, colour := top+i*rowHeight, "#0969da"
		if r.isMiss() {
			colour = "#e16f24"
		}
		label := fmt.Sprintf("%s: %s against %s", r.work, r.measure, strings.ReplaceAll(r.baseline, "`", ""))
		fmt.Fprintf(&b, `  <text x="%d" y="%d" text-anchor="end">%s</text>`, left-8, y+15, html.EscapeString(label))
		fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%.0f" height="14" fill="%s"/>`, left, y+4, min(r.ratio, ratioMax)*unit, colour)
		if r.ratio > ratioMax {
			fmt.Fprintf(&b, `<path d="M%d %dl12 7l-12 7z" fill="%s"/>`, left+ratioMax*unit, y+4, colour)
		}
		if r.target > 0 {
			fmt.Fprintf(&b, `<path d="M%.0f %dv20" stroke="#1f2328" stroke-width="2"/>`, left+min(r.target, ratioMax)*unit, y+1)
		}
		b.WriteString("\n")
	}
	return b.String() + "</svg>\n"
}
