//go:build integration

package compat

import (
	"maps"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestGateData upgrades a paused server. The gate must still refuse the applies that the release
// refused, and must accept the approvals and plans that the release accepted.
func TestGateData(t *testing.T) {
	eachRelease(t, recordGate, verifyGate, firstRelease, secondRelease, thirdRelease)
}

// The users of the forges. All have write access.
const (
	author         = "ann"
	pusher         = "pat"
	applier        = "carl"
	owner          = "olga" // the only code owner of the stack guarded
	reviewer       = "bob"
	secondReviewer = "dan"
	thirdReviewer  = "eve"
)

// A gateSession has one server with three repositories.
type gateSession struct {
	*session
	infra    gitHubRepository // applies before the merge
	platform gitHubRepository // applies on merge
	shop     gitLabProject
}

// The recorded pull requests. The first one of infra creates the object that moves.
func (s gateSession) voidedPull() pull      { return pull{s.session, s.infra, 2} }
func (s gateSession) guardedPull() pull     { return pull{s.session, s.infra, 3} }
func (s gateSession) keptPull() pull        { return pull{s.session, s.infra, 4} }
func (s gateSession) movePull() pull        { return pull{s.session, s.infra, 5} }
func (s gateSession) unapprovedMerge() pull { return pull{s.session, s.platform, 1} }
func (s gateSession) pausedMerge() pull     { return pull{s.session, s.platform, 2} }
func (s gateSession) standingPull() pull    { return pull{s.session, s.shop, 1} }

func recordGate(t *testing.T, release string) {
	database, github, gitlab := postgrestest.Empty(t), githubtest.Start(t), gitlabtest.Start(t)
	s := gateSession{
		session:  newSession(t),
		infra:    gitHubRepository{github.Repository("acme/infra")},
		platform: gitHubRepository{github.Repository("acme/platform")},
		shop:     gitLabProject{gitlab.Project("acme/shop")},
	}
	stop := s.startWithForges(database, github, gitlab)
	s.commitSettings()
	s.connectForges(github, gitlab)

	createMovingObject(s)
	recordLoweringPush(s)
	recordVoidApproval(s.voidedPull(), "voided")
	recordVoidApproval(s.standingPull(), "standing")
	recordRequirements(s)
	recordKeptPlanAndSkip(s)
	recordUnapprovedMerge(s)
	recordPausedWork(s)

	gateValues(s).save(t, filepath.Join(release, "gate.txt"))
	stop()
	s.writeFile("github.json", string(github.Snapshot()))
	s.writeFile("gitlab.json", string(gitlab.Snapshot()))
	s.packServer(database, filepath.Join(release, "gate.zip"))
}

func (s gateSession) startWithForges(database string, github *githubtest.Server, gitlab *gitlabtest.Server) (stop func()) {
	github.SetTeam("acme/ops", author, pusher, applier) // a snapshot omits teams

	// A rollout notices the end of a pause at its next poll.
	stop = s.startRunServer(database, "--poll-interval", "3s", "--allow-network", github.Host+","+gitlab.Host)
	github.SendWebhooks(s.http, s.url)
	gitlab.RedirectWebhooks(s.http, s.url)
	return stop
}

func (s gateSession) commitSettings() {
	s.infra.Commit("main", files{
		"assize.yaml":          "tool: tofu\napply: {require_approvals: 1, require_codeowner_review: true, four_eyes: true}\n",
		"CODEOWNERS":           "* @" + reviewer + " @" + secondReviewer + "\n/guarded/ @" + owner + "\n",
		"guarded/.assize.yaml": "apply: {require_approvals: 3, allowed_teams: [ops], require_checks: [ci/test]}\n",
		"guarded/main.tf":      localBackend,
		"voided/.assize.yaml":  "apply: {require_approvals: 2}\n",
		"voided/main.tf":       localBackend,
		"kept/.assize.yaml":    "plan: {keep_for: 1h}\n",
		"kept/main.tf":         localBackend,
	})
	s.platform.Commit("main", files{
		"assize.yaml":             "tool: tofu\napply: {mode: on_merge, require_approvals: 1}\n",
		"unapproved/.assize.yaml": "apply: {require_approvals: 2, allowed_teams: [ops], require_checks: [ci/test]}\n",
		"unapproved/main.tf":      localBackend,
	})
	s.shop.Commit("main", files{
		"assize.yaml":           "tool: tofu\n",
		"standing/.assize.yaml": "apply: {require_approvals: 2}\n",
		"standing/main.tf":      localBackend,
		"lowered/.assize.yaml":  "apply: {require_approvals: 1}\n",
		"lowered/main.tf":       localBackend,
	})
}

func (s gateSession) connectForges(github *githubtest.Server, gitlab *gitlabtest.Server) {
	for _, login := range []string{author, pusher, applier, owner, reviewer, secondReviewer, thirdReviewer} {
		s.infra.SetRole(login, "write")
		s.platform.SetRole(login, "write")
		gitlab.AddMembers("acme", gitlabtest.Developer, login)
	}
	s.connectRepository(github)
	s.runAssize("repo connect acme/platform")

	gitlab.AddMembers("acme", gitlabtest.Maintainer, gitLabAccount)
	token := filepath.Join(s.t.TempDir(), "token")
	writeFile(s.t, token, gitlab.Token(gitLabAccount))
	s.runAssize("forge add gitlab --url " + gitlab.URL + " --token-file " + token)
	s.runAssize("repo connect acme/shop --forge gitlab")
}

// gateField matches the facts about a rollout that identify its plans and progress.
var gateField = regexp.MustCompile(`^\S+: \[0\]\.(id|commit|status|applied_by|stacks\[\d+\]\.(key|status|run|skip|kept|moves))\b`)

func gateValues(s gateSession) facts {
	f := facts{}
	for _, p := range []pull{s.voidedPull(), s.guardedPull(), s.keptPull(), s.movePull(), s.unapprovedMerge(), s.pausedMerge(), s.standingPull()} {
		f.addServerValues(s.t, p.String(), s.runAssize("rollout show --json "+p.String()))
	}
	maps.DeleteFunc(f, func(fact string, _ bool) bool { return !gateField.MatchString(fact) })

	f.addValues(s.t, "pause", s.adminRequest(200, "GET", "/v1/launch-controls", ""))
	return f
}

func verifyGate(t *testing.T, release string) {
	loaded, database := loadServer(t, filepath.Join(release, "gate.zip"))
	github, repositories := githubtest.Restore(t, []byte(loaded.readFile("github.json")))
	gitlab, projects := gitlabtest.Restore(t, []byte(loaded.readFile("gitlab.json")))
	for _, r := range repositories {
		r.RestoreMergeFacts() // unknown conflicts would refuse an apply, and so hide a lost requirement
	}
	moveForge(t, database, "github", github.URL)
	moveForge(t, database, "gitlab", gitlab.URL)

	s := gateSession{loaded, gitHubRepository{repositories[0]}, gitHubRepository{repositories[1]}, gitLabProject{projects[0]}}
	s.startWithForges(database, github, gitlab)

	// These refusals also give the server time to start any work that it wrongly takes for resumed.
	s.voidedPull().expectRefusal(applier, "one of its two approvals is void")
	s.standingPull().expectRefusal(applier, "one of its two approvals is void")
	gateValues(s).verify(t, filepath.Join(release, "gate.txt"))

	resumePausedWork(s)
	renewVoidApproval(s.voidedPull(), "voided")
	renewVoidApproval(s.standingPull(), "standing")
	meetRequirements(s)
	applyKeptPlanAndSkip(s)
	approveMerge(s)
	approveLoweringPush(s)
	s.runAssize("server verify")
}
