package simtest

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/pullrequest"
)

const (
	pollInterval = 2 * time.Minute
	leaseTime    = 20 * time.Second
	patience     = 6 * time.Second // for retries, before the server counts as idle
	stepsMax     = 3000            // after one action
)

// A setup is the stack graph and the settings that a history starts with.
type setup struct {
	Reads  map[string]string `json:",omitempty"` // the upstream of each reader
	After  map[string]string `json:",omitempty"` // the stack that each one follows
	Rules  rules             `json:",omitzero"`
	Trial  int               `json:",omitzero"` // the number of actions before applies are turned on
	Policy int               `json:",omitzero"`

	DNSApprovals int  `json:",omitzero"` // in the file of that stack
	EnvOnly      bool `json:",omitzero"` // job belongs to the environment branch too, so the default branch may never have it
	NoSignIn     bool `json:",omitzero"` // commenters have no users on the server, so only policy owners can override
	RunApproval  bool `json:",omitzero"` // net has an approval rule on the server

	OnMerge, AutoMerge, EnvBranch, WithholdSecrets, Linked, Replan, WaitForChecks, GitLab, KeepPlans, Moves, UpToDate, KeepApprovals bool `json:",omitzero"`

	// PerSecret counts only with WithholdSecrets. The repository then has the default, and every stack has a secret that
	// nobody has chosen for pull requests, so plans wait for an approval, but applies and rules do not.
	PerSecret bool `json:",omitzero"`

	MergeWhenReady bool `json:",omitzero"` // counts only with AutoMerge

	// Each stack is in an environment of its own, by which comments name it. They are listed in the order of the slots.
	Environments bool `json:",omitzero"`

	Routine  routine `json:",omitzero"`
	Inherits bool    `json:",omitzero"` // the rule allows inherited edits of Limit
	Issues   bool    `json:",omitzero"` // users repair a branch on its issue if they can

	OmitsDefaults bool `json:",omitzero"` // assize.yaml has require_mergeable only to turn it off

	Protected   bool        `json:",omitzero"` // branch protection requires the check lint
	ForgeReview forgeReview `json:",omitzero"`
}

func (s *setup) upstreamOf(slot int) int { return slices.Index(slotNames[:], s.Reads[slotNames[slot]]) }

func (s *setup) leaderOf(slot int) int { return slices.Index(slotNames[:], s.After[slotNames[slot]]) }

func environmentOf(slot int) string { return "stage-" + slotNames[slot] }

func (s *setup) branchOf(slot int) string {
	if s.EnvBranch && (slot == dns || (slot == job && s.EnvOnly)) {
		return envBranch
	}
	return mainBranch
}

// A violation is a broken guarantee.
type violation struct{ rule, detail string }

// A world is all that one history acts on. It runs in one goroutine.
type world struct {
	setup
	host
	cloud
	db database

	clock  time.Time
	moment moment
	times  []time.Time // by moment
	calm   []moment    // when the server had nothing left to learn

	script    func() (action, bool)
	taken     []action
	seats     [3]*pull // the pull request that each author works on
	versions  [slots]value
	requests  []*request
	overrides []override
	closings  []closing
	releases  []release
	expected  []func() // checks that run once the server has handled the current action

	fault       string
	countdown   int
	nextApply   run.Outcome
	disturbed   bool // by a fault, which only polling may make up for
	passes      int  // in progress
	idle        bool // the server has done all that the actions so far call for
	manualLocks int
	paused      bool   // an operator has paused applies
	obstructed  moment // the last change of the pause, or end of a manual lock
	early       earlyUser
	backedUp    moment
	wasPaused   bool    // in the backup
	linkedState objects // in the backup: the server holds that state
	restores    []restoration

	leaseholders map[string]*replica // by subject

	onTrial     bool
	rollouts    int
	runIDs      map[string]string
	runsCreated map[string]moment
	previews    map[string]value // the planned upstream output of a run

	*observer
	violation violation
}

// A restoration has lost all that the server stored between two moments.
type restoration struct{ backup, resumed moment }

func newWorld(s setup, open func(setup, time.Time) database, o *observer) *world {
	w := &world{setup: s, observer: o, onTrial: s.Trial > 0, clock: time.Now().UTC().Truncate(time.Second), runIDs: map[string]string{}, previews: map[string]value{}}
	w.db, w.times, w.running = open(s, w.clock), []time.Time{w.clock}, map[string]run.Outcome{}

	first := tree{rules: s.Rules, policy: s.Policy, routine: s.Routine}
	for _, slot := range []int{net, app, dns, ext} {
		first.stacks[slot] = stackFiles{key: slotNames[slot], main: w.newValue(slot, harmless)}
		w.resources[slot].main = first.stacks[slot].main
		if up := s.upstreamOf(slot); up != noSlot {
			w.resources[slot].upstream = w.resources[up].main
		}
	}
	first.stacks[dns].approvals = s.DNSApprovals
	w.holds[net] = true
	w.runsCreated = map[string]moment{}
	w.leaseholders = map[string]*replica{}
	w.merges = map[[2]*commit]*commit{}
	root := w.addCommit(first)
	w.branches = map[string]*timeline[*commit]{mainBranch: {{0, root}}, envBranch: {{0, root}}}
	w.checks, w.ci = map[checkName]forge.Check{}, map[checkName]timeline[forge.CheckState]{}
	w.sendWebhook(forge.Hint{})
	w.work(0, 0)
	return w
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func (w *world) Now() time.Time        { return w.clock }
func (w *world) Sleep(d time.Duration) { w.passTime(d) }

func (w *world) NewRolloutID() string {
	w.rollouts++
	return "rollout_" + strconv.Itoa(w.rollouts)
}

func (w *world) passTime(d time.Duration) {
	w.clock = w.clock.Add(d)
	w.db.passTime(d)
}

func (w *world) nextMoment() moment {
	w.moment++
	w.times = append(w.times, w.clock)
	return w.moment
}

func (w *world) newValue(slot, behaviour int) value {
	w.versions[slot] += 10
	return w.versions[slot] + value(behaviour)
}

func (w *world) violate(rule, format string, args ...any) {
	if !w.failed() {
		w.violation = violation{rule, fmt.Sprintf(format, args...)}
		w.logf("VIOLATION of %s: %s", rule, w.violation.detail)
	}
}

func (w *world) failed() bool { return w.violation.rule != "" }

func (w *world) noteFault() {
	w.logf("  fault: %s", w.fault)
	w.count("fault", w.fault)
	w.disturbed = true
}

func (w *world) serverStacks() map[string]hosted.ServerStack {
	all, err := w.db.RepositoryStacks(context.Background(), w.db.repositoryID())
	must(err)
	return all
}

// takeAction carries out the script's next possible action, and lets the server work on it.
func (w *world) takeAction() bool {
	if len(w.taken) >= w.Trial {
		w.endTrial()
	}
	w.passTime(time.Second)
	for !w.failed() {
		a, more := w.script()
		if !more {
			break
		}
		w.fault, w.countdown = a.Fault, a.At
		w.nextMoment()
		if !w.perform(a) {
			continue
		}

		w.taken = append(w.taken, a)
		w.count("action", a.Do)
		if outcome, ok := map[string]run.Outcome{failedApply: run.OutcomeFailed, uncertainApply: run.OutcomeUncertain}[a.Fault]; ok {
			w.nextApply = outcome
			w.count("fault", a.Fault)
		}
		w.passTime(time.Second)
		w.work(a.Steps, a.Order)
		return true
	}
	w.fault = ""
	return false
}

// work delivers webhooks, reconciles subjects and advances runs, in a random order unless order is 0.
// It stops before the step with the number limit, or when nothing is left to do.
func (w *world) work(limit, order int) {
	expected := w.expected
	w.expected = nil
	w.idle = false

	random := rand.NewPCG(uint64(order), 0)
	for step := 1; step != limit && !w.failed(); step++ {
		subjects, runs := w.db.dueSubjects(0), w.db.listRuns(w.listAdvancingStages()...)
		if w.hasSlowRunners() && len(w.webhooks)+len(subjects) > 0 {
			runs = nil
		}
		choices, i := len(w.webhooks)+len(runs)+len(subjects), 0
		if choices > 0 && order != 0 {
			i = int(random.Uint64() % uint64(choices))
		}

		switch {
		case step > stepsMax:
			w.violate("progress: rest", "the server keeps working on %q", subjects)
		case i < len(w.webhooks):
			if i > 0 {
				w.count("fault", "reordered-webhook")
			}
			must(w.db.QueueReconcile(context.Background(), w.db.repositoryID(), w.webhooks[i]))
			w.webhooks = slices.Delete(w.webhooks, i, i+1)
		case i < len(w.webhooks)+len(runs):
			w.advanceRun(runs[i-len(w.webhooks)])
		case choices > 0:
			w.reconcile(subjects[i-len(w.webhooks)-len(runs)])
		case w.passes == 0 && len(w.db.dueSubjects(patience)) > 0:
			w.passTime(time.Second)
		default:
			if w.passes == 0 && !w.disturbed {
				w.calm = append(w.calm, w.moment)
				w.idle = true
				w.checkTruth()
				for _, check := range expected {
					check()
				}
			}
			return
		}
	}
}

func (w *world) listAdvancingStages() []run.Stage {
	if w.paused {
		return []run.Stage{run.StagePlanQueued, run.StageApplying}
	}
	return []run.Stage{run.StagePlanQueued, run.StageApplyQueued, run.StageApplying}
}

// awaitPolls lets the server make up for all faults.
func (w *world) awaitPolls() {
	w.logf("time passes")
	w.fault, w.disturbed = "", true
	w.passTime(16 * pollInterval)
	w.work(0, 0)
	w.disturbed = false
	w.work(0, 0)
}

var metrics = pullrequest.RegisterMetrics(prometheus.NewRegistry(), &memory{})

func (w *world) reconcile(name string) {
	claimed, r := w.db.claimSubject(name), &replica{world: w, subject: name, began: w.moment}
	w.leaseholders[name] = r
	if len(w.restores) > 0 {
		claimed.Resumed = new(w.times[w.resumed()])
	}
	engine := pullrequest.Engine{Store: store{w.db, r}, Control: controller{r}, Mirrors: source{r}, System: w,
		Log: slog.New(slog.DiscardHandler), Metrics: metrics, Poll: pollInterval}

	w.logPass(name)
	w.count("outcome", "pass")
	w.passes++
	next, err := engine.Reconcile(context.Background(), claimed)
	w.passes--
	if r.crashed {
		return
	}

	var failure string
	if err != nil {
		failure = err.Error()
		w.logf("  the pass over %q fails", name)
		if !w.disturbed || strings.Contains(failure, "panic") {
			w.violate("progress: error", "%v", err)
		}
	}
	must(w.db.ReleaseSubject(context.Background(), claimed, (next + time.Second - 1).Truncate(time.Second), failure))
}

// resumed returns the end of the last restore, or 0.
func (w *world) resumed() moment {
	if len(w.restores) == 0 {
		return 0
	}
	return w.restores[len(w.restores)-1].resumed
}

// isForgotten reports whether a restore has lost the server's record of a moment.
func (w *world) isForgotten(m moment) bool {
	return slices.ContainsFunc(w.restores, func(r restoration) bool { return r.backup <= m && m <= r.resumed })
}

// withholdsAllSecrets reports whether the repository is connected with --secrets after-approval.
func (s setup) withholdsAllSecrets() bool { return s.WithholdSecrets && !s.PerSecret }
