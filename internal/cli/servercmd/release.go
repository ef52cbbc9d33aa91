package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// printReleases lists what each environment lacks in the repositories of a query, if anything.
func printReleases(ctx context.Context, g *globals, r *connection, q v1.ListRollouts) error {
	var waiting v1.WaitingReleases
	if err := r.Ask(ctx, v1.ListReleases{Organisation: q.Organisation}, &waiting); err != nil {
		return err
	}
	releases := slices.DeleteFunc(waiting.Items, func(x v1.WaitingRelease) bool { return q.Repository != "" && x.Repository != q.Repository })
	if len(releases) == 0 {
		return nil
	}

	fmt.Fprintln(g.Out, "\nReleases that wait for a promotion:")
	return printTable(g, r, releases, "HELD,RELEASE,AUTHOR,MERGED,REASON,PROMOTION", func(x v1.WaitingRelease) []string {
		promote := fmt.Sprintf("assize rollout apply %s --release %d", x.Rollout, x.PullRequest.Number)
		if x.Environment != "" {
			promote += " --environment " + problem.ShellWord(x.Environment)
		}
		return []string{cmp.Or(x.Environment, stack.Abbreviate(x.Stacks, 3)), fmt.Sprintf("%s#%d", x.RepositoryName, x.PullRequest.Number), x.PullRequest.Author,
			command.FormatTime(x.Merged), x.By + ": " + x.Reason, promote}
	})
}
