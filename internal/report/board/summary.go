package board

import (
	"fmt"
	"io"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
)

// Summary limits. GitHub accepts 1 MiB per step, but a readable summary is smaller.
const (
	summaryMax = 400 << 10 // the maximum size of one list, in bytes
	nameMax    = 200       // the maximum length of a name, in characters
	textMax    = 1000
)

// Summary writes a rollout as Markdown for a GitHub Actions step summary: each stack's result and
// the items that need attention (docs/reference/rollouts.md#output).
func Summary(w io.Writer, rollout api.Rollout) error {
	var b strings.Builder
	rows := rowsOf(rollout)
	fmt.Fprintf(&b, "### assize %s: %s\n\n", rollout.Kind, tallyRows(rows))
	for _, line := range listTotals(rollout) {
		fmt.Fprintf(&b, "**%s**\n\n", line)
	}
	var lines, wrong []string
	for _, r := range rows {
		details := strings.TrimSpace(r.findingsText() + " " + r.reasonText())
		lines = append(lines, fmt.Sprintf("<tr><td>%d</td><td>%s</td><td>%s</td><td>%s</td><td>%s</td></tr>\n",
			r.Wave+1, page.Code(r.Stack, nameMax), r.activityText(), r.changesText(), htmlOf(details)))
		if r.Error != "" {
			wrong = append(wrong, fmt.Sprintf("<li>%s: %s</li>\n", page.Code(r.Stack, nameMax), page.Code(strings.Join(page.Paragraphs(r.failureText()), " "), textMax)))
		}
		for _, d := range r.Drift {
			wrong = append(wrong, fmt.Sprintf("<li>%s: %s</li>\n", page.Code(r.Stack, nameMax), page.Code(describeDrift(d), textMax)))
		}
		for _, d := range r.Ignored {
			wrong = append(wrong, fmt.Sprintf("<li>%s: ignored: %s</li>\n", page.Code(r.Stack, nameMax), page.Code(describeDrift(d), textMax)))
		}
		for _, warning := range r.Warnings {
			wrong = append(wrong, fmt.Sprintf("<li>%s: %s</li>\n", page.Code(r.Stack, nameMax), page.Code("warning: "+warning, textMax)))
		}
	}
	b.WriteString("<table>\n<tr><th>wave</th><th>stack</th><th>status</th><th>changes</th><th></th></tr>\n")
	left := page.Fit(&b, lines, summaryMax)
	b.WriteString("</table>\n")
	if left > 0 {
		fmt.Fprintf(&b, "\nThere is no room for %s; all are in the log.\n", page.Plural(left, "more stack"))
	}
	if len(wrong) > 0 {
		b.WriteString("\n<ul>\n")
		left := page.Fit(&b, wrong, summaryMax)
		b.WriteString("</ul>\n")
		if left > 0 {
			fmt.Fprintf(&b, "\nThere is no room for %s; all are in the log.\n", page.Plural(left, "more message"))
		}
	}
	_, err := w.Write(page.DisarmXML([]byte(b.String())))
	return err
}

func htmlOf(text string) string {
	if text == "" {
		return ""
	}
	return page.Code(text, textMax)
}

// listTotals is [report.RolloutTotals] for a checkout.
func listTotals(all api.Rollout) []string {
	var r v1.Rollout
	for _, s := range all.Stacks {
		r.Stacks = append(r.Stacks, v1.RolloutStack{Status: s.Status, Summary: s.Summary, OutputChanges: s.OutputChanges, Causes: s.Causes})
	}
	return report.RolloutTotals(r)
}
