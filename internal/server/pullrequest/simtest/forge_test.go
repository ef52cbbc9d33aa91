package simtest

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A moment orders the events of a history.
type moment int

// A timeline holds every value that something has had.
type timeline[T any] []struct {
	since moment
	value T
}

func (l *timeline[T]) set(m moment, v T) { *l = append(*l, timeline[T]{{m, v}}...) }

func (l timeline[T]) at(m moment) (zero T) {
	for _, entry := range slices.Backward(l) {
		if entry.since <= m {
			return entry.value
		}
	}
	return zero
}

func (l timeline[T]) now() T { return l.at(math.MaxInt) }

// All users but the last have write access.
var users = []string{"ann", "bob", "cat", "dan", "fay", "gus", "eve"}

const stranger = "eve"

var (
	codeOwners  = []string{"cat", "fay"}
	teamMembers = []string{"bob", "dan", "gus"}
)

type pullState struct {
	head *commit
	base string
	open bool

	draft   bool
	blocked bool // by a rule of branch protection
}

type review struct {
	user             string
	head             *commit
	given, dismissed moment
	objects          bool              // it requests changes instead of approving
	plansShown       bool              // the forge had the head's plans then, or had had them and announced no new ones
	announcement     string            // the comment, if it was about the head
	shown            [slots]*savedPlan // as far as that is certain
	rebased          *commit           // the later head that GitHub reports for it
}

// listStandingReviews returns the latest review of each writer at a moment, unless it is dismissed.
func (p *pull) listStandingReviews(t moment) (standing []review) {
	seen := map[string]bool{stranger: true, ownAccount: true}
	for _, r := range slices.Backward(p.reviews) {
		if r.given > t || seen[r.user] {
			continue
		}
		seen[r.user] = true
		if r.dismissed == 0 || r.dismissed > t {
			standing = append(standing, r)
		}
	}
	return standing
}

func (p *pull) hasObjection(t moment) bool {
	return slices.ContainsFunc(p.listStandingReviews(t), func(r review) bool { return r.objects })
}

type pull struct {
	number   int
	author   string
	states   timeline[pullState]
	updated  time.Time
	pushers  timeline[string]
	comments []forge.Comment
	reviews  []review
	reader   reader
	shown    []string // every text that a comment of Assize has had

	plansShownOf map[*commit]bool // by head
	plansStopped moment           // of the last comment that has cancelled plans
	ruleStopped  moment           // of the last cancel that the server has accepted

	merge         *commit
	mergedBy      string
	merged        moment
	mergedAt      time.Time
	mergedInOrder bool    // the server was idle, and the branch had nothing pending
	laterPush     *commit // to its branch after the merge, which Gitea reports as the head
}

func (p *pull) state() pullState { return p.states.now() }

// sticky returns the comment that Assize keeps up to date.
func (p *pull) sticky() string {
	for _, c := range p.comments {
		if c.Own && strings.HasPrefix(c.Body, report.StickyMarker) {
			return c.Body
		}
	}
	return ""
}

type checkName struct{ commit, name string }

// A host is the forge, with its history.
type host struct {
	repository
	tracker
	branches     map[string]*timeline[*commit]
	pulls        []*pull // by number, from 1
	checks       map[checkName]forge.Check
	ci           map[checkName]timeline[forge.CheckState]
	issues       []forge.Issue
	commentPulls []*pull      // by comment ID, from 1
	webhooks     []forge.Hint // not delivered yet
}

func (h *host) tip(branch string) *commit { return h.branches[branch].now() }

// The checks that others report.
const (
	ciCheck   = "ci"   // apply.require_checks names it
	lintCheck = "lint" // on GitLab, it stands for a pipeline that must succeed
	scanCheck = "scan" // a named check of every stack
)

func (h *host) reported(c *commit, name string, t moment) forge.CheckState {
	return h.ci[checkName{c.id, name}].at(t)
}

func (h *host) checkState(c *commit, name string) forge.CheckState {
	return h.checks[checkName{c.id, name}].State
}

func (w *world) sendWebhook(h forge.Hint) {
	switch w.fault {
	case lostWebhook:
		w.noteFault()
	case repeatedWebhook:
		w.count("fault", w.fault)
		w.webhooks = append(w.webhooks, h, h)
	default:
		w.webhooks = append(w.webhooks, h)
	}
}

func (w *world) touchPull(p *pull) {
	p.updated = w.clock
	w.sendWebhook(forge.Hint{PullRequest: p.number})
}

func (w *world) changePull(p *pull, change func(*pullState)) {
	s := p.state()
	change(&s)
	p.states.set(w.nextMoment(), s)
	w.touchPull(p)
}

func (w *world) openPull(author, base string, head *commit) *pull {
	p := &pull{number: len(w.pulls) + 1, author: author}
	w.pulls = append(w.pulls, p)
	w.logf("%s opens #%d into %s at %.8s %v", author, p.number, base, head.id, head.tree)
	w.changePull(p, func(s *pullState) { *s = pullState{head: head, base: base, open: true} })
	return p
}

func (w *world) pushPull(p *pull, user string, head *commit) {
	w.logf("%s pushes %.8s to #%d %v", user, head.id, p.number, head.tree)
	w.changePull(p, func(s *pullState) { s.head = head })
	p.pushers.set(w.moment, user)
}

func (w *world) pushBranch(name string, tip *commit) {
	w.logf("%s is at %.8s %v", name, tip.id, tip.tree)
	w.branches[name].set(w.moment, tip)
	w.sendWebhook(forge.Hint{OtherRef: name != mainBranch})
}

// mergePull ignores branch protection, as an administrator can.
func (w *world) mergePull(p *pull, user string, squash bool) bool {
	s := p.state()
	t, clean := w.mergeCommits(s.head, w.tip(s.base))
	if !s.open || s.draft || !clean {
		return false
	}

	if w.OnMerge {
		w.expectApply(p, user)
	}
	if tip := w.tip(s.base); t.rules == tip.rules && t.policy == tip.policy && t.moreOwners == tip.moreOwners && t.routine == tip.routine {
		w.expectKeptPlans(w.listConcerned(p), p)
	}
	p.mergedInOrder = w.idle && !w.isPending(s.base)

	parents := []*commit{w.tip(s.base), s.head}
	if squash {
		parents = parents[:1]
	}
	w.logf("%s merges #%d", user, p.number)
	w.changePull(p, func(s *pullState) { s.open = false })
	p.merge, p.mergedBy, p.merged, p.mergedAt = w.addCommit(t, parents...), user, w.moment, w.clock
	w.pushBranch(s.base, p.merge)
	w.noteReleases(p)
	if w.OnMerge {
		w.requests = append(w.requests, &request{verb: "apply", user: user, pull: p, slot: noSlot, at: w.moment, shown: p.shown})
	}
	return true
}

func (w *world) addComment(p *pull, c forge.Comment) int64 {
	w.commentPulls = append(w.commentPulls, p)
	c.ID, c.Created = int64(len(w.commentPulls)), w.clock
	p.comments = append(p.comments, c)
	w.logComment(p, c)
	return c.ID
}

// A client is the forge as one replica reaches it.
type client struct{ *replica }

func (client) Kind() string         { return forge.GitHub }
func (client) MayBeBot(string) bool { return false }

func (client) HeadRef(pr forge.PullRequest) string {
	return "refs/pull/" + strconv.Itoa(pr.Number) + "/head"
}

func (c client) Remote(context.Context) (forge.Remote, error) {
	return forge.Remote{DefaultBranch: mainBranch}, c.callForge()
}

func (c client) describePull(p *pull) forge.PullRequest {
	s := p.state()
	pr := forge.PullRequest{Number: p.number, Author: p.author, Head: cmp.Or(p.laterPush, s.head).id, Branch: "feature", Base: s.base, Open: s.open, Draft: s.draft, Updated: p.updated}
	if p.merge != nil {
		pr.Merged, pr.MergedBy, pr.MergedAt, pr.MergeCommit = true, p.mergedBy, p.mergedAt, p.merge.id
	}
	return pr
}

func (c client) PullRequest(_ context.Context, number int) (forge.PullRequest, error) {
	if err := c.callForge(); err != nil {
		return forge.PullRequest{}, err
	}
	p := c.pulls[number-1]
	pr := c.describePull(p)
	_, clean := c.mergeCommits(p.state().head, c.tip(pr.Base))
	pr.Mergeable = &clean
	return pr, nil
}

func (c client) OpenPullRequests(context.Context) (open []forge.PullRequest, _ error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	for _, p := range c.pulls {
		if p.state().open {
			open = append(open, c.describePull(p))
		}
	}
	return open, nil
}

func (c client) MergedBy(_ context.Context, commit string) (numbers []int, _ error) {
	for _, p := range c.pulls {
		if p.merge != nil && (p.merge.id == commit || p.state().head.id == commit) {
			numbers = append(numbers, p.number)
		}
	}
	return numbers, c.callForge()
}

func (c client) Reviews(_ context.Context, number int) (all []forge.Review, _ error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	if c.GitLab {
		return c.listStanding(c.pulls[number-1]), nil
	}
	for i, a := range c.pulls[number-1].reviews {
		r := forge.Review{ID: int64(i + 1), Author: a.user, Commit: a.head.id, State: forge.Approved, Submitted: c.times[a.given]}
		if a.rebased != nil && len(c.restores) == 0 {
			r.Commit = a.rebased.id
		}
		if a.objects {
			r.State = forge.ChangesRequested
		}
		if a.dismissed != 0 {
			r.State = forge.Dismissed
		}
		all = append(all, r)
	}
	return all, nil
}

// listStanding returns the approvals as GitLab has them: without their commits, and only until they are revoked.
func (w *world) listStanding(p *pull) (all []forge.Review) {
	timeOf := func(m moment) time.Time { return w.times[m].Add(time.Duration(m)) }
	var versions []forge.Version
	for _, s := range slices.Backward(p.states) {
		versions = append(versions, forge.Version{Head: s.value.head.id, Created: timeOf(s.since)})
	}
	for _, a := range slices.Backward(p.reviews) {
		if a.dismissed == 0 && a.objects {
			all = append(all, forge.Review{Author: a.user, State: forge.ChangesRequested, Standing: true})
		} else if a.dismissed == 0 {
			all = append(all, forge.StandingApproval(a.user, timeOf(a.given), versions))
		}
	}
	return all
}

func (c client) Pushers(_ context.Context, number int) (logins []string, _ error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	for _, push := range c.pulls[number-1].pushers {
		logins = append(logins, push.value)
	}
	return logins, nil
}

func (c client) MergeStatus(_ context.Context, pr forge.PullRequest) (s forge.MergeStatus, _ error) {
	if err := c.callForge(); err != nil {
		return s, err
	}
	for _, name := range []string{ciCheck, lintCheck} {
		if state := c.reported(c.lookUp(pr.Head), name, c.moment); state != "" {
			s.Checks = append(s.Checks, forge.CheckResult{Name: name, State: state, Required: c.GitLab && name == lintCheck})
		}
	}
	s.MayNeedApprovals = c.mayNeedApprovals()
	if c.Protected {
		s.Require(lintCheck, func(i int) bool { return s.Checks[i].Name == lintCheck })
	}
	if c.pulls[pr.Number-1].state().blocked {
		s.Unmet = []string{"a team's review"}
	}
	return s, nil
}

func (c client) CanPush(_ context.Context, login string) (bool, error) {
	return login != stranger, c.callForge()
}

func (c client) InTeam(_ context.Context, _, login string) (bool, error) {
	return slices.Contains(teamMembers, login), c.callForge()
}

func (c client) Comments(_ context.Context, number int) ([]forge.Comment, error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	return slices.Clone(c.pulls[number-1].comments), nil
}

func (c client) Merge(_ context.Context, number int, head, _ string) error {
	p, merged := c.pulls[number-1], false
	err := c.writeForge(func() {
		s := p.state()
		merged = s.head.id == head && c.checkState(s.head, "assize/apply") == forge.Success && c.mergePull(p, "assize", true)
		if merged {
			c.checkAutoMerge(p, c.began)
			c.checkMergedChecks(p, c.began)
		}
	})
	if err == nil && !merged {
		return problem.New(api.Refused, "the forge refused the merge")
	}
	c.count("outcome", "merged automatically")
	return err
}

func (c client) CreateComment(_ context.Context, number int, body string) (id int64, err error) {
	err = c.writeForge(func() {
		c.showOnPull(c.pulls[number-1], body)
		id = c.addComment(c.pulls[number-1], forge.Comment{Author: "assize", Own: true, Body: body})
		c.noteClosing(c.pulls[number-1], body, c.overtaken)
		c.deliverMail(c.pulls[number-1], body, c.overtaken)
		c.pulls[number-1].noteShownPlans()
	})
	if err != nil {
		return 0, err
	}
	c.countReply(body)
	return id, nil
}

func (c client) EditComment(_ context.Context, _ int, id int64, body string) error {
	c.count("forge", "edit")
	return c.writeForge(func() {
		p := c.commentPulls[id-1]
		c.showOnPull(p, body)
		i := slices.IndexFunc(p.comments, func(other forge.Comment) bool { return other.ID == id })
		p.comments[i].Body = body
		c.logComment(p, p.comments[i])
		p.noteShownPlans()
		if !c.hasLostLease() { // otherwise the text is outdated, and no step that a person took
			p.noteResolved(p.sticky())
		}
	})
}

func (c client) SetCheck(_ context.Context, commit string, check forge.Check) error {
	return c.writeForge(func() {
		if name := (checkName{commit, check.Name}); c.log != nil && c.checks[name].State != check.State {
			c.logf("    %s of %.8s: %s (%s)", check.Name, commit, check.State, check.Title)
		}
		c.checks[checkName{commit, check.Name}] = check
	})
}

func (c client) SaveIssue(_ context.Context, issue forge.Issue) (int, error) {
	err := c.writeForge(func() {
		isNew := issue.Number == 0
		if isNew {
			c.issues = append(c.issues, issue)
			issue.Number = len(c.issues)
			c.count("outcome", "drift issue")
		}
		c.showOnIssue(issue.Number, issue.Body)
		// An edit of a time alone depends on the store's clock, so it is not narrated.
		old := c.issues[issue.Number-1]
		if c.log != nil && (isNew || old.Closed != issue.Closed || flatten(old.Body) != flatten(issue.Body)) {
			c.logf("    issue %d, closed %t: %s", issue.Number, issue.Closed, issue.Title)
		}
		c.issues[issue.Number-1] = issue
	})
	return issue.Number, err
}
