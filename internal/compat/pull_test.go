//go:build integration

package compat

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
)

type files = map[string]string

// A fakeRepository is a repository on either fake forge.
type fakeRepository interface {
	Commit(branch string, changes files) string
	Open(author, branch string) int
	Review(number int, by, state string)
	Dismiss(number int, by string)
	Comment(number int, by, body string)
	Merge(number int, by string) error

	fullName() string
	countReplies(number int) int
}

// stateMarker begins the sticky comment or a notification that repeats it, which is no reply to an apply. Releases wrote "ready".
var stateMarker = regexp.MustCompile(`<!-- assize:(?:sticky|event state|event ready) `)

type gitHubRepository struct{ *githubtest.Repository }

func (r gitHubRepository) fullName() string { return r.Name }

func (r gitHubRepository) countReplies(number int) (count int) {
	for _, comment := range r.Comments(number) {
		if strings.HasSuffix(comment.Author, "[bot]") && !stateMarker.MatchString(comment.Body) {
			count++
		}
	}
	return count
}

const gitLabAccount = "assize"

type gitLabProject struct{ *gitlabtest.Project }

func (p gitLabProject) fullName() string { return p.PathWithNamespace }

func (p gitLabProject) countReplies(number int) int {
	return p.CountNotesBy(number, gitLabAccount) - len(stateMarker.FindAllString(p.Conversation(number), -1))
}

// A pull drives one pull request. It never reads the text of a comment, which a release may reword.
type pull struct {
	*session
	repository fakeRepository
	number     int
}

func (p pull) String() string { return fmt.Sprint(p.repository.fullName(), "#", p.number) }
func (p pull) branch() string { return fmt.Sprint("change-", p.number) }

func (p pull) open(changes files) {
	p.t.Helper()
	p.awaitPlans(p.submit(changes))
}

// submit opens the pull request, waits for its rollout to exist, and returns its head.
func (p pull) submit(changes files) string {
	p.t.Helper()
	head := p.repository.Commit(p.branch(), changes)
	if number := p.repository.Open(author, p.branch()); number != p.number {
		p.t.Fatalf("%s got the number %d", p, number)
	}
	p.awaitOutput("rollout list --json "+p.repository.fullName(), head)
	return head
}

func (p pull) awaitPlans(head string) {
	p.t.Helper()
	p.awaitOutput("rollout list --json "+p.repository.fullName(), head)
	p.awaitRollout("plans", func(r v1.Rollout) bool { return r.Commit == head && r.Status == v1.RolloutPlanned })
	awaitNextSecond()
}

func (p pull) replan() {
	p.t.Helper()
	before := p.rollout().ID
	p.comment(author, "assize plan")
	p.awaitRollout("new plans", func(r v1.Rollout) bool { return r.ID != before && r.Status == v1.RolloutPlanned })
	awaitNextSecond()
}

// awaitNextSecond makes a review or comment later than the plans, even in GitHub's whole seconds.
func awaitNextSecond() { time.Sleep(time.Second) }

func (s *session) showRollout(name string) (r v1.Rollout) {
	s.t.Helper()
	must(s.t, json.Unmarshal([]byte(s.runAssize("rollout show --json "+name)), &r))
	return r
}

func (p pull) rollout() v1.Rollout { return p.showRollout(p.String()) }

func (p pull) awaitRollout(what string, done func(v1.Rollout) bool) {
	p.t.Helper()
	p.waitUntil(what+" of "+p.String(), func() (any, bool) {
		r := p.rollout()
		if r.Status == v1.RolloutFailed {
			p.t.Fatalf("%s has failed: %+v", p, r)
		}
		return r, done(r)
	})
}

func (p pull) awaitUnblocked() {
	p.t.Helper()
	p.awaitRollout("the end of all blockers", func(r v1.Rollout) bool { return len(r.Blockers) == 0 })
}

// findStack returns the zero value if the rollout lacks the key.
func findStack(r v1.Rollout, key string) v1.RolloutStack {
	for _, stack := range r.Stacks {
		if stack.Key == key {
			return stack
		}
	}
	return v1.RolloutStack{}
}

func (p pull) approve(logins ...string) {
	for _, login := range logins {
		p.repository.Review(p.number, login, "APPROVED")
	}
}

func (p pull) dismiss(login string)       { p.repository.Dismiss(p.number, login) }
func (p pull) comment(login, body string) { p.repository.Comment(p.number, login, body) }

// sendCommand comments, and waits for a reply or the start of an apply.
func (p pull) sendCommand(login, body string) {
	p.t.Helper()
	before := p.repository.countReplies(p.number)
	p.comment(login, body)
	p.awaitRollout("a response to "+body, func(r v1.Rollout) bool {
		return r.AppliedBy != "" || p.repository.countReplies(p.number) > before
	})
}

// expectRefusal requests an apply whose only obstacle is the cause.
func (p pull) expectRefusal(login, cause string) {
	p.t.Helper()
	p.sendCommand(login, "assize apply")
	if r := p.rollout(); r.AppliedBy != "" || r.Status != v1.RolloutPlanned {
		p.t.Fatalf("%s is %s, although %s", p, r.Status, cause)
	}
}

// apply requires that the gate allows the apply, and that it succeeds.
func (p pull) apply() {
	p.t.Helper()
	p.sendCommand(applier, "assize apply")
	if r := p.rollout(); r.AppliedBy != applier {
		p.t.Fatalf("the apply of %s was refused; blockers: %+v", p, r.Blockers)
	}
	p.awaitApplied()
}

func (p pull) awaitApplied() {
	p.t.Helper()
	p.awaitRollout("the apply", func(r v1.Rollout) bool { return r.Status == v1.RolloutApplied })
}

func (p pull) pullState(key string) string {
	p.t.Helper()
	return p.runAssize("state pull " + findStack(p.rollout(), key).StackName)
}

func (p pull) expectState(key, want string) {
	p.t.Helper()
	if state := p.pullState(key); !strings.Contains(state, want) {
		p.t.Errorf("the state of %s lacks %s:\n%s", key, want, state)
	}
}
