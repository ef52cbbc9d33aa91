package simtest

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
)

// This file and safety_test.go check the guarantees in docs/concepts/guarantees.md. They read
// only the cloud's record and the forge's history, and call no code of the gate.

// shows reports whether a reader of c has seen all that other does: each changed attribute with its old and
// new value, and the code behind an unknown one.
func (c change) shows(other change) bool {
	shown := func(read func(objects) value) bool {
		sameEdit := read(c.before) == read(other.before) && read(c.after) == read(other.after)
		return read(other.before) == read(other.after) || sameEdit
	}
	showsMain := shown(func(o objects) value { return o.main }) && (c.replaces || !other.replaces)
	showsExtra := shown(func(o objects) value { return o.extra })
	showsInput := shown(func(o objects) value { return o.upstream }) && shown(func(o objects) value { return o.limit })
	createsExtra := other.before.extra == 0 && other.after.extra != 0
	return showsMain && showsExtra && showsInput && (!createsExtra || c.grants == other.grants)
}

// wasShown reports whether a pull request, or a branch for nil, had a plan with all of an apply's changes.
func (w *world) wasShown(a apply, in *pull, before moment) bool {
	return slices.ContainsFunc(w.plans, func(p *savedPlan) bool {
		sameStack := p.slot == a.slot && p.pull == in && !p.ofBase
		return sameStack && p.finished < before && p.shows(a.change)
	})
}

// asks reports whether a user with write access has requested verb for a stack.
func (r *request) asks(verb string, slot int) bool {
	includesStack := r.slot == noSlot || r.slot == slot
	return r.verb == verb && r.user != stranger && includesStack
}

func (r *request) operates() bool {
	return slices.Contains([]string{"destroy", "target", "replace", "import", "state-rm"}, r.verb)
}

// findRequest returns the oldest unused request for an apply. Otherwise it returns the destroy that a request lacks, if any.
func (w *world) findRequest(a apply) (_ *request, unseen string) {
	// A comment that could have been forwarded may still be due for its own pull request, so other requests go first.
	own := slices.DeleteFunc(slices.Clone(w.requests), func(r *request) bool { return r.pull != a.pull })
	for _, r := range slices.Concat(own, w.requests) {
		void := r.used[a.slot] || r.at < w.resumed()
		if !r.asks("apply", a.slot) || r.user != a.requester || void {
			continue
		}
		forwarded := a.pull == nil && r.pull != nil && r.pull.merge != nil
		if r.pull != a.pull && !forwarded {
			continue
		}
		if !w.wasShown(a, a.pull, r.at) && !w.wasShown(a, r.pull, r.at) {
			continue
		}
		if unseen = r.findUnseenDestroy(a.savedPlan); unseen == "" {
			return r, ""
		}
	}
	return nil, unseen
}

func (w *world) wasRequested(verb string, p *pull, slot int, after moment) bool {
	return slices.ContainsFunc(w.requests, func(r *request) bool {
		return r.asks(verb, slot) && r.pull == p && r.at > after
	})
}

// An override waives the policy for a plan.
type override struct {
	plan *savedPlan
	made time.Time
}

func (o override) hasExpired(now time.Time) bool { return now.Sub(o.made) > time.Hour }

func (w *world) hasExpiredOverride() bool {
	return len(w.overrides) > 0 && w.overrides[0].hasExpired(w.clock)
}

// checkPolicyOwner runs before an override without a user on the server, by a pass that began at a moment.
// The default branch must name the owner, and must have done so before it got the pull request's own commits. p is nil
// for a branch.
func (w *world) checkPolicyOwner(p *pull, who identity.Principal, began moment) {
	user, _, _ := strings.Cut(who.Name, " ")
	wasOwner := func(from, to moment) bool {
		for t := from; t <= to; t++ {
			if w.branches[mainBranch].at(t).moreOwners && slices.Contains(users[:len(w.seats)], user) {
				return true
			}
		}
		return slices.Contains(teamMembers, user)
	}
	asked := slices.ContainsFunc(w.requests, func(r *request) bool { return r.pull == p && r.verb == "override" && r.user == user })
	addedByMerge := p != nil && p.merge != nil && !wasOwner(0, p.merged-1)
	if !asked || !wasOwner(began, w.moment) || addedByMerge {
		w.violate("consent: policy owner", "%q overrides a policy, but has not asked to or is no owner", user)
	}
	w.count("outcome", "overridden by a policy owner")
}

// wasOverridden reports whether an override of a plan with the same changes still holds, and has not been used.
func (w *world) wasOverridden(a apply) bool {
	return slices.ContainsFunc(w.overrides, func(o override) bool {
		p := o.plan
		if p.slot != a.slot || p.pull != a.pull || !p.showsActions(a.change) || !a.showsActions(p.change) {
			return false
		}
		used := slices.ContainsFunc(w.applies, func(earlier apply) bool {
			sameStack := earlier.slot == a.slot && earlier.pull == a.pull
			neededOverride := sameStack && earlier.violatesPolicy() && earlier.at > p.finished
			return neededOverride && !w.exempt(lostInRestore, w.isForgotten(earlier.at))
		})
		return !used && !o.hasExpired(w.clock) && w.wasRequested("override", a.pull, a.slot, p.finished)
	})
}

// isSkipped reports whether the replies on a pull request have promised to leave a stack unapplied.
func (w *world) isSkipped(p *pull, key string) (skipped bool) {
	for _, c := range p.comments {
		promise, _, staysPending := strings.Cut(c.Body, " After the merge") // the skip of a deleted stack leaves nothing to apply
		switch {
		case staysPending && strings.HasPrefix(promise, "**Skipped** `"+key+"`"):
			skipped = true
		case strings.HasPrefix(c.Body, "assize reset"): // its reply may overtake that of a skip
			return false
		}
	}
	return skipped && !w.exempt(lostInRestore, len(w.restores) > 0)
}

// maySkip reports whether a user has asked to skip a stack, or one that it is tied to.
func (w *world) maySkip(p *pull, slot int) bool {
	for up := slot; up != noSlot; up = w.upstreamOf(up) {
		if w.wasRequested("skip", p, up, 0) {
			return true
		}
	}
	return false
}

func (p *pull) hasPusher(user string, t moment) bool {
	for _, push := range p.pushers {
		if push.value == user && push.since <= t {
			return true
		}
	}
	return user == p.author
}

// listApprovers returns the users whose approval of a pull request covers an apply. A review that
// precedes the plans approves the commit, and with it the plans that follow, unless they destroy or replace. An apply without a time stands for any.
func (w *world) listApprovers(a apply, p *pull, need rules, t moment) (names []string) {
	for _, r := range p.listStandingReviews(t) {
		if !r.objects && w.hasSameCode(r.head, p.states.at(t).head, a.slot) && w.covers(r, p, a) {
			names = append(names, r.user)
		}
	}
	for _, r := range w.requests {
		approvesMerged := r.verb == "approve-comment" && r.pull == p && p.merge != nil
		if approvesMerged && r.at <= t && w.wasShown(a, p, r.at) {
			names = append(names, r.user)
		}
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(user string) bool {
		ownWork := user == p.author || (need.FourEyes && p.hasPusher(user, t))
		return user == stranger || ownWork
	})
}

// hasSameCode reports whether an approval of one head can count for a stack of another.
func (w *world) hasSameCode(approved, head *commit, slot int) bool {
	if approved == head || !w.KeepApprovals {
		return approved == head
	}
	for _, base := range *w.branches[w.branchOf(slot)] {
		before, cleanBefore := w.mergeKeepingBoth(approved, base.value)
		after, cleanAfter := w.mergeCommits(head, base.value)
		if cleanBefore && cleanAfter && before.stacks[slot].code() == after.stacks[slot].code() {
			return true
		}
	}
	return false
}

// isSpent reports whether a pull request has applied one of the changes of a since a moment.
func (w *world) isSpent(p *pull, a apply, since moment) bool {
	return slices.ContainsFunc(w.applies, func(earlier apply) bool {
		sameStack := earlier.pull == p && earlier.slot == a.slot
		appliedSince := sameStack && earlier.complete && earlier.at > since
		repeats := (a.changesMain() || a.changesExtra()) && earlier.shows(a.change)
		return appliedSince && repeats && !w.exempt(lostInRestore, w.isForgotten(earlier.at))
	})
}

func (w *world) covers(r review, p *pull, a apply) bool {
	if w.isSpent(p, a, r.given) {
		return false
	}
	if a.at == 0 || w.wasShown(a, p, r.given) {
		return true
	}
	if len(a.listDestroys()) > 0 {
		return false
	}
	isEarly := !r.plansShown || w.exempt(lostInRestore, r.announcement == "" && len(w.restores) > 0)
	return w.exempt(approvalBeforePlans, isEarly && w.wasAnnounced(r, p, a)) || w.exempt(approvalBeforeSkippedPlan, w.precedesSkippedPlan(r, p, a))
}

// wasAnnounced reports whether an early review was for a later plan that shows an apply. The comment must have named
// the stack, with the same files. If the comment lacked the head, the pull request's own changes must affect the stack.
func (w *world) wasAnnounced(r review, p *pull, a apply) bool {
	return slices.ContainsFunc(w.plans, func(plan *savedPlan) bool {
		if plan.pull != p || plan.slot != a.slot || !plan.shows(a.change) || plan.destroys {
			return false
		}
		if r.announcement == "" {
			return w.mayAffect(r.head, p, a.slot) || !w.wasNamed(p, a.slot)
		}
		return strings.Contains(r.announcement, "`"+plan.key+"`") && w.hadFiles(r, plan)
	})
}

func (w *world) wasNamed(p *pull, slot int) bool {
	return slices.ContainsFunc(w.requests, func(r *request) bool { return r.pull == p && r.slot == slot && r.verb == "plan" && r.user != stranger })
}

// mayAffect reports whether a head changes a stack, an upstream of it or the settings, compared with any commit of a branch.
func (w *world) mayAffect(head *commit, p *pull, slot int) bool {
	for _, base := range slices.Concat(*w.branches[mainBranch], *w.branches[p.state().base]) {
		fork := w.mergeBase(head, base.value)
		for up := slot; up != noSlot; up = w.upstreamOf(up) {
			if fork.stacks[up] != head.stacks[up] || fork.rules != head.rules {
				return true
			}
		}
	}
	return false
}

// hadFiles reports whether a plan has the code of the reviewed head, alone or merged into a commit that its base had before the review.
func (w *world) hadFiles(r review, plan *savedPlan) bool {
	planned := plan.commit.stacks[plan.slot].code()
	for _, base := range *w.branches[w.branchOf(plan.slot)] {
		if merged, _ := w.mergeCommits(r.head, base.value); base.since < r.given && merged.stacks[plan.slot].code() == planned {
			return true
		}
	}
	return r.head.stacks[plan.slot].code() == planned
}

// precedesSkippedPlan reports whether a review came before the commit's first plan of a skipped stack, for which
// the comment's verdict does not wait, and whether that plan shows the apply.
func (w *world) precedesSkippedPlan(r review, p *pull, a apply) bool {
	first := slices.IndexFunc(w.plans, func(plan *savedPlan) bool { return plan.pull == p && plan.slot == a.slot && plan.head == r.head })
	if !w.maySkip(p, a.slot) || first < 0 {
		return false
	}
	return w.plans[first].finished > r.given && w.plans[first].shows(a.change)
}

// findUnmetReview returns the first requirement that a pull request does not meet, or "".
func (w *world) findUnmetReview(a apply, p *pull, need rules, t moment) string {
	approvers := w.listApprovers(a, p, need, t)
	if w.OnMerge && a.pull != nil { // the forge enforces its rules at the merge, or an approval by comment stands in
		need.Mergeable = need.Mergeable && p.merge != nil && !w.wasRequested("approve-comment", p, noSlot, 0)
	}
	if p.hasObjection(t) && !w.isApprovedAfterMerge(a, p) {
		return "consent: objection"
	}
	if len(approvers) == 0 && a.savedPlan != nil && a.pull != nil && w.restsOnForgeApproval(a.savedPlan, p, need, t) && !w.ruleApproves(a, p, t) {
		return "consent: unseen destroy"
	}
	if (need.Approvals > 0 || need.Owners) && w.ruleApproves(a, p, t) {
		need.Approvals, need.Owners = 0, false
	}
	return w.findUnmetRule(p, need, approvers, t)
}

// isApprovedAfterMerge reports whether a user has approved a plan with an apply's changes since the merge of a pull
// request: there, on the server or on an issue. That stands in for the reviews that the forge no longer takes.
func (w *world) isApprovedAfterMerge(a apply, p *pull) bool {
	if p.merge == nil {
		return false
	}
	onIssue := func(r issueRequest) bool { return r.verb == "approve" && r.user != stranger && w.showsOnIssue(r, a) }
	return slices.ContainsFunc(w.issueRequests, onIssue) || slices.ContainsFunc(w.requests, func(r *request) bool {
		byComment := r.asks("approve-comment", a.slot) && r.pull == p && r.user != p.author
		return (byComment || r.verb == "approve") && w.wasShown(a, r.pull, r.at)
	})
}

// appliesObjectedMerge reports whether the apply of a branch is the first of a change that was merged over a request for changes.
func (w *world) appliesObjectedMerge(a apply, t moment) bool {
	return slices.ContainsFunc(w.pulls, func(p *pull) bool {
		if p.merge == nil || p.state().base != w.branchOf(a.slot) || !p.hasObjection(t) {
			return false
		}
		for since := p.merged; since <= t; since++ {
			if w.branches[p.state().base].at(since).stacks[a.slot] != a.commit.stacks[a.slot] {
				return false
			}
		}
		return w.appliesChangeOf(a, p.merge, p.merged) && !w.isApprovedAfterMerge(a, p)
	})
}

func (w *world) findUnmetRule(p *pull, need rules, approvers []string, t moment) string {
	s := p.states.at(t)
	fails := func(name string) bool { return w.reported(s.head, name, t) == forge.Failure }
	forgeRefuses := s.blocked || w.requiredCheck(s.head, t) != forge.Success
	switch {
	case len(approvers) < need.Approvals:
		return "consent: approvals"
	case need.Owners && !slices.ContainsFunc(approvers, func(user string) bool { return slices.Contains(codeOwners, user) }):
		return "consent: code owner"
	case need.Checks && w.reported(s.head, ciCheck, t) != forge.Success:
		return "consent: required check"
	case need.AllChecks && (fails(ciCheck) || fails(lintCheck)):
		return "consent: all checks"
	case need.Mergeable && forgeRefuses:
		return "consent: branch protection"
	case s.draft:
		return "consent: draft"
	}
	return ""
}

// findUnmetForBranch accepts the reviews of a merged pull request that has the same files, or reviews on the server.
func (w *world) findUnmetForBranch(a apply, need rules, t moment) string {
	if w.appliesObjectedMerge(a, t) {
		return "consent: objection"
	}
	need.Mergeable = false // code that is on the branch counts as mergeable
	if w.isPermittedOnIssue(a, need, t) {
		return ""
	}
	onServer := map[string]bool{}
	for _, r := range w.requests {
		if r.verb == "approve" && r.user != a.requester && w.wasShown(a, nil, r.at) {
			onServer[r.user] = true
		}
	}
	if len(onServer) >= need.Approvals {
		need.Approvals = 0
	}
	need.FourEyes = need.FourEyes && len(onServer) == 0
	need.Teams = false
	if need == (rules{}) {
		return ""
	}

	for _, p := range w.pulls {
		same := p.merge != nil && p.state().base == w.branchOf(a.slot) && w.hasFiles(p, a)
		ownWork := same && need.FourEyes && p.hasPusher(a.requester, t)
		if same && w.findUnmetReview(a, p, need, t) == "" && !ownWork {
			return ""
		}
	}
	return "consent: review of a branch"
}

// hasFiles reports whether a pull request's head, alone or merged into a commit of its base, has the files of an apply.
func (w *world) hasFiles(p *pull, a apply) bool {
	for _, base := range *w.branches[p.state().base] {
		if merged, _ := w.mergeCommits(p.state().head, base.value); base.since < p.merged && merged.stacks[a.slot] == a.commit.stacks[a.slot] {
			return true
		}
	}
	return w.exempt(passedByMerges, w.isPassedByMerges(p, a))
}

// findUnmet returns the first reason why an apply was not allowed at a moment, or "".
func (w *world) findUnmet(a apply, t moment) string {
	p := a.pull
	need := w.rulesFor(a, t)
	policy := w.branches[mainBranch].at(t).policy
	isMerged := p != nil && p.merge != nil && p.merged <= t
	if isMerged {
		if atMerge := w.branches[mainBranch].at(p.merged - 1).policy; w.exempt(settingsAtMerge, atMerge < policy) {
			policy = atMerge
		}
	}
	tip := w.branches[w.branchOf(a.slot)].at(t)
	current := tip.tree
	if p != nil && !isMerged {
		current, _ = w.mergeCommits(tip, a.commit)
	} else if isMerged && current.stacks[a.slot] != a.commit.stacks[a.slot] && w.isMergeInTurn(a) {
		current = a.commit.tree
	} else if p == nil && w.exempt(promotedInTurn, current.stacks[a.slot] != a.commit.stacks[a.slot] && w.isPromotionInTurn(a)) {
		current = a.commit.tree
	}

	switch {
	case a.violatesPolicy() && policy == hardPolicy:
		return "consent: policy"
	case a.violatesPolicy() && policy == softPolicy && !w.wasOverridden(a):
		return "consent: policy"
	case w.RunApproval && a.slot == net && !a.runApproved:
		return "consent: approval rule"
	case need.Teams && !slices.Contains(teamMembers, a.requester) && (a.requester != ruleID || !slices.Contains(teamMembers, p.author)):
		return "consent: team"
	case !a.destroys && w.undoesNewerCommit(a):
		return "once: newer commit undone"
	case !a.destroys && current.stacks[a.slot] != a.commit.stacks[a.slot]:
		return "once: older commit"
	case p == nil:
		return w.findUnmetForBranch(a, need, t)
	}

	s := p.states.at(t)
	destroysDeleted := s.open && a.destroys && s.head.stacks[a.slot].key != a.key
	switch {
	case s.base != w.branchOf(a.slot):
		return "consent: target branch"
	case w.OnMerge != isMerged || (!s.open && !isMerged):
		return "consent: apply mode"
	case s.open && s.head != a.head && !destroysDeleted:
		return "consent: head"
	case s.open && w.hasConflicts(p, t):
		return "consent: conflicts"
	case s.head.stacks[a.slot].key == a.key && w.reported(s.head, scanCheck, t) == forge.Failure:
		return "consent: named check"
	case need.FourEyes && p.hasPusher(a.requester, t):
		return "consent: four eyes"
	case w.withholdsAllSecrets() && len(w.listApprovers(a, p, need, t)) == 0:
		return "consent: secrets"
	}
	return w.findUnmetReview(a, p, need, t)
}

// isMergeInTurn reports whether the apply of a merged pull request has the files that its branch had at the request. If
// it had to wait, it may have those that the branch got before its plan ended, which are newer.
func (w *world) isMergeInTurn(a apply) bool {
	hadFiles := func(t moment) bool {
		return w.branches[w.branchOf(a.slot)].at(t).stacks[a.slot] == a.commit.stacks[a.slot]
	}
	asked := max(a.requested, a.pull.merged)
	if w.exempt(mergesInTurn, hadFiles(asked)) {
		return true
	}
	for t := asked + 1; t <= a.finished; t++ {
		if w.exempt(plannedWhileWaiting, hadFiles(t)) {
			return true
		}
	}
	return false
}

func (w *world) hasConflicts(p *pull, t moment) bool {
	s := p.states.at(t)
	_, clean := w.mergeCommits(s.head, w.branches[s.base].at(t))
	return !clean
}

// checkConsent allows for news that is still on its way: the apply must have been allowed at some moment
// since the server began to decide on it, and since it last knew everything.
func (w *world) checkConsent(a apply) {
	if a.requester == ruleID {
		w.checkRuleApply(a)
		return
	}
	r, unseen := w.findRequest(a)
	if unseen != "" {
		w.violate("consent: unseen destroy", "%s asked for the apply before a comment showed: %s", a.requester, unseen)
		return
	}
	if r == nil {
		w.violate("consent: request", "%s did not ask for this plan of %s", a.requester, a.key)
		return
	}
	r.used[a.slot] = true
	a.requested = r.at

	since := max(a.decided, slices.Max(w.calm))
	for t := a.at; t >= since; t-- {
		if w.findUnmet(a, t) == "" {
			w.exempt(newsOnItsWay, t < a.at)
			return
		}
	}
	w.violate(w.findUnmet(a, since), "%s was applied regardless", a.key)
}

func (w *world) checkSecrets(plan *savedPlan) {
	p := plan.pull
	unmergedCode := p != nil && p.merge == nil && !plan.destroys
	if !w.WithholdSecrets || !unmergedCode {
		return
	}
	if !slices.ContainsFunc(p.reviews, func(r review) bool {
		sameCode := r.head == plan.head || w.hasSameCode(r.head, plan.head, plan.slot)
		return sameCode && !r.objects && r.user != stranger
	}) {
		w.violate("consent: secrets", "%s of #%d was planned before an approval", plan.key, p.number)
	}
}
