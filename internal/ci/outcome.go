package ci

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// This file reports on merged pull requests (docs/reference/ci.md#comments-after-the-merge). A forge notifies of new
// comments, but not of edits. So only a promise of an apply is ever edited, and only by a job that keeps it.

// A Stage says how far the work that a comment reports has come. The values are stored in comments.
type Stage string

// The stages.
const (
	Planned Stage = "planned" // an apply job is to follow
	Failed  Stage = "failed"
	Done    Stage = "done"
)

// An Audience says which merged pull requests a job concerns, besides those since the base of its plans.
type Audience struct {
	NamesStacks bool `json:"names_stacks,omitempty"` // a manual run, which the newest merge has not caused
	// BeforeDeletions has the last commit of each deleted stack that the job destroys or keeps.
	BeforeDeletions []string `json:"before_deletions,omitempty"`
}

// caughtUpMax limits the number of commits whose pull requests get a comment about an apply.
const caughtUpMax = 20

const stageStart = "<!-- assize:stage "

// An outcome is a comment about an applied commit.
type outcome struct {
	id     int64
	commit string
	stage  Stage  // "" in a comment of an earlier release
	digest string // of the visible text
}

// listOutcomes returns the comments of the jobs with this job's selection, oldest first.
func (j *Job) listOutcomes(comments []forge.Comment) (all []outcome) {
	for _, c := range comments {
		first, rest, _ := strings.Cut(c.Body, "\n")
		commit, _, _ := strings.Cut(strings.TrimPrefix(first, markerStart), url.QueryEscape(":"))
		if !(c.Own || c.MayBeOwn) || commit == "" || strings.TrimSpace(first) != j.marker(commit) {
			continue
		}
		o := outcome{id: c.ID, commit: commit}
		_, _ = fmt.Sscanf(rest, stageStart+"%s %s", &o.stage, &o.digest) // an earlier release wrote no such line
		all = append(all, o)
	}
	return all
}

// findLast returns the last outcome that passes a test, or the zero value.
func findLast(all []outcome, test func(outcome) bool) outcome {
	for _, o := range slices.Backward(all) {
		if test(o) {
			return o
		}
	}
	return outcome{}
}

// A placement says where a report goes. The zero value writes nothing.
type placement struct {
	edit   int64
	create bool
}

// placeOutcome decides where the next outcome goes. hasNews is false if the job has had no work.
func placeOutcome(earlier []outcome, next outcome, hasNews bool) placement {
	own := findLast(earlier, func(o outcome) bool { return o.commit == next.commit })
	last := findLast(earlier, func(outcome) bool { return true })
	isPromise := own.commit != "" && (own.stage == Planned || own.stage == "")
	switch {
	case own.stage == next.stage && own.digest == next.digest:
		return placement{}
	case isPromise && next.stage != Failed:
		return placement{edit: own.id}
	}
	return placement{create: hasNews || last.stage == Planned || last.stage == Failed}
}

// adaptReport returns the report for a pull request with earlier outcomes, and whether it needs a comment of its own.
func (j *Job) adaptReport(r Report, earlier []outcome, hasDeleted bool) (_ Report, hasNews bool) {
	other := findLast(earlier, func(o outcome) bool { return o.commit != j.Commit })
	finisher := findLast(earlier, func(o outcome) bool { return o.commit != j.Commit && o.stage == Done })
	switch {
	case hasDeleted:
		return r, true
	case finisher.commit != "": // whatever this job does is the work of other pull requests
		note := fmt.Sprintf("the pipeline of commit %.8s has finished this pull request's work; its comment has the outcome", finisher.commit)
		brief := v1.Rollout{Status: v1.RolloutSuperseded, Verdict: "Superseded", Commit: r.Commit, URL: r.URL, Warnings: []string{note}}
		return Report{Rollout: brief, Stage: Done}, false
	case !r.hasNews() && other.stage != "":
		r.Warnings = append(slices.Clip(r.Warnings), fmt.Sprintf("the plans of commit %.8s are superseded, and nothing is left to apply", other.commit))
	}
	return r, r.hasNews()
}

// commentOnMerges comments on the merged pull requests that the job concerns.
func (j *Job) commentOnMerges(ctx context.Context, r Report) error {
	merged, deleting, err := j.findAudience(ctx, r)
	if len(merged) > 1 {
		r.Verdict += fmt.Sprintf(" (%d merges together)", len(merged))
	}
	for _, number := range slices.Compact(slices.Sorted(slices.Values(slices.Concat(merged, deleting)))) {
		err = errors.Join(err, j.writeOutcome(ctx, number, func(earlier []outcome) (Report, bool) {
			return j.adaptReport(r, earlier, slices.Contains(deleting, number))
		}))
	}
	return err
}

// findAudience returns the pull requests that were merged since the base of a job's plans, and those that have deleted
// the stacks that it destroys or keeps.
func (j *Job) findAudience(ctx context.Context, r Report) (merged, deleting []int, err error) {
	var commits, deletions []string
	if r.BaseCommit != "" || !r.Audience.NamesStacks {
		if commits, err = j.commitsSince(ctx, r.BaseCommit, caughtUpMax); err != nil {
			return nil, nil, err
		}
	}
	for _, before := range r.Audience.BeforeDeletions {
		later, err := j.commitsSince(ctx, before, math.MaxInt32)
		if err != nil {
			return nil, nil, err
		}
		deletions = append(deletions, later[max(len(later)-1, 0):]...)
	}
	if merged, err = j.Forge.findMerges(ctx, commits); err != nil {
		return nil, nil, err
	}
	deleting, err = j.Forge.findMerges(ctx, deletions)
	return merged, deleting, err
}

// writeOutcome writes the report that choose returns, unless its stage is "". Each try lists the comments again, so a
// write whose response was lost is not made twice.
func (j *Job) writeOutcome(ctx context.Context, number int, choose func([]outcome) (_ Report, hasNews bool)) error {
	return forgehttp.Retry(ctx, func() error {
		comments, err := j.Forge.client.Comments(ctx, number)
		if err != nil {
			return err
		}
		earlier := j.listOutcomes(comments)
		r, hasNews := choose(earlier)
		if r.Stage == "" {
			return nil
		}

		const stageLineMax = 60
		marker := j.marker(j.Commit)
		text := j.renderComment(r, len(marker)+stageLineMax)
		next := outcome{commit: j.Commit, stage: r.Stage, digest: fmt.Sprintf("%.8x", sha256.Sum256([]byte(text)))}
		body := fmt.Sprintf("%s\n%s%s %s -->\n%s", marker, stageStart, next.stage, next.digest, text)
		switch p := placeOutcome(earlier, next, hasNews); {
		case p.edit != 0:
			err = j.Forge.client.EditComment(ctx, number, p.edit, body)
		case p.create:
			_, err = j.Forge.client.CreateComment(ctx, number, body)
		}
		return err
	})
}

// ReportSilentApply comments on each pull request that still expects the apply of this job's commit, and returns their
// numbers. Call it once the apply job has failed.
func (j *Job) ReportSilentApply(ctx context.Context) (numbers []int, _ error) {
	if j.Forge.Token == "" {
		return nil, j.Forge.newTokenError()
	}
	commits, err := j.Checkout.ListRecent(ctx, j.Commit, caughtUpMax)
	if err != nil {
		return nil, err
	}
	r := Report{Stage: Failed, HasNotices: true, Rollout: v1.Rollout{Status: v1.RolloutFailed, Verdict: "The apply job has reported nothing", Commit: j.Commit, URL: j.URL}}
	r.NextStep = "If its approval was rejected, nothing was applied. The next pipeline plans these changes again, so revert them if they are unwanted. " +
		"If the job had started, read its log, check for resources that it has created but not stored, and run it again."
	merged, err := j.Forge.findMerges(ctx, commits)
	for _, number := range merged {
		err = errors.Join(err, j.writeOutcome(ctx, number, func(earlier []outcome) (Report, bool) {
			if findLast(earlier, func(o outcome) bool { return o.commit == j.Commit }).stage != Planned {
				return Report{}, false
			}
			numbers = append(numbers, number)
			return j.adaptReport(r, earlier, false)
		}))
	}
	return slices.Compact(numbers), err
}
