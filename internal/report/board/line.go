package board

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
)

// Line consumes the next event and writes its log output: a line when a wave begins, and one for
// each stack that has ended; [Closing] explains failures (docs/guides/rollouts.md#output). Most
// events print nothing. After an interrupt there may be thousands of skipped stacks, which are only
// counted at the end.
func (b *Board) Line(w io.Writer, e api.RolloutEvent, o Options) error {
	b.Add(e)
	i, ok := b.at[e.Stack]
	if !ok || b.rows[i].Status == api.StackSkipped {
		return nil
	}
	p, r := page.New(o.Options), b.rows[i]
	if !b.announced[r.Wave] {
		b.announced[r.Wave] = true
		p.Line(0, p.Paint(page.Bold, b.waveHeading(r.Wave)))
	}
	if e.Event != "stack" {
		_, err := p.WriteTo(w)
		return err
	}
	p.Line(0, r.resultLine(p))
	annotated := ""
	if lookOf(r.Status).urgency == bad && o.Annotate {
		annotated = page.Annotation("error", r.Stack, r.failureText())
	}
	if o.Annotate { // the annotation above covers errors without a position
		annotated += report.DiagnosticAnnotations(slices.DeleteFunc(slices.Clone(r.Diagnostics), func(d api.Diagnostic) bool { return !report.InRepository(d) }))
	}
	if r.Behind != nil && o.Annotate {
		annotated += page.Annotation("warning", r.Stack, strings.Join(r.Warnings, "\n"))
	}
	if _, err := p.WriteTo(w); err != nil {
		return err
	}
	_, err := io.WriteString(w, annotated)
	return err
}

// waveHeading announces the start of a wave.
func (b *Board) waveHeading(wave int) string {
	return fmt.Sprintf("wave %d of %d: %s", wave+1, len(b.waves), page.Plural(b.waves[wave], "stack"))
}

// resultLine formats a stack's result.
func (r *row) resultLine(p *page.Page) string {
	parts := []string{displayLine(r.Stack), p.Paint(lookOf(r.displayStatus()).color, r.activityText())}
	for _, part := range []string{r.changesText(), r.elapsedText(time.Time{}), r.findingsText()} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	if r.Error == "" && r.reasonText() != "" {
		parts = append(parts, r.reasonText())
	}
	return strings.Join(parts, "  ")
}

// explainFailure prints the error and its hint.
func (r *row) explainFailure(p *page.Page) {
	if r.Error != "" {
		p.Prose(2, 4, page.Plain, "error: "+r.Error)
	}
	if r.Hint != "" {
		p.Prose(2, 4, page.Plain, "hint: "+r.Hint)
	}
	if r.Status == api.StackFailed && r.Log != "" {
		p.Line(2, "log: "+displayLine(r.Log))
	}
}

// failureText returns the error and its hint as one text. An annotation without text is not shown.
func (r *row) failureText() string {
	text := r.Error
	if text == "" {
		text = string(r.Status)
	}
	if r.Hint != "" {
		text += "\nhint: " + r.Hint
	}
	return text
}

// Closing writes a rollout's final summary: the warnings, each unsuccessful stack with its reason
// (except skipped ones), and a line of counts (docs/guides/rollouts.md#output).
func Closing(w io.Writer, rollout api.Rollout, o Options) error {
	p, rows := page.New(o.Options), rowsOf(rollout)
	for _, r := range rows {
		if len(r.Drift) > 0 {
			p.Line(0, p.Paint(page.Bold, "drift in "+displayLine(r.Stack)+":"))
		}
		for _, d := range r.Drift {
			p.Line(2, displayLine(describeDrift(d)))
		}
		for _, warning := range r.Warnings {
			p.Prose(0, 2, page.Yellow, "warning: "+page.Visible(r.Stack)+": "+warning)
		}
	}
	writeToolWarnings(p, rows)
	writeOutputs(p, rows)
	writeCost(p, rollout)
	color := page.Green
	for _, r := range rows {
		if r.SkipReason != "" {
			p.Line(0, r.resultLine(p))
		}
		if r.Status.Good() {
			continue
		}
		color = page.Red
		if r.Status == api.StackSkipped {
			continue
		}
		p.Line(0, r.resultLine(p))
		r.explainFailure(p)
		r.writeFailure(p, o.AfterOutput)
	}
	text := page.Plural(len(rows), "stack")
	if len(rows) > 0 {
		text += ": " + tallyRows(rows)
	}
	p.Line(0, p.Paint(color, text))
	_, err := p.WriteTo(w)
	return err
}
