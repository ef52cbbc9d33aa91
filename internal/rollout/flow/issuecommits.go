package flow

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file tells the readers of an issue where a branch's unapplied changes come from.

const issueCommitsMax = 5 // the most commits that an issue names

// listUnappliedCommits returns the commits that may have changed the given pending stacks, newest first.
func (b *Branch) listUnappliedCommits(keys []string) []string {
	isUnapplied := map[string]bool{}
	for _, key := range keys {
		for _, commit := range b.pendingOf(key).Commits {
			isUnapplied[commit] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(b.Commits), func(commit string) bool { return !isUnapplied[commit] })
}

// SelectCommitsToSummarise returns the commits that an issue may name, and whose summaries the caller must pass to
// [Branch.ObserveSummary]. It forgets the summaries of all others.
func (b *Branch) SelectCommitsToSummarise(r *hosted.Rollout) (missing []string) {
	known := b.Summaries
	b.Summaries = map[string]hosted.CommitSummary{}
	commits, _ := rollout.Limit(b.listUnappliedCommits(r.Unfinished()), stackCommitsMax)
	for _, commit := range commits {
		if summary, found := known[commit]; found {
			b.Summaries[commit] = summary
		} else {
			missing = append(missing, commit)
		}
	}
	return missing
}

// ObserveSummary stores the summary of a commit.
func (b *Branch) ObserveSummary(commit string, s hosted.CommitSummary) {
	b.Summaries[commit] = hosted.CommitSummary{Subject: page.Clip(s.Subject, 100), Author: page.Clip(s.Author, 50)}
}

// describeOrigins returns a section that lists the merged pull requests and commits behind the stacks' changes, or "".
func (b *Branch) describeOrigins(keys []string) string {
	var items []string
	for _, key := range keys {
		if source := b.pendingOf(key).Source; source != nil && len(b.pendingOf(key).Holds) == 0 { // releases have a table of their own
			items = rollout.Union(items, []string{fmt.Sprintf("- %s, by %s", hosted.HolderName(source.PullRequest), report.Code(source.Author))})
		}
	}
	for _, commit := range b.listUnappliedCommits(keys) {
		item := fmt.Sprintf("- %.10s", commit) // without a code span, so that the forge links it
		if s := b.Summaries[commit]; s.Subject != "" && s.Author != "" {
			item += " " + report.Code(s.Subject) + ", by " + report.Code(s.Author)
		}
		items = append(items, item)
	}
	if len(items) == 0 {
		return ""
	}
	items, more := rollout.Limit(items, issueCommitsMax)
	if more > 0 {
		items = append(items, fmt.Sprintf("- and %d more", more))
	}
	return "\n\n**Not applied yet:**\n" + strings.Join(items, "\n") + "\n"
}
