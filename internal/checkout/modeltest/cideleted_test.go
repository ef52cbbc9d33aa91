//go:build integration && unix

package modeltest

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// This file adds a stack to main, and deletes it again. No other stack reads it, and random edits leave it alone.

const extraKey = "dev/old"

// An extraStack is the stack that comes and goes.
type extraStack struct {
	config   *config // nil outside [service.retireExtra]
	isPushed bool    // the next commit has it
}

// The ways to delete a stack.
const (
	reviewedDeletion = iota
	pushedDeletion
	outgrownDeletion // the stack gains an object after the review
)

func (s *service) writeExtra(origin *world) {
	must(os.RemoveAll(filepath.Join(origin.root, extraKey)))
	if s.extra.isPushed {
		extra := world{root: origin.root, stacks: map[string]*config{extraKey: s.extra.config}, policy: s.policy, files: map[string]string{}}
		extra.writeCheckout()
	}
}

// includeExtra lets the tool and the checks of each apply see the extra stack, until the result is called.
func (s *service) includeExtra(c *command) (restore func()) {
	stacks := s.stacks
	if s.extra.config != nil {
		s.stacks = maps.Clone(stacks)
		s.stacks[extraKey] = s.extra.config
		c.selected = append(c.selected, extraKey)
	}
	return func() { s.stacks = stacks }
}

// runExtra runs both jobs of dev for the newest commit, and returns the plan job and the last exit code.
func (s *service) runExtra(planFlags ...string) (planned *command, exit int) {
	out := filepath.Join(s.root, "pipeline-extra")
	s.note("pipeline for %s: %q", extraKey, planFlags)
	planned = s.runJob(s.commits[s.tip()], "dev", slices.Concat([]string{"plan", "--out", out}, planFlags)...)
	if planned.exit != 0 {
		return planned, planned.exit
	}
	s.shown, s.broken = planned.plans, planned.broken
	return planned, s.runJob(s.commits[s.tip()], "dev", "apply", "--out", out).exit
}

// retireExtra requires that merges destroy nothing of a deleted stack, and that a manual run needs a code exactly if no
// review has shown all its objects.
func (s *service) retireExtra(way int) {
	s.settle()
	expect := func(holds bool, rule string) {
		if !holds {
			s.violate(rule, "in deletion %d of %s", way, extraKey)
		}
	}
	deploy := func(name string) {
		s.extra.config.setValue(name, expression{literal: "blue"})
		s.extra.isPushed = true
		s.push(nil)
		_, exit := s.runExtra()
		expect(exit == 0, "no needless work: new stack")
	}
	countObjects := func() int { return len(s.refresh(extraKey).objects) }
	s.extra = extraStack{config: newConfig(extraKey)}
	defer func() { s.extra = extraStack{} }()
	deploy("disk")

	s.extra.isPushed = false
	var deleting *pullRequest
	if way == pushedDeletion {
		s.push(nil)
	} else {
		deleting = s.open(nil)
		if way == outgrownDeletion {
			deploy("backup")
			s.extra.isPushed = false
		}
		s.merge(deleting)
	}
	objects := countObjects()
	for range 2 {
		_, exit := s.runExtra()
		expect(exit == 0, "no needless work: merge after a deletion")
		s.push(nil)
	}
	expect(countObjects() == objects && objects > 0, "consent: a merge has destroyed a deleted stack")

	unrelated := s.open(nil)
	s.merge(unrelated)
	s.runExtra()
	comments := fmt.Sprint(unrelated.comments)
	s.runExtra("--stacks", "dev/typo")
	planned, exit := s.runExtra("--stacks", extraKey)
	if way != reviewedDeletion {
		code := acceptHint.FindStringSubmatch(planned.output)
		expect(code != nil && countObjects() == objects, "consent: unreviewed destroy of a deleted stack")
		if code != nil {
			_, exit = s.runExtra("--stacks", extraKey, "--accept", code[1])
		}
	}
	expect(exit == 0 && countObjects() == 0, "progress: deleted stack")
	expect(fmt.Sprint(unrelated.comments) == comments, "truth: a manual run has reported on another pull request")
	if deleting != nil {
		s.expectLastComment(deleting, "destroyed")
	}
	_, exit = s.runExtra()
	expect(exit == 0, "no needless work: merge after a destroy")
}
