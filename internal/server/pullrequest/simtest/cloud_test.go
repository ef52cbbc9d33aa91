package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

var anyDigest = digestOf(0)

func digestOf(n int) string { return fmt.Sprintf("sha256:%064d", n) }

// objects are a stack's resources in the cloud. Zero means that one does not exist.
type objects struct {
	main, extra value
	upstream    value // an attribute of main
	limit       value // another, which only an operator sets
}

func (o objects) matches(files stackFiles) bool {
	return o.main == files.main && o.extra == files.extra
}

// A change is the content of a plan.
type change struct {
	before, after objects
	replaces      bool  // main
	grants        value // the code behind the policy of a new extra, which no plan shows
}

func (c change) changesMain() bool {
	return c.replaces || c.before.main != c.after.main || c.before.upstream != c.after.upstream || c.before.limit != c.after.limit
}

func (c change) changesExtra() bool { return c.before.extra != c.after.extra }

func (c change) violatesPolicy() bool { return c.changesMain() && c.after.main.is(forbidden) }

// A savedPlan is a plan as the tool made it.
type savedPlan struct {
	change
	slot, serial       int
	tick               int // what the attributes that change by themselves were at
	key                string
	commit             *commit // that has its files
	head               *commit // the same, or the one that was merged with its base
	pull               *pull   // nil for a branch
	destroys, targeted bool
	onlyPreviews       bool  // a destroy that nobody has requested
	ofBase             bool  // it plans the base branch for an approval rule, and pull is nil
	storedLimit        value // in the state, before the refresh
	overwrites         bool  // it has an inherited edit that the rule does not allow
	reach              *cause.Reach
	finished           moment
	verdicts           []api.Verdict
	moves              []api.StateMove

	runID       string
	runApproved bool // on the server
	requester   string
	decided     moment // when the pass that released it began
	released    moment // a pass that stalls can read commands from after its beginning
}

// An apply is an entry of the cloud's record.
type apply struct {
	*savedPlan
	requested, at moment
	complete      bool
}

// A cloud holds the resources and, as a backend does, the states.
type cloud struct {
	resources    [slots]objects
	serials      [slots]int
	tampered     [slots]bool  // by hand, since the last complete apply
	storedLimits [slots]value // in the states
	applies      []apply
	holds        [slots]bool // the states that have the moving object

	plans   []*savedPlan
	running map[string]run.Outcome // of the granted applies, by run
}

func (c *cloud) planOf(x *postgres.Run) *savedPlan {
	index, _ := strconv.Atoi(x.Files[run.FilePlan][60:])
	return c.plans[index]
}

// advanceRun plays runner and tool for the next step of a run.
func (w *world) advanceRun(id string) {
	switch x := w.db.readRun(id); x.Stage {
	case run.StagePlanQueued:
		w.planRun(x)
	case run.StageApplyQueued:
		if w.db.grantApply(id) {
			w.running[id] = w.applyPlan(w.planOf(x))
		}
	case run.StageApplying:
		outcome := cmp.Or(w.running[id], run.OutcomeUncertain) // a restore loses the runner
		if x.CancelRequested() {
			outcome = w.interruptApply(w.planOf(x), outcome)
		}
		w.logf("  the apply of %s ends: %s", w.planOf(x).key, outcome)
		w.count("outcome", "apply "+string(outcome))
		w.db.endApply(id, outcome)
	}
}

func (w *world) makePlan(x *postgres.Run) (p *savedPlan, failure api.Diagnostic) {
	q := x.Request
	p = &savedPlan{slot: ext, key: "ext", commit: w.lookUp(q.Commit), destroys: q.Destroy, targeted: len(q.Targets) > 0, finished: w.nextMoment(), tick: len(w.plans) % 3}
	p.head, p.runID = p.commit, x.ID
	if m := x.Rollout; m != nil {
		p.commit = w.mergeResult(m.MergedWith, p.head)
		p.slot, p.key = slotOf(m.Key), m.Key
		p.ofBase = m.OfBase
		if m.PullRequest != 0 && !m.OfBase {
			p.pull = w.pulls[m.PullRequest-1]
		}
	}
	p.before, p.serial = w.resources[p.slot], w.serials[p.slot]
	p.storedLimit = w.storedLimits[p.slot]
	if q.Destroy {
		p.onlyPreviews = q.PlanOnly
		return p, failure
	}

	files, up := p.commit.stacks[p.slot], w.upstreamOf(p.slot)
	p.after, p.replaces = objects{main: files.main, extra: files.extra}, len(q.Replace) > 0 && p.before.main != 0
	p.moves = w.planMoves(p)
	if p.targeted && !slices.Contains(q.Targets, "thing.extra") {
		p.after.extra = p.before.extra
	}
	if p.before.extra == 0 && p.after.extra != 0 {
		p.grants = files.grants
	}
	if up != noSlot {
		p.after.upstream = cmp.Or(w.previews[x.ID], w.resources[up].main)
	}
	needsMain := p.before.extra == 0 && p.after.extra != 0 // for its policy
	if p.targeted && !slices.Contains(q.Targets, "thing.main") && !needsMain {
		p.after = objects{main: p.before.main, extra: p.after.extra, upstream: p.before.upstream, limit: p.before.limit}
	}
	switch {
	case files.main.is(invalid):
		failure = api.Diagnostic{Severity: api.SeverityError, Step: diagnostic.StepPlan, Summary: "Unsupported argument"}
	case p.after.upstream.breaks(files):
		failure = api.Diagnostic{Severity: api.SeverityError, Step: diagnostic.StepPlan, Summary: "Unsupported attribute"}
	case files.main.is(looksUp) && p.commit.has(up) && w.resources[up].main != p.commit.stacks[up].main:
		failure = api.Diagnostic{Severity: api.SeverityError, Step: diagnostic.StepPlan, Summary: "No match", Address: "data.thing.upstream"}
	}
	return p, failure
}

func (w *world) planRun(x *postgres.Run) {
	p, failure := w.makePlan(x)
	w.logf("  plan of %s at %.8s: %v %s", p.key, p.commit.id, p.change, failure.Summary)
	w.checkSecrets(p)
	w.checkNotCancelled(p)
	if failure.Summary != "" {
		w.count("outcome", "plan failed")
		w.db.changeRun(x.ID, func(x *postgres.Run, by run.Actor) {
			x.Report.Diagnostics = []api.Diagnostic{failure}
			x.EndAttempt(by, run.OutcomeFailed, problem.Notice{Message: "the plan failed"})
		})
		return
	}

	w.traceCauses(x, p)
	document := p.document()
	for _, policy := range x.Policies {
		v := api.Verdict{Path: policy.Name, Engine: api.Rules, Digest: policy.Digest, Input: document.Digest, Enforcement: policy.Enforcement, Outcome: api.Passed}
		if p.violatesPolicy() {
			v.Outcome = api.Failed
			v.Findings = []api.Finding{{Policy: policy.Name, Engine: api.Rules, Rule: "input", Level: api.Deny, Address: "thing.main", Action: "update", Message: "is forbidden"}}
		}
		p.verdicts = append(p.verdicts, v)
	}
	w.plans = append(w.plans, p)
	w.db.changeRun(x.ID, func(x *postgres.Run, by run.Actor) {
		x.Tool = api.Tool{Name: "tofu", Version: "1", Digest: anyDigest}
		x.BeginPlan(by, run.Snapshot{})
		x.Reach = p.reach
		x.Files[run.FilePlan], x.Files[run.FilePlanJSON] = digestOf(len(w.plans)-1), document.Digest
		x.Files[run.FileDependencies], x.Files[run.FileResults] = anyDigest, anyDigest
		if x.Rollout != nil {
			x.Rollout.OwnBackend, x.Request.Moves = true, p.moves
		}
		x.Now.Approvers = map[string][]string{by.ID: nil} // as the store reads them once there is a plan
		if w.RunApproval && p.slot == net {
			x.Now.Rule.Required = 1
		}
		must(x.EndPlan(by))
		must(x.EndChecks(by, document, p.verdicts, x.Now, ""))
		x.MustWriteState = false
	})
}

// applyPlan changes the cloud. An apply that fails changes only the first resource.
func (w *world) applyPlan(p *savedPlan) run.Outcome {
	w.logf("  APPLY %s at %.8s for %s: %v", p.key, p.commit.id, p.requester, p.change)
	a := apply{savedPlan: p, at: w.nextMoment(), complete: !p.targeted}
	w.checkOnce(a)
	if p.serial != w.serials[p.slot] || !w.mayMove(p) { // the tool refuses a stale plan
		return run.OutcomeFailed
	}
	if w.applyMoves(a) {
		return run.OutcomeSucceeded
	}
	w.checkApply(a)

	outcome, now := run.OutcomeSucceeded, &w.resources[p.slot]
	if w.nextApply != "" {
		outcome, a.complete, w.nextApply = w.nextApply, false, ""
	}
	if p.changesMain() {
		now.main, now.upstream = p.after.main, p.after.upstream
		if p.before.limit != p.after.limit || p.replaces || p.after.main == 0 {
			now.limit = p.after.limit
		}
	}
	w.storedLimits[p.slot] = p.after.limit
	if p.changesExtra() && outcome == run.OutcomeSucceeded {
		now.extra = p.after.extra
	}
	w.tampered[p.slot] = w.tampered[p.slot] && (!a.complete || *now != p.after)
	w.serials[p.slot]++
	w.applies = append(w.applies, a)
	return outcome
}
