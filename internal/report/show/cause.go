package show

import (
	"io"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/stack"
)

// splitInherited separates the changes that are listed apart from the rest.
func splitInherited(items []review.Item) (rest, inherited []review.Item) {
	for _, it := range items {
		if it.IsApart() {
			inherited = append(inherited, it)
		} else {
			rest = append(rest, it)
		}
	}
	return rest, inherited
}

// Inherited lists what a plan inherits, if anything, because the tool's own text does not tell it from the user's edits.
func Inherited(w io.Writer, p *plan.Plan, o page.Options) error {
	s := planSheet{&sheet{Page: page.New(o)}, p}
	titled := false
	for i := range p.Changes {
		c := &p.Changes[i]
		cause := p.ShownCauseOf(c)
		text := page.DescribeCause(cause)
		if text == "" {
			continue
		}
		if !titled {
			s.writeTitle("Inherited changes, which your edits do not cause")
			titled = true
		}
		var paths []string
		for _, e := range cause.Edits {
			if e.Path != "" && !cause.IsInherited() {
				paths = append(paths, e.Path)
			}
		}
		if len(paths) > 0 {
			text += " (" + s.safeText(stack.Abbreviate(paths, 5)) + ")"
		}
		color := page.Yellow
		if c.Has("delete") {
			color = page.Red
		}
		s.Line(2, s.Paint(color, page.Symbol(c.Label()))+" "+s.safeAddress(c.Address)+s.Paint(page.Cyan, "  # "+text))
	}
	if !titled {
		return nil
	}
	s.Line(0, "")
	_, err := s.WriteTo(w)
	return err
}
