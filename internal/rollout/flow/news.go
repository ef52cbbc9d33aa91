package flow

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A forge notifies its users of new comments, but not of edits to the sticky comment. This file has the one rule for new
// comments: whoever reads only those knows the gist of the sticky comment (docs/reference/pull-request-comments.md#notifications).

// A gist is what a reader must know of a rollout. It holds none of Assize's own wording, so that an upgrade is no news.
type gist struct {
	Status   string `json:"status"`             // the rollout's status, or unsettled
	Stacks   string `json:"stacks,omitempty"`   // the digest of the stacks that are not finished
	Destroys string `json:"destroys,omitempty"` // the digest of their destroys and replacements
	Errors   string `json:"errors,omitempty"`   // the digest of the errors and denials
	// AllErrors also covers the overridden denials, so an override does not change it.
	AllErrors  string   `json:"all_errors,omitempty"`
	Overridden []string `json:"overridden,omitempty"` // the digest of each overridden denial

	// Needs counts, by kind, what people must do before the next step, such as an approval. The reader sees on the
	// forge when that is done, so only a new need is news.
	Needs map[string]int `json:"needs,omitempty"`
	// Faults counts the needs of the gate's plan layer. The forge does not show when one is met, perhaps by another pull request.
	Faults int `json:"faults,omitempty"`
	// Waits are the obstacles that others must remove, such as a pause. Both their start and their end are news.
	Waits []string `json:"waits,omitempty"`

	Holders []int `json:"holders,omitempty"` // the pull requests that hold the rollout's stacks until someone acts

	// The start of the following two is no news, because the answer to an apply command tells of it. But a reader who
	// has been told waits for the end.
	Queued bool `json:"queued,omitempty"` // another apply holds the stacks until it ends
	Paused bool `json:"paused,omitempty"` // an apply would have to wait for a pause

	Automatic bool `json:"automatic,omitempty"` // an approval rule applies the plans, unless someone prevents it
	Trial     bool `json:"trial,omitempty"`     // another tool applies the pull request
}

// unsettled is the status of the gist of work in progress. Every result is news after it.
const unsettled = "unsettled"

// passingBlockers go away without a person, or repeat an error.
var passingBlockers = []problem.NoticeCode{hosted.ChecksPending, hosted.BaseChanged, hosted.MergeUnchecked, hosted.RunFailed}

// findGist returns the gist of a rollout, which may be nil.
func findGist(r *hosted.Rollout) gist {
	if !r.IsSettled() {
		return gist{Status: unsettled}
	}
	g := gist{Status: r.Status, Needs: map[string]int{}, Waits: r.ListLastingWaits(), Trial: r.PlanOnly && !r.Busy(), Paused: r.IsPaused()}
	if r.Status == v1.RolloutApplied {
		g.Status = v1.RolloutPlanned // with nothing left, the next step is the same
	}

	var stacks, destroys, overridden []string
	errors := describeRolloutErrors(r)
	unapplied := r.Unapplied()
	for _, m := range r.Members {
		if m.IsSkipped() || (m.Is(api.StackApplied, api.StackUnchanged) && !slices.Contains(unapplied, m.Key)) {
			continue
		}
		stacks = append(stacks, m.Key)
		destroys = append(destroys, listDestroys(m)...)
		errors = append(errors, describeErrors(m)...)
		overridden = append(overridden, describeFindings(m, report.FindingLine.IsOverridden)...)
	}
	for _, s := range r.Removed {
		stacks = append(stacks, "removed "+s.Key)
	}
	g.Stacks = digestSet(stacks)
	g.Destroys = digestSet(destroys)
	g.Errors = digestSet(errors)
	g.AllErrors = digestSet(append(errors, overridden...))
	for _, denial := range overridden {
		g.Overridden = append(g.Overridden, rollout.ShortDigest(denial))
	}

	for _, n := range r.Blockers {
		if n.What == hosted.LayerLock || slices.Contains(passingBlockers, n.Code) {
			continue
		}
		g.Needs[describeNeed(n)]++
		if n.What == hosted.LayerPlan {
			g.Faults++
		}
	}
	for _, consent := range r.ListAwaitedConsents() {
		g.Needs[consent]++
	}
	if d := r.ApprovalRule; d != nil && d.Hold != "" && d.Hold != v1.HoldChecksPending {
		g.Needs["rule "+d.Hold] = max(r.RuleUnmet, 1)
	}
	g.Automatic = r.Status == v1.RolloutPlanned && r.AwaitsRuleApply()
	g.noteLocks(r)
	return g
}

// describeNeed returns the kind of a blocker. Those of the check layer have no code, and differ by the step that resolves them.
func describeNeed(n problem.Notice) string {
	switch n.What {
	case hosted.LayerCheck:
		return n.What + " " + string(n.Code) + string(n.Action.Verb)
	case hosted.LayerPlan:
		return n.What + " " + string(n.Code) + n.Subject
	}
	return n.What + " " + string(n.Code)
}

func (g *gist) noteLocks(r *hosted.Rollout) {
	if r.Busy() { // the comment names the holders only with the finished plans
		return
	}
	for _, m := range r.Members.Needed(nil) {
		switch {
		case m.LockedBy == 0 || slices.Contains(g.Holders, m.LockedBy):
		case m.LockedBy == v1.HeldByDefaultBranch || r.Rules.OnMerge:
			g.Queued = true
		default:
			g.Holders = append(g.Holders, m.LockedBy)
		}
	}
	slices.Sort(g.Holders)
}

// digestSet returns the same digest for the same items in any order, and "" for none.
func digestSet(items []string) string {
	if len(items) == 0 {
		return ""
	}
	return rollout.ShortDigest(rollout.Union(items, nil))
}

// listDestroys identifies the destroys and replacements that a stack's plan has left to make.
func listDestroys(m *hosted.Member) (destroys []string) {
	if m.Summary == nil || m.Summary.Destroy == 0 || m.Is(api.StackApplied) {
		return nil
	}
	for _, c := range m.Changes {
		if c.Action == "delete" || c.Action == "replace" {
			destroys = append(destroys, m.Key+"\n"+c.Action+" "+c.Address)
		}
	}
	return append(destroys, rollout.ShortDigest(m.Key, m.Summary.Destroy)) // the count stands for the changes that are not stored
}

func describeRolloutErrors(r *hosted.Rollout) []string {
	errors := describeDiagnostics("", r.Diagnostics)
	if len(errors) == 0 && r.Error != "" {
		errors = append(errors, r.Error)
	}
	if r.PolicyChange != nil && r.PolicyChange.Error != "" {
		errors = append(errors, r.PolicyChange.Error)
	}
	return errors
}

// describeErrors identifies a stack's errors and denials.
func describeErrors(m *hosted.Member) (errors []string) {
	errors = describeDiagnostics(m.Key, m.Diagnostics) // a deferred stack can have some too
	if m.Is(api.StackFailed, v1.StackUncertain) {
		if len(errors) == 0 {
			errors = append(errors, m.Key+"\n"+m.Error)
		}
		errors = append(errors, rollout.ShortDigest(m.Key, m.Status, m.FailedInApply()))
	}
	if m.Difference != "" {
		errors = append(errors, rollout.ShortDigest(m.Key, m.Run))
	}
	return append(errors, describeFindings(m, report.FindingLine.Blocks)...)
}

// describeFindings identifies the selected findings of a stack, alike before and after an override.
func describeFindings(m *hosted.Member, selects func(report.FindingLine) bool) (findings []string) {
	for _, f := range report.StoredFindings(&v1.RolloutStack{Findings: m.Findings, FindingLayout: m.FindingLayout}) {
		if selects(f) {
			_, unlabelled, _ := strings.Cut(f.Shorten().Text, " ")
			findings = append(findings, m.Key+"\n"+unlabelled)
		}
	}
	return findings
}

// describeDiagnostics leaves out the line numbers, because an error that has only moved is the same error.
func describeDiagnostics(key string, diagnostics []api.Diagnostic) (errors []string) {
	for _, d := range diagnostics {
		if d.Severity == api.SeverityError {
			errors = append(errors, strings.Join([]string{key, d.File, d.Address, d.Summary, d.Detail}, "\n"))
		}
	}
	return errors
}

func (g gist) isLocked() bool { return g.Queued || len(g.Holders) > 0 }

// isNewsAfter reports whether g differs from what a reader knows, other than by a step that the reader was asked for.
func (g gist) isNewsAfter(known gist) bool {
	sameErrors := g.Errors == known.Errors || g.onlyAddsOverrides(known)
	sameResult := g.Status == known.Status && g.Stacks == known.Stacks && g.Destroys == known.Destroys && sameErrors
	sameWaits := slices.Equal(g.Waits, known.Waits) && slices.Equal(g.Holders, known.Holders)
	isReleased := (known.Queued && !g.Queued) || (known.Paused && !g.Paused)
	isRepaired := g.Faults < known.Faults
	sameApplier := g.Automatic == known.Automatic && g.Trial == known.Trial
	return !sameResult || !sameWaits || !sameApplier || isReleased || isRepaired || g.needsMoreThan(known)
}

// onlyAddsOverrides reports whether g has the known errors and denials, and no override has lapsed.
func (g gist) onlyAddsOverrides(known gist) bool {
	hasLapsed := func(denial string) bool { return !slices.Contains(g.Overridden, denial) }
	return g.AllErrors == known.AllErrors && !slices.ContainsFunc(known.Overridden, hasLapsed)
}

func (g gist) needsMoreThan(known gist) bool {
	for kind, count := range g.Needs {
		if count > known.Needs[kind] {
			return true
		}
	}
	return false
}

// needsNotification reports whether a pull request whose rollout has settled with the gist g gets a new comment.
func (st *State) needsNotification(g gist) bool {
	r := st.Rollout
	pub := &st.Published
	switch {
	case pub.Comment == 0 && hasContent(r): // the forge notifies its users of the sticky comment's first text
		return false
	case pub.Asked:
		return true
	case pub.Comment == 0:
		return false
	case r.PlanOnly || st.PullRequest.Fork: // a repository on trial gets its notifications from its other tool, and anyone can push to a fork
		return false
	case st.Cancelled != nil && r.OnlyCancelled(): // the reply to the cancel has said all but this
		return g.Destroys != "" && g.Destroys != pub.Known.Destroys
	}
	return g.isNewsAfter(pub.Known)
}

// awaitsOwnApply reports whether an apply starts or is refused as soon as these plans allow, and then reports itself.
func (st *State) awaitsOwnApply() bool {
	awaitsPlans := st.Waiting != nil && st.Waiting.Seen != nil
	return (st.MergeApply || awaitsPlans) && !st.Rollout.Busy()
}

// observeNotified notes that a new comment gives the gist g, which also answers a request for new plans.
func (pub *Publisher) observeNotified(g gist) {
	pub.Known = g
	pub.First = ""
	pub.Asked = pub.Asked && g.Status == unsettled
}

// observeForetold notes a gist that is no news. A need that is met is thereby forgotten, so that its return is news.
func (pub *Publisher) observeForetold(g gist) {
	g.Queued = g.Queued && pub.Known.Queued
	g.Paused = g.Paused && pub.Known.Paused
	pub.Known = g
}

// forgetKnown makes the next result news, whatever it is.
func (pub *Publisher) forgetKnown() { pub.Known = gist{Status: unsettled} }

// forgetNeeds makes every need news. After a restore, the reader may have seen one met whose record is lost.
func (pub *Publisher) forgetNeeds() { pub.Known.Needs = nil }

// setAsked records whether a user's command awaits the next result as its answer.
func (pub *Publisher) setAsked(asked bool) { pub.Asked = asked }
