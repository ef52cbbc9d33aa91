package report

import (
	"bytes"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// GitHub writes a result as workflow commands, one per line and nothing else. GitHub shows ten per
// level and step, so evaluation errors come first, then denies, then warnings
// (docs/reference/report.md#formats). A result without findings, notes or actions that passed
// writes nothing: there is nothing to annotate.
func GitHub(w io.Writer, c api.Check, _ Options) error {
	var b bytes.Buffer
	errors := 0
	for _, f := range listFailures(c) {
		b.WriteString(page.Annotation("error", "could not evaluate", f.textWithHint()))
	}
	weight := weighPolicies(c)
	for _, f := range rankFindings(c.Findings) {
		kind := annotationLevel(f, weight)
		if kind == "error" {
			errors++
		}
		b.WriteString(page.Annotation(kind, f.RuleName(), annotationText(f)))
	}
	for _, p := range c.Plans {
		if text := describeInvocations(p); text != "" {
			b.WriteString(page.Annotation("notice", "actions", p.Path+": "+text))
		}
	}
	// Put all of a verdict's notes into one annotation, because GitHub shows only a few annotations.
	for _, v := range c.Policies {
		if len(v.Notes) > 0 {
			b.WriteString(page.Annotation("notice", v.Path, "plan "+planPath(c, v.Plan)+"\n"+noteLines(v)))
		}
	}
	// End with the outcome, so that it appears even in a log without annotations.
	if !isConclusive(effectiveOutcome(c)) || (c.Outcome == api.Failed && errors == 0) {
		b.WriteString(page.Annotation("error", "assize", summaryLine(c)))
	}
	_, err := w.Write(b.Bytes())
	return err
}

// annotationLevel returns the level that GitHub shows. A deny of an advisory policy is a warning: an error on
// a green step would be confusing.
func annotationLevel(f api.Finding, weight weight) string {
	switch {
	case f.Excepted:
		return "notice"
	case f.Level == api.Deny && weight.isBlocking(f):
		return "error"
	default:
		return "warning"
	}
}

// annotationText returns the finding's full text, because annotations are read without the log.
func annotationText(f api.Finding) string {
	text := findingSubject(f) + ": " + findingMessage(f)
	if why := ExceptionNote(f); why != "" {
		text += "\n" + why
	}
	for _, at := range f.Positions {
		text += "\nat " + at
	}
	return text
}
