package flow

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file decides which held stacks an apply of a branch may have (docs/reference/releases.md#promotions).

// A promotion makes a branch plan a release's own commit in place of its tip, so that later releases go on waiting. It
// lasts until its stacks are applied, or the branch has other work.
type promotion struct {
	PullRequest int       `json:"pull_request"`
	Commit      string    `json:"commit"`
	Merged      time.Time `json:"merged"`
	Keys        []string  `json:"keys"`
}

// PlannedCommit returns the commit that the branch's next rollout plans.
func (b *Branch) PlannedCommit(tip string) string {
	if b.Promotion != nil {
		return b.Promotion.Commit
	}
	return tip
}

// leavePromotion makes the branch plan its tip again.
func (b *Branch) leavePromotion(r *hosted.Rollout) {
	if b.Promotion != nil {
		b.Promotion = nil
		b.Due = true
		outdate(r, baseChanged)
	}
}

// listNamedReleases returns the pull requests that a request to apply a branch names.
func listNamedReleases(request *hosted.PushRequest) []int {
	if request.PullRequest == 0 {
		return request.Releases
	}
	return append([]int{request.PullRequest}, request.Releases...)
}

// listHeldFor returns the stacks of the rollout that are held for one of the releases, with their dependents and the
// other sides of their moves.
func (b *Branch) listHeldFor(r *hosted.Rollout, releases []int) []string {
	var keys []string
	for _, m := range r.Members {
		if !slices.ContainsFunc(b.pendingOf(m.Key).Holds, isForRelease(releases...)) {
			continue
		}
		keys = append(keys, m.Key)
		for _, move := range m.Moves {
			keys = append(keys, move.Source, move.Destination)
		}
	}
	return r.Members.WithDependents(keys)
}

// listLacking returns the stacks of earlier environments that are still held for a release which the stack is to get.
func (b *Branch) listLacking(key string, releases []int) []string {
	later := b.pendingOf(key)
	releases = slices.DeleteFunc(slices.Clone(releases), func(number int) bool { return !slices.ContainsFunc(later.Holds, isForRelease(number)) })
	if len(releases) == 0 {
		return nil
	}
	return slices.DeleteFunc(sortedKeys(b.Pending), func(other string) bool {
		p := b.Pending[other]
		isEarlier := p.Promoted && later.Promoted && p.EnvironmentOrder < later.EnvironmentOrder
		return !isEarlier || !slices.ContainsFunc(p.Holds, isForRelease(releases...))
	})
}

// selectPromoted removes from an apply the held stacks whose releases it does not name, and lifts the skips of the
// others. It returns the refusals for the stacks that the requester must have meant.
func (b *Branch) selectPromoted(r *hosted.Rollout, a *Apply) []problem.Notice {
	releases := listNamedReleases(a.request)
	if b.lacksInPromotion(releases) && !r.Busy() {
		return []problem.Notice{b.returnToTip(r)}
	}
	var promoted, mixed []string
	var unnamed []int
	for _, key := range a.Selected {
		if lacking := slices.DeleteFunc(b.listLacking(key, releases), func(other string) bool { return slices.Contains(a.Selected, other) }); len(lacking) > 0 {
			return []problem.Notice{{Code: hosted.ReleaseHeld, What: hosted.LayerPlan, Stacks: lacking,
				Message: "earlier environments must get the release first: " + stack.Abbreviate(lacking, 5), Hint: "promote it there first, or in the same command"}}
		}
		holds := b.listHolds(key)
		others := slices.DeleteFunc(slices.Clone(holds), isForRelease(releases...))
		if len(others) == 0 {
			promoted = append(promoted, key)
		} else if len(others) < len(holds) {
			mixed = append(mixed, key)
			for _, h := range others {
				unnamed = append(unnamed, h.PullRequest)
			}
		}
	}
	if len(mixed) > 0 {
		return []problem.Notice{b.refuseMixed(r, a, mixed, slices.Compact(slices.Sorted(slices.Values(unnamed))))}
	}

	b.markHeld(r, slices.Concat(promoted, r.Selected))
	held := slices.DeleteFunc(slices.Clone(a.Selected), func(key string) bool { return !r.Member(key).IsSkipped() })
	a.Selected = slices.DeleteFunc(a.Selected, func(key string) bool { return slices.Contains(held, key) })
	isSpelledOut := slices.ContainsFunc(held, func(key string) bool { return slices.Contains(a.named, key) })
	hasWork := overlaps(a.Selected, r.Unapplied())
	switch {
	case b.Promotion != nil && !hasWork && !r.Busy():
		return []problem.Notice{b.returnToTip(r)}
	case len(held) > 0 && (isSpelledOut || !hasWork):
		number := r.Member(held[0]).Skip.Release
		return []problem.Notice{{Code: hosted.ReleaseHeld, What: hosted.LayerPlan, Stacks: held,
			Message: "held for " + hosted.HolderName(number) + ": " + stack.Abbreviate(held, 5),
			Hint:    fmt.Sprintf("to promote that release, add `--release %d`; to apply other changes without it, %s", number, hosted.CatchUpHint)}}
	}
	return nil
}

// lacksInPromotion reports whether one of the releases is later than the commit that the branch plans.
func (b *Branch) lacksInPromotion(releases []int) bool {
	isLater := func(h hold) bool { return isForRelease(releases...)(h) && h.Release.Merged.After(b.Promotion.Merged) }
	return b.Promotion != nil && slices.ContainsFunc(sortedKeys(b.Pending), func(key string) bool { return slices.ContainsFunc(b.Pending[key].Holds, isLater) })
}

// returnToTip answers an apply that needs more than the commit of a promotion has.
func (b *Branch) returnToTip(r *hosted.Rollout) problem.Notice {
	message := "the plans were for the commit of " + hosted.HolderName(b.Promotion.PullRequest) + ", and Assize now plans the branch's tip"
	b.leavePromotion(r)
	return problem.Notice{Code: hosted.PlansPending, What: hosted.LayerPlan, Message: message, Hint: "review the new plans, then ask again"}
}

// refuseMixed answers an apply that would also ship releases which it does not name. If those are later ones, the
// branch plans the named release's own commit instead.
func (b *Branch) refuseMixed(r *hosted.Rollout, a *Apply, mixed []string, unnamed []int) problem.Notice {
	var names, flags []string
	for _, number := range unnamed {
		names = append(names, hosted.HolderName(number))
		flags = append(flags, fmt.Sprint("--release ", number))
	}
	n := problem.Notice{Code: hosted.ReleaseHeld, What: hosted.LayerPlan, Stacks: mixed,
		Message: "the plans would also ship " + stack.Abbreviate(names, 5) + " to " + stack.Abbreviate(mixed, 5),
		Hint:    "to promote them together, add `" + strings.Join(flags, " ") + "`"}

	if own := b.findPromotion(a); own != nil && !r.Busy() {
		b.Promotion = own
		b.Due = true
		outdate(r, requested)
		n.Code = hosted.PlansPending
		n.Hint = "Assize now plans the commit of " + hosted.HolderName(own.PullRequest) + " alone; review those plans, then ask again"
	}
	return n
}

// findPromotion returns the commit that has the releases which an apply names and no other. It returns nil if there is
// none, or if one of their stacks may have received something later.
func (b *Branch) findPromotion(a *Apply) *promotion {
	releases := listNamedReleases(a.request)
	own := &promotion{}
	for _, key := range a.Selected {
		p := b.pendingOf(key)
		for _, h := range p.Holds {
			if !slices.Contains(releases, h.PullRequest) {
				continue
			}
			if h.Commit == "" || !p.isReviewed() {
				return nil
			}
			own.Keys = rollout.Union(own.Keys, []string{key})
			if !h.Release.Merged.Before(own.Merged) {
				own.PullRequest, own.Commit, own.Merged = h.PullRequest, h.Commit, h.Release.Merged
			}
		}
	}

	isInCommit := func(h hold) bool {
		return !slices.Contains(releases, h.PullRequest) && !h.Release.Merged.After(own.Merged)
	}
	if slices.ContainsFunc(own.Keys, func(key string) bool { return slices.ContainsFunc(b.pendingOf(key).Holds, isInCommit) }) {
		return nil
	}
	return own
}

// SplitPromotions takes the applies out of the commands on a pull request that is merged and still applies its own
// stacks, if they can only mean its skipped ones. It returns those for the base branch, which has the holds.
func (st *State) SplitPromotions(commands []Command) (own []Command, promotions []hosted.Command) {
	for _, c := range commands {
		if !st.isPromotion(c) {
			own = append(own, c)
		} else if st.resolveExclusionsAmong(&c, st.Rollout.Unfinished()) {
			promotions = append(promotions, st.addressBranch(c))
		}
	}
	return own, promotions
}

func (st *State) isPromotion(c Command) bool {
	r := st.Rollout
	isSettled := r != nil && !r.Busy() && !st.MergeApply && st.MergedSubject() != "" && !st.wasTrial()
	if c.Verb != hosted.VerbApply || c.login == "" || c.Project != (hosted.Project{}) || !isSettled {
		return false
	}
	selects := func(keys []string) bool {
		chosen, _ := chooseKeys(keys, c.Stacks)
		chosen, _ = st.keepEnvironments(chosen, c.Environments)
		return len(chosen) > 0
	}
	return selects(r.Members.SkippedKeys()) && !selects(slices.DeleteFunc(r.Unfinished(), func(key string) bool { return r.Member(key).IsSkipped() }))
}

// addressBranch returns a command on a merged pull request as its base branch takes it.
func (st *State) addressBranch(c Command) hosted.Command {
	c.Push = &hosted.PushRequest{PullRequest: st.PullRequest.Number, Login: c.login, Written: c.written, Releases: c.Releases}
	return c.Command
}

// describePostponed returns the paragraph of the branch's issue that names the stacks which a promotion leaves unplanned, or "".
func (b *Branch) describePostponed(r *hosted.Rollout) string {
	postponed := slices.DeleteFunc(sortedKeys(b.Pending), func(key string) bool { return r.Member(key) != nil })
	if b.Promotion == nil || len(postponed) == 0 {
		return ""
	}
	return "\nThese plans are for the commit of " + hosted.HolderName(b.Promotion.PullRequest) + ", and leave out the unapplied changes of " + report.StackList(postponed) +
		". Those are planned after this promotion, or at once if you comment `assize plan`.\n"
}

const listedReleasesMax = 20

// describeReleases returns the section of the branch's issue that lists what each environment lacks, or "".
func describeReleases(releases []v1.Release) string {
	if len(releases) == 0 {
		return ""
	}
	text := "\n**Releases that wait for a promotion.** Comment the command here, or without `--release` on the release's pull request.\n\n" +
		"| Held | Release | Author | Merged | Reason | Promotion |\n|---|---|---|---|---|---|\n"
	listed, more := rollout.Limit(releases, listedReleasesMax)
	for _, x := range listed {
		command := fmt.Sprint("assize apply --release ", x.PullRequest.Number)
		if x.Environment != "" {
			command += " --environment " + x.Environment
		}
		cells := []string{report.Code(page.Clip(cmp.Or(x.Environment, stack.Abbreviate(x.Stacks, 3)), 200)), hosted.HolderName(x.PullRequest.Number), report.Code(x.PullRequest.Author),
			x.Merged.Format(time.DateOnly), report.Code(x.By) + ": " + report.Prose(x.Reason), report.Code(command)}
		for _, cell := range cells {
			text += "| " + strings.ReplaceAll(strings.ReplaceAll(cell, `\|`, "|"), "|", `\|`) + " "
		}
		text += "|\n"
	}
	if more > 0 {
		text += fmt.Sprintf("\nand %d more; see `assize rollout list`.\n", more)
	}
	return text
}
