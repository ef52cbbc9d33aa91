//go:build integration

package compat

import (
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// This file has the cases of [TestGateData]. Each recorder precedes the function that continues its work.

func stackWith(input string) string { return localBackend + resourceWith(input) }

// recordVoidApproval leaves a void approval and a valid one. The forge shows both for the head, so
// only the server's record tells them apart.
func recordVoidApproval(p pull, key string) {
	p.open(files{key + "/main.tf": stackWith("${var.text}") + `variable "text" { default = "one" }`})
	p.approve(reviewer)
	p.expectRefusal(applier, "it has one of two approvals")

	p.runAssize("variable set " + findStack(p.rollout(), key).StackName + " text two")
	p.replan()
	p.approve(secondReviewer)
	p.expectRefusal(applier, "one of its two approvals is void")
}

func renewVoidApproval(p pull, key string) {
	p.dismiss(reviewer) // GitLab takes no second approval from one user
	p.approve(reviewer)
	p.apply()
	p.expectState(key, `"two"`)
}

// recordRequirements leaves one of three approvals, and a pusher's, which does not count.
func recordRequirements(s gateSession) {
	p := s.guardedPull()
	p.open(files{"guarded/main.tf": stackWith("one")})
	head := s.infra.CommitAs(pusher, p.branch(), files{"guarded/main.tf": stackWith("two")})
	p.awaitPlans(head)
	p.approve(reviewer, pusher)
	p.expectRefusal(applier, "it meets no requirement")
}

// meetRequirements breaks one requirement at a time, and then applies the released plan.
func meetRequirements(s gateSession) {
	p := s.guardedPull()
	released := p.rollout()
	s.infra.ReportCheck(released.Commit, "ci/test", "success")
	p.approve(secondReviewer, thirdReviewer)
	p.expectRefusal(applier, "no code owner has approved")

	p.dismiss(secondReviewer)
	p.dismiss(thirdReviewer)
	p.approve(owner)
	p.expectRefusal(applier, "it has two of three approvals")

	p.approve(secondReviewer)
	p.expectRefusal(author, "four_eyes excludes the author")
	p.expectRefusal(pusher, "four_eyes excludes a pusher")
	p.expectRefusal(thirdReviewer, "the requester is not in allowed_teams")

	s.infra.ReportCheck(released.Commit, "ci/test", "failure")
	p.expectRefusal(applier, "a required check has failed")

	s.infra.ReportCheck(released.Commit, "ci/test", "success")
	p.apply()
	s.awaitStatus("run show "+findStack(released, "guarded").Run, "applied")
}

// recordKeptPlanAndSkip leaves an approved pull request with a plan of its previous commit and a skipped stack.
func recordKeptPlanAndSkip(s gateSession) {
	p := s.keptPull()
	p.open(files{"kept/main.tf": stackWith("one")})
	p.awaitPlans(s.infra.Commit(p.branch(), files{"skipped/main.tf": stackWith("one")}))
	p.sendCommand(applier, `assize skip skipped --reason "released"`)
	p.approve(reviewer)
	p.awaitRollout("the kept plan, skip and approval", func(r v1.Rollout) bool {
		return findStack(r, "kept").Kept != nil && findStack(r, "skipped").Skip != nil && len(r.Blockers) == 0
	})
}

func applyKeptPlanAndSkip(s gateSession) {
	p := s.keptPull()
	kept := findStack(p.rollout(), "kept").Run
	p.apply()
	s.awaitStatus("run show "+kept, "applied")
	p.expectState("kept", `"one"`)

	must(s.t, s.infra.Merge(p.number, applier))
	pending := s.awaitPush(s.infra, s.infra.Tip())
	if findStack(pending, "skipped").Status != api.StackPlanned {
		s.t.Errorf("the skipped stack is not pending on the default branch: %+v", pending)
	}
}

// awaitPush returns the default branch's rollout of a commit, once it is planned.
func (s *session) awaitPush(repository fakeRepository, commit string) v1.Rollout {
	s.t.Helper()
	list := "rollout list --kind push --json " + repository.fullName()
	s.awaitOutput(list, commit)

	var r v1.Rollout
	s.waitUntil("the plans of "+commit, func() (any, bool) {
		r = s.showRollout(firstID(s.t, s.runAssize(list)))
		return r, r.Commit == commit && r.Status == v1.RolloutPlanned
	})
	return r
}

// recordLoweringPush leaves a direct push that changes a stack and deletes its requirement.
func recordLoweringPush(s gateSession) {
	commit := s.shop.Commit("main", files{"lowered/main.tf": stackWith("one"), "lowered/.assize.yaml": ""})
	s.awaitPush(s.shop, commit)
}

func approveLoweringPush(s gateSession) {
	released := s.awaitPush(s.shop, s.shop.RunGit("rev-parse", "main"))
	s.exec(3, binary, "rollout", "apply", released.ID)

	// A later rollout can take the former requirement only from the branch's record.
	later := s.awaitPush(s.shop, s.shop.Commit("main", files{"lowered/main.tf": stackWith("two")}))
	s.exec(3, binary, "rollout", "apply", later.ID)

	s.approveAs("approver", "rollout approve "+later.ID)
	s.runAssize("rollout apply " + later.ID)
	s.expectOutput(0, "state pull "+findStack(later, "lowered").StackName, `"two"`)
}

// recordUnapprovedMerge leaves a merge that has deleted its own requirements, with one of two approvals by comment.
func recordUnapprovedMerge(s gateSession) {
	p := s.unapprovedMerge()
	p.open(files{"unapproved/main.tf": stackWith("one"), "unapproved/.assize.yaml": ""})
	s.platform.ReportCheck(p.rollout().Commit, "ci/test", "success")

	replies := s.platform.countReplies(p.number)
	must(s.t, s.platform.Merge(p.number, applier))
	p.awaitRollout("the refused merge", func(r v1.Rollout) bool {
		return r.PullRequest.Merged && r.Status == v1.RolloutPlanned && s.platform.countReplies(p.number) > replies
	})
	awaitNextSecond()
	p.sendCommand(reviewer, "assize approve")
}

// approveMerge, with its recorder, sends the ten commands that a pull request accepts in a minute.
func approveMerge(s gateSession) {
	p := s.unapprovedMerge()
	p.expectRefusal(applier, "it has one of two approvals")
	p.sendCommand(secondReviewer, "assize approve")
	p.awaitUnblocked()

	// The plans of a later commit need new approvals, and can take the requirements only from the server's records.
	later := s.platform.Commit("main", files{"unapproved/main.tf": stackWith("two")})
	p.comment(author, "assize plan")
	p.awaitPlans(later)
	p.sendCommand(reviewer, "assize approve")
	p.expectRefusal(applier, "it has one of the two approvals that it needed at the merge")
	p.sendCommand(secondReviewer, "assize approve")
	p.expectRefusal(thirdReviewer, "the requester was not in allowed_teams at the merge")

	head := s.platform.RunGit("rev-parse", p.branch())
	s.platform.ReportCheck(head, "ci/test", "failure")
	p.expectRefusal(applier, "a check that was required at the merge has failed")

	s.platform.ReportCheck(head, "ci/test", "success")
	p.apply()
	p.expectState("unapproved", `"two"`)
}

func createMovingObject(s gateSession) {
	p := pull{s.session, s.infra, 1}
	p.open(files{"source/main.tf": stackWith("moving")})
	p.approve(reviewer)
	p.apply()
	s.writeFile("object-id", firstID(s.t, p.pullState("source")))
	must(s.t, s.infra.Merge(p.number, applier))
}

// recordPausedWork pauses the server while a moving object is in both states, and then merges an approved pull request.
func recordPausedWork(s gateSession) {
	merge := s.pausedMerge()
	merge.open(files{"paused/main.tf": stackWith("one")})
	merge.approve(reviewer)

	move := s.movePull()
	move.open(files{"source/main.tf": localBackend, "destination/main.tf": stackWith("moving"), "destination/.assize.yaml": movedEntry})
	move.approve(reviewer)

	// The source needs a new run to give up the object.
	s.runAssize("run pause --new-runs")
	move.comment(applier, "assize apply")
	move.awaitRollout("the copy", func(r v1.Rollout) bool {
		return findStack(r, "destination").Status == api.StackApplied && len(r.Blockers) > 0
	})

	s.runAssize("run pause --reason released")
	must(s.t, s.platform.Merge(merge.number, applier))
	merge.awaitRollout("the paused merge", func(r v1.Rollout) bool { return r.PullRequest.Merged && len(r.Blockers) > 0 })
}

// resumePausedWork requires that the move and the merge continue without another command.
func resumePausedWork(s gateSession) {
	move, merge := s.movePull(), s.pausedMerge()
	id := s.readFile("object-id")
	move.expectState("source", id)
	move.expectState("destination", id)

	s.runAssize("run resume")
	move.awaitApplied()
	move.expectState("destination", id)
	if strings.Contains(move.pullState("source"), id) {
		s.t.Error("the source still has the moved object")
	}

	merge.awaitApplied()
	merge.expectState("paused", `"one"`)
}
