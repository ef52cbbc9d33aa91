package group

import (
	"fmt"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// FillTexts sets the plan, difference and since_approval fields of r's stacks from their
// diffs, for API clients that read plain text.
func FillTexts(r *v1.Rollout) {
	for i := range r.Stacks {
		s := &r.Stacks[i]
		if s.Review == nil {
			continue
		}
		room := max(4000, 50_000/len(r.Stacks))
		if !slices.ContainsFunc(s.Review.Changes.Listed, func(use v1.DiffUse) bool { return review.HidesValues(r.Diffs[use.Diff]) }) {
			s.Plan = Diffs(r.Diffs).stackText(s.Review.Changes, room)
		}
		if text := Diffs(r.Diffs).stackText(s.Review.Difference, room); text != "" && s.Difference != "" {
			s.Difference = text
		}
		if text := Diffs(r.Diffs).stackText(s.Review.SinceApproval, room); text != "" && s.SinceApproval != "" {
			s.SinceApproval = text
		}
	}
}

// stackText returns one stack's changes as plain text of about room bytes at most, and counts the changes and lines that do
// not fit.
func (d Diffs) stackText(list v1.ChangeList, room int) string {
	var b strings.Builder
	omitted := 0
	for _, n := range list.Omitted {
		omitted += n
	}
	for _, use := range list.Listed {
		e := Entry{Diff: d[use.Diff]}
		for _, address := range use.Addresses {
			if b.Len() > room {
				omitted++
				continue
			}
			b.WriteString(e.Heading(address) + "\n")
			rows := e.Rows
			for ; len(rows) > 0 && b.Len()+len(rows[0]) <= room; rows = rows[1:] {
				b.WriteString(rows[0] + "\n")
			}
			if n := len(rows) + e.RowsOmitted; n > 0 {
				fmt.Fprintf(&b, "#   %s; see the run\n", page.Plural(n, "more line"))
			}
		}
	}
	if omitted > 0 {
		fmt.Fprintf(&b, "# %s; see the run\n", page.Plural(omitted, "more change"))
	}
	return b.String()
}
