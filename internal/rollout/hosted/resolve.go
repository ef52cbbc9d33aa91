package hosted

import (
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// This file builds a new rollout from a commit, before the rollout begins.

// A ScanResult is what the scan of a commit contributes to its rollout. The fields are those of [Rollout].
type ScanResult struct {
	Members   Members
	Removed   []api.RemovedStack
	Replaced  []string
	Lowered   map[string]require.Set
	Footprint *stack.Footprint
	Warnings  []string
	Notices   []problem.Notice
	Report    diagnostic.Report // the problems of an incomplete scan
}

// ObserveRules records the default branch's settings. They are read before the scan, so a failed rollout may have them too.
func (r *Rollout) ObserveRules(rules Rules) { r.Rules = rules }

// ObserveConversion notes that the commit has an assize.yaml, which the default branch lacks.
func (r *Rollout) ObserveConversion() { r.Converts = true }

// InheritDriftIssues takes the setting drift.open_issue from the previous rollout, if this one has failed before it
// could read its settings.
func (r *Rollout) InheritDriftIssues(previous *Rollout) {
	if r.Error != "" && r.Rules.MaxParallel == 0 {
		r.Rules.DriftIssues = previous.Rules.DriftIssues
	}
}

// ObserveScan gives the rollout its stacks, and all else that the scan of its commit has found.
func (r *Rollout) ObserveScan(found ScanResult) {
	r.Members = found.Members
	r.Removed = found.Removed
	r.Replaced = found.Replaced
	r.Lowered = found.Lowered
	r.Footprint = found.Footprint
	r.Warnings = found.Warnings
	r.Notices = found.Notices
	r.Diagnostics = found.Report.Diagnostics
	r.DiagnosticsOmitted = found.Report.Omitted
}

// ObserveStoredFiles records the files that have been stored for the rollout's runs.
func (r *Rollout) ObserveStoredFiles(files PlanFiles) { r.PlanFiles = files }

// ObservePolicyChange records the result of testing the policies that the commit proposes.
func (r *Rollout) ObservePolicyChange(result *v1.PolicyChange) { r.PolicyChange = result }

// WidenFootprint replaces the scan's footprint with one that also covers the history of the commit. nil covers everything.
func (r *Rollout) WidenFootprint(wider *stack.Footprint) { r.Footprint = wider }

// ObserveTarget records the pull request's base branch, and the digest of the linked stacks that may follow it.
func (r *Rollout) ObserveTarget(base, links string) {
	r.Target = base
	r.Links = links
}

// AcceptRepair turns the rollout into one that only corrects the default branch's settings or policies. fault
// describes their error.
func (r *Rollout) AcceptRepair(fault string) {
	r.Repair = true
	r.Members = nil
	r.Removed = nil
	r.Notices = nil
	r.Warnings = []string{"this repairs an error " + fault,
		"no stack is planned for a repair; if it changes a stack's settings, plan that stack after the merge"}
}

// BlameTip makes a failed rollout report on a branch's tip, in place of the commit that was made up to scan that tip.
func (r *Rollout) BlameTip(tip string, branch EnvBranch) {
	r.Commit = tip
	r.Head = tip
	r.EnvBranch = branch
}

// AssignStack gives the member the server's stack in which its runs execute, and the stacks whose states they may read.
func (m *Member) AssignStack(s ServerStack, upstream []run.Upstream) {
	m.Stack = s.Stack
	m.StackName = s.StackName
	m.Upstream = upstream
}

// RefuseTakeover fails a stack without a run, because it names a stack on the server that its repository may not use.
func (m *Member) RefuseTakeover(repository, existing string) {
	m.Takeover = existing
	m.fail(fmt.Sprintf("it would take over the existing stack %[2]s, so it was not planned; "+
		"a maintainer of that stack can allow this on its page, or with: assize repo takeover allow %[1]s %[2]s", repository, existing))
}

// SucceedStack notes that the member takes over the server's stack of a former key when its pull request is merged.
func (m *Member) SucceedStack(formerKey string) { m.MovedFrom = formerKey }

// FailUnmoved fails a renamed stack that has not received the state of its former key.
func (m *Member) FailUnmoved(formerKey string) {
	m.fail("the state of " + formerKey + " was not moved to this stack; copy it with assize state pull and assize state push")
}

// AssignPolicies gives the stack its policies and checks, and the names of the secrets of all the repository's checks.
// former are the policies of a renamed stack's former key. A stack that would escape one of them is not renamed.
func (m *Member) AssignPolicies(own, former []run.Policy, checkSecrets []string) {
	m.Policies = own
	m.CheckSecrets = checkSecrets
	m.Renames = m.Renames && keepsPolicies(former, own)
}

// keepsPolicies reports whether a renamed stack has every mandatory policy and check of its former key.
func keepsPolicies(former, own []run.Policy) bool {
	return !slices.ContainsFunc(former, func(was run.Policy) bool {
		return was.Enforcement != api.Advisory && !slices.ContainsFunc(own, func(p run.Policy) bool { return p.Name == was.Name && p.Enforcement == was.Enforcement })
	})
}

// ObserveRescan takes over what a second scan, which knew the server's variables, has found out about the stack's
// state. located are the keys of the stacks whose state addresses those variables determine.
func (m *Member) ObserveRescan(rescanned *Member, located []string) {
	m.Ties.StateSharers = rollout.Union(m.Ties.StateSharers, rescanned.Ties.StateSharers)
	// Without the variables, all stacks with an empty pg or kubernetes backend seem to have the same address, so
	// the first scan's MovedFrom may be wrong.
	if slices.Contains(located, m.MovedFrom) && !slices.Contains(m.Ties.StateSharers, m.MovedFrom) {
		m.MovedFrom = rescanned.MovedFrom
	}
}

// MarkBehind marks a stack as behind if later commits have edited its own files or deleted it. It clears the mark
// on all other stacks.
func (r *Rollout) MarkBehind(affected []*Member, removed []api.RemovedStack) {
	for _, m := range r.Members {
		changed := slices.ContainsFunc(affected, func(later *Member) bool {
			return later.Key == m.Key && later.HasEditedInput()
		})
		m.Behind = changed || slices.ContainsFunc(removed, func(gone api.RemovedStack) bool { return stack.Selects(gone.Key, m.Key) })
	}
}
