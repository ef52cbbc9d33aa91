package hosted

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file lets a pull request pass the releases that its stacks are held for (docs/reference/releases.md#other-work).
//
// Such a stack is first planned whole, which tells the pull request's changes from the release's. It is then left out,
// or planned again with its own changes as the targets. The gate refuses any other plan of it.

// A Hold keeps the changes of a release from one stack.
type Hold struct {
	PullRequest int      `json:"pull_request"`
	Addresses   []string `json:"addresses,omitzero"` // of the resources that the release changes; nil if they are not known
}

// HoldFacts are what a stack of a pull request or a drift check knows about the releases that it is held for.
type HoldFacts struct {
	Holds    []Hold   `json:"holds,omitempty"`
	Promotes []int    `json:"promotes,omitempty"` // the releases that a user has asked to plan with the pull request
	Lacking  []string `json:"lacking,omitempty"`  // the stacks of earlier environments that are held for one of those too
	Passing  []string `json:"passing,omitempty"`  // the addresses of the changes that are not a release's
	Narrow   bool     `json:"narrow,omitempty"`   // the whole plan has been read, so further plans have targets
	LeftOut  bool     `json:"left_out,omitempty"` // the whole plan had only the releases' changes
}

// FindHolds returns, by stack key, the holds that the merge of the rollout's pull request makes.
func (r *Rollout) FindHolds() map[string]Hold {
	holds := map[string]Hold{}
	isSkipped := func(key string) bool { return r.Member(key) != nil && r.Member(key).IsSkipped() }
	for _, m := range r.Members {
		onlyFollows := !m.HasEditedInput() && slices.ContainsFunc(m.After, isSkipped)
		if !m.IsSkipped() || m.MatchesCode() || onlyFollows || r.hasPassed(m) {
			continue
		}
		holds[m.Key] = Hold{PullRequest: r.PullRequest.Number, Addresses: m.ListAllAddresses()}
	}
	return holds
}

// MatchesCode reports whether a plan without options has found nothing to change.
func (m *Member) MatchesCode() bool { return m.Is(api.StackUnchanged) && !m.hasOptions() }

func (m *Member) hasOptions() bool { return m.Operation != nil && m.Operation.HasOptions() }

// ListAllAddresses is [Member.ListAddresses], but returns nil unless those are all that the stack's code changes.
func (m *Member) ListAllAddresses() []string {
	if m.Summary == nil || m.ChangesOmitted > 0 || m.Is(api.StackFailed) || m.hasOptions() {
		return nil
	}
	return append([]string{}, m.ListAddresses()...)
}

// hasPassed reports whether a later environment gets the change that a stack is skipped for, as with a hotfix.
func (r *Rollout) hasPassed(skipped *Member) bool {
	return slices.ContainsFunc(r.Members, func(later *Member) bool {
		getsChange := later.HasPlan() || later.Is(api.StackApplying, api.StackApplied) || slices.Contains(r.AppliedBefore, later.Key)
		return skipped.precedes(later) && !later.IsSkipped() && getsChange
	})
}

// ListAddresses returns the addresses of the stored changes of the stack's plan.
func (m *Member) ListAddresses() (addresses []string) {
	for _, c := range m.Changes {
		addresses = append(addresses, c.Address)
	}
	return addresses
}

// ObserveHolds records the releases that the stack is held for, and those that its plan promotes.
func (m *Member) ObserveHolds(holds []Hold, promoted []int, lacking []string) {
	m.Holds = holds
	m.Promotes = promoted
	m.Lacking = lacking
}

// EndHolds notes that the branch has ended the holds of the releases in the stack's plan.
func (m *Member) EndHolds() { m.HoldsEnded = true }

// ObserveReleases records the releases that a branch's stacks are held for.
func (r *Rollout) ObserveReleases(releases []v1.Release) { r.Releases = releases }

// isHeld reports whether the stack's plan must leave out a release. A destroy ships none.
func (m *Member) isHeld() bool { return len(m.Holds) > 0 && !m.Destroys() }

// MayBeReleased reports whether a change of a resource may belong to a release that the stack is held for.
// That of an output always may.
func (m *Member) MayBeReleased(address string) bool {
	isOutput := strings.HasPrefix(address, "output.")
	return slices.ContainsFunc(m.Holds, func(h Hold) bool { return isOutput || h.Addresses == nil || slices.Contains(h.Addresses, address) })
}

// splitChanges divides the addresses of a held stack's plan by who changes them: only the releases, the pull request
// as well, or no release.
func (r *Rollout) splitChanges(m *Member) (released, shared, passing []string) {
	// These plans have no causes. Any edit of a release's resource that they hide waits with it, and needs an approval then.
	hasCauses := !r.isMerged() && m.MovedFrom == "" && !slices.Equal(m.Reasons, []api.Reason{api.ReasonRequested})
	for _, c := range m.Changes {
		cause := api.Cause{Kind: api.CauseUnknown}
		if c.Cause != nil {
			cause = *c.Cause
		}
		isFromBase := slices.ContainsFunc(cause.Edits, func(e api.InheritedEdit) bool { return e.Source == api.SourceBase })
		mayBeOwn := cause.Kind == api.CauseOwn || (cause.Kind == api.CauseUnknown && hasCauses)
		switch {
		case !isFromBase && !m.MayBeReleased(c.Address):
			passing = append(passing, c.Address)
		case mayBeOwn:
			shared = append(shared, c.Address)
		default:
			released = append(released, c.Address)
		}
	}
	return released, shared, passing
}

// PassHolds decides what follows the whole plan of a held stack. Call it after [Rollout.Observe].
func (r *Rollout) PassHolds(m *Member) {
	isWhole := !m.Narrowed && !m.Targeted() && (m.HasPlan() || m.Is(api.StackRefused))
	if r.Kind != v1.RolloutPullRequest || !m.isHeld() || m.IsSkipped() || !isWhole || m.ChangesOmitted+len(m.Moves) > 0 {
		return
	}
	_, shared, passing := r.splitChanges(m)
	if len(shared) > 0 {
		return
	}

	m.Passing = passing
	m.Narrow = len(m.ListHoldTargets()) > 0
	m.LastResult = LastResult{}
	m.RunBlockers = nil
	m.OnlySoft = false
	m.Ties.RemovesOutputs, m.Ties.AltersOutputs = false, false
	m.RolloutStack = showNewRun(m.RolloutStack, "", "")
	r.BeginReview(m, PlanDigest{}, nil)
	m.OutputChanges = 0
	m.Status = v1.StackPending
	if !m.Narrow {
		m.leaveOut("its plan changes only the release's resources")
	}
}

func (m *Member) leaveOut(reason string) {
	m.LeftOut = true
	m.Status = api.StackUnchanged
	m.SkipReason = "held for " + m.nameReleases() + "; " + reason
	if slices.Contains(m.Reasons, api.ReasonRequested) {
		m.SkipReason += "; " + m.adviseOnPromotion()
	}
}

func (m *Member) adviseOnPromotion() string {
	command := "assize plan " + hintKeys(append(slices.Clip(m.Lacking), m.Key))
	for _, number := range m.Promotes {
		command += fmt.Sprint(" --release ", number)
	}
	for _, h := range m.Holds {
		command += fmt.Sprint(" --release ", h.PullRequest)
	}
	return "to promote the release with this pull request, comment `" + command + "`"
}

// ListHoldTargets returns the resources that a held stack's plan is limited to once it is [HoldFacts.Narrow].
func (m *Member) ListHoldTargets() []string {
	targets := slices.Clone(m.Passing)
	if o := m.Operation; o != nil {
		targets = slices.Concat(targets, o.Replace, o.Remove)
		for _, i := range o.Imports {
			targets = append(targets, i.Address)
		}
	}
	return rollout.Union(targets, nil)
}

func (m *Member) nameReleases() string {
	var names []string
	for _, h := range m.Holds {
		names = append(names, HolderName(h.PullRequest))
	}
	return stack.Abbreviate(names, rollout.NamesMax)
}

// noteHolds tells reviewers which plans leave out a release, or ship one.
func (r *Rollout) noteHolds() {
	for _, m := range r.Members {
		for _, number := range m.Promotes {
			r.Warn(problem.Notice{Code: ReleaseHeld, Subject: fmt.Sprint(m.Key, " ", number), Stacks: []string{m.Key},
				Message: "the plan of " + m.Key + " promotes " + HolderName(number) + ", as a comment has asked"})
		}
		if m.Narrowed {
			r.Warn(problem.Notice{Code: ReleaseHeld, Subject: m.Key, Stacks: []string{m.Key},
				Message: m.Key + " stays held for " + m.nameReleases() + ", so its plan has only the resources that this pull request changes, and the outputs that they feed"})
		}
	}
}

// holdRefusals refuses the plans of held stacks that may ship a release, or that lack a change of the pull request.
func (r *Rollout) holdRefusals(needed []*Member) (out refusals) {
	for _, m := range needed {
		lacking := slices.DeleteFunc(slices.Clone(m.Lacking), func(key string) bool { return r.Member(key) != nil && len(r.Member(key).Promotes) > 0 })
		if len(lacking) > 0 && m.HasPlan() {
			out = append(out, problem.Notice{Code: ReleaseHeld, What: LayerPlan, Stacks: []string{m.Key}, Hint: m.adviseOnPromotion(),
				Message: m.Key + " is held for a release that earlier environments must get first: " + stack.Abbreviate(lacking, rollout.NamesMax)})
		}
		out = append(out, r.heldMoveRefusals(m)...)
		if r.Kind != v1.RolloutPullRequest || !m.isHeld() || !m.HasPlan() {
			continue
		}
		released, shared, passing := r.splitChanges(m)
		isPartial := (m.Narrowed || m.Targeted()) && m.ChangesOmitted+len(m.Moves) == 0
		lacksTarget := !m.Replanned && slices.ContainsFunc(m.Passing, func(address string) bool { return !slices.Contains(passing, address) })
		var cause string
		switch {
		case len(shared) > 0 && !m.SummaryOnly:
			cause = ", which also changes " + stack.Abbreviate(shared, rollout.NamesMax)
		case len(released) > 0 && isPartial && !m.SummaryOnly:
			cause = ", and these changes depend on its " + stack.Abbreviate(released, rollout.NamesMax)
		case len(shared)+len(released) > 0 || !isPartial || lacksTarget:
			cause = ", and its changes cannot be planned apart from those of this pull request"
		default:
			continue
		}
		hint := m.adviseOnPromotion() + "; to ship this change alone, first revert the release"
		if r.canSkip(m) {
			hint = "to hold this change too, comment `assize skip " + hintKey(m.Key) + " --reason TEXT`; " + hint
		}
		out = append(out, problem.Notice{Code: ReleaseHeld, What: LayerPlan, Stacks: []string{m.Key}, Message: m.Key + " is held for " + m.nameReleases() + cause, Hint: hint})
	}
	return out
}

// heldMoveRefusals asks for the promotion of the stacks that have yet to take objects from an applied one.
func (r *Rollout) heldMoveRefusals(source *Member) (out refusals) {
	for _, key := range statemove.Awaited(source.Moves, source.Key) {
		if m := r.Member(key); source.awaitsRelease() && m != nil && m.IsSkipped() && m.Skip.Release != 0 {
			out = append(out, problem.Notice{Code: ReleaseHeld, What: LayerPlan, Stacks: []string{source.Key, key},
				Message: source.Key + " moves objects to " + key + ", which is held for " + HolderName(m.Skip.Release),
				Hint:    fmt.Sprintf("to finish the move, add `--release %d`", m.Skip.Release)})
		}
	}
	return out
}

// canSkip reports whether an open pull request could be merged with a stack skipped.
func (r *Rollout) canSkip(m *Member) bool {
	keys := r.Members.WithDependents([]string{m.Key})
	movesObjects := slices.ContainsFunc(keys, func(key string) bool { return len(r.Member(key).Moves) > 0 })
	return !r.isMerged() && !movesObjects && len(r.Members.SkipRefusals(keys, "")) == 0
}
