//go:build integration

package compat

import (
	"maps"
	"path/filepath"
	"regexp"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestIssueData covers listed environments, the pause of one, the causes of a pull request's changes, and a hotfix that
// is approved on its issue.
func TestIssueData(t *testing.T) {
	eachRelease(t, recordIssues, verifyIssues, firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease, sixthRelease)
}

const environmentSettings = `tool: tofu
apply: {require_approvals: 1}
environments:
  - {name: test, stacks: [first]}
  - {name: live, stacks: [second]}
`

// hotfixIssue shares its numbers with the pull requests.
const hotfixIssue = 2

type issueSession struct {
	*session
	infra gitHubRepository
}

// inheritingPull adds a resource to the stack that has the unapplied hotfix.
func (s issueSession) inheritingPull() pull { return pull{s.session, s.infra, 3} }

func recordIssues(t *testing.T, release string) {
	database, github := postgrestest.Empty(t), githubtest.Start(t)
	s := issueSession{newSession(t), gitHubRepository{github.Repository("acme/infra")}}
	stop := s.startWithForge(database, github)
	for _, login := range []string{author, applier, reviewer} {
		s.infra.SetRole(login, "write")
	}
	s.infra.Commit("main", files{"assize.yaml": environmentSettings})
	s.connectRepository(github)

	first := pull{s.session, s.infra, 1}
	first.open(files{"first/main.tf": stackWith("one"), "second/main.tf": stackWith("one")})
	first.approve(reviewer)
	first.apply()
	must(t, s.infra.Merge(first.number, applier))

	s.awaitPush(s.infra, s.infra.CommitAs(author, "main", files{"first/main.tf": stackWith("hotfix")}))
	s.waitUntil("the hotfix's issue", func() (any, bool) { return nil, len(s.infra.Issues()) == 1 })
	awaitNextSecond()
	s.infra.Comment(hotfixIssue, reviewer, "assize approve")
	s.waitUntil("an answer to the approval", func() (any, bool) { return s.infra.Issues(), s.infra.countReplies(hotfixIssue) > 0 })

	s.inheritingPull().open(files{"first/more.tf": `resource "terraform_data" "more" {}`})
	s.inheritingPull().awaitRollout("an own and an inherited change", func(r v1.Rollout) bool {
		causes := findStack(r, "first").Causes
		return causes != nil && causes.Own == 1 && causes.Inherited == 1
	})

	s.runAssize("run pause --applies --environment live --reason freeze")
	issueValues(s).save(t, filepath.Join(release, "issues.txt"))
	stop()
	s.writeFile("github.json", string(github.Snapshot()))
	s.packServer(database, filepath.Join(release, "issues.zip"))
}

// causeField matches the facts about a rollout's plans, their environments and their causes.
var causeField = regexp.MustCompile(`^\S+: \[0\]\.(id|stacks\[\d+\]\.(key|run|environment|environment_order|causes))\b`)

func issueValues(s issueSession) facts {
	f := facts{}
	p := s.inheritingPull()
	f.addServerValues(s.t, p.String(), s.runAssize("rollout show --json "+p.String()))
	maps.DeleteFunc(f, func(fact string, _ bool) bool { return !causeField.MatchString(fact) })

	f.add("a stack of live: %s", firstID(s.t, s.runAssize("stack list --environment live --json")))
	maps.Copy(f, pauseValues(s.session))
	return f
}

func verifyIssues(t *testing.T, release string) {
	loaded, database := loadServer(t, filepath.Join(release, "issues.zip"))
	github, repositories := githubtest.Restore(t, []byte(loaded.readFile("github.json")))
	repositories[0].RestoreMergeFacts()
	moveForge(t, database, "github", github.URL)
	s := issueSession{loaded, gitHubRepository{repositories[0]}}
	s.startWithForge(database, github)
	issueValues(s).verify(t, filepath.Join(release, "issues.txt"))

	// The released approval counts, and the pause of the other environment does not hold the apply.
	s.infra.Comment(hotfixIssue, applier, "assize apply")
	s.waitUntil("the hotfix's issue to be closed, and no other to be opened", func() (any, bool) {
		issues := s.infra.Issues()
		return s.infra.Comments(hotfixIssue), len(issues) == 1 && issues[0].Closed
	})
	s.inheritingPull().expectState("first", `"hotfix"`)
}
