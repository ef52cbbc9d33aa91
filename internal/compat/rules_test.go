//go:build integration

package compat

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestRuleData covers the decisions of an approval rule, the pause of selected stacks that holds the rule's apply, a
// review link, and the status of a webhook.
func TestRuleData(t *testing.T) {
	eachRelease(t, recordRules, verifyRules, firstRelease, secondRelease, thirdRelease, fourthRelease, fifthRelease)
}

const ruleSettings = `tool: tofu
apply: {require_approvals: 1}
approval_rules:
  - {id: sizes, authors: ` + author + `, auto_apply: true, allow: [{type: terraform_data, path: input.size}]}
`

func sizedStack(size, zone string) string {
	return localBackend + `resource "terraform_data" "r" { input = { size = "` + size + `", zone = "` + zone + "\" } }\n"
}

type ruleSession struct {
	*session
	infra gitHubRepository
}

// The recorded pull requests. The first one creates the objects that the others change.
func (s ruleSession) routinePull() pull { return pull{s.session, s.infra, 2} }
func (s ruleSession) unusualPull() pull { return pull{s.session, s.infra, 3} }

func recordRules(t *testing.T, release string) {
	database := postgrestest.Empty(t)
	github := githubtest.Start(t)
	s := ruleSession{newSession(t), gitHubRepository{github.Repository("acme/infra")}}
	stop := s.startWithForge(database, github, "--review-links", "1h")
	for _, login := range []string{author, applier, reviewer} {
		s.infra.SetRole(login, "write")
	}
	s.infra.Commit("main", files{"assize.yaml": ruleSettings})
	s.connectRepository(github)

	first := pull{s.session, s.infra, 1}
	first.open(files{"routine/main.tf": sizedStack("small", "a"), "unusual/main.tf": sizedStack("small", "a")})
	first.approve(reviewer)
	first.apply()
	must(t, s.infra.Merge(first.number, applier))

	s.runAssize("run pause --applies --pattern routine --reason freeze")
	s.routinePull().submit(files{"routine/main.tf": sizedStack("large", "a")}) // the rule applies too soon to see it planned
	s.routinePull().awaitRollout("the rule's apply", func(r v1.Rollout) bool { return r.Status == v1.RolloutApplying })
	s.unusualPull().open(files{"unusual/main.tf": sizedStack("small", "released-zone")})
	s.unusualPull().awaitRollout("the rule's decision", func(r v1.Rollout) bool { return r.ApprovalRule != nil })
	s.writeFile("review-link", issueLastingLink(t, database, s.unusualPull().rollout().ID))

	// Any event that is accepted would end the failure.
	github.SetDeliveries(0)
	s.sendPing("another secret")
	ruleValues(s).save(t, filepath.Join(release, "rules.txt"))
	s.adminRequest(200, "GET", s.readFile("review-link"), "")
	stop()
	s.writeFile("github.json", string(github.Snapshot()))
	s.packServer(database, filepath.Join(release, "rules.zip"))
}

// issueLastingLink returns the path of a review link that outlasts the fixture. A server's own links expire within 30
// days, so the recorder issues this one, and requires that the release opens it.
func issueLastingLink(t *testing.T, database, rollout string) string {
	store, err := postgres.Open(t.Context(), database)
	must(t, err)
	defer store.Close()
	keys, err := artifact.ParseRing(artifactKey)
	must(t, err)
	issuer := control.New(store, nil, keys)
	issuer.ConfigureRuns(control.RunOptions{ReviewLinks: 100 * 365 * 24 * time.Hour})
	path, _, err := issuer.IssueReviewLink(t.Context(), rollout)
	must(t, err)
	return path
}

// ruleField matches the facts about a rollout's plans and a rule's decision, without the wording of its reason.
var ruleField = regexp.MustCompile(`^\S+: \[0\]\.(id|status|stacks\[\d+\]\.(key|run)|approval_rule\.(outcome|rule|commit|stack|auto_apply))\b`)

func ruleValues(s ruleSession) facts {
	f := facts{}
	for _, p := range []pull{s.routinePull(), s.unusualPull()} {
		f.addServerValues(s.t, p.String(), s.runAssize("rollout show --json "+p.String()))
	}
	maps.DeleteFunc(f, func(fact string, _ bool) bool { return !ruleField.MatchString(fact) })

	repository := s.showRepository()
	f.add("webhook: last at %s, has a problem: %t", repository.LastWebhook.Format(time.RFC3339Nano), repository.WebhookProblem != "")
	maps.Copy(f, pauseValues(s.session))
	return f
}

func (s ruleSession) showRepository() v1.Repository {
	var all []v1.Repository
	must(s.t, json.Unmarshal([]byte(s.runAssize("repo list --json")), &all))
	return all[0]
}

// forgetWebhookAddress keeps the status of a webhook although the server has another port now. A server drops what it
// has observed at a former address.
func forgetWebhookAddress(t *testing.T, database string) {
	conn, err := pgx.Connect(t.Context(), database)
	must(t, err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), "UPDATE webhook_statuses SET server = ''")
	must(t, err)
}

func verifyRules(t *testing.T, release string) {
	loaded, database := loadServer(t, filepath.Join(release, "rules.zip"))
	github, repositories := githubtest.Restore(t, []byte(loaded.readFile("github.json")))
	repositories[0].RestoreMergeFacts()
	moveForge(t, database, "github", github.URL)
	forgetWebhookAddress(t, database)
	s := ruleSession{loaded, gitHubRepository{repositories[0]}}
	github.SetDeliveries(0) // a webhook would change the released status
	s.startWithForge(database, github, "--review-links", "1h")

	ruleValues(s).verify(t, filepath.Join(release, "rules.txt"))
	github.SetDeliveries(1)
	if page := s.adminRequest(200, "GET", s.readFile("review-link")+"?stack=unusual", ""); !strings.Contains(page, "released-zone") {
		t.Errorf("the review link does not show the released plan:\n%s", page)
	}

	// The pause holds only the stack that it selects.
	unusual := s.unusualPull()
	unusual.expectRefusal(applier, "the rule does not allow its change")
	unusual.approve(reviewer)
	unusual.apply()
	if problem := s.showRepository().WebhookProblem; problem != "" {
		t.Errorf("webhooks have arrived, but the released problem remains: %s", problem)
	}

	// Nobody comments on the routine change.
	routine := s.routinePull()
	routine.expectState("routine", `"small"`)
	planned := findStack(routine.rollout(), "routine").Run
	s.runAssize("run resume --reason freeze")
	routine.awaitApplied()
	routine.expectState("routine", `"large"`)

	var envelope struct{ Payload []byte }
	must(t, json.Unmarshal([]byte(s.runAssize("run evidence "+planned)), &envelope))
	if !strings.Contains(string(envelope.Payload), `"sizes"`) {
		t.Errorf("the evidence of the released plan does not name the rule:\n%s", envelope.Payload)
	}
}
