package show

import (
	"io"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// CodeDiffs writes the edits that the tool's own text of a plan does not show, if there are any.
func CodeDiffs(w io.Writer, p *plan.Plan, diffs []codeedit.Diff, o page.Options) error {
	if len(diffs) == 0 {
		return nil
	}
	s := &sheet{Page: page.New(o)}
	s.writeTitle("Edited code behind values that are known after apply")
	for _, d := range diffs {
		s.Line(2, page.Visible(d.Block+"."+d.Argument))
		for _, row := range review.CodeRows(p, d) {
			writeRow(s.Page, 4, row)
		}
	}
	s.Line(0, "")
	_, err := s.WriteTo(w)
	return err
}
