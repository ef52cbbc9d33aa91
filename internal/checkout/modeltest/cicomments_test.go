//go:build integration && unix

package modeltest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// This file reads the comments of merged pull requests as a person does, by their visible text.

const promise = "apply job applies these plans"

func textOf(comment document) string { return fmt.Sprint(comment["body"]) }

// editComment refuses to lose anything but a plan, whether it is for review or for an apply.
func (s *service) editComment(id int, edit document) {
	comment := s.comments[id]
	text := textOf(comment)
	if strings.Contains(text, "Assize: Applied") || strings.Contains(text, "Assize: Not fully applied") {
		s.violate("truth: outcome overwritten", "a job has replaced this comment:\n%s", text)
	}
	comment["body"] = edit["body"]
	s.written = append(s.written, textOf(comment))
}

// checkComments checks what an apply job has written. Of the earlier comments, the first known existed before it.
func (s *service) checkComments(p *pipeline, exit, known int) {
	for _, text := range s.written {
		if strings.Contains(text, "Assize: Applied") && !p.hasApplied {
			s.violate("truth: comment", "the pipeline has applied nothing, but says:\n%s", text)
		}
		isNew := slices.ContainsFunc(s.comments[known:], func(c document) bool { return textOf(c) == text })
		if strings.Contains(text, "Not fully applied") && (!isNew || !strings.Contains(text, "❌") || exit == 0) {
			s.violate("notice: untold", "the job exits %d, and has written (new: %t):\n%s", exit, isNew, text)
		}
	}
}

func (s *service) expectLastComment(p *pullRequest, want string) {
	if text := textOf(p.comments[len(p.comments)-1]); !strings.Contains(text, want) {
		s.violate("truth: last comment", "it lacks %q:\n%s", want, text)
	}
}

func TestRejectedAndRevertedMergeInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.settle()
		rejected := s.open([]string{"remove dev/net vpc"})
		s.merge(rejected)
		waiting := s.planJob(s.tip(), "dev", nil)
		s.expectLastComment(rejected, promise)
		s.runJob(s.commits[s.tip()], "dev", "report")
		s.expectLastComment(rejected, "rejected")

		s.merge(s.open([]string{"set dev/net vpc blue"}))
		s.runPipeline("dev", nil)
		s.expectLastComment(rejected, "superseded")
		s.applyJob(waiting, false)
		s.expectLastComment(rejected, "superseded")
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}

func TestOvertakenDestroyHoldsOnlyItsStackInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.settle()
		s.merge(s.open([]string{"replace dev/app web", "set dev/net spare blue"}))
		older := s.planJob(s.tip(), "dev", nil)
		s.merge(s.open([]string{"set dev/app spare blue"}))
		newer := s.planJob(s.tip(), "dev", nil)

		s.applyJob(older, false)
		if left := s.findUnmatched(older); older.applyExit != 3 || !slices.Equal(left, []string{"dev/app"}) {
			s.violate("no needless work: overtaken destroy", "the job exits %d, and leaves %v", older.applyExit, left)
		}
		if s.applyJob(newer, false); newer.applyExit != 0 {
			s.violate("no needless work: overtaken destroy", "the newer job exits %d", newer.applyExit)
		}
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}
