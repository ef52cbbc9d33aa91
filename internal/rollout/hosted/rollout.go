// Package hosted holds a rollout on a server: its stored form, its commands, the layers of its gate and its
// verdict. It does no I/O. The rules that servers share with checkouts are in package rollout.
package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Rollout is a rollout on a server (docs/guides/pull-requests.md). Other packages may construct and read it, but they
// change it and its members only by reporting events to their methods. A test in package tidy checks that.
type Rollout struct {
	v1.Rollout
	Members Members `json:"members"`          // Members are sorted by wave and key. They take the place of the embedded field Stacks.
	Head    string  `json:"head"`             // the pull request's head; Commit can differ after a merge
	Branch  string  `json:"branch,omitempty"` // the branch that Commit was read from
	Links   string  `json:"links,omitempty"`  // digest of the repository's linked stacks when it was last compared

	Baseline
	PlanFiles

	// Some stacks need an approval or the comment assize plan before they are planned. PlanApproved and
	// PlanRequested say whether the head commit has had each.
	PlanApproved  bool `json:"plan_approved,omitempty"`
	PlanRequested bool `json:"plan_requested,omitempty"`

	// Automatic means that the rollout plans a head commit again, although no user has asked for a new plan.
	Automatic bool `json:"automatic,omitempty"`
	// YieldsTo lists the pull requests whose applies would outdate this rollout's plans. No plan starts until the
	// list is empty.
	YieldsTo []int `json:"yields_to,omitempty"`
	// Repair means that the change only corrects settings or policies that the default branch cannot use.
	Repair bool `json:"repair,omitempty"`
	// Converts means that the change adds the assize.yaml whose absence [Rules.Unconverted] reports.
	Converts bool `json:"converts,omitempty"`

	// Replaced lists the removed stacks whose directory now holds several stack instances instead of the single stack.
	Replaced []string `json:"replaced,omitempty"`

	DestroyPreview DestroyPreview `json:"destroy_preview,omitzero"`

	// Skipped are the stacks that a drift check leaves out, because pull requests hold them.
	Skipped []string `json:"skipped,omitempty"`
	// AppliedBefore are the stacks that earlier rollouts of the pull request have applied.
	AppliedBefore []string `json:"applied_before,omitempty"`

	// RuleUnmet is the number of the forge's requirements that hold back an approval rule's apply.
	RuleUnmet int `json:"rule_unmet,omitempty"`
	// OpenApply is the apply whose closing comment is still to be written, or nil.
	OpenApply *OpenApply `json:"open_apply,omitempty"`

	// Paused describes the pauses that an apply of the plans would wait for, as last read.
	Paused string `json:"paused,omitempty"`

	// Pushers are the users who have pushed to the pull request. They count as its authors under apply.four_eyes.
	Pushers []string `json:"pushers,omitempty"`

	// Voided are the users whose approval of the head does not cover all its plans and operations.
	Voided []string `json:"voided,omitempty"`

	RuleFacts RuleFacts `json:"rule_facts,omitzero"`
	// AppliedByRule is the ID of the approval rule that has started the latest apply. AppliedBy is then "".
	AppliedByRule string `json:"applied_by_rule,omitempty"`

	// KeepOpen means that the pull request stays open despite apply.auto_merge, because no apply has asked for the merge.
	KeepOpen bool `json:"keep_open,omitempty"`

	// Keepers lists the objects that the plans destroy although another state holds them, as last read. The map's
	// key is the key of the stack that holds them, or its ID if the stack is outside the repository.
	Keepers map[string][]string `json:"keepers,omitempty"`

	// PendingCutovers lists the dependencies that the branch's unapplied changes remove, as last read. The map's
	// key is the stack that used to read those dependencies.
	PendingCutovers map[string][]string `json:"pending_cutovers,omitempty"`

	// Reserved are the runs that stay open when this rollout ends, so that the next rollout can keep their plans.
	Reserved []string `json:"reserved,omitempty"`
	// Previous is the ID of the rollout before the latest push. It is cleared once each of that rollout's reserved
	// runs has been kept or ended.
	Previous string `json:"previous,omitempty"`

	// Selected are the keys of the stacks that the apply in progress selects, and that no failure holds. It is nil if no
	// apply is in progress.
	Selected []string `json:"selected"`
	Applies  int      `json:"applies"` // the number of completed applies
	// Stale means that a new rollout replaces this one once its applies have ended.
	Stale      bool             `json:"stale"`
	StaleCause string           `json:"stale_cause,omitempty"`
	Reviews    []problem.Notice `json:"reviews"` // the refusals of the gate's review layer, as last read

	// Blockers and Refusals replace the fields of the same names in the embedded v1.Rollout. Their JSON is a
	// superset of those fields' JSON.
	Blockers []problem.Notice `json:"blockers"`
	Refusals []problem.Notice `json:"refusals,omitempty"`

	// Notices are the typed form of some Warnings: the warnings that code looks for, and the warnings that report
	// on a stack's plan.
	Notices []problem.Notice `json:"notices,omitempty"`
	// Typed is false if the rollout was stored by an older release, which had no typed notices; see [Rollout.DecodeLegacy].
	Typed bool `json:"typed,omitempty"`

	PlanOnly bool `json:"plan_only,omitempty"` // the repository was connected only for plans
}

// A Baseline is what a rollout has taken from the branches that it was last compared with. [Rollout.Rebase] replaces it.
type Baseline struct {
	Tip       string    `json:"tip"` // the default branch's tip
	Rules     Rules     `json:"rules"`
	EnvBranch EnvBranch `json:"env_branch,omitzero"`
	Target    string    `json:"target,omitempty"` // the base branch of the pull request

	// HeadOnly means that the server plans the head commit alone, because it cannot or may not merge the base. The
	// author must then update a branch that is behind.
	HeadOnly bool `json:"head_only,omitempty"`
	// Footprint holds the paths that the plans depend on. It tells which pushes to the base branch can matter to the
	// pull request.
	Footprint *stack.Footprint `json:"footprint,omitempty"`
	// Lowered has an entry for each stack, of any branch, whose requirements the change lowers. The entry holds
	// the requirements that the pull request must meet before it is merged.
	Lowered map[string]require.Set `json:"lowered,omitempty"`
}

// PlanFiles describe the files that a rollout's runs get. They do not change once the rollout has begun.
type PlanFiles struct {
	Archive string `json:"archive"` // digest of the archive of the files to plan
	// FullArchive is false for the archives of older releases, which lack submodules and LFS files.
	FullArchive bool `json:"full_archive,omitempty"`
	// Hooks is the digest of the default branch's hooks. It is set if Archive contains those hooks instead of the
	// commit's own hooks.
	Hooks string `json:"hooks,omitempty"`

	FormerCode string `json:"former_code,omitempty"` // digest of the code before the change; see [run.FileFormerCode]

	// The following fields are inputs of the checks, which are commands that run before or after each stack's plan.
	BaseArchive string             `json:"base_archive,omitempty"` // digest of the base branch's files; see [run.FileBase]
	Changed     check.ChangedFiles `json:"changed,omitzero"`
	Ignores     check.Ignores      `json:"ignores,omitzero"`
}

// Rules are the settings of the default branch that govern a rollout.
type Rules struct {
	// Root has the root settings' requirements for approvals, code owner review and four eyes. They govern a
	// change that affects no stack.
	Root require.Set `json:"-"`

	OnMerge     bool `json:"on_merge"`
	Replan      bool `json:"replan"` // apply.from_plan is false
	MaxParallel int  `json:"max_parallel"`
	CrossRepo   bool `json:"cross_repo"`
	DriftIssues bool `json:"drift_issues"`

	// Unconverted names another tool's file whose requirements Assize would ignore, for lack of an assize.yaml. Nothing is applied then.
	Unconverted string `json:"unconverted,omitempty"`

	UpToDate      bool `json:"up_to_date,omitempty"`
	KeepApprovals bool `json:"keep_approvals,omitempty"`

	AutoMerge   string   `json:"auto_merge,omitempty"` // the merge method; "" disables automatic merges
	TrustedBots []string `json:"trusted_bots,omitempty"`
	Branches    []string `json:"branches,omitempty"` // names of the environment branches

	// MergeWhenReady means that AutoMerge also merges an approved pull request whose stacks have no changes.
	MergeWhenReady bool `json:"merge_when_ready,omitempty"`

	PolicyOwners PolicyOwners            `json:"policy_owners,omitzero"`
	Approval     []settings.ApprovalRule `json:"approval_rules,omitempty"`

	BranchStacks map[string][]string `json:"branch_stacks,omitempty"` // the stack patterns of each environment branch, by name
}

// Document returns the public part of r.
func (r *Rollout) Document() v1.Rollout {
	doc := r.Rollout
	doc.Risks = rollout.ListRisks(r.Notices)
	doc.Blockers = problem.Refusals(r.Blockers)
	doc.Refusals = problem.Refusals(r.Refusals)
	doc.Stacks = slices.Grow(doc.Stacks, len(r.Members))
	for _, m := range r.Members {
		s := m.RolloutStack
		s.Operation = withoutImportIDs(s.Operation)
		s.RunCancelled = m.EndedByCancel()
		doc.Stacks = append(doc.Stacks, s)
	}
	return doc
}

// withoutImportIDs returns a copy of the operation without its import IDs. Only the plan shows the IDs,
// because only the plan knows which of them are secret.
func withoutImportIDs(o *api.Operation) *api.Operation {
	if o == nil {
		return nil
	}
	shown := *o
	shown.Imports = nil
	for _, i := range o.Imports {
		shown.Imports = append(shown.Imports, api.Import{Address: i.Address})
	}
	return &shown
}

// Member returns the rollout's stack with the given key, as [Members.Find] does.
func (r *Rollout) Member(key string) *Member { return r.Members.Find(key) }

// Keys returns the keys of the rollout's stacks that have one of the statuses, as [Members.Keys] does.
func (r *Rollout) Keys(statuses ...api.StackStatus) []string { return r.Members.Keys(statuses...) }

// breaksPolicies reports whether the commit's own policies fail to compile or fail their tests.
func (r *Rollout) breaksPolicies() bool { return r.PolicyChange != nil && r.PolicyChange.Error != "" }

// proposesPolicies reports whether an open pull request changes assize.yaml or a policy.
func (r *Rollout) proposesPolicies() bool {
	return r.PolicyChange != nil && r.Kind == v1.RolloutPullRequest && !r.PullRequest.Merged
}

// Retired reports whether the rollout has been superseded or closed.
func (r *Rollout) Retired() bool {
	return r.Status == v1.RolloutSuperseded || r.Status == v1.RolloutClosed
}

// Busy reports whether the rollout has work in progress.
func (r *Rollout) Busy() bool {
	return r.Status == v1.RolloutPlanning || r.Status == v1.RolloutApplying
}

// A rollout is stored as one document, so its stacks share a size limit for their diagnostics and apply results.
const (
	reportsBytes   = 500 << 10
	reportBytesMin = 1 << 10 // the least that each stack may store, however many stacks the rollout has
	reportBytesMax = 20 << 10
)

// ReportBytes returns the bytes that each stack of a rollout may store for diagnostics and apply results.
func ReportBytes(stacks int) int {
	return min(max(reportsBytes/max(stacks, 1), reportBytesMin), reportBytesMax)
}

// IsLive reports whether the rollout exists and is neither stale nor retired.
func (r *Rollout) IsLive() bool {
	return r != nil && !r.Stale && !r.Retired()
}
