package cli

import (
	"context"
	"fmt"
	"os"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

// canAsk reports whether to ask for confirmation: a person is at the terminal, and has not passed --yes.
func (g *globals) canAsk(yes bool) bool {
	event, err := git.ReadEvent(os.Getenv)
	inCI := event.InCI || err != nil // some CI services give their jobs a terminal
	return !yes && !inCI && g.CanPrompt() && g.tool.Enabled("-input", true) && os.Getenv("TF_IN_AUTOMATION") == ""
}

// confirmDestroy returns the function that asks for confirmation before an apply uses saved destroy plans, which the
// user may have made only to inspect. It returns nil unless a person is at the terminal.
func (g *globals) confirmDestroy(ctx context.Context, yes bool) func([]checkout.SavedDestroy) error {
	if !g.canAsk(yes) {
		return nil
	}
	return func(plans []checkout.SavedDestroy) error {
		for _, p := range plans {
			fmt.Fprintf(g.Err, "The saved plan of %s is a destroy of %s, made at %s.\n", page.Visible(p.Key), problem.Count(p.Objects, "object", "objects"), p.Created)
		}
		if g.Confirm(ctx, "Destroy the planned resources in "+problem.Count(len(plans), "stack", "stacks")+"?") {
			return nil
		}
		return problem.New(api.Refused, "nothing was destroyed, and the plans are still saved").
			WithHint("see them with assize show; replace them with assize plan, or drop them with assize discard")
	}
}
