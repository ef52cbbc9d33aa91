package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

const (
	issuesPerPoll = 5  // the most drift issues that one pass writes; this leaves most of the forge's hourly rate limit to pull requests
	wholeCheck    = "" // stands in for the stack key of the issue about a drift check that failed before it planned any stack
	checkFailed   = "failed"
)

type issue struct {
	Number  int    `json:"number"`
	Changes string `json:"changes"` // the digest of the drift that the issue reports, or checkFailed
}

// An IssueUpdate is the content that the drift issue of one stack should have on the forge.
type IssueUpdate struct {
	forge.Issue
	key, changes string
}

func (st *State) issueUpdates() []IssueUpdate {
	r := st.RemainingDrift()
	updates := []IssueUpdate{{key: wholeCheck, changes: rollout.ShortDigest(r.Error),
		Issue: forge.Issue{Title: "Drift check failed", Body: report.DriftCheckIssue(r.Rollout), Closed: r.Error == ""}}}
	for _, m := range r.Members {
		name := report.Code(page.Clip(m.Key, 150))
		u := IssueUpdate{key: m.Key, changes: digestChanges(m),
			Issue: forge.Issue{Body: report.DriftIssue(r.Rollout, m.RolloutStack, len(m.Holds) > 0), Closed: m.Is(api.StackUnchanged)}}
		if m.Is(api.StackFailed) {
			u.changes = checkFailed
		}
		if st.Repository.PlanOnly && m.Is(api.StackDrifted) {
			u.Body = "**Assize only plans this repository, so it ignores comments here.** Repair the drift with your other tool.\n\n" + u.Body
		}
		if slices.Contains(st.Published.listRepaired(r), m.Key) {
			u.Body = name + " matches its branch again.\n"
		}
		u.Title = issueTitle(name, u.changes)
		if m.Is(api.StackUnchanged, api.StackDrifted, api.StackFailed) {
			updates = append(updates, u)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(st.Published.Issues)) {
		stillExists := r.Member(key) != nil || slices.Contains(r.Skipped, key) || st.Stacks[key].LockedBy != 0
		if key != wholeCheck && r.Error == "" && !stillExists {
			name := report.Code(page.Clip(key, 150))
			updates = append(updates, IssueUpdate{key: key,
				Issue: forge.Issue{Title: issueTitle(name, st.Published.Issues[key].Changes), Body: name + " is no longer a stack of this branch.\n", Closed: true}})
		}
	}
	return updates
}

// SelectIssueUpdates returns the drift issues to create, edit or close now. ignored are the
// keys of the stacks whose drift users have chosen to ignore.
func (st *State) SelectIssueUpdates(ignored []string) (updates []IssueUpdate) {
	for _, u := range st.issueUpdates() {
		known := st.Published.Issues[u.key]
		switch u.Number = known.Number; {
		case u.Closed && known.Number == 0:
		case !u.Closed && (!st.Rollout.Rules.DriftIssues || known.Changes == u.changes):
		case !u.Closed && u.changes != checkFailed && slices.Contains(ignored, u.key):
		case len(updates) == issuesPerPoll:
			st.ScheduleAfter(st.Poll)
		default:
			u.Body += st.renderDriftDiff(u)
			updates = append(updates, u)
		}
	}
	return updates
}

func (st *State) renderDriftDiff(u IssueUpdate) string {
	r := st.Rollout.Document()
	r.Stacks = slices.DeleteFunc(r.Stacks, func(s v1.RolloutStack) bool { return s.Key != u.key || s.Status != api.StackDrifted })
	room := comment.PullRequestMax - len(u.Body)
	if len(r.Stacks) == 0 || room < 4000 {
		return ""
	}
	return "\n" + comment.JobSummary(r, "[the run]("+r.Stacks[0].RunURL+")", room)
}

// ObserveIssue notes that a drift issue has been written, or that the forge no longer has the issue.
func (pub *Publisher) ObserveIssue(u IssueUpdate, gone bool) {
	if pub.Issues == nil {
		pub.Issues = map[string]issue{}
	}
	pub.Issues[u.key] = issue{u.Number, u.changes}
	if gone || u.Closed {
		delete(pub.Issues, u.key)
	}
}

// digestChanges identifies a stack's changes by address and action. Releases have stored this digest, and a change's
// other fields hold pointers, which would give another digest in each pass.
func digestChanges(m *hosted.Member) string {
	type change struct{ address, action string }
	var changes []change
	for _, c := range m.Changes {
		changes = append(changes, change{c.Address, c.Action})
	}
	return rollout.ShortDigest(changes)
}

func issueTitle(name, changes string) string {
	if changes == checkFailed {
		return "Drift check failed for " + name
	}
	return "Drift in " + name
}
