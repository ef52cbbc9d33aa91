package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

// showEnvironments prints the saved plans of the selected stacks, in dependency order.
func (g *globals) showEnvironments(ctx context.Context, c stackSelection, o showOptions) error {
	jobs, err := g.openSelected(ctx, c)
	if err != nil {
		return err
	}
	var planned []*checkout.Job
	for _, j := range jobs {
		if j.HasSavedPlan() {
			planned = append(planned, j)
		}
	}
	if len(planned) == 0 {
		return problem.New(api.NotFound, "no selected stack of the environment %s has a saved plan", strings.Join(c.environments, " or ")).
			WithHint("plan it first: assize plan%s", c.commandArgs())
	}
	if o.markdown {
		return g.showMarkdown(ctx, planned...)
	}
	return g.forEachJob(ctx, planned, "cannot show the plan of", func(j *checkout.Job) error {
		fmt.Fprintf(g.Out, "── %s ──\n", page.Visible(j.Key.String()))
		return g.showJob(ctx, j, o)
	})
}
