package flow

import (
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A protection is one row of the gate's table. Its answers are by the letters of [entryPoints].
type protection struct {
	name    string
	given   func(*gateCase)
	answers answers

	met            func(*gateCase) // the proper way on, if the case has one
	answersOnceMet answers
}

const (
	everyEntry  = "CLMRNIA"
	pullRequest = "CLMR"
	people      = "CLMNI" // the entry points whose requester is a user of the forge

	ruleEnds        = "the rule r no longer applies these plans"
	unplannedReader = "db removes an output, and these stacks that may read it have no plan: dns"
	issueUnseen     = "before the current plans were shown here"
)

func with(steps ...func(*State)) func(*gateCase) {
	return func(c *gateCase) {
		for _, step := range steps {
			step(c.State)
		}
	}
}

func onDB(edit func(*hosted.Member)) func(*gateCase) {
	return func(c *gateCase) { edit(dbOf(c.State)) }
}

// heldOnBranch holds db for some releases, if the rollout is a branch's.
func heldOnBranch(releases ...int) func(*gateCase) {
	return func(c *gateCase) {
		for _, number := range releases {
			if db := c.Push.Pending["db"]; db != nil {
				db.Holds = append(db.Holds, hold{Hold: hosted.Hold{PullRequest: number}})
			}
		}
	}
}

func requires(s require.Set) func(*gateCase) {
	return onDB(func(m *hosted.Member) { m.Requires = m.Requires.Strictest(s) })
}

func both(first, second func(*gateCase)) func(*gateCase) {
	return func(c *gateCase) {
		first(c)
		second(c)
	}
}

func askedBy(login string) func(*gateCase) { return func(c *gateCase) { c.login = login } }
func names(stacks ...string) func(*gateCase) {
	return func(c *gateCase) { c.stacks = stacks }
}

func approvedOnForge(c *gateCase)    { c.forge.Reviews = approvalsOf("head") }
func approvedAfterMerge(c *gateCase) { c.approvers = []string{"dan"} }
func afterDirectPush(c *gateCase)    { fromPush(c.State) }

func objected(c *gateCase) {
	c.forge.Reviews = []forge.Review{{ID: 1, Author: "bob", State: forge.ChangesRequested, Commit: "head"}}
}

func checkIs(state forge.CheckState, required bool) func(*gateCase) {
	return func(c *gateCase) {
		c.forge.Status.Checks = []forge.CheckResult{{Name: "ci", State: state, Required: required}}
	}
}

func ignoresProtection(c *gateCase) { dbOf(c.State).Requires.Mergeable = false }

// withSkippedReader adds the stack dns, whose preview has failed with the outputs that db plans.
func withSkippedReader(st *State) {
	withDNS(st)
	dbOf(st).NewOutputs = true
	dns := st.Rollout.Member("dns")
	dns.Reads, dns.Status, dns.Skip = []string{"db"}, api.StackFailed, &v1.StackSkip{}
}

var protections = []protection{
	// Who asks. A user of the server has passed its own check of permissions.
	{name: "write access", given: askedBy("guest"), answers: answers{people: "has no write access"}},
	{name: "allowed teams", given: requires(require.Set{Teams: []string{"ops"}}),
		answers: answers{people: "cy is not in apply.allowed_teams of", "R": ruleEnds, "A": "apply.allowed_teams names teams on the forge for"},
		met:     askedBy("olga"), answersOnceMet: answers{"R": ruleEnds, "A": "apply.allowed_teams"}},
	{name: "four eyes and the author", given: both(with(needsFourEyes), askedBy("ann")),
		answers: answers{people: "apply.four_eyes forbids applying your own pull request", "A": "apply.four_eyes needs the approval of another user"},
		met:     both(askedBy("cy"), approvedAfterMerge)},
	{name: "four eyes and a pusher", given: both(with(needsFourEyes), func(c *gateCase) { c.forge.Pushers = []string{"cy"} }),
		answers: answers{people: "apply.four_eyes forbids applying a pull request that you have pushed to", "A": "approval of another user"}},
	{name: "four eyes and an operation", given: with(needsFourEyes, withOperation(api.Operation{Remove: []string{"a.b"}, RequestedBy: []string{"cy"}})),
		answers: answers{people: "apply.four_eyes forbids applying your own operation on", "R": ruleEnds, "A": "approval of another user"}},
	{name: "four eyes and a direct push", given: both(with(needsFourEyes), afterDirectPush),
		answers: answers{"N": "apply.four_eyes cannot tell who changed", "I": "apply.four_eyes needs an approval of", "A": "approval of another user"},
		met:     approvedAfterMerge, answersOnceMet: answers{"N": "cannot tell who changed"}},
	{name: "unknown pushers", given: func(c *gateCase) { c.forge.PushersError = errForge }, answers: answers{pullRequest: "apply.four_eyes cannot tell who pushed"}},
	{name: "a lost issue", given: func(c *gateCase) { c.afterShowing = setup{func(st *State) { st.Issues.All = nil }} },
		answers: answers{"I": "the issue on which the apply was requested no longer exists"}},

	// Reviews. A rule stands in for the approvals that the settings require.
	{name: "approvals", given: with(needsApproval), answers: answers{people + "A": "these plans need 1 approval and have 0"}, met: approvedOnForge},
	{name: "the requester's own approval", given: func(c *gateCase) { needsApproval(c.State); c.Consent.Mixed, c.approvers = true, []string{"cy"} },
		answers: answers{"LM": "these plans may include changes from other commits, so one user cannot both approve and apply them",
			"I": "your own approval does not count for your apply", "CNA": "have 0"},
		met: approvedAfterMerge, answersOnceMet: answers{"CN": "have 0"}},
	{name: "a code owner", given: requires(require.Set{CodeOwner: true, Owners: [][]string{{"bob"}}}),
		answers: answers{people + "A": "a code owner must approve"}, met: approvedOnForge},
	{name: "no code owner", given: requires(require.Set{CodeOwner: true}), answers: answers{people + "A": "no code owner is defined for"}},
	{name: "unknown code owners", given: requires(require.Set{CodeOwner: true, InvalidLine: "CODEOWNERS:1"}),
		answers: answers{people + "A": "is invalid, so the owners are unknown for"}},
	{name: "a request for changes", given: objected, answers: answers{everyEntry: "changes are requested by"}, met: approvedOnForge},
	{name: "a request for changes without protection", given: both(objected, ignoresProtection), answers: answers{everyEntry: "changes are requested by"},
		met: approvedAfterMerge, answersOnceMet: answers{"CRN": "changes are requested by"}},
	{name: "an inherited request for changes", given: func(c *gateCase) {
		c.ObserveBaseBranch(&Record{Push: Branch{Pending: map[string]*pendingStack{"db": {Objectors: []string{"bob"}}}}}, nil)
	}, answers: answers{pullRequest: "a change that was merged over a request for changes needs an approval in"},
		met: approvedOnForge, answersOnceMet: answers{"R": ruleEnds}},
	{name: "withheld secrets", given: with(withholding), answers: answers{pullRequest: "withholds secrets until the pull request is approved"},
		met: approvedOnForge, answersOnceMet: answers{"R": ruleEnds}},

	{name: "a held release", given: func(c *gateCase) {
		held := hosted.Hold{PullRequest: 3}
		if dbOf(c.State).Holds = []hosted.Hold{held}; c.Kind == v1.RolloutPush {
			c.Push.Pending["db"].Holds = []hold{{Hold: held}}
		}
	}, answers: answers{pullRequest: "db is held for #3", "NIA": "held for #3: db"}},
	{name: "a release behind another", given: heldOnBranch(3, 5), answers: answers{"N": "the plans would also ship #3 to db", "IA": "held for #3: db"}},
	{name: "a release that is promoted out of order", given: both(heldOnBranch(5), func(c *gateCase) {
		if db := c.Push.Pending["db"]; db != nil {
			db.Promoted, db.EnvironmentOrder = true, 2
			c.Push.Pending["dev"] = &pendingStack{Promoted: true, EnvironmentOrder: 1, Holds: db.Holds}
		}
	}), answers: answers{"N": "earlier environments must get the release first: dev", "IA": "held for #5: db"}},
	{name: "the plans of another release's commit", given: both(heldOnBranch(3), func(c *gateCase) { c.Push.Promotion = &promotion{PullRequest: 3} }),
		answers: answers{"NIA": "the plans were for the commit of #3"}},
	{name: "a release that dev lacks", given: func(c *gateCase) { dbOf(c.State).Lacking = []string{"dev"} },
		answers: answers{everyEntry: "is held for a release that earlier environments must get first"}},
	{name: "a move to a held stack", given: func(c *gateCase) {
		source, destination := newMember("net"), newMember("app")
		source.Status, source.Moves = api.StackApplied, []api.StateMove{{Source: "net", Destination: "app"}}
		destination.Skip = &v1.StackSkip{Release: 3}
		c.Rollout.Members = hosted.Members{source, destination, dbOf(c.State)}
		if c.Push.Pending != nil {
			c.Push.Pending["app"] = &pendingStack{Holds: []hold{{Hold: hosted.Hold{PullRequest: 3}}}}
		}
		dbOf(c.State).After = []string{"net"}
	}, answers: answers{everyEntry: "net moves objects to app, which is held for #3"}},

	// Branch protection and checks. Code that is on the branch counts as mergeable.
	{name: "a rule of branch protection", given: func(c *gateCase) { c.forge.Status.Unmet = []string{forge.ApprovalsRule} },
		answers: answers{pullRequest: "branch protection requires more approving reviews"}, met: ignoresProtection},
	{name: "a protected branch's approval of other plans", given: func(c *gateCase) {
		dbOf(c.State).Summary, c.forge.Status.MayNeedApprovals, c.forge.Reviews = &api.Summary{Destroy: 1}, true, approvalsOf("earlier")
	}, answers: answers{"CLM": "no approval was given after the comment showed the destroys and replacements of"}, met: approvedOnForge},
	{name: "a protected check", given: checkIs(forge.Failure, true),
		answers: answers{"CR": "required checks failed", "LM": "branch protection requires checks that have not passed"}, met: checkIs(forge.Success, true)},
	{name: "a protected check that the settings ignore", given: both(checkIs(forge.Failure, true), ignoresProtection), answers: answers{"R": "required checks failed"}},
	{name: "unreadable protection", given: func(c *gateCase) { c.forge.Status, c.forge.StatusError = nil, errForge },
		answers: answers{pullRequest: "cannot read the checks and branch protection"}},
	{name: "unread protection", given: func(c *gateCase) { c.forge.Status = nil },
		answers: answers{pullRequest: "the checks and branch protection have not been read yet"}, met: ignoresProtection},
	{name: "a required check", given: with(needsCheck), answers: answers{everyEntry: "required checks have not finished"}, met: checkIs(forge.Success, false)},
	{name: "all checks", given: both(requires(require.Set{AllChecks: true}), checkIs(forge.Failure, false)),
		answers: answers{everyEntry: "required checks failed"}, met: checkIs(forge.Success, false)},
	{name: "checks after a direct push", given: func(c *gateCase) { with(needsCheck, fromPush)(c); c.branchChecksError = errForge },
		answers: answers{pullRequest: "not finished", "NA": "no pull request shows the required checks of", "I": "cannot read the checks of the commit"}},
	{name: "a named check", given: func(c *gateCase) { c.checks = []v1.NamedCheck{{Key: "db", Name: "cost", Status: "fail"}} },
		answers: answers{everyEntry: "check cost failed for db"}, met: func(c *gateCase) { c.checks[0].Status = "pass" }},

	// The pull request
	{name: "another base", given: func(c *gateCase) { c.PullRequest.Base = "other" }, answers: answers{pullRequest: "the pull request does not target"}},
	{name: "closed", given: with(closed), answers: answers{"CR": "the pull request is closed"}},
	{name: "a draft", given: func(c *gateCase) { c.PullRequest.Draft = true }, answers: answers{"CR": "the pull request is a draft"}},
	{name: "conflicts", given: func(c *gateCase) { c.PullRequest.Mergeable = new(false) },
		answers: answers{"CR": "the pull request has conflicts, or is still being checked for them"}},
	{name: "unknown conflicts", given: func(c *gateCase) { c.PullRequest.Mergeable = nil }, answers: answers{"CR": "the forge has not checked for conflicts yet"}},
	{name: "an environment branch", given: onDB(func(m *hosted.Member) { m.AppliedFrom = "live" }), answers: answers{everyEntry: "another branch applies"}},

	// What the requester was shown. A rule reads the plans themselves.
	{name: "unseen plans", given: func(c *gateCase) { c.shownLate = true },
		answers: answers{"CLN": "the comment was written before the plans were ready", "M": "these plans differ from those before the merge", "I": issueUnseen, "A": waits}},
	{name: "a diverged plan", given: with(diverged), answers: answers{everyEntry: "a plan has changed since the request"}},
	{name: "a restore", given: func(c *gateCase) { c.Resumed = c.Now.Add(time.Hour) },
		answers: answers{"M": "the server was restored from a backup, and may already have applied these changes"}},
	{name: "an operation from the server", given: with(withOperation(api.Operation{Replace: []string{"a.b"}})),
		answers: answers{"NI": "the plans include a replace or destroy that was requested on the server", "R": ruleEnds}},

	// The plans
	{name: "an error", given: func(c *gateCase) { c.Rollout.Error = "cannot scan" }, answers: answers{everyEntry: "cannot scan"}},
	{name: "another tool's requirements", given: func(c *gateCase) { c.Rollout.Rules.Unconverted = "atlantis.yaml" },
		answers: answers{everyEntry: "has requirements that Assize would ignore, because the default branch has no assize.yaml"}},
	{name: "stale plans", given: func(c *gateCase) { c.afterShowing = setup{stale} }, answers: answers{"CLRNIA": "the plans are out of date, because", "M": waits}},
	{name: "an unfinished plan", given: with(planning, running), answers: answers{"CLRNA": "has no plan yet for", "M": waits, "I": issueUnseen}},
	{name: "a held plan", given: with(held), answers: answers{"CR": "planning waits for an approval or for `assize plan`", "LNA": "has no plan yet", "M": waits, "I": issueUnseen}},
	{name: "an unfinished rename", given: with(renaming), answers: answers{"CLRNIA": "the server is still renaming the stacks of", "M": waits}},
	{name: "invalid code", given: both(with(failed), onDB(func(m *hosted.Member) { m.Unreadable = true })), answers: answers{everyEntry: "the configuration has errors in"}},
	{name: "a takeover", given: both(with(failed), onDB(func(m *hosted.Member) { m.Takeover = "db" })),
		answers: answers{everyEntry: "the repository may not take over the existing stack of"}},
	{name: "a failed plan", given: with(failed), answers: answers{everyEntry: "the last run failed"}},
	{name: "a failed apply", given: both(with(failed), onDB(func(m *hosted.Member) { m.Granted = true })), answers: answers{everyEntry: "the last apply failed"}},
	{name: "a cancelled run", given: both(with(failed), onDB(func(m *hosted.Member) { m.CancelledBy = "bob" })), answers: answers{everyEntry: "the last run was cancelled"}},
	{name: "a newer base", given: onDB(func(m *hosted.Member) { m.Behind = true }), answers: answers{everyEntry: "the base branch has changed"}},
	{name: "a branch that is behind", given: func(c *gateCase) { dbOf(c.State).Behind, c.Rollout.HeadOnly = true, true },
		answers: answers{everyEntry: "the branch is behind its base for"}},
	{name: "another key's state", given: onDB(func(m *hosted.Member) { m.MovedFrom = "old" }), answers: answers{everyEntry: "to replace it, add the new stack"}},
	{name: "the destroy of another key's state", given: both(with(destroying), onDB(func(m *hosted.Member) { m.MovedFrom = "old" })),
		answers: answers{everyEntry: "to withdraw the destroy, comment"}},

	// Other stacks
	{name: "a shared state", given: onDB(func(m *hosted.Member) { m.Summary, m.Ties.StateSharers = &api.Summary{Destroy: 1}, []string{"dns"} }),
		answers: answers{everyEntry: "db shares its state with dns"}, met: onDB(func(m *hosted.Member) { m.Summary, m.Ties.StateSharers = nil, nil })},
	{name: "a broken reader", given: with(withSkippedReader), answers: answers{everyEntry: "db changes its outputs, and the preview of dns with them did not pass"},
		met: names("db"), answersOnceMet: answers{"MR": "db changes its outputs"}},
	{name: "a reader outside the rollout", given: onDB(func(m *hosted.Member) {
		m.Reasons, m.Ties.RemovesOutputs, m.Ties.Dependents = []api.Reason{api.ReasonRequested}, true, []hosted.Dependent{{Key: "dns"}}
	}), answers: answers{everyEntry: unplannedReader}, met: names("db"), answersOnceMet: answers{"MR": unplannedReader}},
	{name: "an unselected dependency", given: func(c *gateCase) {
		c.Rollout.Members = hosted.Members{newMember("net"), dbOf(c.State)}
		dbOf(c.State).After, c.stacks = []string{"net"}, []string{"db"}
	}, answers: answers{"CLNIA": "dependencies must be applied first", "R": ruleEnds}, met: names("net", "db"), answersOnceMet: answers{"R": ruleEnds}},

	// Policies
	{name: "broken policies", given: func(c *gateCase) { c.Rollout.PolicyChange = &v1.PolicyChange{Error: "invalid"} },
		answers: answers{everyEntry: "the policies of this commit do not compile or fail their tests"}},
	{name: "a policy", given: with(withStatus(api.StackRefused)), answers: answers{everyEntry: "policy denies"}},
	{name: "a check", given: onDB(func(m *hosted.Member) { m.Status, m.OnlyChecks = api.StackRefused, true }), answers: answers{everyEntry: "checks deny"}},
	{name: "an unevaluated policy", given: onDB(func(m *hosted.Member) { m.Status, m.Unevaluated = api.StackRefused, true }),
		answers: answers{everyEntry: "a policy or check has an error"}},
	{name: "a missing override", given: onDB(func(m *hosted.Member) {
		m.RunBlockers = []problem.Notice{{What: "override", Message: "needs an override"}}
	}),
		answers: answers{"CLMRI": "db: needs an override", "NA": "db: needs an override; run:"}},

	// Locks
	{name: "another pull request's lock", given: with(lockedByOther), answers: answers{"CLRNIA": "locked by #7", "M": waits}},
	{name: "a running apply", given: func(c *gateCase) { c.Rollout.Status = v1.RolloutApplying },
		answers: answers{"CLRNA": "an apply of this", "I": "an apply of this branch is in progress", "M": waits}},
}
