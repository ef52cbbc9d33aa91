package servercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	grouping "github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// otherChangesMax limits the changes that are listed for a run, apart from destroys and replacements, which are all listed.
const otherChangesMax = 20

// listRunChanges adds a run's planned changes to the page: every destroy and replacement, and the first [otherChangesMax]
// other changes. failure is the error from fetching the changes, or nil.
func listRunChanges(p *page.Page, id string, changes []v1.PlannedChange, failure error) {
	others := 0
	p.Line(0, "")
	for _, c := range changes {
		kinds := strings.Split(c.Action, ",")
		if grouping.RankOf(kinds) != grouping.Destructive {
			others++
			if others > otherChangesMax {
				continue
			}
		}
		line := fmt.Sprintf("%-9s %s", strings.Join(kinds, ", "), c.Address)
		if cause := page.DescribeCause(c.Cause); cause != "" {
			line += "  # " + cause
		}
		p.Line(2, page.Visible(line))
	}
	if failure != nil {
		p.Line(2, "The changes cannot be listed: "+page.Visible(failure.Error()))
	} else if others > otherChangesMax {
		p.Line(2, "and "+page.Plural(others-otherChangesMax, "more change"))
	}
	p.Line(2, "The whole plan: assize run logs "+page.Visible(id)+" --phase plan")
}

// confirmDestroyRun asks for the stack's name before the approval of a destroy run, if there
// is a terminal.
func (g *globals) confirmDestroyRun(ctx context.Context, r *connection, x v1.Run) error {
	if !g.CanPrompt() || !run.Stage(x.Status).Reviewable() {
		return nil
	}
	var planned v1.RunChanges
	if err := r.Ask(ctx, v1.ShowRunChanges{Run: x.ID}, &planned); err != nil {
		return err
	}
	if !planned.Destroy && x.Operation != "destroy" {
		return nil
	}
	p := page.New(page.Options{})
	listRunChanges(p, x.ID, planned.Changes, nil)
	if _, err := p.WriteTo(g.Err); err != nil {
		return err
	}
	return g.promptStackName(ctx, x.StackName)
}

func (g *globals) promptStackName(ctx context.Context, name string) error {
	fmt.Fprintf(g.Err, "\nThis run destroys the resources of %s. Enter the stack's name to approve it: ", page.Visible(name))
	if answer, err := g.ReadLine(ctx, false); err != nil || strings.TrimSpace(answer) != name {
		return problem.New(api.Refused, "the run was not approved").WithHint("enter %s to confirm", name)
	}
	return nil
}
