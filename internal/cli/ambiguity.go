package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// chooseApply asks whether an apply without arguments means the newest plan or the last rollout, which
// rolloutArgs select (docs/reference/rollouts.md#which-plans-are-applied). Without an answer it refuses.
func (g *globals) chooseApply(ctx context.Context, a checkout.Ambiguity, dir, rolloutArgs string) (newest bool, err error) {
	latest := "the newest plan is of " + a.Newest
	if a.Newest == "" {
		latest = "the newest plan command did not finish"
	}

	situation := fmt.Sprintf("%s, but the last rollout is still pending, and would destroy or replace %s in %s",
		latest, problem.Count(a.Objects, "object", "objects"), stack.Abbreviate(a.Destroying, 10))
	question := `Enter "rollout" to apply the rollout`
	hint := "for the rollout: assize apply" + rolloutArgs + inDir(dir) + "; to drop it: assize discard" + inDir(dir)
	if a.Saved {
		question += `, or "newest" to apply only ` + a.Newest
		hint = "for the newest plan: assize apply" + stackRef{dir, a.Newest}.commandArgs() + "; " + hint
	}

	if g.CanPrompt() && g.tool.Enabled("-input", true) {
		fmt.Fprintf(g.Err, "assize: %s.\n%s: ", page.Visible(situation), page.Visible(question))
		answer, _ := g.ReadLine(ctx, false) // treat a read error as no answer
		switch answer = strings.TrimSpace(answer); {
		case answer == "rollout":
			return false, nil
		case answer == "newest" && a.Saved:
			return true, nil
		}
	}
	return false, problem.New(api.Refused, "nothing was applied: %s", situation).
		WithRefusal("ambiguous_apply").
		WithHint("%s", hint)
}
