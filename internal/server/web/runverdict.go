package web

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A runVerdict describes a run's status and the viewer's available actions.
type runVerdict struct {
	Status         string
	Headline, Icon string
	Error          string
	Report         runReport
	Shared         excerpt[sharedObject]
	Blockers       []runBlocker
	Approve        string // the button's label; "" if the viewer cannot approve
	WhyNot         string
	Stop           string // discard, cancel, force-cancel or ""
}

type runBlocker struct {
	Title, Remedy string
	Code          string // the code of the gate's refusal, if the blocker is such a refusal
	Findings      excerpt[api.Finding]
	Override      string // digest of the result that the viewer may override
}

func (s *server) runVerdict(r *request, x *postgres.Run, results []policyResult) (v runVerdict, err error) {
	v.Status, v.Headline, v.Stop = x.StatusWord(), runHeadline(x), stopAction(r.who, x)
	v.Error, v.Report = runError(x), reportOf(x)
	v.Icon = cmp.Or(map[string]string{"good": "check", "bad": "cross", "warn": "alert"}[statusTone(v.Status)], "clock")
	if v.Status == "unchanged" {
		v.Icon = "check"
	}
	if v.Shared, err = s.sharedObjects(r, x); err != nil {
		return v, err
	}
	var teams []string
	listsTeams := len(x.Now.Rule.Teams) > 0 && r.can(identity.OrganisationRead, r.orgScope())
	if listsTeams {
		if teams, err = s.control.ApproverTeams(r.ctx, r.who, x); err != nil {
			return v, err
		}
	}
	for _, p := range results {
		if !x.Stage.Reviewable() && x.Granted == nil && p.Override == nil && (p.Outcome == api.Errored || p.Outcome == api.Failed && p.Enforcement != api.Advisory) {
			v.Blockers = append(v.Blockers, policyBlocker(x, p))
		}
	}
	refusals := x.Blockers(x.Now, time.Now())
	for _, refusal := range refusals {
		b := runBlocker{Title: toSentence(refusal.Message), Remedy: toSentence(refusal.Hint) + "."}
		i := slices.IndexFunc(results, func(p policyResult) bool { return gate.PolicyID(p.Verdict) == refusal.Subject })
		switch {
		case refusal.Code == gate.OverrideMissing && i >= 0:
			b = policyBlocker(x, results[i])
		case refusal.What == run.ForbiddenDestroy().What:
			b.Remedy = "Turn on “Allow destroy plans” in the stack’s Settings, or start a normal run."
		case refusal.Code == gate.HeldByRollout && !inPullRequest(x):
			b = runBlocker{Title: "This plan is applied from its rollout", Remedy: "Open the rollout to approve and apply it."}
		case refusal.Code == gate.HeldByRollout:
			b = runBlocker{Title: "This plan is applied from its pull request", Remedy: "The rollout shows the reviews and checks that it still needs."}
		case refusal.What == "approval":
			b.Remedy = describeApprovers(x.Now.Rule, teams)
			if listsTeams && len(teams) == 0 {
				b.Remedy = "The stack's approver teams were deleted. An owner can choose others in its settings."
			}
			v.Approve, v.WhyNot = approveAction(r.who, x, len(refusals) == 1)
		}
		b.Code = refusal.RefusalCode()
		v.Blockers = append(v.Blockers, b)
	}
	return v, nil
}

func runHeadline(x *postgres.Run) string {
	switch status := x.StatusWord(); {
	case status == "planned" && x.Stage.Reviewable():
		return "Planned"
	case x.Stage.Reviewable() && !x.IsRequested():
		return "Saved plan; its author has not applied it"
	case status == "previewed":
		return "Previewed against planned upstream outputs"
	case status == "deferred":
		return "Deferred until its dependencies are applied"
	case status == "drifted":
		return "Drift detected"
	case status == "unchanged":
		return "No changes"
	case x.Stage == run.StageApplying && x.CancelRequested():
		return "Stopping the apply"
	case x.Stage == run.StageDenied && x.PolicyStatus() == api.StandsErrored:
		return "A policy or check has an error"
	case x.Stopping():
		return "Stopping the plan"
	case x.Stage == run.StageFailed && slices.ContainsFunc(x.Report.Errors(), func(d api.Diagnostic) bool { return d.Step == "post-apply" }):
		return "Applied, but the post-apply hook failed"
	case x.Stage == run.StageFailed && x.Report.Apply != nil && x.Report.Apply.Complete:
		return "Applied, but a later step failed"
	case x.Stage == run.StageFailed && slices.ContainsFunc(x.Report.Errors(), func(d api.Diagnostic) bool { return d.Step == "pre-apply" }):
		return "Not applied: the pre-apply hook failed"
	case x.Stage.In(run.StageFailed, run.StageCanceled) && x.Granted != nil:
		return "The apply did not finish and may have made some changes"
	}
	return cmp.Or(map[run.Stage]string{
		run.StageQueued:        "Waiting for the stack's lock",
		run.StagePlanQueued:    "Waiting to plan",
		run.StageChecking:      "Checking policies",
		run.StageNeedsOverride: "Blocked until a policy is overridden",
		run.StageNeedsApproval: "Waiting for approval",
		run.StageApplyQueued:   "Approved and waiting to apply",
		run.StageUncertain:     "The apply's result is unknown",
		run.StageFinished:      "Planned; this run does not apply",
		run.StageDenied:        "Denied by policy",
	}[x.Stage], humanize(x.Stage))
}

// runError returns the run's error for display. If the apply's result is unknown, it returns only the summary, because
// the page's headline and recovery form give the rest.
func runError(x *postgres.Run) string {
	if x.Stage != run.StageUncertain {
		return x.Error
	}
	return x.ErrorParts().Summary
}

func policyBlocker(x *postgres.Run, p policyResult) runBlocker {
	denials := slices.DeleteFunc(slices.Clone(p.Findings), func(f api.Finding) bool { return f.Level != api.Deny || f.Excepted })
	name, replan, fix := toSentence(p.Engine.Noun())+" "+strings.TrimPrefix(p.Path, "./"), "start a new run.", "Change the configuration and start a new run."
	if inPullRequest(x) {
		replan, fix = "comment `assize plan` on the pull request.", "Push a fix to the pull request."
	}
	b := runBlocker{Title: name + " failed", Findings: excerptOf(denials, 3)}
	switch {
	case p.Outcome == api.Errored && p.Engine == api.Checks:
		b.Title, b.Remedy = name+" could not run: "+p.Error, "Resolve the error. Then "+replan
		if p.Hint != "" {
			b.Remedy = toSentence(p.Hint) + "."
		}
	case p.Outcome == api.Errored:
		b.Title, b.Remedy = name+" could not be evaluated: "+p.Error, "An owner must fix or detach the policy. Then "+replan
	case p.Enforcement != api.SoftMandatory:
		b.Remedy = "It cannot be overridden. " + fix
	case !x.Stage.Reviewable():
		b.Remedy = "Applying this change would need an override from a maintainer or owner."
	default:
		b.Remedy = "A maintainer or owner of this stack can override it."
		if p.Override != nil {
			b.Title += ", and its override has expired"
		}
		if x.May(identity.PolicyOverrideSoft) {
			b.Override = p.Result
		}
	}
	return b
}

func describeApprovers(rule gate.ApprovalRequirement, teams []string) string {
	text := "An applier, maintainer or owner"
	if len(teams) > 0 {
		text += " in the " + strings.Join(teams, " or ") + " team"
	} else if len(rule.Teams) > 0 {
		text += " in one of the stack's approver teams"
	}
	if rule.NoSelfApproval {
		text += ", other than the run's author,"
	}
	return text + " can approve."
}

// approveAction returns the label of the approve button, which says whether approving starts the apply. If the user
// cannot approve, it returns the reason instead.
func approveAction(who identity.Principal, x *postgres.Run, onlyBlocker bool) (button, whyNot string) {
	review := x.Review(x.Now)
	approvals, _ := review.Count(x.Warrant)
	switch {
	case !x.May(identity.RunApply):
		return "", "Your role cannot approve this run."
	case review.Ineligible(who) != "":
		return "", toSentence(review.Ineligible(who)) + "."
	case slices.ContainsFunc(x.Approvals, func(a gate.Approval) bool { return a.By.ID == who.ID && !a.Automatic }):
		return "", "You have approved this plan."
	case onlyBlocker && !review.Held && approvals+1 >= review.Rule.Required:
		if x.Request.Destroy {
			return "Approve and destroy", ""
		}
		return "Approve and apply", ""
	}
	return "Approve", ""
}

func stopAction(who identity.Principal, x *postgres.Run) string {
	switch {
	case x.Stage.Final() || x.Stage == run.StageUncertain || !x.May(control.StopPermission(who, x)):
		return ""
	case x.Stage.Reviewable() || x.Stage == run.StageQueued:
		return "discard"
	case !x.CancelRequested():
		return "cancel"
	case x.May(identity.StateForceUnlock):
		return "force-cancel"
	}
	return ""
}
