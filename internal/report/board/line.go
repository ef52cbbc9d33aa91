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
// each stack that has ended; [Closing] explains failures (docs/reference/rollouts.md#output). Most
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
	if o.Annotate { // errors without a position in the repository are covered by the stack's annotation above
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

// failureText returns the error and its hint as one text. An annotation without text is not shown.
func (r *row) failureText() string {
	text := r.Error
	if text == "" {
		text = r.activityText()
	}
	if r.Hint != "" {
		text += "\nhint: " + r.Hint
	}
	return text
}
