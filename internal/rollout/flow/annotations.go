package flow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

const checkTitleMax = 140 // the most characters in the title of a check

// annotateCheck adds a rollout's diagnostics to a check as annotations, errors first. Stacks
// that share a module report the same diagnostics, so duplicates are dropped.
func annotateCheck(c *forge.Check, r *hosted.Rollout) {
	all := slices.Clone(r.Diagnostics)
	for _, m := range r.Members {
		all = append(all, m.Diagnostics...)
	}
	seen := map[forge.Annotation]bool{}
	left := 0
	for _, severity := range []string{api.SeverityError, api.SeverityWarning} {
		for _, d := range all {
			if d.Severity != severity || !report.InRepository(d) {
				continue
			}
			a := forge.Annotation{File: d.File, Line: d.Line, Error: severity == api.SeverityError,
				Title: page.Clip(page.Visible(d.Summary), 200), Message: page.Clip(report.AnnotationText(d), 10_000)}
			if seen[a] {
				continue
			}
			seen[a] = true
			if len(c.Annotations) < forge.AnnotationsMax {
				c.Annotations = append(c.Annotations, a)
			} else {
				left++
			}
		}
	}
	if left > 0 {
		c.Summary += fmt.Sprintf("\n\nNot annotated: %s. See the rollout's page.", page.Plural(left, "more diagnostic"))
	}
}

// errorTitle returns a check title that names the outcome, and quotes a diagnostic with its file and line.
func errorTitle(outcome string, d api.Diagnostic) string {
	where := ""
	if d.File != "" {
		where = page.Clip(page.Visible(fmt.Sprintf("%s:%d", d.File, d.Line)), checkTitleMax/2) + ": "
	}
	return page.Clip(outcome+": "+where+page.Visible(d.Summary), checkTitleMax)
}

// explainFailure puts a stack's first error in the title of the stack's check, because Gitea
// shows only the title. It puts all the errors in the check's summary.
func explainFailure(c *forge.Check, m *hosted.Member) {
	if len(m.Diagnostics) > 0 && m.Diagnostics[0].Severity == api.SeverityError {
		c.Title = errorTitle("Failed", m.Diagnostics[0])
	}
	if report.FailureAfterApply(m.Status, m.Apply, m.Diagnostics) != "" {
		c.Title = "Applied, but a later step failed"
	}
	if lines := report.ResultLines(m.Diagnostics, m.DiagnosticsOmitted, m.Apply); len(lines) > 0 {
		// Quote the errors in an indented code block: unlike a fenced block, it cannot be ended by the quoted text.
		c.Summary = page.Clip("    "+page.Visible(m.Error)+"\n\n    "+strings.Join(lines, "\n    "), 16_000)
	}
}
