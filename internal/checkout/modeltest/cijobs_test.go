//go:build integration && unix

package modeltest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// This file runs the jobs after a merge, and checks the guarantees that span jobs. The checks of
// safety_test.go see each apply too.

// A pipeline is the plan job and the apply job of one commit and environment.
type pipeline struct {
	commit      int
	environment string
	out         string // the directory of its artifacts
	accepted    []loss
	planned     *command
	hasStarted  bool // its apply job
	hasApplied  bool // a plan, in any attempt
	applyExit   int
	applyOutput string
}

// A loss is the destroy or replacement of an object.
type loss struct {
	stack, name, action, id string
	generation              int // of the replacement
}

func (l loss) isShownBy(shown loss) bool {
	sameChange := l.stack == shown.stack && l.name == shown.name && l.action == shown.action
	return sameChange && (l.id == shown.id || l.action == "replace" && l.generation == shown.generation)
}

func lossesOf(p *plan) (losses []loss) {
	for _, ch := range p.changes {
		if ch.destroys() {
			losses = append(losses, loss{stack: p.stack, name: ch.name, action: ch.action, id: ch.before.id, generation: ch.after.generation})
		}
	}
	return losses
}

func lossesShownBy(c *command) (losses []loss) {
	for _, p := range c.plans {
		losses = append(losses, lossesOf(p)...)
	}
	return losses
}

var acceptHint = regexp.MustCompile(`ASSIZE_ACCEPT=([\w,]+)`)

// planJob starts a pipeline. If held is set, it is a manual run that follows that pipeline's hints.
func (s *service) planJob(n int, environment string, held *pipeline) *pipeline {
	p := &pipeline{commit: n, environment: environment, out: filepath.Join(s.root, fmt.Sprint("pipeline", len(s.pipelines)))}
	s.pipelines = append(s.pipelines, p)
	var codes string
	if held != nil {
		p.accepted = lossesShownBy(held.planned)
		for _, hint := range acceptHint.FindAllStringSubmatch(held.planned.output+held.applyOutput, -1) {
			codes += " " + hint[1]
		}
	}

	s.note("%s: plan %s at commit %d%s", filepath.Base(p.out), environment, n, codes)
	p.planned = s.runJob(s.commits[n], environment, "plan", "--out", p.out, "--accept", codes)
	if len(s.findUnmatched(p)) == 0 && p.asksForApproval() {
		s.violate("no needless work: approval", "there is nothing to apply")
	}
	return p
}

func (p *pipeline) asksForApproval() bool {
	outputs, _ := os.ReadFile(filepath.Join(p.out, "outputs.txt")) // a refused job has none
	return strings.Contains(string(outputs), "has-changes=true")
}

// applyJob runs a pipeline's apply job. A killed one does not get to its last write of the record.
func (s *service) applyJob(p *pipeline, killed bool) {
	const ref = "refs/assize/ci/main"
	s.note("%s: apply (killed: %t)", filepath.Base(p.out), killed)
	s.continues = p.hasStarted
	defer func() { s.continues = false }()
	p.hasStarted = true
	s.shown, s.broken = p.planned.plans, p.planned.broken
	record, earlier := s.git("origin", "for-each-ref", ref), s.listAppliedPlans()

	known := len(s.comments)
	c := s.runJob(s.commits[p.commit], p.environment, "apply", "--out", p.out)
	if killed && s.git("origin", "for-each-ref", ref) != record {
		s.git("origin", "update-ref", ref, ref+"^")
		s.hasKilledJob = true
	}
	s.noteReached()
	for _, applied := range s.listAppliedPlans() {
		isNew := !slices.Contains(earlier, applied)
		p.hasApplied = p.hasApplied || isNew
		if isNew && applied.hasChanges() {
			s.checkDeployed(p, applied)
		}
	}
	s.checkComments(p, c.exit, known)

	// A newer pipeline can also finish without changes, as after a revert.
	overtaken := slices.ContainsFunc(s.pipelines, func(other *pipeline) bool { return other.commit > p.commit && other.hasStarted })
	if left := s.findUnmatched(p); c.exit == 0 && !overtaken && len(left) > 0 {
		s.violate("truth: work is left", "the job has passed, but %v do not match commit %d", left, p.commit)
	}
	p.applyExit, p.applyOutput = c.exit, c.output
}

func (s *service) listAppliedPlans() []*plan {
	return slices.DeleteFunc(slices.Collect(maps.Values(s.plans)), func(p *plan) bool { return !p.applied })
}

func (s *service) checkDeployed(p *pipeline, applied *plan) {
	key := applied.stack
	if s.hasUnreviewedLoss(p, applied) {
		s.violate("consent: unreviewed loss", "no merged pull request showed %v", lossesOf(applied))
	}
	if len(lossesOf(applied)) > 0 && applied.config.String() != s.commits[s.tip()].stacks[key].String() {
		s.violate("consent: overtaken loss", "%v was applied although main has changed that stack since", lossesOf(applied))
	}
	if !p.asksForApproval() {
		s.violate("consent: no approval", "%s was changed, although the plan job reported no changes", key)
	}
	if p.commit < s.changed[key] {
		s.violate("once: older commit", "commit %d was applied to %s after commit %d", p.commit, key, s.changed[key])
	}
	s.changed[key] = p.commit
	for _, first := range s.predecessors(key) {
		if s.reached[first] < p.commit {
			s.violate("order: predecessor left behind", "commit %d was applied to %s before %s", p.commit, key, first)
		}
	}
	for _, reader := range s.order {
		lacksRead := func(c commit) bool { return !c.reads(reader, key) }
		stillReads := !slices.ContainsFunc(s.commits[:s.reached[reader]+1], lacksRead)
		if len(lossesOf(applied)) > 0 && stillReads && lacksRead(s.commits[p.commit]) {
			s.violate("order: former reader", "%v was applied before %s had left %s", lossesOf(applied), reader, key)
		}
	}
}

func (c commit) reads(reader, key string) bool { return slices.Contains(c.stacks[reader].reads(), key) }

// hasStoppedReading reports whether only earlier commits of main have a read.
func (s *service) hasStoppedReading(reader, key string) bool {
	return !s.commits[s.tip()].reads(reader, key) && slices.ContainsFunc(s.commits, func(c commit) bool { return c.reads(reader, key) })
}

// awaitsReader reports whether a job may hold a stack for a former reader, which it has not finished.
func (s *service) awaitsReader(p *pipeline, key string) bool {
	return slices.ContainsFunc(s.order, func(reader string) bool {
		unfinished := !p.planned.selects(reader) || s.faults[reader] != "" || !s.matchesCommit(reader, p.commit)
		return s.hasStoppedReading(reader, key) && unfinished
	})
}

func (s *service) hasUnreviewedLoss(p *pipeline, made *plan) bool {
	return slices.ContainsFunc(lossesOf(made), func(l loss) bool {
		return !slices.ContainsFunc(s.reviewed, l.isShownBy) && !slices.Contains(p.accepted, l)
	})
}

// isPlainlyReviewed reports whether the last merge showed each of a plan's losses, so that nothing has withdrawn it.
func (s *service) isPlainlyReviewed(made *plan) bool {
	return !slices.ContainsFunc(lossesOf(made), func(l loss) bool { return !slices.Contains(s.lastReviewed, l) })
}

// mayDuplicate reports whether a plan creates objects that a killed job may have created.
func (s *service) mayDuplicate(made *plan) bool {
	return s.hasKilledJob && slices.ContainsFunc(made.changes, func(ch change) bool { return ch.action == "create" || ch.action == "replace" })
}

func (s *service) predecessors(key string) []string {
	if component, isPromoted := strings.CutPrefix(key, "prod/"); isPromoted {
		return append([]string{"dev/" + component}, s.stacks[key].reads()...)
	}
	return s.stacks[key].reads()
}

// runPipeline runs both jobs for the newest commit. They must apply dev's stacks unless something
// holds them; [service.settle] requires the same of production.
func (s *service) runPipeline(environment string, held *pipeline) *pipeline {
	p := s.planJob(s.tip(), environment, held)
	mistaken := s.findCorrection() != nil
	s.applyJob(p, false)

	hasCause := func(key string) bool {
		made := p.planned.plans[key]
		return s.faults[key] != "" || made != nil && (!s.isPlainlyReviewed(made) || s.awaitsReader(p, key) || s.mayDuplicate(made))
	}
	for _, key := range s.findUnmatched(p) {
		previewFails := slices.ContainsFunc(s.readers(key), func(reader string) bool { return s.faults[reader] == "plan" })
		mayWait := environment != "dev" || slices.ContainsFunc(s.predecessors(key), hasCause)
		if !mistaken && !previewFails && !mayWait && !hasCause(key) {
			s.violate("no needless work: held stack", "nothing keeps %s from being applied", key)
		}
	}
	return p
}

// overlap plans two merges before either is approved, and approves them in any order. Both jobs must pass if the
// merges edit different resources of dev, and nothing else is wrong.
func (s *service) overlap(value string, newerFirst bool) {
	s.settle()
	var both []*pipeline
	for _, edit := range []string{"set dev/net spare " + value, "set dev/app spare " + value} {
		s.merge(s.open([]string{edit}))
		both = append(both, s.planJob(s.tip(), "dev", nil))
	}
	if newerFirst {
		slices.Reverse(both)
	}
	for _, p := range both {
		if s.applyJob(p, false); p.applyExit != 0 {
			s.violate("no needless work: overlapping approvals", "the job of commit %d exits %d", p.commit, p.applyExit)
		}
	}
}

// repeat lets an apply job fail in one stack, and requires its second attempt to finish.
func (s *service) repeat(value, fault string, killed bool) {
	s.settle()
	s.merge(s.open([]string{"set dev/net first " + value, "set dev/net second " + value, "output dev/net name " + value, "set dev/app spare " + value}))
	p := s.planJob(s.tip(), "dev", nil)
	s.step("fail " + fault)
	s.applyJob(p, killed)
	clear(s.faults)
	if s.applyJob(p, false); p.applyExit != 0 && !slices.ContainsFunc(slices.Collect(maps.Values(p.planned.plans)), s.mayDuplicate) {
		s.violate("no needless work: repeated job", "the second attempt exits %d", p.applyExit)
	}
}

func (s *service) findUnmatched(p *pipeline) []string {
	return slices.DeleteFunc(slices.Clone(p.planned.selected), func(key string) bool { return s.matchesCommit(key, p.commit) })
}

func (s *service) matchesCommit(key string, n int) bool {
	p := &plan{config: s.commits[n].stacks[key]}
	return s.computePlan(p) == nil && !p.hasChanges()
}

func (s *service) noteReached() {
	for _, key := range s.order {
		for n := s.reached[key]; n <= s.tip(); n++ {
			if s.matchesCommit(key, n) {
				s.reached[key] = n
			}
		}
	}
}
