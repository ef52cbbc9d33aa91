//go:build integration

package compat

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestApprovalData covers the ledger of approvals, and pauses that end separately. The current binary
// plans each pull request again, so it must compare its own plan with the one that the release showed.
func TestApprovalData(t *testing.T) {
	eachRelease(t, recordApprovals, verifyApprovals, firstRelease, secondRelease, thirdRelease, fourthRelease)
}

type approvalSession struct {
	*session
	infra gitHubRepository
}

// The recorded pull requests. The first one creates the objects that the second changes.
func (s approvalSession) coveredPull() pull  { return pull{s.session, s.infra, 2} }
func (s approvalSession) exceededPull() pull { return pull{s.session, s.infra, 3} }

func recordApprovals(t *testing.T, release string) {
	database, github := postgrestest.Empty(t), githubtest.Start(t)
	s := approvalSession{newSession(t), gitHubRepository{github.Repository("acme/infra")}}
	stop := s.startWithForge(database, github)
	for _, login := range []string{author, applier, reviewer} {
		s.infra.SetRole(login, "write")
	}
	s.infra.Commit("main", files{
		"assize.yaml":      "tool: tofu\napply: {require_approvals: 1, keep_approvals: true}\n",
		"exceeded/main.tf": localBackend,
	})
	s.connectRepository(github)

	first := pull{s.session, s.infra, 1}
	first.open(files{"covered/main.tf": localBackend + stackBeforeReview})
	first.approve(reviewer)
	first.apply()
	must(t, s.infra.Merge(first.number, applier))

	s.coveredPull().open(files{"covered/main.tf": localBackend + stackAfterReview})
	s.exceededPull().open(files{"exceeded/main.tf": stackWith("${var.text}") + `variable "text" { default = "one" }`})
	for _, p := range []pull{s.coveredPull(), s.exceededPull()} {
		p.approve(reviewer)
		p.awaitUnblocked()
	}

	s.runAssize("run pause --applies --reason freeze")
	s.runAssize("run pause --new-runs --reason upgrade")
	pauseValues(s.session).save(t, filepath.Join(release, "approvals.txt"))
	stop()
	s.writeFile("github.json", string(github.Snapshot()))
	s.packServer(database, filepath.Join(release, "approvals.zip"))
}

func pauseValues(s *session) facts {
	f := facts{}
	f.addValues(s.t, "pauses", s.adminRequest(200, "GET", "/v1/pauses", ""))
	return f
}

func verifyApprovals(t *testing.T, release string) {
	loaded, database := loadServer(t, filepath.Join(release, "approvals.zip"))
	github, repositories := githubtest.Restore(t, []byte(loaded.readFile("github.json")))
	repositories[0].RestoreMergeFacts()
	moveForge(t, database, "github", github.URL)
	s := approvalSession{loaded, gitHubRepository{repositories[0]}}
	s.startWithForge(database, github)

	pauseValues(s.session).verify(t, filepath.Join(release, "approvals.txt"))
	s.runAssize("run resume --reason upgrade")
	if left := s.adminRequest(200, "GET", "/v1/pauses", ""); !strings.Contains(left, "freeze") || strings.Contains(left, "upgrade") {
		t.Errorf("want only the freeze to be in force: %s", left)
	}

	// The approval outlasts a push that changes no code, and covers the new plan.
	covered := s.coveredPull()
	shown := findStack(covered.rollout(), "covered").Run
	covered.awaitPlans(s.infra.Commit(covered.branch(), files{"README.md": "Notes\n"}))
	if findStack(covered.rollout(), "covered").Run == shown {
		t.Fatal("the pull request still has the released plan, so nothing is compared")
	}

	exceeded := s.exceededPull()
	s.runAssize("variable set " + findStack(exceeded.rollout(), "exceeded").StackName + " text two")
	exceeded.replan()

	s.runAssize("run resume --reason freeze")
	covered.awaitUnblocked()
	covered.apply()
	expectReviewedState(t, covered.pullState("covered"))

	exceeded.expectRefusal(applier, "its plan has a value that the approved one did not show")
	renewVoidApproval(exceeded, "exceeded")
}
