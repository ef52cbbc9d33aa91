package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// Limits of what is shown of one change; the rest is in JSON.
const (
	diffLinesMax = 20 // attributes
	diffValueMax = 60 // runes of one value
)

// Diff writes a difference: what only one plan does, what both do in another
// way, and then the outputs and the rest (docs/report.md#compare-plans).
func Diff(w io.Writer, d api.PlanDifference, o page.Options) error {
	s := diffPage{page.New(o)}
	if d.Equal {
		s.Line(0, "The two plans are equivalent.")
	} else {
		s.Line(0, s.Paint(page.Bold, "The two plans differ."))
		s.changes(d.Changes)
		s.outputs(d.Outputs)
		if len(d.Facts) > 0 {
			s.title("Plan-level differences", len(d.Facts))
			s.values(2, d.Facts)
		}
	}
	_, err := s.WriteTo(w)
	return err
}

type diffPage struct{ *page.Page }

func (s diffPage) title(text string, n int) {
	s.Line(0, "")
	s.Line(0, s.Paint(page.Bold, fmt.Sprintf("%s (%d)", text, n)))
}

func (s diffPage) changes(all []api.ChangeDifference) {
	for _, kind := range []struct {
		title string
		is    func(api.ChangeDifference) bool
	}{
		{"Only in the first plan", func(c api.ChangeDifference) bool { return c.Second == "" }},
		{"Only in the second plan", func(c api.ChangeDifference) bool { return c.First == "" }},
		{"Different in the two plans", func(c api.ChangeDifference) bool { return c.First != "" && c.Second != "" }},
	} {
		var found []api.ChangeDifference
		for _, c := range all {
			if kind.is(c) {
				found = append(found, c)
			}
		}
		if len(found) > 0 {
			s.title(kind.title, len(found))
		}
		for _, c := range found {
			s.change(c)
		}
	}
}

// change writes one, with the mark of what the second plan does, or else the
// first. The attributes come last, because they may be cut.
func (s diffPage) change(c api.ChangeDifference) {
	label := c.Second
	if label == "" {
		label = c.First
	}
	head := fmt.Sprintf("%3s", page.Symbol(label)) + " " + page.Visible(c.Addr)
	if c.Deposed != "" {
		head += " (deposed object " + page.Visible(c.Deposed) + ")"
	}
	switch c.Part {
	case "deferred":
		head += " (deferred)"
	case "drift":
		head += " (changed outside of the configuration)"
	}
	s.Line(2, head)
	if c.First != "" && c.Second != "" && c.First != c.Second {
		s.Line(8, page.Visible(c.First)+" → "+page.Visible(c.Second))
	}
	s.values(8, c.Facts)
	s.values(8, c.Attributes)
}

func (s diffPage) outputs(all []api.OutputDifference) {
	if len(all) > 0 {
		s.title("Outputs", len(all))
	}
	for _, o := range all {
		line := page.Visible(o.Name)
		if o.First != o.Second {
			line += ": " + diffAction(o.First) + " → " + diffAction(o.Second)
		}
		s.Line(2, line)
		s.values(8, o.Values)
	}
}

func diffAction(name string) string {
	if name == "" {
		return "no change"
	}
	return page.Visible(name)
}

func (s diffPage) values(indent int, all []api.ValueDifference) {
	for _, v := range all[:min(diffLinesMax, len(all))] {
		s.Line(indent, diffValue(v))
	}
	if more := len(all) - diffLinesMax; more > 0 {
		s.Line(indent, fmt.Sprintf("and %s more", page.Plural(more, "value")))
	}
}

// diffValue is one line. Two that look the same are told to be two: secrets, and
// texts that differ behind where they are cut.
func diffValue(v api.ValueDifference) string {
	name := page.Visible(v.Path)
	if name == "" {
		name = "value"
	}
	if v.Side == "before" {
		name += " (current value)"
	}
	first, second := formatValue(v.First), formatValue(v.Second)
	line := name + ": " + first + " → " + second
	switch {
	case v.Marked != "":
		line += ", marked as sensitive in the " + v.Marked + " plan only"
	case first == second:
		line += ", values differ"
	}
	return line
}

// formatValue is a value as JSON, shortened. What stands in place of a value is said
// in the words of the tools.
func formatValue(v any) string {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return "(not shown)"
	}
	text := strings.TrimSuffix(b.String(), "\n")
	for _, word := range []struct{ name, text string }{
		{"$unknown", "(known after apply)"}, {"$sensitive", "(sensitive)"}, {"$absent", "(none)"},
	} {
		text = strings.ReplaceAll(text, `{"`+word.name+`":true}`, word.text)
	}
	return page.Clip(page.Visible(text), diffValueMax)
}
