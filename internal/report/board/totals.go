package board

import (
	"io"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
)

// listTotals is [report.RolloutTotals] for a checkout.
func listTotals(all api.Rollout) []string {
	var r v1.Rollout
	for _, s := range all.Stacks {
		r.Stacks = append(r.Stacks, v1.RolloutStack{Status: s.Status, Summary: s.Summary, OutputChanges: s.OutputChanges})
	}
	return report.RolloutTotals(r)
}

// Totals begins a rollout's summary. If no table follows, it also lists the stacks with planned changes.
func Totals(w io.Writer, all api.Rollout, o Options, withStacks bool) error {
	p := page.New(o.Options)
	for _, line := range listTotals(all) {
		p.Prose(0, 2, page.Bold, line)
	}

	for _, r := range rowsOf(all) {
		var own page.Totals
		own.Add(r.Summary, r.OutputChanges)
		if withStacks && own.Stacks > 0 && (r.Status == api.StackPlanned || r.Status == api.StackConditional || r.Status == api.StackRefused) {
			p.Line(2, displayLine(r.Stack)+": "+own.Describe(false))
		}
	}
	_, err := p.WriteTo(w)
	return err
}
