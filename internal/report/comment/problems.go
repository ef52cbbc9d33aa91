package comment

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/group"
)

// problemsMax keeps a notification short enough to read in a mail program.
const problemsMax = 5000

// Problems returns only the errors and denials of a rollout and its stacks, in at most 5,000 bytes of Markdown.
func Problems(r v1.Rollout) string {
	only := v1.Rollout{Diagnostics: r.Diagnostics, DiagnosticsOmitted: r.DiagnosticsOmitted}
	for _, s := range r.Stacks {
		kept := v1.RolloutStack{Key: s.Key, Status: s.Status, RunURL: s.RunURL, Error: s.Error, Apply: s.Apply}
		kept.Diagnostics = slices.DeleteFunc(slices.Clone(s.Diagnostics), func(d api.Diagnostic) bool { return d.Severity != api.SeverityError })
		// Errors are stored before warnings. So if every stored diagnostic is an error, the omitted diagnostics may be
		// errors too.
		if len(kept.Diagnostics) == len(s.Diagnostics) {
			kept.DiagnosticsOmitted = s.DiagnosticsOmitted
		}
		report.StoreFindings(&kept, slices.DeleteFunc(report.StoredFindings(&s), func(f report.FindingLine) bool { return !f.Blocks() }))
		only.Stacks = append(only.Stacks, kept)
	}

	l := newLayout(group.Rollout(only))
	return l.fitWithin(problemsMax, func() string {
		m := &markdown{layout: l, elsewhere: "[the rollout's page](" + r.URL + ")"}
		m.writeSections(&l.Errors)
		m.writeSections(&l.Findings)
		return m.String()
	})
}
