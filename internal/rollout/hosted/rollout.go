// Package hosted holds a rollout on a server: its stored form, its commands, the layers of its gate and its
// verdict. It does no I/O. The rules that servers share with checkouts are in package rollout.
package hosted

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Rollout is a rollout on a server (docs/guides/pull-requests.md).
type Rollout struct {
	v1.Rollout
	Members Members `json:"members"`          // Members are sorted by wave and key. They take the place of the embedded field Stacks.
	Head    string  `json:"head"`             // the pull request's head; Commit can differ after a merge
	Branch  string  `json:"branch,omitempty"` // the branch that Commit was read from
	Tip     string  `json:"tip"`              // the default branch's tip when the rollout was last compared with it
	Archive string  `json:"archive"`          // digest of the archive of the files to plan
	Rules   Rules   `json:"rules"`

	FormerCode string `json:"former_code,omitempty"` // digest of the code before the change; see [run.FileFormerCode]

	// The following fields are inputs of the checks, which are commands that run before or after each stack's plan.
	BaseArchive string             `json:"base_archive,omitempty"` // digest of the base branch's files; see [run.FileBase]
	Changed     check.ChangedFiles `json:"changed,omitzero"`
	Ignores     check.Ignores      `json:"ignores,omitzero"`

	EnvBranch EnvBranch `json:"env_branch,omitzero"`
	Links     string    `json:"links,omitempty"` // digest of the repository's linked stacks when it was last compared

	// Some stacks need an approval or the comment assize plan before they are planned. PlanApproved and
	// PlanRequested say whether the head commit has had each.
	PlanApproved  bool `json:"plan_approved,omitempty"`
	PlanRequested bool `json:"plan_requested,omitempty"`

	// Hooks is the digest of the default branch's hooks. It is set if Archive contains those hooks instead of the
	// commit's own hooks.
	Hooks string `json:"hooks,omitempty"`

	// FullArchive is false for the archives of older releases, which lack submodules and LFS files.
	FullArchive bool `json:"full_archive,omitempty"`

	// HeadOnly means that the server plans the head commit alone, because it cannot or may not merge the base. The
	// author must then update a branch that is behind.
	HeadOnly bool `json:"head_only,omitempty"`
	// Target is the base branch of the pull request when it was last compared.
	Target string `json:"target,omitempty"`
	// Footprint holds the paths that the plans depend on. It tells which pushes to the base branch can matter to the
	// pull request.
	Footprint *stack.Footprint `json:"footprint,omitempty"`
	// Automatic means that the rollout plans a head commit again, although no user has asked for a new plan.
	Automatic bool `json:"automatic,omitempty"`
	// YieldsTo lists the pull requests whose applies would outdate this rollout's plans. No plan starts until the
	// list is empty.
	YieldsTo []int `json:"yields_to,omitempty"`
	// Repair means that the change only corrects settings or policies that the default branch cannot use.
	Repair bool `json:"repair,omitempty"`

	// Lowered has an entry for each stack, of any branch, whose requirements the change lowers. The entry holds
	// the requirements that the pull request must meet before it is merged.
	Lowered map[string]require.Set `json:"lowered,omitempty"`
	// Replaced lists the removed stacks whose directory now holds several stack instances instead of the single stack.
	Replaced []string `json:"replaced,omitempty"`

	DestroyPreview DestroyPreview `json:"destroy_preview,omitzero"`

	// Skipped are the stacks that a drift check leaves out, because pull requests hold them.
	Skipped []string `json:"skipped,omitempty"`
	// AppliedBefore are the stacks that earlier rollouts of the pull request have applied.
	AppliedBefore []string `json:"applied_before,omitempty"`

	// OpenApply is the apply whose closing comment is still to be written, or nil.
	OpenApply *OpenApply `json:"open_apply,omitempty"`
	// Recorded means that an apply has got its closing comment. It keeps a replica of an older release from reporting the apply again.
	Recorded bool `json:"recorded,omitempty"`
	// AwaitsFirstPlans means that the pull request may still need a notification of the rollout's first plans.
	AwaitsFirstPlans bool `json:"awaits_first_plans,omitempty"`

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

	// Selected are the keys of the stacks that the apply in progress selects. It is nil if no apply is in progress.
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

// A Member is one stack of a [Rollout].
type Member struct {
	v1.RolloutStack

	// The following fields come from the planned commit.
	Tool     api.Tool       `json:"tool"`
	State    stack.State    `json:"state"`
	Upstream []run.Upstream `json:"upstream"`       // the upstream stacks, whether or not the change affects them
	Unit     string         `json:"unit,omitempty"` // a unit's Terragrunt configuration; see [stack.Stack.Unit]
	Reads    []string       `json:"reads"`          // keys of the stacks whose state it reads
	// Follows has the keys of the nearest stacks that go first only because of an after setting, and not because
	// of a dependency.
	Follows []string `json:"follows,omitempty"`
	PerMode []string `json:"per_mode"` // variables that may differ between plan and apply

	// FormerDependencies are the keys of the stacks that the change removes from this stack's dependencies.
	FormerDependencies []string `json:"former_dependencies,omitempty"`

	SensitiveReads []string `json:"sensitive_reads,omitempty"` // the outputs that upstream stacks declare sensitive
	CheckSecrets   []string `json:"check_secrets,omitempty"`   // the names of the secrets of the repository's checks
	// FormerInputs are the inputs of a Terragrunt unit that received a sensitive output in earlier commits.
	FormerInputs []string `json:"former_inputs,omitempty"`

	// NewOptions means that the change edits the options with which the stack is planned, and also makes other edits.
	NewOptions   bool `json:"new_options,omitempty"`
	CommitsState bool `json:"commits_state,omitempty"` // the change adds or edits the stack's local state file
	Unreadable   bool `json:"unreadable,omitempty"`    // the scan found errors in the stack or its modules, so it has no run
	SharesState  bool `json:"shares_state,omitempty"`  // the stack reads another state, or did before the change
	Added        bool `json:"added,omitempty"`         // the base branch has no stack with this key
	HasHistory   bool `json:"has_history,omitempty"`   // the base or default branch has, or once had, a stack with this key
	LeavesState  bool `json:"leaves_state,omitempty"`  // the change gives the stack another state
	// RenamedFrom is the stack's former key, if a change on the branch has renamed the stack and is not applied yet.
	RenamedFrom string `json:"renamed_from,omitempty"`

	// Takeover names a stack that already exists on the server, and that the repository needs permission to take over.
	// Until the repository has that permission, no run is started for this stack.
	Takeover string `json:"takeover,omitempty"`

	Lowers   require.Set `json:"lowers,omitzero"`   // the stack's requirements that the change's own settings drop
	Inherits require.Set `json:"inherits,omitzero"` // the requirements that the branch's unapplied changes still impose
	// Uninherited holds the stack's requirements (Requires) without those that it inherits from the branch's unapplied
	// changes (Inherits). It is nil if the stack inherits nothing.
	Uninherited *require.Set `json:"uninherited,omitempty"`

	Moved []statemove.Entry `json:"moved,omitempty"` // the declared moves that name the stack
	// The other moves between stacks that concern this stack, such as dropped moves and further moves of the same
	// objects; see [statemove.Select].
	DroppedMoves []statemove.Entry   `json:"dropped_moves,omitempty"`
	Locations    statemove.Locations `json:"locations,omitzero"`
	// Renames means that the change renames the stack, whose former key is MovedFrom. The stack's apply also needs the
	// requirements and the lock of that former key.
	Renames     bool `json:"renames,omitempty"`
	LocksFormer bool `json:"locks_former,omitempty"` // the stack's runs use the server's stack for the former key MovedFrom

	Ties Ties `json:"ties,omitzero"`

	// The following fields are for the approval rules. Outline summarises the plan of the run whose ID is in Outlined.
	Inputs   approvalrule.Inputs   `json:"inputs,omitzero"`
	Outline  *approvalrule.Outline `json:"outline,omitempty"`
	Outlined string                `json:"outlined,omitempty"`

	// The following fields say why the stack's plan is refused.
	OnlyChecks bool `json:"only_checks,omitempty"` // checks block the plan, and no policy does
	// OnlySoft means that only soft-mandatory policy failures deny a plan that cannot itself be applied: a preview, or
	// a linked stack's plan. The failures can be overridden in the stack's later run.
	OnlySoft    bool `json:"only_soft,omitempty"`
	Unevaluated bool `json:"unevaluated,omitempty"` // a policy or check has an error

	Starters []run.Actor `json:"starters,omitempty"` // the users who asked for the plan, the latest one last

	// The following fields are set only for a stack with an operation, such as an import or a destroy.
	Archive string `json:"archive,omitempty"` // digest of the files of the operation's base commit, if any
	// OperationDone means that the record of the pull request or branch has noted that the operation was applied.
	OperationDone bool `json:"operation_done,omitempty"`
	// InheritedEdits is the digest of the imports and state removals that the stack takes over from merged pull
	// requests, which left them unapplied.
	InheritedEdits string `json:"inherited_edits,omitempty"`

	Partial *run.PartialOperation `json:"partial,omitempty"` // the progress of the operation, if its apply failed

	// The following fields come from the default branch.
	Policies    []run.Policy `json:"policies"`
	MovedFrom   string       `json:"moved_from"`           // the other key that has this stack's state on the default branch
	StateFile   string       `json:"state_file,omitempty"` // the path of the local backend's state on the default branch
	SummaryOnly bool         `json:"summary_only"`

	// The following fields are encoded and decoded by the methods in stored.go.
	Requires     require.Set `json:"-"`
	AppliedFrom  string      `json:"-"` // the stack's environment branch; "" for the default branch
	NeedsSecrets bool        `json:"-"` // the stack's plan would get a secret that is withheld until an approval
	lacksCount   bool        // an older release stored the stack without its own number of required approvals

	MinimalRefresh bool `json:"minimal_refresh,omitempty"`
	// KeepFor is how long later commits may keep the stack's plan. It is 0 if the scan does not know all inputs of the stack.
	KeepFor    time.Duration `json:"keep_for,omitempty"`
	KnowsFiles bool          `json:"knows_files,omitempty"` // the scan knows every file that the stack reads
	// MayReadFiles means that an argument which may be a path has an unknown value; see [stack.Stack.MayReadFiles].
	MayReadFiles bool `json:"may_read_files,omitempty"`

	Offered     *OfferedPlan `json:"offered,omitempty"`
	PlanStarted time.Time    `json:"plan_started,omitzero"`

	Plans  int `json:"plans"`  // the number of runs that were started for the stack
	Events int `json:"events"` // the number of events of Run, when it was last read

	// RunBlockers are the reasons why the stack's run cannot be applied, such as a missing override.
	RunBlockers []problem.Notice `json:"run_blockers"`
	NewOutputs  bool             `json:"new_outputs"`          // the plan changes outputs, so dependents must be previewed
	NoChanges   bool             `json:"no_changes,omitempty"` // the stack's plan does no more than update the state
	Incomplete  bool             `json:"incomplete,omitempty"` // options such as -target leave changes out of the stack's plan
	Replanned   bool             `json:"replanned"`
	Reviewed    string           `json:"reviewed"` // the run that a replan is compared with
	// Within says, for each earlier run by ID, whether that run's plan showed every change of the current plan.
	Within map[string]bool `json:"within,omitempty"`
	// Spent means that the stack's applied changes have been marked as used in the existing approvals, so that those
	// approvals cannot authorise the same changes again.
	Spent         bool `json:"spent,omitempty"`
	PlannedAt     int  `json:"planned_at"`               // the rollout's count of completed applies (Rollout.Applies) when the stack's run was created
	AppliedAt     int  `json:"applied_at"`               // the rollout's count of completed applies (Rollout.Applies) just after this stack was applied
	Unlocks       int  `json:"unlocks"`                  // the stack's unlock count when the rollout was created
	FormerUnlocks int  `json:"former_unlocks,omitempty"` // the unlock count of MovedFrom when the rollout was created
	// AliasUnlocks is the total unlock count of the other keys with this stack's state, when the rollout was created.
	AliasUnlocks int `json:"alias_unlocks,omitempty"`

	// CancelledBy is the login of the user whose comment has cancelled the stack's plan or apply. It is cleared if the run ends by itself first.
	CancelledBy string `json:"cancelled_by,omitempty"`

	// The stack is not planned, because another pull request holds its lock; see [Rollout.SpareReader].
	Spared bool `json:"spared,omitempty"`

	Wait *problem.Notice `json:"wait,omitempty"` // why the stack's run waits; see [Member.SetWait]
	// Undoes lists the unmerged pull requests whose applied changes the stack's plan would undo or alter.
	Undoes []int `json:"undoes,omitempty"`

	Overridden []string `json:"overridden,omitempty"` // policies whose soft failures are waived
	// PlanRead is when the server first read the finished plan. The forge cannot have shown the plan to reviewers any earlier.
	PlanRead time.Time `json:"plan_read,omitzero"`

	Granted       bool `json:"granted,omitempty"`        // the apply of the stack's run has started
	Canceled      bool `json:"canceled,omitempty"`       // a user has cancelled the stack's run
	PartlyApplied bool `json:"partly_applied,omitempty"` // the stack's apply failed, and may have made changes
	// Undecided means that the stack's plan has failed, but the stack may still be deferred. Until that is
	// decided, its status is planning.
	Undecided   bool `json:"undecided,omitempty"`
	WasDeferred bool `json:"was_deferred,omitempty"` // Run is the first plan of a deferred stack, which no approval covers
}

// predecessors returns the keys of the nearest stacks that are applied before this stack.
func (m *Member) predecessors() []string { return append(slices.Clip(m.After), m.Follows...) }

// Is reports whether the stack has one of the statuses.
func (m *Member) Is(statuses ...api.StackStatus) bool { return slices.Contains(statuses, m.Status) }

// HasPlan reports whether the stack's run has a plan or a preview that awaits its apply.
func (m *Member) HasPlan() bool { return m.Is(api.StackPlanned, api.StackConditional) }

// FollowsApply reports whether the stack's run is a replan that an apply started, or a deferred plan that waited for an apply.
func (m *Member) FollowsApply() bool { return m.Replanned || m.WasDeferred }

func (m *Member) isRunning() bool { return m.Is(v1.StackPlanning, api.StackApplying) }

func (m *Member) hasFailed() bool {
	return !m.Status.Good() && !m.isRunning() && m.Status != v1.StackPending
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

// Members are the stacks of a rollout. The methods of Members need no other part of the rollout.
type Members []*Member

// Find returns the stack with a key, or nil.
func (members Members) Find(key string) *Member {
	if i := slices.IndexFunc(members, func(m *Member) bool { return m.Key == key }); i >= 0 {
		return members[i]
	}
	return nil
}

// Keys returns the keys of the stacks with one of the statuses, or of all stacks.
func (members Members) Keys(statuses ...api.StackStatus) []string {
	return members.matchingKeys(func(m *Member) bool { return len(statuses) == 0 || m.Is(statuses...) })
}

func (members Members) matchingKeys(match func(*Member) bool) []string { return keysOf(members, match) }

func keysOf(members []*Member, match func(*Member) bool) []string {
	keys := []string{}
	for _, m := range members {
		if match(m) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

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

// Observe derives a stack's status from its run.
func (r *Rollout) Observe(m *Member, x *run.Remote) {
	// Soft policy failures can be overridden only in a plan that can be applied. So a preview with soft failures counts
	// as finished, and the plan that later replaces it will need the override. A linked stack gets no later plan that
	// could stop the merge, so it counts as denied.
	soft := x.Stage == run.StageDenied && x.PolicyStatus() == api.StandsSoftFailed
	reason, report := x.Published(m.SummaryOnly, ReportBytes(len(r.Members)))
	m.Events = len(x.Events)
	m.Error = reason
	m.NoChanges = !x.HasChanges && !x.MovesObjects()
	m.Incomplete = x.Request.IsPartial() || (x.Request.Destroy && !m.Destroys())
	m.Diagnostics = report.Diagnostics
	m.DiagnosticsOmitted = report.Omitted
	m.Apply = report.Apply
	m.Sections = report.Sections
	m.SkipReason = ""
	m.Granted = x.Granted != nil
	m.Canceled = x.Stage == run.StageCanceled
	m.OnlySoft = soft
	m.OnlyChecks = onlyChecksBlock(x.Composition)
	partial := x.PartialOperation()
	if m.PartlyApplied = partial != nil; m.Operation != nil {
		m.Partial = partial
	}
	if x.IsSkipped() {
		m.SkipReason = run.SkipReason
	}
	onlyRenamed := x.UpdatesState && m.MovedFrom != "" && len(x.Request.Moves) == 0
	switch {
	// The plan only updates the state for the stack's rename. It needs no apply, because the stack's next plan has the
	// same state update.
	case x.Stage.Reviewable() && onlyRenamed:
		m.Status = api.StackUnchanged
		m.RunBlockers = nil
	case x.Stage.Reviewable():
		m.Status = api.StackPlanned
	case x.Stage.In(run.StageApplyQueued, run.StageApplying):
		m.Status = api.StackApplying
	case x.Stage == run.StageUncertain:
		m.Status = v1.StackUncertain
	case x.Stage == run.StageApplied:
		if m.Status != api.StackApplied {
			r.Applies++
			m.Status = api.StackApplied
			m.AppliedAt = r.Applies
		}
	case !x.Stage.Final():
		m.Status = v1.StackPlanning
	case x.Stage == run.StageFinished || (soft && !m.Linked):
		m.Status = r.finishedStatus(m, x)
	case x.Stage == run.StageDenied:
		m.Status = api.StackRefused
		m.Unevaluated = x.PolicyStatus() == api.StandsErrored
	case x.Stage == run.StageDiscarded && r.Stale && x.Abandoned != "":
		m.Status = api.StackSkipped
		m.Error = "its apply was withdrawn"
	case x.Stage == run.StageDiscarded && m.LockedBy != 0:
		// The run was discarded because the holder of the stack's lock changed the state. That is no failure: the stack
		// is planned again when the lock is released.
		m.Status = api.StackPlanned
		m.Error = ""
	case x.Rollout.Deferred:
		m.Status = api.StackDeferred
		m.Error = ""
	case r.mayDefer(m, x):
		m.Status = v1.StackPlanning
		m.Undecided = true
	case x.Error == "":
		m.Status = api.StackFailed
		m.Error = "the run was " + string(x.Stage)
	default:
		m.Status = api.StackFailed
	}
	m.observeCancel(x)
	m.observeMoves(x)
}

func (r *Rollout) finishedStatus(m *Member, x *run.Remote) api.StackStatus {
	needsApply := x.HasChanges || x.ChecksNeedOverride() || x.MovesObjects()
	switch {
	case r.Kind == v1.RolloutDrift && x.FoundDrift():
		return api.StackDrifted
	case r.Kind == v1.RolloutDrift || !needsApply:
		return api.StackUnchanged
	case r.Appliable() && !m.Linked:
		return api.StackConditional
	}
	return api.StackPlanned
}
